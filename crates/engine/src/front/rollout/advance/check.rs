//! The [checks](crate::checks) of a Rollout's steps. Every way forward asks [`holds_step`] first.

use super::{change, health, release, step, traffic};
use crate::analysis::{Verdict, When};
use crate::checks::{CheckStatus, Release};
use crate::front::rollout::cause::{Awaited, StepActivity};
use crate::front::rollout::{
    Flow, Pause, Reconcile, Step, StepState, UpdatedPods, WorkloadSummary,
};
use crate::reason::Reason;

/// The checks of the current step.
pub(crate) fn open<'a>(cx: &'a Reconcile<'_>) -> Option<&'a CheckStatus> {
    cx.status.check.as_ref().filter(|check| check.is_open())
}

/// Whether the step may not end yet.
pub(super) fn holds_step(cx: &Reconcile<'_>) -> bool {
    open(cx).is_some_and(|check| !check.is_cleared_in(cx.world.status.check.as_ref()))
}

/// Whether the step's Pods may not get its share of the traffic yet.
pub(crate) fn holds_traffic(cx: &Reconcile<'_>) -> bool {
    open(cx).is_some_and(CheckStatus::holds_traffic)
}

/// Whether the release may not end yet, although its last step may.
pub(super) fn holds_release(cx: &Reconcile<'_>) -> bool {
    open(cx).is_some_and(|check| check.awaits_last_checks(&cx.world.checks))
}

/// Whether the template is one that ran before.
pub(crate) fn goes_back(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    let stable = cx.status.canary.iter().map(|canary| &canary.stable_revision);
    workload.in_rollback || stable.chain(&cx.status.history.finished).any(|it| workload.is_at(it))
}

/// Whether Pods are still on their way back to such a template.
pub(crate) fn is_returning(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    workload.old > 0 && goes_back(cx, workload)
}

/// The checks of a release whose status has lost them: in a restore, or to a tool that does not know the field.
pub(crate) fn recall(cx: &Reconcile<'_>) -> Option<CheckStatus> {
    let stored = cx.world.evidence.checkpoint.as_ref()?.check.as_ref()?;
    let release = checked(cx, cx.workload()?).filter(|it| it.revision == stored.revision)?;
    CheckStatus::restore(stored, &cx.world.checks.request, &release, cx.now)
}

fn checked<'a>(cx: &'a Reconcile<'_>, workload: &'a WorkloadSummary) -> Option<Release<'a>> {
    let canary = cx.status.canary.as_ref()?;
    let UpdatedPods { pods, others, .. } = &workload.updated_pods;
    Some(Release {
        revision: &canary.canary_revision,
        pod_revision: &workload.pod_template_hash,
        stable_revision: &canary.stable_revision,
        pods: pods.iter().chain(others).collect(),
        follows_rejection: follows_rejection(cx),
        stored: cx.world.evidence.checkpoint.as_ref().and_then(|it| it.last_checked.as_ref()),
    })
}

/// Whether the release before this one was rolled back or superseded. The status has forgotten that by the first
/// step, so the checkpoint carries it.
pub(super) fn follows_rejection(cx: &Reconcile<'_>) -> bool {
    let Some(stored) = &cx.world.evidence.checkpoint else { return false };
    let releases = stored.release.as_ref().zip(cx.status.canary.as_ref());
    if releases.is_some_and(|(stored, canary)| stored.revision == canary.canary_revision) {
        return stored.follows_rejection;
    }
    let finished = &cx.status.history.finished;
    !finished.is_empty() && !finished.contains(&stored.history.attempted)
}

/// Whether the release goes on without checks. Its own last verdict stays, but not that of an earlier one.
fn is_unchecked(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    if cx.world.checks.request.name.is_some() {
        return false;
    }
    cx.status.check.take_if(|it| it.is_left_over(workload.is_at(&it.watch.revision)));
    if let Some(check) = &mut cx.status.check {
        check.withdraw(cx.world.status.check.as_ref(), cx.now);
    }
    open(cx).is_none()
}

