//! The front of `BatchRelease`: runs batches in order, with or without a Rollout.
//!
//! Each decision checks, in order: whether the release is over, whether the workload is supported, who
//! manages it, whether it is being handed back, whether its controller has observed it, and whether its
//! revision is still the one being released. Then, depending on the phase, it takes over and holds the
//! workload or picks the batch's next write.
//!
//! The user's own strategy is saved in an annotation and restored at the end. After a scaling, `scaling` lowers
//! every mover's target while the new Pods do not come up.
//!
//! A canary Deployment may outlast its workload, so `canary` removes it before the release completes, whatever
//! the mover does. Its name follows from the release and the template, so it cannot be created twice.

pub mod world;
pub mod status;
pub mod decision;
mod cause;
mod begin;
mod limits;
mod baseline;
mod count;
mod verified;
mod labels;
mod progress;
mod mover;
mod rules;
mod nodes;
mod min_ready;
mod blue_green;
mod canary;
mod take;
mod prepare;
mod advance;
mod scaling;
mod surplus;
mod finish;
mod clock;
mod describe;
mod notice;

use jiff::Timestamp;

pub use blue_green::BlueGreenWorkload;
pub use canary::{Canaries, CanaryStyle};
pub use decision::{Action, Decision, HoldBy, Label, Mark, Original, SURPLUS_REVISION};
pub use min_ready::{Availability, MinReadyDeployment, SavedValuesError};
pub use notice::notices_between;
pub use status::{Baseline, BatchState, Change, Condition, ConditionKind, Phase, Status};
pub use take::{is_held, original};
pub use world::{
    Control, Deployment, ExtraStatus, Mechanism, PodMarks, Release, Rolling, Target,
    TargetWorkload, World,
};

use advance::advance;
use begin::begin;
use cause::ReleaseCause;
use clock::{postpone, run_clock, wake};
use count::Count;
use describe::{announce, conditions};
use finish::{completed, finish};
use mover::BatchMover;
use prepare::prepare;
use progress::{Progress, Remark};

/// Decides about one release.
pub fn decide(world: &World, now: Timestamp) -> Decision {
    let mut status = begin(world);
    let progress = assess(world, &mut status, now);
    let mut progress = canary::conclude(world, &mut status, progress, now);
    describe::keep_refusal(world, &mut progress);
    let early = postpone(world, &mut progress, now);
    status.domains = rules::record(world, &status, progress.action.as_ref(), now);
    announce(&mut status, world, progress.action.as_ref(), now);
    run_clock(&mut status, world, &progress, now);
    status.message = progress.remark.to_string();
    status.details = cause::details(&progress.remark, &world.status.details);
    status.conditions = conditions(world, &status, &progress, now);
    let wake = wake(world, &status, &progress, early, now);
    Decision { status, action: progress.action, wake }
}

fn assess(world: &World, status: &mut Status, now: Timestamp) -> Progress {
    let release = &world.release;
    let phase = status.phase.unwrap_or(Phase::Preparing);
    if phase == Phase::Completed {
        let message = world.status.message.clone();
        let remark = world.explain(ReleaseCause::Stored { message });
        return match release.deleted && release.finalizer {
            true => Progress::act(remark, Action::RemoveFinalizer),
            false => Progress::new(remark),
        };
    }
    if !release.finalizer && !release.deleted {
        return Progress::act(world.explain(ReleaseCause::Starting), Action::AddFinalizer);
    }
    match served(world, phase) {
        Ok(body) => reconcile_workload(world, status, body, phase, now),
        // A workload that cannot be released needs no hand-back.
        Err(remark) if phase == Phase::Finalizing => completed(
            status,
            remark.map(|cause| ReleaseCause::Abandoned { cause: Box::new(cause) }),
        ),
        Err(remark) => Progress::new(remark),
    }
}

