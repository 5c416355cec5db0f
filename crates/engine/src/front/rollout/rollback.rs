//! `onFailure: RollBack`: aborts a release that is stuck in one of its steps.

use super::cause::Awaited;
use super::status::ConditionKind;
use super::{Action, Reconcile, health};
use crate::reason::Reason;

/// Asks for the rollback when it is due, and maintains the condition `RolledBack`.
pub(super) fn decide(cx: &mut Reconcile<'_>) {
    let kind = ConditionKind::RolledBack;
    match cx.status.condition(ConditionKind::Progressing).map(|it| it.reason) {
        Some(Reason::InRolling) => {}
        Some(Reason::Initializing | Reason::Finalising) => return cx.status.remove_condition(kind),
        _ => return,
    }
    let Some(message) = due(cx) else { return };
    if cx.workload().is_some_and(|workload| health::is_recovering(cx, workload)) {
        return cx.wake_at(cx.now.checked_add(health::RECHECK).ok());
    }
    if cx.status.condition(kind).is_none() {
        cx.notify(Reason::RolledBack.name(), true, message.clone());
        cx.status.set_condition(kind, true, Reason::RolledBack, message, cx.now);
    }
    cx.action = Some(Action::RollBack);
}

/// Why the release goes back now, if it does.
fn due(cx: &Reconcile<'_>) -> Option<String> {
    let stuck = cx.status.condition(ConditionKind::Stuck).filter(|it| it.holds)?;
    // After the operator was down, the deadline may have passed although the Pods came up long ago.
    let confirmed = match cx.waits.as_ref()? {
        Awaited::Health => true,
        Awaited::Batch { .. } => cx.unhealthy.is_some() || cx.release()?.stuck,
        _ => false,
    };
    let workload = cx.workload().filter(|_| confirmed)?;
    let down = workload.updated_pods.old_pods_down;
    let stable = cx.world.rollout.on_failure.target(
        &cx.world.status.history,
        |it| workload.is_at(it),
        down,
    )?;
    Some(format!("automatic rollback to revision {stable}: {}", stuck.message))
}
