//! The Rollout's annotations in a release: when they block it, and what its status records for them.

use jiff::Timestamp;

use super::decision::Action;
use super::describe::victims;
use super::limits::{rolls_back, target};
use super::mover::BatchMover;
use super::status::{Phase, Status};
use super::world::{Target, TargetWorkload, World};
use crate::explain::Hold;
use crate::inputs::DomainRecord;
use crate::remedy::Remedy;

/// The hold for annotations that cannot be followed. A rollback has none.
pub(super) fn refusal(
    world: &World,
    status: &Status,
    body: &TargetWorkload,
    mover: &BatchMover<'_>,
) -> Option<Hold> {
    let no_choice = match mover.account() {
        Some((inputs, _)) if inputs.chooses_pods() => None,
        Some(_) => Some(Remedy::UseOnDeleteOrRemoveOrder),
        None => Some(Remedy::RemoveOrder),
    };
    world.rules.refusal(world.object(), no_choice).filter(|_| !rolls_back(world, status, body))
}

/// The group's hold on a batch that is moved by sizes. Movers of single Pods ask for themselves.
pub(super) fn turn(
    world: &World,
    status: &Status,
    body: &TargetWorkload,
    mover: &BatchMover<'_>,
    now: Timestamp,
) -> Option<Hold> {
    let group = world.placement.group.as_ref().filter(|_| mover.account().is_none())?;
    group.hold(world.object(), rolls_back(world, status, body), now)
}

/// Whether Sluice should evict the remaining Pods itself, since the workload's controller would keep no order.
/// A deletion does not wait for that.
pub(super) fn finishes_in_order(world: &World, mover: &BatchMover<'_>) -> bool {
    let evicts = mover.account().is_some_and(|(inputs, _)| inputs.chooses_pods());
    let asked = world.rules.has_order() || world.rules.invalid.is_some();
    let takes_turns = mover.account().is_some() && world.placement.group.is_some();
    ((evicts && asked) || takes_turns) && !world.release.immediate
}

/// The record of domains for the status that announces `action`.
pub(super) fn record(
    world: &World,
    status: &Status,
    action: Option<&Action>,
    now: Timestamp,
) -> DomainRecord {
    let Target::Found(body) = &world.target else { return DomainRecord::default() };
    if world.rules.update_by.is_none() || status.phase == Some(Phase::Completed) {
        return DomainRecord::default();
    }
    let target = match status.phase {
        Some(Phase::Finalizing) => body.workload.replicas,
        _ => target(&world.release, status, body, status.current_batch),
    };
    let mover = BatchMover::new(world, status, body, target, now);
    let Some((inputs, account)) = mover.account() else { return DomainRecord::default() };
    DomainRecord::after(inputs, account, victims(action))
}
