//! The conditions that warn of the workload's surroundings, and hold nothing up.

use super::Report;
use crate::explain::{Explanation, StrandedPods};
use crate::front::rollout::cause::UnheldCause;
use crate::front::rollout::{ConditionKind, Reconcile};
use crate::reason::Reason;

/// Keeps the condition `PodsStranded`. It begins only in a release, and lasts as long as its Pods.
pub(super) fn stranded_pods(cx: &mut Report<'_>) {
    let (kind, reason) = (ConditionKind::PodsStranded, Reason::NodeUnavailable);
    let Some(stranded) = StrandedPods::lasting(cx.world.pods(), cx.now) else {
        return cx.remove_condition(kind);
    };
    if cx.status.condition(kind).is_none() {
        cx.notify(reason, true, stranded.to_string());
    }
    cx.set_condition(kind, true, reason, stranded.to_string());
}

/// Maintains the condition `ChangesHeld`, which is either false or absent.
pub(super) fn changes_held(cx: &mut Report<'_>) {
    let kind = ConditionKind::ChangesHeld;
    let Some(gap) = gap(cx) else {
        cx.remove_condition(kind);
        return;
    };
    let (reason, message) = (gap.reason(), gap.to_string());
    if cx.status.condition(kind).is_none_or(|before| before.reason != reason) {
        cx.notify(reason, true, message.clone());
    }
    cx.set_condition(kind, false, reason, message);
}

/// Why the next change may reach more Pods than the first step allows.
fn gap(cx: &Reconcile<'_>) -> Option<Explanation<UnheldCause>> {
    let rollout = &cx.world.rollout;
    let workload = rollout.workload.clone();
    if rollout.disabled || rollout.deleted || cx.status.phase.is_none() {
        return None;
    }
    if !cx.world.settings.webhook {
        return Some(cx.explain(UnheldCause::NoWebhook { workload }).with_remedy());
    }
    cx.world
        .label_contested
        .then(|| cx.explain(UnheldCause::LabelRemoved { workload }).with_remedy())
}