/// The workload, if it can be served, and is ours or free.
fn served(world: &World, phase: Phase) -> Result<&TargetWorkload, Remark> {
    match &world.target {
        Target::Unsupported => Err(world.explain(ReleaseCause::UnsupportedKind)),
        Target::Missing => Err(world.explain(ReleaseCause::Missing)),
        Target::Found(body) if body.workload.terminating => {
            Err(world.explain(ReleaseCause::Deleting))
        }
        Target::Found(body) => match (&body.control, wrong(world)) {
            (Control::Other { owner }, _) => {
                let cause = ReleaseCause::Owned { owner: owner.clone() };
                Err(world.explain(cause).with_remedy())
            }
            (Control::Original, _) => Err(world.explain(ReleaseCause::RestoredCopy)),
            // Always hand back a workload that we took over, even if the plan has become invalid.
            (Control::Ours, Some(_)) if phase == Phase::Finalizing => Ok(body),
            (_, Some(remark)) => Err(remark),
            (Control::Free | Control::Ours, None) => Ok(body),
        },
    }
}

/// Validates the spec.
fn wrong(world: &World) -> Option<Remark> {
    let release = &world.release;
    if let Some(style) = release.other_style.clone() {
        return Some(world.explain(ReleaseCause::UnsupportedStyle { style }).with_remedy());
    }
    // A release without a partition is handing back and requests no batch.
    release.batch_partition?;
    if let Some(error) = &release.plan_error {
        return Some(world.explain(ReleaseCause::InvalidPlan { error: error.clone() }));
    }
    release.batches.is_empty().then(|| world.explain(ReleaseCause::NoBatches))
}

/// Reconciles a workload that exists and that this release may move.
fn reconcile_workload(
    world: &World,
    status: &mut Status,
    body: &TargetWorkload,
    phase: Phase,
    now: Timestamp,
) -> Progress {
    let seen = body.workload.observed_generation >= body.workload.generation;
    let count = Count::new(world, body, now);
    if seen {
        scaling::record(world, status, body, now);
        (status.updated, status.updated_ready) = (count.updated, count.ready);
        status.observed_replicas = Some(body.workload.replicas);
    }
    if world.aborted {
        return finish::after_abort(world, status, body, now);
    }
    // The next release, or the Deployment's own controller, must find the ReplicaSets in order.
    let tidying = min_ready::lower_superseded(world, body, phase, seen);
    if let Some(progress) = tidying.or_else(|| scaling::prepare_for_pods(world, body)) {
        return progress;
    }
    if phase == Phase::Finalizing {
        return finish(world, status, body, now);
    }
    if !seen {
        let generation = body.workload.generation;
        return Progress::new(world.explain(ReleaseCause::NotObserved { generation }));
    }
    let other = phase == Phase::Progressing && !body.is_at(&status.update_revision);
    let turns_back = world.release.rollback_in_batches
        && status.no_need_update.is_none()
        && status.stable(body) == Some(&body.workload.update_revision);
    if other && !turns_back {
        return superseded(world, status, body, now);
    }
    if phase == Phase::Progressing && !other {
        // If another manager began the release, continue under our name for the revision.
        status.update_revision.clone_from(body.revision());
    }
    if phase == Phase::Preparing || other {
        status.phase = Some(Phase::Preparing);
        if let Some(progress) = prepare(world, status, body, now) {
            return progress;
        }
    }
    baseline::record(world, status, body);
    let mut progress = advance(world, status, body, count, now);
    scaling::conclude(world, status, body, &mut progress, now);
    surplus::revert(world, status, body, progress, now)
}

/// The template changed since this release began. No Pod moves to it; whoever changed it replaces this
/// release.
fn superseded(
    world: &World,
    status: &mut Status,
    body: &TargetWorkload,
    now: Timestamp,
) -> Progress {
    let cause = ReleaseCause::Superseded {
        current: body.workload.update_revision.clone(),
        released: status.update_revision.clone(),
    };
    let seen = status.clone();
    let mover = BatchMover::new(world, &seen, body, 0, now);
    status.batch_state = Some(BatchState::Upgrading);
    status.batch_ready_time = None;
    let mut progress = Progress::new(world.explain(cause).with_remedy());
    progress.action = mover.freeze().map(|(_, action)| action);
    progress
}
