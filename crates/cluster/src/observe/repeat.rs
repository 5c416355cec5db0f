//! Puts the stable template in the place of a rejected one that a `StatefulsetRollout` has again.

use engine::front::statefulset_rollout::StatefulsetRolloutInput;
use engine::front::statefulset_rollout::repeat::{Repeat, Synced};
use engine::rejection::{Rejection, is_failure};
use engine::rollback::OnFailure;
use jiff::Timestamp;
use objects::rollback::defaults::without_defaults;
use objects::rollback::{clean, rejected};
use objects::template::{ROLLOUT_TEMPLATE, template_fingerprint};
use objects::workload::Snapshot;
use resources::rejection::holds_every_repeat;
use resources::statefulset_rollout::{self, StatefulsetRollout};
use serde::Deserialize;
use serde_json::Value;

use crate::cache::Caches;
use crate::cache::resource::Resource;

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

/// The annotation that `onFailure` would have written, if this update takes a failed release back before it.
pub fn overtaken_rollback(
    caches: &Caches,
    [old, new]: [&Value; 2],
    now: Timestamp,
) -> Option<(String, Value)> {
    let seen = Resource::<StatefulsetRollout>::deserialize(old).ok()?;
    let rollout = seen.object.as_ref().ok()?;
    let status = statefulset_rollout::engine_status(rollout.status.as_ref()?);
    let [old, new] = [old.pointer(ROLLOUT_TEMPLATE)?, new.pointer(ROLLOUT_TEMPLATE)?];
    let stores = caches.lock();
    let set = stores.snapshot(seen.workload.as_ref()?)?;
    let fingerprint_of = |name: &str| {
        let revision = set.revisions.iter().find(|it| it.meta.name == name)?;
        let mut template = serde_json::from_str(revision.text.as_deref()?).ok()?;
        clean(&mut template);
        Some(fingerprint(&template))
    };
    let overtakes = is_failure(status.reason_code?)
        && statefulset_rollout::engine_rollout(rollout).ok()?.0.on_failure == OnFailure::RollBack
        && fingerprint_of(&status.update_revision)? == fingerprint(old)
        && fingerprint_of(status.history.stable()?)? == fingerprint(new);
    let rejection = Rejection::new(&status.update_revision, &status.reason, now);
    rejected::entry(overtakes.then_some(&rejection), &without_defaults(old), &without_defaults(new))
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

/// The fingerprint by which a StatefulsetRollout's record knows a template.
pub fn fingerprint(template: &Value) -> String {
    template_fingerprint(&without_defaults(template))
}
