//! Advances a release through its stages.

use super::finalise::{self, FinaliseCause};
use super::{change, check, health, lost_nodes, release, restore, step, stranded, surge, traffic};
use crate::event::EventReason;
use crate::front::Style;
use crate::front::rollout::cause::{Awaited, Progress};
use crate::front::rollout::{
    Action, Canary, ConditionKind, Flow, Phase, Reconcile, ReleasePhase, Stage, StepState,
    WorkloadSummary,
};
use crate::reason::Reason;

/// Where the release goes from here.
pub(super) fn next(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    match cx.stage() {
        Stage::Initializing => initialise(cx, workload),
        Stage::Finalising => complete(cx, workload),
        Stage::Cancelling => cancel(cx, workload),
        Stage::Completed => {
            cx.status.phase = Some(Phase::Healthy);
            Flow::Again
        }
        _ if cx.status.canary.is_none() => cx.go_on(Progress::Initializing),
        Stage::Rolling | Stage::Paused | Stage::Idle | Stage::Unknown => roll(cx, workload),
    }
}

/// Anchors the release to what is there, at its first step.
fn initialise(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    if !workload.marked {
        return hold_again(cx);
    }
    if let Some(release) = cx.release() {
        // Left over from an earlier release.
        return release::delete(cx, release);
    }
    if let Some(flow) = change::taken_back(cx, workload) {
        return flow;
    }
    let fresh = first_step(cx, workload);
    if cx.status.canary.as_ref() != Some(&fresh) {
        cx.status.canary = Some(Canary { last_update: Some(cx.now), ..fresh });
    }
    let since = cx.status.condition(ConditionKind::Progressing).map(|it| it.updated);
    let until = since.and_then(|at| at.checked_add(cx.world.settings.initial_wait).ok());
    if until.is_some_and(|until| until > cx.now) {
        cx.wake_at(until);
        return Flow::Rest;
    }
    cx.go_on(Progress::Rolling)
}

/// A release of the workload's template, before its first step.
pub(super) fn first_step(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> Canary {
    Canary {
        observed_workload_generation: workload.generation,
        observed_rollout_id: workload.id(&workload.update_revision),
        rollout_hash: cx.world.rollout.hash.clone(),
        stable_revision: workload.stable_revision.clone(),
        canary_revision: workload.update_revision.clone(),
        current_step: 1,
        next_step: cx.after(1),
        state: StepState::BeforeStepUpgrade,
        last_update: cx.status.canary.as_ref().and_then(|canary| canary.last_update),
        ..Canary::default()
    }
}

/// Goes through the steps, unless something else has come.
fn roll(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    release::read(cx, workload);
    if let Some(flow) = change::detect(cx, workload) {
        return flow;
    }
    if !workload.marked {
        return hold_again(cx);
    }
    if let Some(flow) = restore::await_target(cx, workload) {
        return flow;
    }
    check::follow(cx, workload);
    if cx.world.rollout.paused {
        cx.set_progress(Progress::Paused);
        surge::count(cx, workload);
        // A paused release reports unhealthy Pods, but has no deadline.
        health::judge(cx, workload);
        return release::pause(cx);
    }
    if cx.stage() == Stage::Paused {
        return cx.go_on(Progress::Rolling);
    }
    if let Some(flow) = lost_nodes::hold(cx, workload) {
        return flow;
    }
    if change::is_plan_pending(cx) {
        return check::finish_old_plan(cx, workload);
    }
    if cx.status.canary.as_ref().is_some_and(|canary| canary.state == StepState::Completed) {
        return cx.go_on(Progress::Finalising);
    }
    step::next(cx, workload)
}

/// All steps are done. Waits for any remaining Pods to update without further action.
fn complete(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    let held = cx.release().is_some_and(|it| it.plan.partition.is_some() && !it.deleting);
    if held && change::changed(cx, workload) {
        // Another change arrived before the hand-back, which would now release that change too.
        return cx.go_on(Progress::Rolling);
    }
    if is_rolled_back_late(cx, workload) {
        return traffic::withdraw(cx).unwrap_or_else(|| change::rolled_back(cx, workload));
    }
    release::read_hash(cx, workload);
    end(cx, workload, FinaliseCause::Succeeded)
}

/// Whether the stable template is back while its Pods still run. Where the steps leave all old Pods in place,
/// they only go after the hand-back. As a new release, this would give the rejected revision the requests.
fn is_rolled_back_late(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    let stable = cx.status.canary.as_ref().map(|it| &it.stable_revision);
    cx.world.rollout.style != Style::Partition
        && change::changed(cx, workload)
        && stable.is_some_and(|it| workload.is_at(it) && cx.world.evidence.has_pods(it))
}

fn cancel(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    provide_release(cx, workload).unwrap_or_else(|| end(cx, workload, FinaliseCause::RolledBack))
}

/// Under `OnDelete` only a BatchRelease that has the workload replaces Pods, and a rollback may come before
/// there is one. `None` if the hand-back can begin.
fn provide_release(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    let begun = cx.status.canary.as_ref()?.finalising.is_some();
    let strays = workload.on_delete && workload.old > 0;
    if begun || !strays || !workload.marked || workload.aborted || change::changed(cx, workload) {
        return None;
    }
    match cx.release() {
        None => Some(release::hold(cx, workload)),
        Some(release) if release.deleting => Some(release::delete(cx, release)),
        Some(release) if release.phase.is_none_or(|it| it == ReleasePhase::Preparing) => {
            Some(cx.wait(Awaited::HandBack))
        }
        Some(_) => None,
    }
}

fn end(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, why: FinaliseCause) -> Flow {
    if !finalise::hand_back(cx, why) {
        return Flow::Rest;
    }
    let succeeded = why == FinaliseCause::Succeeded;
    if succeeded && !change::changed(cx, workload) && health::holds(cx, workload) {
        return Flow::Rest;
    }
    if !change::changed(cx, workload)
        && let Some(flow) = stranded::await_remaining(cx, workload, succeeded)
    {
        return flow;
    }
    // The next release takes the pin over.
    if !succeeded
        && !change::changed(cx, workload)
        && let Some(flow) = traffic::after_rollback(cx)
    {
        return flow;
    }

    cx.set_progress(if succeeded { Progress::Succeeded } else { Progress::Cancelled });
    cx.status.set_condition(ConditionKind::Succeeded, succeeded, Reason::None, "", cx.now);
    cx.status.phase = Some(Phase::Healthy);
    if workload.marked {
        // The next change is there already.
        cx.wake_at(Some(cx.now));
    }
    Flow::Rest
}

/// Somebody took the mark away, and with it what protects the release: a replace of the whole object.
fn hold_again(cx: &mut Reconcile<'_>) -> Flow {
    let text = format!(
        "the in-progressing annotation was removed from {}; restoring it",
        cx.world.rollout.workload
    );
    cx.notify(EventReason::MarkRemoved, true, text);
    cx.act(Action::Hold)
}
