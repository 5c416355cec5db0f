//! A StatefulsetRollout's part in its [group](crate::group).

use jiff::{SignedDuration, Timestamp};

use super::{Status, World};
use crate::explain::{Cause, Hold};
use crate::group::GroupStatus;
use crate::mover::MoveContext;
use crate::world::MemberActivity;

/// How long a change waits for those of earlier members, which tools apply in any order.
const GATHERING: SignedDuration = SignedDuration::from_secs(3);

/// Records whose turn it is, and that this member keeps it once it `disrupts` a Pod.
pub(super) fn record(status: &mut Status, world: &World, disrupts: bool) {
    let before = status.group.take().and_then(|it| it.started_revision);
    let revision = &status.update_revision;
    let started_revision =
        (disrupts || before.as_ref() == Some(revision)).then(|| revision.clone());
    status.group =
        world.placement.group.as_ref().map(|it| GroupStatus { started_revision, ..it.status() });
}

/// The hold at the very start of a release.
pub(super) fn gather(world: &World, status: &Status, context: &MoveContext<'_>) -> Option<Hold> {
    let due = context.account.left() > 0 && !context.inputs.recorded.rolling_back;
    gathered_at(world, status).filter(|at| due && *at > context.now)?;
    Some(world.explain(Cause::GroupGathers { group: world.placement.group.as_ref()?.name.clone() }))
}

pub(super) fn gathered_at(world: &World, status: &Status) -> Option<Timestamp> {
    let group = world.placement.group.as_ref()?;
    let started = status.group.as_ref().and_then(|it| it.started_revision.as_ref());
    let may_come = group.members[..group.own].iter().any(|it| it.activity == MemberActivity::Idle);
    let waits = may_come && started != Some(&status.update_revision);
    status.last_progress.filter(|_| waits)?.checked_add(GATHERING).ok()
}
