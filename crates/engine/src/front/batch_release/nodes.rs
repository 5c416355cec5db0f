//! [Stranded](crate::stranded) Pods where a workload's own controller replaces the Pods.

use jiff::Timestamp;

use super::count::counts;
use super::decision::Action;
use super::mover::{BatchMove, BatchMover};
use super::progress::Progress;
use super::status::Status;
use super::world::{TargetWorkload, World};
use crate::action::PodAction;
use crate::budget;
use crate::explain::{Hold, StrandedPods};
use crate::remedy::Remedy;
use crate::stranded::is_stranded;
use crate::traits::KindTraits;
use crate::world::Pod;

/// The hold of a batch that is moved by sizes, if no updated Pod but stranded ones is still to come up.
pub(super) fn hold(world: &World, body: &TargetWorkload, now: Timestamp) -> Option<Hold> {
    let (stranded, others): (Vec<&Pod>, Vec<&Pod>) =
        world.pods.iter().partition(|pod| is_stranded(pod, now));
    let coming = |pod: &&Pod| {
        pod.revision == body.workload.update_revision && !counts(world, body, pod, now)
    };
    let only = !others.iter().any(coming) && body.workload.create_failure.is_none();
    Some(StrandedPods::new(stranded).filter(|_| only)?.hold(world.object(), Remedy::FixNodes))
}

/// Follows a StatefulSet that was handed back with Pods left to replace. Its controller stops at the first Pod
/// that is down, so the others are evicted as far as the pace has room.
pub(super) fn follow_controller(
    world: &World,
    status: &Status,
    body: &TargetWorkload,
    now: Timestamp,
) -> Option<Progress> {
    // No target: the user's own partition says which Pods go.
    let mover = BatchMover::new(world, status, body, 0, now);
    let (inputs, account) = mover.account().filter(|_| world.awaited && !world.release.deleted)?;
    let opened = account.slots.iter().filter(|slot| slot.open && slot.is_candidate()).count();
    if inputs.facts.traits != KindTraits::STATEFUL_SET || opened == 0 {
        return None;
    }
    let waiting = Progress::new(budget::waiting_for_controller(inputs, account, opened).into());
    if account.stranded() == 0 || body.workload.observed_generation < body.workload.generation {
        return Some(waiting);
    }
    Some(match BatchMover::new(world, status, body, account.moved(), now).advance() {
        BatchMove::Act(remark, action @ Action::Move(PodAction::Evict { .. })) => {
            Progress::act(remark, action)
        }
        BatchMove::Wait(hold) => Progress::new(hold.into()),
        BatchMove::Act(..) | BatchMove::Rest => waiting,
    })
}
