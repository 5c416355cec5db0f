//! A [rejected revision](crate::rejection) starts no release.
//!
//! The webhook stores its template under a plain hold. There is no BatchRelease then, so routes and autoscalers
//! stay as the user has them.

use crate::front::rollout::{Action, Flow, Phase, Priority, Reconcile, World};

/// Puts the stable template back where the hold no longer protects the Pods, or is about to end.
pub(super) fn withdraw(cx: &mut Reconcile<'_>) -> Option<Flow> {
    let (rollout, rejected) = (&cx.world.rollout, cx.world.stored_rejected()?);
    let workload = cx.workload()?;
    let ends = rollout.deleted || rollout.disabled || cx.status.phase == Some(Phase::Disabling);
    let leaks =
        rejected.exposed || !workload.marked || (workload.is_observed() && workload.updated > 0);
    // A backup may have the Rollout from before the end of the rollback.
    let releasing = cx.status.phase == Some(Phase::Progressing);
    if rejected.can_restore && (ends || leaks || releasing) {
        return Some(cx.act(Action::RollBack(None)));
    }
    (releasing && !ends).then_some(Flow::Rest)
}

/// Maintains `status.rejected`, and ends the rejection when a person changes `changeID`.
pub(super) fn follow(cx: &mut Reconcile<'_>) {
    let World { rollout, status: before, rejected, .. } = cx.world;
    let rejected = rejected.as_ref().filter(|_| !rollout.deleted && !rollout.disabled);
    cx.status.rejected = rejected.map(|it| it.rejection.clone());
    let retried = rejected.zip(before.rejected.as_ref()).is_some_and(|(now, known)| {
        let is_new = now.change_id.is_some() && now.change_id != before.rejected_change_id;
        now.rejection.since == known.since && is_new && !now.change_id_synced
    });
    if retried {
        // Whoever waits for this generation must not read the failure as its result.
        cx.status.observed_generation = before.observed_generation;
        cx.propose(Priority::Retry, Action::Retry);
    } else {
        cx.status.rejected_change_id = rejected.and_then(|it| it.change_id.clone());
    }
}
