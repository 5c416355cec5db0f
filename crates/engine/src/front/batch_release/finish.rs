//! Finalizing: hands the workload back.
//!
//! Usually one write restores the user's fields and removes our marks, and the workload's controller does the
//! rest. It would not if the user's strategy is `OnDelete`, so the remaining Pods are moved first. So they
//! are if the Rollout asks for an order or takes turns, and so are broken Pods, which would block a StatefulSet
//! controller. A release that is being deleted does not wait.

use jiff::Timestamp;

use super::blue_green;
use super::cause::ReleaseCause;
use super::count::restarts;
use super::decision::{Action, Original};
use super::mover::{BatchMove, BatchMover};
use super::nodes::follow_controller;
use super::progress::{Progress, Remark};
use super::rules;
use super::status::{Phase, Status};
use super::take::{is_held, original};
use super::world::{Control, TargetWorkload, World};
use crate::explain::{Cause, Explain};
use crate::world::{ObjectName, Pod, Strategy};

/// Hands the workload back, or reports that this is done.
pub(super) fn finish(
    world: &World,
    status: &mut Status,
    body: &TargetWorkload,
    now: Timestamp,
) -> Progress {
    let release = &world.release;

    // Missing control-info proves nothing: someone may have removed it mid-release.
    let ours = body.control == Control::Ours || world.status.phase == Some(Phase::Progressing);
    // A Rollout that replaces one release by another holds the workload all the while.
    let replaced = release.batch_partition.is_some() && body.in_progressing;
    // Held half-way back, a workload would be at two revisions for good.
    let back = status.stable(body) == Some(&body.workload.update_revision);
    // Held for the release that comes next: its template would go out without steps.
    let released = &status.update_revision;
    let other = !released.is_empty() && !body.is_at(released);
    // Reverting mid-release is a rollback and happens at once. After all Pods have moved, it is a new
    // release.
    let at_once = back && (!through(world, released) || original(body) == ON_DELETE);
    // A template that returns during its own rollback starts again at the first step.
    let returned = world.cancelled && !other && !back;
    let changed = body.in_progressing && (returned || (other && !at_once));
    if replaced || changed || (world.keep_paused && release.immediate && !back) {
        if body.control != Control::Ours {
            return completed(status, world.explain(ReleaseCause::LeftHeld));
        }

        let action = Action::HandBack { restore: None };
        return Progress::act(world.explain(ReleaseCause::LeavingHeld), action);
    }
    if !ours && !is_held(body) {
        return follow_controller(world, status, body, now)
            .unwrap_or_else(|| completed(status, world.explain(ReleaseCause::HandedBack)));
    }
    // A workload with a Rollout's mark but without our control-info belongs to the Rollout. A write from us
    // would look like an attempt to remove the hold.
    if body.control == Control::Free && body.in_progressing {
        return completed(status, world.explain(ReleaseCause::LeftToRollout));
    }
    // Without a Rollout, removing batchPartition is the last approval. It waits for crashing Pods like any other.
    let approved = !(release.deleted || body.in_progressing || back || other);
    if approved && let Some(hold) = restarts(world, body, now) {
        let mover = BatchMover::new(world, status, body, status.updated, now);
        let action = mover.freeze().map(|(_, action)| action);
        return Progress { action, ..Progress::new(hold.into()) };
    }
    if world.canary_serves && other {
        return Progress::new(world.explain(ReleaseCause::Routed));
    }
    if let Some(progress) = blue_green::lower_old_sets(world, body) {
        return progress;
    }
    let restore = original(body);
    if !release.deleted
        && let Some(progress) = first(world, status, body, restore, now)
    {
        return progress;
    }

    let action = Action::HandBack { restore: Some(restore) };
    Progress::act(world.explain(ReleaseCause::HandingBack), action)
}

/// The workload has its own strategy again, so it is neither held nor restored. Once the Rollout ends the
/// release, only the Pods that the workload's controller would not replace are evicted.
pub(super) fn after_abort(
    world: &World,
    status: &mut Status,
    body: &TargetWorkload,
    now: Timestamp,
) -> Progress {
    let release = &world.release;
    if status.phase != Some(Phase::Finalizing) {
        return Progress::new(world.explain(ReleaseCause::Aborted { done: false }));
    }
    let own = Original::Strategy(body.workload.strategy);
    let evicting = first(world, status, body, own, now).filter(|_| !release.deleted);
    evicting
        .or_else(|| follow_controller(world, status, body, now))
        .unwrap_or_else(|| completed(status, world.explain(ReleaseCause::Aborted { done: true })))
}

/// The user strategy under which no controller replaces Pods.
const ON_DELETE: Original = Original::Strategy(Strategy::OnDelete);

/// Whether every Pod runs what was released.
fn through(world: &World, released: &str) -> bool {
    world.pods.iter().all(|pod| pod.revision == released && pod.deletion.is_none())
}

/// Moves the Pods that no controller would move after the hand-back.
fn first(
    world: &World,
    status: &Status,
    body: &TargetWorkload,
    restore: Original,
    now: Timestamp,
) -> Option<Progress> {
    if body.workload.observed_generation < body.workload.generation {
        let generation = body.workload.generation;
        return Some(Progress::new(world.explain(ReleaseCause::NotObserved { generation })));
    }
    let mover = BatchMover::new(world, status, body, body.workload.replicas, now);
    if restore != ON_DELETE && !rules::finishes_in_order(world, &mover) {
        return match mover.broken() {
            BatchMove::Act(remark, action) => Some(Progress::act(remark, action)),
            BatchMove::Wait(hold) => Some(Progress::new(hold.into())),
            BatchMove::Rest => unanswered(world),
        };
    }
    let waits = !world.release.immediate && mover.moved() < body.workload.replicas;
    if let Some(hold) = rules::refusal(world, status, body, &mover).filter(|_| waits) {
        return Some(Progress::new(hold.into()));
    }
    match mover.advance() {
        BatchMove::Act(remark, action) => Some(Progress::act(remark, action)),
        BatchMove::Wait(hold) if mover.moved() < body.workload.replicas => {
            Some(Progress::new(hold.into()))
        }
        BatchMove::Wait(_) | BatchMove::Rest => unanswered(world),
    }
}

/// Waits for an eviction that may yet be refused. After the hand-back nobody would ask again.
fn unanswered(world: &World) -> Option<Progress> {
    let open = |pod: &&Pod| pod.deletion.is_none() && world.outcome.unanswered.contains(&pod.uid);
    let pod = ObjectName::new("Pod", &world.release.namespace, &world.pods.iter().find(open)?.name);
    Some(Progress::new(Cause::EvictionUnconfirmed.about(pod).into()))
}

/// Nothing is left to do.
pub(super) fn completed(status: &mut Status, remark: Remark) -> Progress {
    status.phase = Some(Phase::Completed);
    Progress::new(remark)
}
