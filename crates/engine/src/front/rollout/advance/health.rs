//! The health check at the end of a step and of a release.
//!
//! It reads the Pods, not the BatchRelease's status: after the operator was down, that status may still
//! call a batch ready whose Pods have been crashing since.

use jiff::SignedDuration;

use crate::front::Style;
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{
    Canary, ConditionKind, Pause, Reconcile, RolloutInput, StepState, WorkloadSummary,
};
use crate::health::Probation;
use crate::health_check::HealthCheck;
use crate::quantity::IntOrPercent;
use crate::reason::Reason;
use crate::stranded::is_stranded;

/// Pod events don't wake a Rollout, so a held release reads the cache again at this interval.
pub(super) const RECHECK: SignedDuration = SignedDuration::from_secs(5);

/// The probation during the current step: its pause, but no longer than the default. A longer pause applies
/// in full only at the step's end, or every restart would stall the update for that long.
pub fn probation(rollout: &RolloutInput, canary: &Canary) -> Probation {
    let steps = rollout.steps.as_deref().unwrap_or_default();
    let period = |number: usize| {
        let step = steps.get(number.checked_sub(1)?)?;
        let pauses = number < steps.len()
            || step.replicas != IntOrPercent::ALL
            || rollout.style == Style::BlueGreen;
        Some(match step.pause {
            Pause::Seconds(seconds @ 1..) if pauses => {
                SignedDuration::from_secs(seconds.into()).min(Probation::DEFAULT.period)
            }
            _ => Probation::DEFAULT.period,
        })
    };
    let current = usize::try_from(canary.current_step).unwrap_or(usize::MAX);
    let previous = canary.last_update.zip(period(current.saturating_sub(1)));
    Probation {
        period: period(current).unwrap_or(Probation::DEFAULT.period),
        cleared: previous.and_then(|(entered, period)| entered.checked_sub(period).ok()),
    }
}

/// Whether the updated Pods keep the release from going on. If so, it waits for them.
pub(super) fn holds(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    let holds = judge(cx, workload);
    if holds {
        cx.wait(Awaited::Health);
    }
    holds
}

/// Whether the updated Pods are unhealthy. If so, records why, but starts no deadline.
pub(super) fn judge(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    let Some(canary) = &cx.status.canary else { return false };
    // A Pod older than the pause has had its time to start. An approval doesn't change that.
    let blocked = cx.status.condition(ConditionKind::Blocked);
    let reached = matches!(canary.state, StepState::StepPaused | StepState::StepMetricsAnalysis)
        || blocked.is_some_and(|it| it.reason == Reason::PodsNotReady);
    let paused_at = canary.last_update.filter(|_| reached);
    let check = check(cx, workload);
    let hold = check.restarts(probation(&cx.world.rollout, canary), cx.now).or_else(|| {
        check.outage(cx.now, |pod| {
            paused_at.is_none_or(|at| pod.created.as_second() >= at.as_second())
        })
    });
    let Some(hold) = hold else { return false };
    cx.wake_at(cx.now.checked_add(RECHECK).ok());
    cx.unhealthy = Some(hold);
    true
}

/// Whether too many updated Pods are not ready, even if they may just be starting.
pub(super) fn are_down(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    check(cx, workload).outage(cx.now, |_| false).is_some()
}

/// Whether an updated Pod is on its way to being ready. `failureThreshold` tolerates it like one that fails, but
/// the checks wait for it up to the deadline, so that they watch it as long as the others.
pub(super) fn are_starting(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    workload.updated_pods.pods.iter().any(|pod| {
        let waited = cx.now.duration_since(pod.unready_since.unwrap_or(pod.created));
        let fails = pod.trouble.is_some() || pod.restart.is_some() || is_stranded(pod, cx.now);
        pod.ready_since.is_none() && !fails && waited < cx.world.rollout.progress_deadline
    })
}

/// Whether a timed pause must go on, because restarted Pods have not been ready for all of it.
pub(super) fn extends(
    cx: &mut Reconcile<'_>,
    workload: &WorkloadSummary,
    pause: SignedDuration,
) -> bool {
    let extends =
        check(cx, workload).restarts(Probation { period: pause, cleared: None }, cx.now).is_some();
    if extends {
        cx.wake_at(cx.now.checked_add(RECHECK).ok());
    }
    extends
}

/// Whether the release only waits for Pods that restarted once and are ready again.
pub(super) fn is_recovering(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    let check = check(cx, workload);
    check.pods.iter().all(|pod| pod.ready_since.is_some())
        && check.restarts(Probation::DEFAULT, cx.now).is_some_and(|hold| !hold.reason().blocks())
}

fn check<'a>(cx: &Reconcile<'a>, workload: &'a WorkloadSummary) -> HealthCheck<'a> {
    let updated = &workload.updated_pods;
    HealthCheck {
        namespace: &cx.world.rollout.namespace,
        pods: updated.pods.iter().collect(),
        min_ready: updated.min_ready,
        failure_threshold: cx.world.rollout.failure_threshold,
        max_unavailable: updated.max_unavailable,
    }
}
