//! Rollbacks: how far they go, and `onFailure: RollBack`.
//!
//! An automatic rollback is an ordinary rollout of the stable template, but it ends in `RolloutFailed`. Otherwise a
//! pipeline or a callback would take it for the success of the new version.

use jiff::Timestamp;

use super::spec::applied;
use super::{Condition, ConditionKind, Phase, Rollback, Status, World};
use crate::quantity::Percent;
use crate::reason::Reason;
use crate::rollback::old_pods_down;

/// The share of the Pods that is to run the template: the user's percentage, or all of them in a rollback.
///
/// A manifest that returns to the stable revision is a rollback too, unless it asks to move no Pod.
pub(super) fn percent(world: &World) -> Percent {
    let (rollout, history) = (&world.rollout, &world.status.history);
    let marked = marked(world);
    let goes_back = |revision: &str| {
        let reverted =
            history.stable() == Some(revision) && ![revision, ""].contains(&&*history.attempted);
        marked.is_some_and(|it| it.revision == revision) || (reverted && rollout.percent.get() > 0)
    };
    let just_marked = marked.is_some_and(|it| it.is_current);
    let held = world.status.rejected.held().is_some();
    if just_marked || held || asked_revision(world).is_some_and(goes_back) {
        Percent::ALL
    } else {
        rollout.percent
    }
}

/// The rollback that the annotation asks for, unless that annotation has come back from a saved file.
pub(super) fn marked(world: &World) -> Option<&Rollback> {
    let (rollout, status) = (&world.rollout, &world.status);
    rollout.rollback.as_ref().filter(|it| {
        let restored = status.observed_generation == 0;
        let new = status.observed_generation < it.generation && it.generation <= rollout.generation;
        it.is_current || restored || new || it.generation == status.rollback_generation
    })
}

/// The world with the history of `status`, if that history changes how far the rollout goes.
pub(super) fn retargeted(world: &World, status: &Status) -> Option<World> {
    if status.history == world.status.history {
        return None;
    }
    let mut next = world.clone();
    next.status.history.clone_from(&status.history);
    (percent(&next) != percent(world)).then_some(next)
}

/// Whether another revision has replaced the one that was rolled back to.
pub(super) fn is_superseded(world: &World) -> bool {
    let (Some(rollback), Some(set)) = (&world.rollout.rollback, &world.workload) else {
        return false;
    };
    !rollback.is_current
        && set.observed_generation >= set.generation
        && asked_revision(world).is_some_and(|revision| revision != rollback.revision)
}

/// The StatefulSet's update revision, once the rollout's template has been applied to it.
pub(super) fn asked_revision(world: &World) -> Option<&str> {
    let (set, applied) = (world.workload.as_ref()?, applied(world)?);
    let current =
        applied.hash == world.rollout.desired_hash && set.generation >= applied.generation;
    current.then_some(set.update_revision.as_str())
}

/// The revision that the rollout goes back to if it fails.
pub(super) fn target(world: &World) -> Option<&str> {
    let update = &world.workload.as_ref()?.update_revision;
    let down = old_pods_down(&world.pods, update);
    let target = world.rollout.on_failure.target(&world.status.history, |it| it == update, down);
    target.filter(|_| !world.rollout.pause_requested)
}

/// Whether the stable template has to be restored.
pub(super) fn is_due(world: &World, status: &Status) -> bool {
    matches!(status.reason_code, Some(Reason::ProgressDeadlineExceeded | Reason::CheckFailed))
        && target(world).is_some()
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