/// Brings the checks and the current step together, while a release goes through its steps.
pub(super) fn follow(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) {
    let (checks, now) = (&cx.world.checks, cx.now);
    let request = &checks.request;
    if goes_back(cx, workload) || is_unchecked(cx, workload) {
        return;
    }
    cx.checking = true;
    if holds_step(cx) || (holds_release(cx) && is_at(cx, StepState::Completed)) {
        defer_forced_step(cx);
    }
    let Some(index) = cx.status.canary.as_ref().map(|canary| canary.current_step) else { return };
    let planned = cx.step(index).filter(|_| !change::is_plan_pending(cx));
    let is_last = index >= cx.step_count();
    // A new plan can add steps after what was the last.
    let is_behind = |check: &CheckStatus| {
        check.watch.step != index || (check.watch.when == When::AfterRelease && !is_last)
    };
    let entered = planned.filter(|_| open(cx).is_none_or(is_behind));
    if open(cx).is_none() {
        let Some(release) = checked(cx, workload).filter(|_| planned.is_some()) else { return };
        let previous = cx.status.check.as_ref();
        cx.status.check = Some(CheckStatus::begin(previous, request, &release, index, now));
        defer_forced_step(cx);
    } else if let Some(check) = cx.status.check.as_mut().filter(|_| entered.is_some()) {
        check.enter(index, request, now);
    }
    let has_pods = release::has_reached(cx, index) && !health::are_starting(cx, workload);
    let reached = has_pods
        && traffic::is_reached(cx, workload, index)
        && traffic::shared::is_in_effect(cx, workload, index);
    let can_be_called = has_pods && traffic::canary_wait(cx, workload, index).is_none();
    let is_over =
        planned.is_some() && is_last && is_at(cx, StepState::StepReady) && !holds_step(cx);
    let routing = traffic::for_checks(cx, workload, index);
    let Some(mut check) = cx.status.check.take() else { return };
    if !workload.pod_template_hash.is_empty() {
        check.watch.pod_revision.clone_from(&workload.pod_template_hash);
    }
    // A step of 0% has the Pods that a jump back has left, and they have not passed.
    match planned.map(|step| step.replicas.of(workload.replicas).max(workload.updated)) {
        Some(0) if entered.is_some() || workload.replicas > 0 => {
            check.excuse("the step has no Pods.");
        }
        Some(1..) if check.is_excused() => check.enter(index, request, now),
        _ => {}
    }
    if reached {
        check.reach(now);
    } else if workload.updated == 0 && workload.replicas > 0 {
        check.lose_pods(now);
    }
    if let Some(release) = checked(cx, workload) {
        check.see_pods(&release, now);
    }
    if let Some((routing, in_effect)) = routing {
        check.set_routing(routing, in_effect, now);
    }
    check.set_awaits_approval(planned.is_some_and(|step| awaits_approval(cx, index, step)));
    check.follow(checks, now);
    if is_over && has_pods && !check.holds_step() {
        check.begin_last_checks(checks, now);
    }
    check.schedule(checks, can_be_called, now);
    if planned.is_some_and(|step| step.pause == Pause::Approval) {
        check.settle();
    }
    cx.status.check = Some(check);
}

fn is_at(cx: &Reconcile<'_>, state: StepState) -> bool {
    cx.status.canary.as_ref().is_some_and(|canary| canary.state == state)
}

/// Whoever approves or jumps before the verdict relies on the checks.
fn awaits_approval(cx: &Reconcile<'_>, index: u32, step: Step) -> bool {
    let canary = cx.status.canary.as_ref();
    step.pause == Pause::Approval
        && !step::is_final(cx, index, step)
        && canary
            .is_some_and(|it| it.state < StepState::StepReady && it.next_step == cx.after(index))
}

/// A later step or `Completed`, written into the status, becomes an approval or a jump that waits for the pass.
fn defer_forced_step(cx: &mut Reconcile<'_>) {
    let count = cx.step_count();
    let (Some(canary), Some(check)) = (&mut cx.status.canary, &cx.status.check) else { return };
    if (check.watch.step + 1..=count).contains(&canary.current_step) {
        canary.next_step = canary.current_step.into();
        canary.current_step = check.watch.step;
        canary.state = StepState::StepReady;
    } else if canary.state == StepState::Completed {
        canary.state = StepState::StepReady;
    }
}

