//! Puts the stable template in the place of a rejected one that a `StatefulsetRollout` has again.

use engine::front::statefulset_rollout::StatefulsetRolloutInput;
use engine::front::statefulset_rollout::repeat::{Repeat, Synced};
use resources::rejection::holds_every_repeat;
use resources::statefulset_rollout::{self, StatefulsetRollout};
use serde_json::Value;

use crate::rollback::clean;
use crate::rollback::defaults::without_defaults;
use crate::workload::{Snapshot, template_fingerprint};

/// The facts about a rejection and, while the template is held, the rollout to carry out instead.
pub(super) fn observe(
    rollout: &StatefulsetRollout,
    asked: &StatefulsetRolloutInput,
    synced: Synced,
    set: Option<&Snapshot<'_>>,
) -> (Repeat, Option<StatefulsetRollout>) {
    let (annotation, status) = (rollout.rejected_annotation(), rollout.status.as_ref());
    let concerned = annotation.is_some() || status.is_some_and(|it| it.rejected.is_some());
    let Some(template) = rollout.spec.statefulset.template().filter(|_| concerned) else {
        return (Repeat::default(), None);
    };
    let mark = rollout.rollback();
    let repeat = Repeat {
        annotation,
        template: fingerprint(template),
        untouched: mark
            .as_ref()
            .is_some_and(|it| it.template == resources::canonical::fingerprint(template)),
        synced: if holds_every_repeat(&rollout.metadata) { Synced::ALL } else { synced },
        paused: rollout.spec.pause_requested(),
        despite_pause: mark.map(|it| it.despite_pause),
        lacks_stable: false,
    };
    let memory =
        repeat.judge(asked, &status.map(statefulset_rollout::engine_status).unwrap_or_default());
    let Some(held) = memory.record.filter(|it| it.rejection.held) else { return (repeat, None) };
    let Some(stable) = set.and_then(|set| find(set, &held.restored)) else {
        return (Repeat { lacks_stable: true, ..repeat }, None);
    };
    let mut instead = rollout.clone();
    instead.spec.statefulset.0["spec"]["template"] = stable;
    (repeat, Some(instead))
}

/// The template with this fingerprint. A sync can come before the StatefulSet has it, and a restore can lack the
/// revisions.
fn find(set: &Snapshot<'_>, wanted: &str) -> Option<Value> {
    let kept = set
        .revisions
        .iter()
        .filter_map(|it| serde_json::from_str::<Value>(it.text.as_deref()?).ok());
    kept.chain([set.spec()["template"].clone()]).find_map(|mut template| {
        clean(&mut template);
        (fingerprint(&template) == wanted).then_some(template)
    })
}

fn fingerprint(template: &Value) -> String {
    template_fingerprint(&without_defaults(template))
}
