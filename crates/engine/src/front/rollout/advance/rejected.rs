//! A [rejected revision](crate::rejection) starts no release.
//!
//! The webhook stores its template under a plain hold. There is no BatchRelease then, so routes and autoscalers
//! stay as the user has them.

use super::phase;
use crate::front::rollout::{Action, ConditionKind, Flow, Phase, Reconcile, World};
use crate::reason::Reason;
use crate::rejection::Rejection;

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
pub(crate) fn note(cx: &mut Reconcile<'_>) {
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
        cx.action.get_or_insert(Action::Retry);
    } else {
        cx.status.rejected_change_id = rejected.and_then(|it| it.change_id.clone());
    }
    report(cx);
}

fn report(cx: &mut Reconcile<'_>) {
    let reason = Reason::RevisionRejected;
    let says = |kind| cx.world.status.condition(kind).is_some_and(|it| it.reason == reason);
    let (was_blocked, was_told) = (says(ConditionKind::Blocked), says(ConditionKind::Stalled));
    if cx.status.condition(ConditionKind::Blocked).is_some_and(|it| !it.reason.blocks()) {
        // An obstacle has put its own message there.
        return;
    }
    let held = message(cx);
    if let Some(text) = held.as_ref().filter(|_| !was_told) {
        cx.warn_once(reason, text);
    }
    if cx.status.phase == Some(Phase::Healthy) && (held.is_some() || was_blocked) {
        cx.status.message = held.unwrap_or_else(|| phase::HEALTHY.to_owned());
    }
}

/// What to say while the revision is held.
pub(crate) fn message(cx: &Reconcile<'_>) -> Option<String> {
    let active = matches!(cx.status.phase, Some(Phase::Healthy | Phase::Progressing));
    cx.status.rejected.as_ref().filter(|it| it.held && active).map(Rejection::message)
}

/// The condition `Blocked`. A rollback that is under way is not blocked.
pub(crate) fn block(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    let text = message(cx).filter(|_| cx.status.phase == Some(Phase::Healthy))?;
    Some((Reason::RevisionRejected, text))
}
