//! The state of a Rollout, from its phase, conditions and step.

use engine::front::rollout::{ConditionKind, Phase, Reason, StepState};
use jiff::SignedDuration;
use objects::workload::hand_back::is_aborted;
use resources::progress::{Condition, RolloutProgress};
use resources::rollout::{Rollout, StepPause, StepPlan};
use serde_json::Value;

use super::{AfterChecks, RolloutState};
use crate::rejected::has_ended;
use crate::workload::is_marked;

impl RolloutState {
    /// The state of a Rollout with this workload.
    pub fn of(rollout: &Rollout, workload: Option<&Value>) -> Self {
        let status = RolloutProgress::of(rollout);
        let step = |plan: StepPlan| (1..).zip(plan.steps).find(|it| Some(it.0) == status.step());
        let pause = StepPlan::of_rollout(&rollout.spec).ok().and_then(step).map(|it| it.1.pause);
        Self::of_status(&status, rollout.spec.strategy.paused == Some(true), pause, workload)
    }

    /// The same from its parts. `pause` is that of the current step; without it, the step needs an approval.
    pub fn of_status(
        status: &RolloutProgress,
        paused: bool,
        pause: Option<StepPause>,
        workload: Option<&Value>,
    ) -> Self {
        if let Some(blocked) = status.blocked().filter(|it| !is_of_release(it)) {
            return Self::Blocked(blocked.into());
        }
        let holds = status.rejected.as_ref().is_some_and(|it| it.held);
        match status.known_phase() {
            None => Self::Unseen,
            Some(Phase::Healthy) if holds && workload.is_some_and(has_ended) => Self::Held,
            Some(Phase::Healthy) if holds => Self::Rejected,
            // Every new Rollout passes through this phase.
            Some(Phase::Initial)
                if workload.is_some()
                    && status.conditions.get(ConditionKind::WorkloadFound).is_none() =>
            {
                Self::Unseen
            }
            Some(Phase::Initial) => Self::NoWorkload,
            // The status is stale after an abort without the operator.
            Some(Phase::Healthy | Phase::Progressing) if workload.is_some_and(is_aborted) => {
                Self::RollingBack
            }
            Some(Phase::Healthy) if workload.is_some_and(is_marked) => Self::Held,
            Some(Phase::Healthy) => Self::Healthy,
            Some(Phase::Terminating | Phase::Disabling) => Self::Leaving,
            Some(Phase::Disabled) => Self::Disabled,
            Some(Phase::Progressing)
                if status.conditions.get(ConditionKind::WorkloadFound).is_some() =>
            {
                Self::NoWorkload
            }
            Some(Phase::Progressing) => progressing(status, paused, pause),
        }
    }
}

/// The condition Blocked, if it is about the Pods of the current step.
pub fn held(status: &RolloutProgress) -> Option<&Condition<ConditionKind>> {
    status.blocked().filter(|it| is_of_release(it))
}

fn is_of_release(blocked: &Condition<ConditionKind>) -> bool {
    blocked.known_reason().is_some_and(Reason::blocks)
}

fn progressing(status: &RolloutProgress, paused: bool, pause: Option<StepPause>) -> RolloutState {
    let Some(canary) = &status.canary else { return RolloutState::Beginning };
    let step = canary.step.unwrap_or(0);
    match status.stage() {
        Some(Reason::Initializing) => return RolloutState::Beginning,
        Some(Reason::Finalising | Reason::Completed) => return RolloutState::Ending,
        Some(Reason::Cancelling) => return RolloutState::RollingBack,
        _ if paused => return RolloutState::Paused(step),
        _ => {}
    }

    let is_checking = status.check.as_ref().is_some_and(|it| it.holds_step());
    if status.check.as_ref().is_some_and(|it| it.has_failed()) {
        return RolloutState::CheckFailed(step);
    }
    if let Some(state) = RolloutState::of_checks(status.check.as_ref(), step) {
        return state;
    }
    match status.step_state() {
        Some(
            state @ (StepState::StepMetricsAnalysis | StepState::StepPaused | StepState::StepReady),
        ) if is_checking => {
            let after = match (canary.next_step, state, pause) {
                (Some(to), ..) if to > step + 1 => AfterChecks::Jump(to),
                (_, StepState::StepReady, _) => AfterChecks::Approved,
                (_, StepState::StepPaused, Some(StepPause::Approval)) => AfterChecks::Approval,
                _ => AfterChecks::Pause,
            };
            RolloutState::Checking(step, after)
        }
        Some(StepState::StepPaused) => match pause {
            Some(StepPause::Seconds(seconds)) => {
                let pause = SignedDuration::from_secs(i64::from(seconds));
                let since = canary.since;
                RolloutState::TimedPause(
                    step,
                    since.and_then(|since| since.checked_add(pause).ok()),
                )
            }
            _ => RolloutState::Approval(step),
        },
        Some(StepState::StepReady) => RolloutState::Approved(step),
        Some(StepState::Completed) => RolloutState::Ending,
        _ => RolloutState::Updating(step),
    }
}

/// The group whose turn a Rollout keeps after its automatic rollback.
pub fn kept_after_rollback(status: &RolloutProgress) -> Option<&str> {
    let stalled = status.conditions.if_true(ConditionKind::Stalled)?;
    let group = status.group.as_ref()?;
    (stalled.known_reason() == Some(Reason::RolledBack)).then_some(&group.name)
}