/// Whether a plan with a larger step has to wait, because the Pods that are updated have not passed.
pub(super) fn defers_plan(cx: &Reconcile<'_>) -> bool {
    let allowed = cx.release().and_then(|release| release.plan.partition);
    let begun = open(cx).zip(allowed).is_some_and(|(it, batch)| batch >= it.watch.step.max(1) - 1);
    begun && holds_step(cx)
}

/// The release goes on at `index` of a new plan. The verdict stays if that step has the `same_pods`.
pub(super) fn replan(cx: &mut Reconcile<'_>, index: u32, same_pods: bool) {
    let Some(check) = cx.status.check.as_mut().filter(|check| check.is_open()) else { return };
    let request = &cx.world.checks.request;
    if !same_pods {
        check.enter(index, request, cx.now);
    } else if index != check.watch.step {
        check.renumber(index, request);
    }
}

/// Finishes the step of the earlier plan, while the new one waits for its pass.
pub(super) fn finish_old_plan(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    let Some(index) = open(cx).map(|check| check.watch.step) else { return Flow::Rest };
    hold_pods(cx, workload, index).unwrap_or_else(|| {
        step::set_activity(cx, index, StepActivity::PlanWaits);
        health::holds(cx, workload);
        release::resume(cx).or_else(|| release::await_batch(cx, index)).unwrap_or(Flow::Rest)
    })
}

/// Keeps the Pods where they are; `None` if they may move.
pub(super) fn hold_pods(
    cx: &mut Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> Option<Flow> {
    let check = open(cx).filter(|check| check.holds_pods())?;
    let first_look = check.verdict == Verdict::Watching && check.watch.when != When::BeforeRelease;
    let reached = check.watch.reached_at;
    step::set_activity(cx, index, StepActivity::Checking);
    // The deadline stands still only if nothing but the checks is amiss.
    if !health::holds(cx, workload) && reached.is_none() && health::are_down(cx, workload) {
        cx.wait(Awaited::Health);
        cx.wake_at(cx.now.checked_add(health::RECHECK).ok());
    }
    // A first look takes a moment, and until then the step before allows nothing new.
    let idle = cx.release().is_none_or(|it| it.plan.partition < index.checked_sub(1));
    Some(if first_look && idle { Flow::Rest } else { release::hold(cx, workload) })
}

/// Stops the looks while the release stands still for another reason, and closes them with it.
pub(super) fn pause_or_close(cx: &mut Reconcile<'_>) {
    let rolls = cx.is_in_steps();
    let returning = cx.seen_workload().map(|workload| is_returning(cx, workload));
    // Every scaling leaves the workload unobserved for a moment, in which nothing new is known.
    let unobserved = cx.workload().is_some_and(|workload| !workload.is_observed());
    let (paused, checking, now) = (cx.world.rollout.paused, cx.checking, cx.now);
    let Some(check) = &mut cx.status.check else { return };
    if rolls && (paused || !unobserved) {
        check.set_paused(paused || !checking, now);
    } else if !rolls && (check.is_open() || returning.is_some()) {
        check.close(returning == Some(true), now);
    }
    let stale_at = check.stale_at().filter(|at| *at > now);
    let unstored = !check.holds_step() && holds_step(cx);
    cx.wake_at(if unstored { Some(now) } else { stale_at });
}

/// The block for a verdict, with its remedy.
pub(crate) fn block(cx: &Reconcile<'_>, verdict: Verdict) -> Option<(Reason, String)> {
    let counts = |check: &&CheckStatus| check.has_failed() || check.wanted().is_some();
    let check = open(cx).filter(counts).filter(|check| check.verdict == verdict)?;
    let why = cx.explain(check.cause()).with_remedy();
    Some((why.reason(), why.to_string()))
}
