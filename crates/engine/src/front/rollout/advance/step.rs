//! The steps: update, wait, go on.

use jiff::SignedDuration;

use super::traffic::shared;
use super::{change, check, health, release, traffic};
use crate::event::EventReason;
use crate::front::Style;
use crate::front::rollout::cause::{Awaited, Progress, StepActivity};
use crate::front::rollout::{
    BatchState, Canary, Flow, Pause, Reconcile, Step, StepState, WorkloadSummary,
};
use crate::quantity::IntOrPercent;

/// Where the step goes from here.
pub(super) fn next(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    if let Some(flow) = jump(cx, workload) {
        return flow;
    }
    // The step may just have been corrected.
    check::follow(cx, workload);
    let Some(canary) = &cx.status.canary else { return Flow::Rest };
    let (index, state) = (canary.current_step, canary.state);
    let Some(step) = cx.step(index) else { return Flow::Rest };
    if let Some(flow) = check::hold_pods(cx, workload, index) {
        return flow;
    }
    let own = traffic::prepare(cx, workload, index);
    if let Some(flow) = own.or_else(|| shared::prepare(cx, workload, index)) {
        set_activity(cx, index, StepActivity::Routing);
        return flow;
    }
    if state > StepState::StepTrafficRouting {
        traffic::keep(cx, workload, index);
    }
    match state {
        StepState::BeforeStepUpgrade => enter(cx, StepState::StepUpgrade),
        StepState::StepUpgrade => {
            set_activity(cx, index, StepActivity::Updating);
            if let Some(flow) = release::reach(cx, workload) {
                return flow;
            }
            let text = format!("upgrade step({index}) canary pods with new versions done");
            cx.notify(EventReason::Progressing, false, text);
            enter(cx, StepState::StepTrafficRouting)
        }
        StepState::StepTrafficRouting if check::holds_traffic(cx) => {
            let flow = traffic::await_canary(cx, workload, index);
            let activity =
                if flow.is_some() { StepActivity::Routing } else { StepActivity::Checking };
            set_activity(cx, index, activity);
            health::holds(cx, workload);
            release::sync(cx, workload).or(flow).unwrap_or(Flow::Rest)
        }
        StepState::StepTrafficRouting => {
            let own = traffic::reach(cx, workload, index);
            let Some(flow) = own.or_else(|| shared::reach(cx, workload, index)) else {
                return enter(cx, StepState::StepMetricsAnalysis);
            };
            set_activity(cx, index, StepActivity::Routing);
            release::sync(cx, workload).unwrap_or(flow)
        }
        StepState::StepMetricsAnalysis if is_final(cx, index, step) => {
            leave(cx, workload, index, StepState::StepPaused)
        }
        StepState::StepMetricsAnalysis => enter(cx, StepState::StepPaused),
        StepState::StepPaused => paused(cx, workload, index, step),
        StepState::StepReady => ready(cx, workload, index),
        StepState::Completed => Flow::Again,
    }
}

/// A `nextStepIndex` other than the following step is a jump. An invalid one is corrected, and one that goes
/// forward or adds Pods stays as it is until the step has passed its checks.
fn jump(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    let count = cx.step_count();
    let allowed = cx.release().and_then(|release| release.plan.partition).unwrap_or(0);
    let canary = cx.status.canary.as_mut()?;
    if canary.current_step > count {
        // A step that does not exist approves nothing.
        canary.current_step = allowed.saturating_add(1);
    }
    canary.current_step = canary.current_step.clamp(1, count.max(1));
    let (current, asked) = (canary.current_step, canary.next_step);
    let expected = cx.after(current);
    if asked == expected {
        return None;
    }
    let to = u32::try_from(asked).ok().filter(|step| (1..=count).contains(step));
    if let Some(step) = to {
        // Where counts and percentages are mixed, an earlier step can be the larger one.
        let size = |index| cx.step(index).map_or(0, |it| it.replicas.of(workload.replicas));
        let adds_pods = size(step) > size(current).max(workload.updated);
        if (step > current || adds_pods) && check::holds_step(cx) {
            return None;
        }
        cx.notify(
            EventReason::Jumped,
            false,
            format!("from step {current} to step {step}, as requested"),
        );
        return Some(change::go_to(cx, workload, step));
    }
    if let Some(canary) = &mut cx.status.canary {
        canary.next_step = expected;
    }
    None
}

fn enter(cx: &mut Reconcile<'_>, state: StepState) -> Flow {
    let now = cx.now;
    if let Some(canary) = &mut cx.status.canary {
        canary.state = state;
        canary.last_update = Some(now);
    }
    Flow::Again
}

