//! The rollout while a [rejected template](super::repeat) is held.
//!
//! Its world asks for the stable template, so the rest of the decision sees an ordinary rollback, which also scales
//! and reverts edits. Only the result is reported as a failure.

use super::cause::PhaseCause;
use super::repeat::{Memory, Rejected};
use super::{Assessment, ConditionKind, Phase, Status, World, rollback};
use crate::mover::MoveContext;
use crate::reason::Reason;

/// The world with its rejection up to date; `None` if it has none.
pub(super) fn prepare(world: &World) -> Option<World> {
    let World { repeat, rollout, status: stored, .. } = world;
    if repeat.annotation.is_none() && stored.rejected == Memory::default() {
        return None;
    }
    let mut memory = repeat.judge(rollout, stored);
    if memory.record.as_ref().is_some_and(|it| is_replaced(world, it)) {
        memory = repeat.end();
    }
    let held = memory.held().is_some();
    let only_synced = held || (memory.record.is_some() && repeat.untouched && repeat.synced.spec);
    let mut next = world.clone();
    let status = &mut next.status;
    if stored.rejected.held().is_some() && !held {
        // A rollout begins, even if it asks for the same StatefulSet.
        status.desired_hash.clear();
        status.conditions.retain(|it| it.kind != ConditionKind::RolledBack);
    } else if only_synced {
        status.identity.clone_from(&rollout.identity);
        status.percent_requested = Some(rollout.percent.get());
        if matches!(status.reason_code, Some(Reason::RolledBack | Reason::RevisionRejected)) {
            (status.phase, status.reason_code) = (Some(Phase::Done), Some(Reason::Completed));
        }
    }
    next.rollout.pause_requested &= !(only_synced && memory.despite_pause);
    status.rejected = memory;
    Some(next)
}

/// Whether a new template has followed. Only its revision tells it from another spelling of the stable one.
fn is_replaced(world: &World, record: &Rejected) -> bool {
    let observed =
        world.workload.as_ref().is_some_and(|it| it.observed_generation >= it.generation);
    observed
        && ![&record.template, &record.restored].contains(&&world.repeat.template)
        && rollback::asked_revision(world)
            .is_some_and(|it| world.status.history.stable() != Some(it))
}

/// Applies nothing while the rejected template is the only one there is.
pub(super) fn without_stable(
    world: &World,
    context: Option<&MoveContext<'_>>,
) -> Option<Assessment> {
    let rejection = world.status.rejected.held().filter(|_| world.repeat.lacks_stable)?;
    let why = world.explain(PhaseCause::StableGone { rejection: rejection.message() });
    Some(Assessment { phase: Phase::Failed, why, action: super::given_up(world, context) })
}

/// Turns the end of the rollback into a failure that names the held revision.
pub(super) fn report(status: &mut Status) {
    let is_back =
        status.phase == Some(Phase::Done) || status.reason_code == Some(Reason::RolledBack);
    if let Some(rejection) = status.rejected.held().filter(|_| is_back) {
        status.reason = rejection.message();
        status.phase = Some(Phase::Failed);
        status.reason_code = Some(Reason::RevisionRejected);
    }
}
