//! `onFailure: RollBack`.
//!
//! The rollback is an ordinary rollout of the stable template, but it ends in `RolloutFailed`. Otherwise a
//! pipeline or a callback would take it for the success of the new version.

use jiff::Timestamp;

use super::{Condition, ConditionKind, Phase, Status, World};
use crate::reason::Reason;
use crate::rollback::old_pods_down;

/// The revision that the rollout goes back to if it fails.
pub(super) fn target(world: &World) -> Option<&str> {
    let update = &world.workload.as_ref()?.update_revision;
    let down = old_pods_down(&world.pods, update);
    let target = world.rollout.on_failure.target(&world.status.history, |it| it == update, down);
    target.filter(|_| !world.rollout.pause_requested)
}

/// Whether the stable template has to be restored.
pub(super) fn is_due(world: &World, status: &Status) -> bool {
    status.reason_code == Some(Reason::ProgressDeadlineExceeded) && target(world).is_some()
}

/// Returns the condition `RolledBack`, and turns the end of the rollback into a failure.
pub(super) fn follow(world: &World, status: &mut Status, now: Timestamp) -> Option<Condition> {
    let (old, kind) = (&world.status, ConditionKind::RolledBack);
    let observed_generation = world.rollout.generation;
    let Some(before) = old.conditions.iter().find(|it| it.kind == kind) else {
        let stable = target(world).filter(|_| is_due(world, status))?;
        let message = format!(
            "automatic rollback from revision {} to {stable}: {}",
            status.update_revision, status.reason
        );
        return Some(Condition {
            kind,
            holds: true,
            reason: Reason::RolledBack,
            message,
            since: now,
            observed_generation,
        });
    };
    let done = status.phase == Some(Phase::Done);
    let at_stable = old.history.stable() == Some(&status.update_revision);
    if !at_stable && (done || status.update_revision != old.update_revision) {
        // A user's change has replaced the rollback.
        return None;
    }
    if done {
        status.phase = Some(Phase::Failed);
        status.reason_code = Some(Reason::RolledBack);
        status.reason = format!("finished the {}", before.message);
    }
    Some(Condition { observed_generation, ..before.clone() })
}