/// Enters `state` once the step has passed its checks.
fn leave(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, index: u32, state: StepState) -> Flow {
    if !check::holds_step(cx) {
        return enter(cx, state);
    }
    set_activity(cx, index, StepActivity::Checking);
    health::holds(cx, workload);
    release::sync(cx, workload).unwrap_or(Flow::Rest)
}

/// Whether this is the last step and covers all Pods, so that it has no pause. In blue-green it has one,
/// because the old Pods are still there to go back to.
pub(super) fn is_final(cx: &Reconcile<'_>, index: u32, step: Step) -> bool {
    let pauses = cx.world.rollout.style == Style::BlueGreen;
    index == cx.step_count() && step.replicas == IntOrPercent::ALL && !pauses
}

pub(super) fn set_activity(cx: &mut Reconcile<'_>, index: u32, activity: StepActivity) {
    cx.set_progress(Progress::Step { step: index, of: cx.step_count(), activity });
}

/// Waits for approval or the timer, except after a final step that covers all Pods.
fn paused(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, index: u32, step: Step) -> Flow {
    if is_final(cx, index, step) {
        return enter(cx, StepState::StepReady);
    }
    match step.pause {
        Pause::Seconds(0) => return leave(cx, workload, index, StepState::StepReady),
        Pause::Seconds(_) if lacks_canary(cx, step) => {
            // The pause starts over when there is a Pod to watch.
            if let Some(canary) = &mut cx.status.canary {
                canary.last_update = None;
            }
            set_activity(cx, index, StepActivity::NoCanary);
        }
        Pause::Seconds(_) if !traffic::is_in_effect(cx, workload, index) => {
            set_activity(cx, index, StepActivity::Diverged);
            if !health::holds(cx, workload) {
                cx.wait(Awaited::Share);
            }
        }
        Pause::Seconds(_) if !shared::is_in_effect(cx, workload, index) => {
            set_activity(cx, index, StepActivity::Routing);
            shared::reach(cx, workload, index);
        }
        Pause::Seconds(seconds) => {
            let since = cx.status.canary.as_mut().map(|it| *it.last_update.get_or_insert(cx.now));
            let mut what = StepActivity::TimedPause { seconds };
            let pause = SignedDuration::from_secs(i64::from(seconds));
            let until = since.and_then(|since| since.checked_add(pause).ok());
            let unhealthy = health::holds(cx, workload);
            if until.is_some_and(|until| until > cx.now) {
                cx.wake_at(until);
            } else if health::extends(cx, workload, pause) {
                what = StepActivity::ExtendedPause { seconds };
            } else if !unhealthy {
                return leave(cx, workload, index, StepState::StepReady);
            }
            set_activity(cx, index, what);
        }
        Pause::Approval => {
            set_activity(cx, index, StepActivity::AwaitingApproval);
            health::holds(cx, workload);
        }
    }
    // Its id may change, or somebody delete it.
    release::sync(cx, workload).unwrap_or(Flow::Rest)
}

/// Whether a scale-down has left the step without the updated Pods that its pause is there to watch.
fn lacks_canary(cx: &Reconcile<'_>, step: Step) -> bool {
    cx.release().is_some_and(|release| {
        let ready = release.batch_state == Some(BatchState::Ready);
        let had_one = release.baseline.is_some_and(|it| step.replicas.of(it.replicas) > 0);
        let stopped = cx.status.canary.as_ref().is_some_and(|it| it.last_update.is_none());
        had_one && (release.updated == 0 || (stopped && !ready))
    })
}

/// The step is approved. An approval only skips the pause, so the step still waits for its Pods to be ready,
/// and for its checks.
fn ready(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> Flow {
    let unhealthy = health::holds(cx, workload).then_some(Flow::Rest);
    if let Some(flow) = release::reach(cx, workload).or(unhealthy) {
        set_activity(cx, index, StepActivity::Approved);
        return flow;
    }
    if check::holds_step(cx) || (index >= cx.step_count() && check::holds_release(cx)) {
        set_activity(cx, index, StepActivity::Checking);
        return Flow::Rest;
    }
    if index >= cx.step_count() {
        return enter(cx, StepState::Completed);
    }
    let next = cx.after(index + 1);
    if let Some(canary) = &mut cx.status.canary {
        let Canary { current_step, next_step, .. } = canary;
        (*current_step, *next_step) = (index + 1, next);
    }
    enter(cx, StepState::BeforeStepUpgrade)
}
