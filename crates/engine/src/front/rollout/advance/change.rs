//! Handles changes during a release, even while paused: a new template, a rollback or a new plan.

use super::{blue_green, check, release, restore, traffic};
use crate::event::EventReason;
use crate::front::rollout::cause::Progress;
use crate::front::rollout::{ConditionKind, Flow, Reconcile, StepState, WorkloadSummary};

/// Whether the template is another than the one that is released.
pub(crate) fn changed(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    let canary = cx.status.canary.as_ref();
    canary.is_some_and(|canary| !workload.is_at(&canary.canary_revision))
}

/// Reacts to a change during a release; `None` if nothing changed.
pub(super) fn detect(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    if changed(cx, workload) {
        let in_batches = cx.rolls_back_in_batches(workload);
        return Some(match (workload.in_rollback, in_batches) {
            (true, false) => rolled_back(cx, workload),
            (true, true) => rolls_back(cx, workload),
            (false, _) => blue_green::hold_third_version(cx).unwrap_or_else(|| released_again(cx)),
        });
    }
    if is_plan_pending(cx) { planned_again(cx, workload) } else { None }
}

/// Whether the steps are others than those that the release follows.
pub(super) fn is_plan_pending(cx: &Reconcile<'_>) -> bool {
    cx.status.canary.as_ref().is_some_and(|canary| canary.rollout_hash != cx.world.rollout.hash)
}

/// What follows where a change is taken back before its first step; `None` where it is not.
pub(super) fn taken_back(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    let canary = cx.status.canary.as_ref()?;
    // The release before this one has come further.
    let anchored = canary.state == StepState::BeforeStepUpgrade && canary.finalising.is_none();
    let in_batches = cx.rolls_back_in_batches(workload);
    // It may even be back before any reconcile saw it. Only a new id releases the same revision again.
    let stable = cx.status.history.stable().is_some_and(|it| workload.is_at(it));
    let unseen = stable
        && !changed(cx, workload)
        && workload.old == 0
        && workload.rollout_id.is_none()
        && canary.state == StepState::Completed;
    let back = unseen || (anchored && workload.in_rollback && changed(cx, workload) && !in_batches);
    back.then(|| rolled_back(cx, workload))
}

/// Back to the stable revision, at once.
pub(super) fn rolled_back(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    adopt_template(cx, workload);
    cx.notify(
        EventReason::Progressing,
        false,
        "workload has been rollback, then rollout is canceled",
    );
    cx.go_on(Progress::Cancelling)
}

/// Back to the stable revision, through the steps.
fn rolls_back(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    adopt_template(cx, workload);
    let (next, hash, now) = (cx.after(1), cx.world.rollout.hash.clone(), cx.now);
    if let Some(canary) = &mut cx.status.canary {
        canary.current_step = 1;
        canary.next_step = next;
        canary.state = StepState::BeforeStepUpgrade;
        canary.rollout_hash = hash;
        canary.last_update = Some(now);
    }
    Flow::Again
}

/// Makes the current template the one being released.
pub(super) fn adopt_template(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) {
    if let Some(canary) = &mut cx.status.canary {
        canary.canary_revision.clone_from(&workload.update_revision);
        canary.observed_workload_generation = workload.generation;
        canary.observed_rollout_id = workload.id(&workload.update_revision);
    }
}

/// Handles a second change mid-release: deletes the BatchRelease without a hand-back and starts over. The
/// status keeps the old revision until then, so a crash in between is harmless.
fn released_again(cx: &mut Reconcile<'_>) -> Flow {
    if let Some(flow) = traffic::withdraw(cx) {
        cx.status.message = cx.explain(Progress::Restarting).to_string();
        return flow;
    }
    if let Some(release) = cx.release() {
        let replicas = release.baseline.filter(|it| it.reverts).map(|it| it.replicas);
        cx.status.inherited_replicas = replicas.or(cx.status.inherited_replicas);
        cx.status.message = cx.explain(Progress::Restarting).to_string();
        return release::delete(cx, release);
    }
    let text = "workload continuous publishing canaryRevision, then restart publishing";
    cx.notify(EventReason::Progressing, false, text);
    cx.status.canary = None;
    restore::accept_template(cx);
    cx.status.remove_condition(ConditionKind::Progressing);
    cx.go_on(Progress::Restarting)
}

/// Handles changed steps: continues at the first step that is not behind the batches already allowed,
/// preferring the current one. If their number has changed, at the largest step that is not ahead of them.
/// `None` while a larger step waits for the checks of the current one.
fn planned_again(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    let count = cx.step_count();
    let allowed = cx.release().and_then(|release| {
        let batch = usize::try_from(release.plan.partition?).ok()?;
        Some(release.plan.batches.get(batch)?.of(workload.replicas))
    });
    let allowed = allowed.unwrap_or(0);
    let renumbered = cx.release().is_some_and(|it| it.plan.batches.len() != cx.steps().len());
    let current = cx.status.canary.as_ref()?.current_step.clamp(1, count.max(1));
    let size = |step: &u32| cx.step(*step).map_or(0, |step| step.replicas.of(workload.replicas));
    let step = if renumbered {
        // The same number may now be a far larger step, which nobody has approved.
        let approved = (1..=count).filter(|step| size(step) <= allowed);
        approved.rev().max_by_key(size).unwrap_or(1)
    } else {
        let mut candidates = std::iter::once(current).chain(1..=count);
        candidates.find(|step| size(step) >= allowed).unwrap_or(count.max(1))
    };
    let size = size(&step);
    if size > allowed && check::defers_plan(cx) {
        return None;
    }
    cx.status.canary.as_mut()?.rollout_hash.clone_from(&cx.world.rollout.hash);
    check::replan(cx, step, size == allowed);
    Some(go_to(cx, workload, step))
}

/// Jumps forwards or backwards to a step. If its Pods are already updated, only the wait remains.
pub(super) fn go_to(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, step: u32) -> Flow {
    let next = cx.after(step);
    let size = cx.step(step).map(|step| step.replicas.of(workload.replicas));
    let (started, now) = (cx.release().is_some(), cx.now);
    let Some(canary) = &mut cx.status.canary else { return Flow::Rest };
    canary.current_step = step;
    canary.next_step = next;
    canary.last_update = Some(now);
    let updated = canary.canary_replicas > 0 && size == Some(canary.canary_replicas);
    canary.state = if started && !workload.surges && updated {
        StepState::StepTrafficRouting
    } else {
        StepState::BeforeStepUpgrade
    };
    Flow::Again
}
