//! Housekeeping: the writes that can wait until the Rollout has no other.

use super::{check, restore};
use crate::front::rollout::{Action, Phase, Priority, Reconcile, RolloutInput, Write};

pub(super) fn propose(cx: &mut Reconcile<'_>) {
    if lacks_label(cx) {
        cx.propose(Priority::Label, Action::Label);
    }
    if has_stale_hash(&cx.world.rollout) {
        cx.propose(Priority::PlanHash, Action::UpdatePlanHash);
    }
    if let Some(checkpoint) = restore::checkpoint(cx) {
        cx.proposals.add(Priority::Checkpoint, Write::Checkpoint(checkpoint.into()));
    }
    if check::open(cx).is_some_and(|check| check.inherited_skip.is_some()) {
        cx.proposals.add(Priority::ClearSkip, Write::ClearSkip);
    }
}

fn lacks_label(cx: &Reconcile<'_>) -> bool {
    let active = matches!(cx.status.phase, Some(Phase::Healthy | Phase::Progressing));
    let missing = cx.managed_workload().is_some_and(|it| !it.labelled && it.unsupported.is_none());
    active && missing && !cx.world.rollout.deleted
}

fn has_stale_hash(rollout: &RolloutInput) -> bool {
    let ours = rollout.finalizer && !rollout.deleted && rollout.steps.is_ok();
    ours && rollout.marked_hash.as_ref() != Some(&rollout.hash)
}
