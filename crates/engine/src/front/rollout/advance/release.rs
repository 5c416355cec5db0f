//! The BatchRelease behind a release: its desired spec and reported status.

use super::change;
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{
    Action, BatchState, Flow, OwnedRelease, Reconcile, ReleasePhase, ReleasePlan, StepState,
    WorkloadSummary, batch_message,
};
use crate::quantity::IntOrPercent;
use crate::reason::Reason;

/// What the current step asks for.
fn wanted(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> Option<ReleasePlan> {
    let rollout = &cx.world.rollout;
    let canary = cx.status.canary.as_ref()?;
    let rollout_id = canary.observed_rollout_id.clone();
    // What began as a roll back ends as one, though nothing is left to roll back by then, or was already when
    // it was seen.
    let to_stable = canary.canary_revision == canary.stable_revision;
    let began = cx.release().is_some_and(|it| {
        it.plan.rollback_in_batch && it.plan.rollout_id == rollout_id && !it.deleting
    });
    let back = workload.in_rollback || began || (to_stable && !canary.stable_revision.is_empty());
    Some(ReleasePlan {
        batches: cx.steps().iter().map(|step| step.replicas).collect(),
        partition: Some(canary.current_step.saturating_sub(1)),
        rollout_id,
        failure_threshold: rollout.failure_threshold,
        policy: None,
        rollback_in_batch: cx.rolls_back_in_batches(workload) && back,
        paused: false,
    })
}

/// Syncs the BatchRelease with the current step; `None` if it already matches.
pub(super) fn sync(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    let wanted = wanted(cx, workload)?;
    write(cx, wanted)
}

/// Like [`sync`], but updates no Pod: superseded ones only go back to the stable revision.
pub(super) fn revert(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    let mut wanted = wanted(cx, workload)?;
    wanted.batches.fill(IntOrPercent::Int(0));
    write(cx, wanted)
}

/// Whether the BatchRelease may update the Pods of this step, or has done so before a pause.
pub(super) fn allows(cx: &Reconcile<'_>, step: u32) -> bool {
    cx.release().is_some_and(|it| {
        cx.steps().iter().map(|step| &step.replicas).eq(&it.plan.batches)
            && it.plan.partition >= step.checked_sub(1)
            && !(it.plan.paused && it.updated == 0)
    })
}

fn write(cx: &mut Reconcile<'_>, wanted: ReleasePlan) -> Option<Flow> {
    let Some(release) = cx.release() else { return Some(cx.act(Action::Create(wanted))) };
    // A BatchRelease that is handing the workload back can no longer be stopped.
    let over = matches!(release.phase, Some(ReleasePhase::Finalizing | ReleasePhase::Completed));
    if release.deleting || over {
        return Some(delete(cx, release));
    }
    (!release.as_written || release.plan != wanted).then(|| cx.act(Action::Update(wanted)))
}

/// Drives the current step; `None` once it is reached and its Pods are ready.
pub(super) fn reach(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    if let Some(flow) = sync(cx, workload) {
        return Some(flow);
    }
    let step = cx.status.canary.as_ref()?.current_step;
    await_batch(cx, step)
}

fn is_ready_at(release: &OwnedRelease, step: u32) -> bool {
    let seen = release.plan_seen && release.observed_generation >= release.generation;
    seen && release.batch_state == Some(BatchState::Ready)
        && release.current_batch.saturating_add(1) >= step
}

/// Whether the Pods of this step are ready, by the plan that the release follows.
pub(super) fn has_reached(cx: &Reconcile<'_>, step: u32) -> bool {
    cx.release().is_some_and(|release| {
        let planned = cx.steps().iter().map(|step| &step.replicas).eq(&release.plan.batches)
            && release.plan.partition == step.checked_sub(1);
        (planned || change::is_plan_pending(cx)) && is_ready_at(release, step)
    })
}

/// Waits for the Pods of this step; `None` once they are ready.
pub(super) fn await_batch(cx: &mut Reconcile<'_>, step: u32) -> Option<Flow> {
    let release = cx.release().filter(|release| !is_ready_at(release, step))?;
    let (updated, ready, count) = (release.updated, release.updated_ready, cx.step_count());
    Some(cx.wait(Awaited::Batch { step, of: count, updated, ready }))
}

/// Deletes the BatchRelease, or waits until it is gone.
pub(super) fn delete(cx: &mut Reconcile<'_>, release: &OwnedRelease) -> Flow {
    if release.deleting {
        cx.wait(Awaited::ReleaseDeletion)
    } else {
        cx.act(Action::Delete(release.uid.clone()))
    }
}

/// Pauses the current batch in place.
pub(super) fn pause(cx: &mut Reconcile<'_>) -> Flow {
    match cx.release() {
        Some(release) if !release.plan.paused && !release.deleting => {
            cx.act(Action::Update(ReleasePlan { paused: true, ..release.plan.clone() }))
        }
        _ => Flow::Rest,
    }
}

/// Ends a [`pause`] and changes nothing else; `None` if there is none.
pub(super) fn resume(cx: &mut Reconcile<'_>) -> Option<Flow> {
    let release = cx.release().filter(|release| release.plan.paused && !release.deleting)?;
    Some(cx.act(Action::Update(ReleasePlan { paused: false, ..release.plan.clone() })))
}

/// Like [`pause`], but creates the BatchRelease if there is none: it keeps the workload held, and a rollback
/// needs it for the Pods that the workload's controller would not replace.
pub(super) fn hold(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    match wanted(cx, workload).filter(|_| cx.release().is_none()) {
        Some(plan) => cx.act(Action::Create(ReleasePlan { paused: true, ..plan })),
        None => pause(cx),
    }
}

/// Whether the step waits for the workload to be scaled up.
pub(super) fn lacks_replicas(cx: &Reconcile<'_>) -> bool {
    held_by(cx) == Some(Reason::TooFewReplicas)
}

/// Why the BatchRelease waits for someone else.
pub(crate) fn held_by(cx: &Reconcile<'_>) -> Option<Reason> {
    Some(cx.release()?.held.as_ref()?.0)
}

/// Copies the BatchRelease's progress into the status.
pub(super) fn read(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) {
    let Some(release) = cx.release() else { return };
    let Some(canary) = &mut cx.status.canary else { return };
    // After a change of the template, the BatchRelease counts the Pods of the new one.
    if workload.is_at(&canary.canary_revision) {
        canary.canary_replicas = release.updated;
        canary.canary_ready_replicas = release.updated_ready;
    }
    canary.message = batch_message::text(release);
    read_hash(cx, workload);
}

/// Records the label of the updated Pods. It changes when a Deployment takes over from its canary.
pub(super) fn read_hash(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) {
    let Some(canary) = &mut cx.status.canary else { return };
    // Before the first batch no Pod has the label.
    let begun = canary.state != StepState::BeforeStepUpgrade || canary.current_step > 1;
    let known = !workload.pod_template_hash.is_empty();
    if begun && known && workload.is_at(&canary.canary_revision) {
        canary.pod_template_hash.clone_from(&workload.pod_template_hash);
    }
}
