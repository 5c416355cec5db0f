//! Goes on after the rollout or its StatefulSet has lost its status, as in a restore from a backup.

use jiff::Timestamp;

use super::cause::PhaseCause;
use super::{Assessment, Phase, Status, World, check};
use crate::action::PodAction;
use crate::checkpoint::Checkpoint;
use crate::checks::CheckStatus;
use crate::mover::{MoveContext, Mover};
use crate::reason::Reason;
use crate::world::Workload;

/// The StatefulSet, if the rollout sees its revisions for the first time.
fn first_seen<'a>(world: &'a World, status: &Status) -> Option<&'a Workload> {
    let blank = status.history.is_empty() && world.status.update_revision.is_empty();
    world.workload.as_ref().filter(|it| blank && it.observed_generation >= it.generation)
}

/// Takes the history and the checked step from the checkpoint.
pub(super) fn recall(status: &mut Status, world: &World, now: Timestamp) {
    let Some(workload) = first_seen(world, status) else { return };
    let has_pods = |revision: &str| world.pods.iter().any(|pod| pod.revision == revision);
    let fits = |it: &&Checkpoint| it.fits(|it| it == workload.update_revision, has_pods);
    let Some(checkpoint) = world.checkpoint.as_ref().filter(fits) else { return };
    status.history = checkpoint.history.clone();
    let stored = checkpoint.check.as_ref().filter(|it| it.revision == workload.update_revision);
    if let (None, Some(stored)) = (&status.check, stored) {
        let release = check::release(world, status, &workload.update_revision);
        status.check = CheckStatus::restore(stored, &world.checks.request, &release, now);
    }
}

/// Stops a rollout that finds Pods on several revisions and no record of which is stable, until its spec
/// changes. At 100% the spec already says where every Pod goes.
pub(super) fn unknown(
    world: &World,
    status: &Status,
    context: &MoveContext<'_>,
) -> Option<Assessment> {
    let several = world.pods.iter().any(|pod| pod.revision != world.pods[0].revision);
    let lost = (first_seen(world, status).is_some_and(has_forgotten) && several)
        || world.status.reason_code == Some(Reason::StableRevisionUnknown);
    (lost && !context.inputs.limits.all).then(|| Assessment {
        phase: Phase::Paused,
        why: world.explain(PhaseCause::StableUnknown).with_remedy(),
        action: Mover::of(context.inputs).freeze(context),
    })
}

/// A StatefulSet without a status takes its template for the current revision, whatever its Pods run.
pub(super) fn has_forgotten(workload: &Workload) -> bool {
    workload.current_revision == workload.update_revision
}

/// The write that makes the partition hold the stable revision again.
pub(super) fn hold_stable(
    world: &World,
    status: &Status,
    context: &MoveContext<'_>,
) -> Option<Assessment> {
    let MoveContext { inputs, account, .. } = *context;
    let revision = status.history.stable().unwrap_or(&status.stable_revision).to_owned();
    let mut old = account.slots.iter().filter(|slot| slot.movable()).filter_map(|slot| slot.pod);
    // A StatefulSet does not finish an update while a Pod is stranded.
    let workload = inputs.facts.workload;
    let due = inputs.limits.held
        && !inputs.limits.all
        && (has_forgotten(workload) || status.history.is_outdated(&workload.current_revision))
        && world.revisions.contains(&revision)
        && old.any(|pod| pod.revision == revision);
    due.then(|| {
        let why = world.explain(PhaseCause::HoldingAgain { revision: revision.clone() });
        Assessment::act(why, PodAction::RestoreRevision { revision })
    })
}

/// The checkpoint to write, if the stored one is behind the status.
pub(super) fn checkpoint(world: &World, status: &Status) -> Option<Checkpoint> {
    let stored = world.checkpoint.as_ref();
    Checkpoint::of(&status.history, status.check.as_ref(), stored).unless(stored)
}
