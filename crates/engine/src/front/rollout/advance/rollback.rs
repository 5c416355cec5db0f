//! `onFailure: RollBack`: aborts a release that is stuck in one of its steps, has failed a check or has lost
//! Nodes.

use super::{check, deadline, health, lost_nodes};
use crate::checks::CheckStatus;
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{Action, ConditionKind, Priority, Reconcile, Stage};
use crate::reason::Reason;
use crate::rejection::Rejection;

/// Proposes the rollback when it is due, and maintains the condition `RolledBack`.
pub(super) fn propose(cx: &mut Reconcile<'_>) {
    let kind = ConditionKind::RolledBack;
    match cx.stage() {
        Stage::Rolling => {}
        Stage::Initializing | Stage::Finalising => return cx.status.remove_condition(kind),
        _ => return,
    }
    let failed = check::open(cx).filter(|check| cx.checking && check.has_failed());
    let failed = failed.map(CheckStatus::summary).or_else(|| lost_nodes::failure(cx));
    let Some((workload, cause)) = cx.workload().zip(failed.clone().or_else(|| stuck(cx))) else {
        return;
    };
    let (history, down) = (&cx.world.status.history, workload.updated_pods.old_pods_down);
    let on_failure = cx.world.rollout.on_failure;
    let Some(stable) = on_failure.target(history, |it| workload.is_at(it), down) else { return };
    if failed.is_none() && health::is_recovering(cx, workload) {
        return cx.wake_at(cx.now.checked_add(health::RECHECK).ok());
    }
    let is_first = cx.status.condition(kind).is_none();
    if is_first {
        let message = format!("automatic rollback to revision {stable}: {cause}");
        cx.notify(Reason::RolledBack, true, message.clone());
        cx.status.set_condition(kind, true, Reason::RolledBack, message, cx.now);
    }
    let rejection = Rejection::new(&workload.update_revision, &cause, cx.now);
    let priority =
        if is_first || failed.is_none() { Priority::Rollback } else { Priority::RepeatedRollback };
    cx.propose(priority, Action::RollBack(Some(rejection)));
}

/// How the release has missed its deadline, if it has.
fn stuck(cx: &Reconcile<'_>) -> Option<String> {
    let stuck = cx.status.condition(ConditionKind::Stuck).filter(|it| it.holds)?;
    // After the operator was down, the deadline may have passed although the Pods came up long ago.
    let confirmed = match cx.waits.as_ref()? {
        Awaited::Health | Awaited::CanaryPod { .. } => true,
        Awaited::Batch { .. } if cx.unhealthy.is_some() => true,
        Awaited::Batch { .. } => {
            let release = cx.release()?;
            // Its own deadline starts afresh after a hold. A stall rests on the Pods themselves.
            let resumed = release.last_progress.is_some() && deadline::counted(cx).is_positive();
            release.stuck || resumed
        }
        _ => false,
    };
    confirmed.then(|| stuck.message.clone())
}
