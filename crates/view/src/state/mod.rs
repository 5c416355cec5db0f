//! Reduces a Rollout's phase, conditions and step to one state.

use crate::blocked::Blocked;
use crate::plan::plan;
use crate::rejected::has_ended;
use crate::workload::is_marked;
use cluster::workload::hand_back::is_aborted;
use engine::front::rollout::{ConditionKind, Phase, Reason, StepState};
use jiff::{SignedDuration, Timestamp};
use resources::progress::{Condition, RolloutProgress};
use resources::rollout::{Rollout, StepPause};
use serde_json::Value;

/// The state of a Rollout. Numbers are steps, from 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RolloutState {
    /// The operator has not reconciled it yet.
    Unseen,
    /// Something has to be fixed first.
    Blocked(Blocked),
    /// The workload does not exist.
    NoWorkload,
    /// Nothing is released.
    Healthy,
    /// A rejected revision was applied again, and is kept from the Pods.
    Rejected,
    /// The webhook holds a change that the operator has not seen yet.
    Held,
    /// A release begins.
    Beginning,
    /// Pods of this step are updated.
    Updating(i64),
    /// The Pods of this step are there, and its checks have not passed.
    Checking(i64, AfterChecks),
    /// The checks of this step have failed.
    CheckFailed(i64),
    /// This step waits for an approval.
    Approval(i64),
    /// This step goes on at this time by itself.
    TimedPause(i64, Option<Timestamp>),
    /// This step is approved, and goes on.
    Approved(i64),
    /// Paused by `spec.strategy.paused`.
    Paused(i64),
    /// All steps are done; the workload is handed back.
    Ending,
    /// Back to the stable revision.
    RollingBack,
    /// Deleted, or disabled, and the workload is not handed back yet.
    Leaving,
    /// Disabled.
    Disabled,
}

/// What follows when the checks of a step pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AfterChecks {
    /// What is left of a timed pause, or nothing.
    Pause,
    /// The step needs an approval too.
    Approval,
    /// It has its approval.
    Approved,
    /// A jump to this step was asked for.
    Jump(i64),
}

impl RolloutState {
    /// The state of a Rollout with this workload.
    pub fn of(rollout: &Rollout, workload: Option<&Value>) -> Self {
        let status = RolloutProgress::of(rollout);
        if let Some(blocked) = status.blocked().filter(|it| !is_of_release(it)) {
            return Self::Blocked(blocked.into());
        }
        let holds = status.rejected.as_ref().is_some_and(|it| it.held);
        match status.known_phase() {
            None => Self::Unseen,
            Some(Phase::Healthy) if holds && workload.is_some_and(has_ended) => Self::Held,
            Some(Phase::Healthy) if holds => Self::Rejected,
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
            Some(Phase::Progressing) => progressing(rollout, &status),
        }
    }

    /// Whether there is a release to pause or abort.
    pub fn is_in_progress(&self) -> bool {
        matches!(
            self,
            Self::Held
                | Self::Beginning
                | Self::Updating(_)
                | Self::Checking(..)
                | Self::CheckFailed(_)
                | Self::Approval(_)
                | Self::TimedPause(..)
                | Self::Approved(_)
                | Self::Paused(_)
        )
    }

    /// Completes the sentence "it waits for …".
    pub fn waits_for(&self) -> String {
        match self {
            Self::Unseen => "the operator: no status has been written yet".to_owned(),
            Self::Blocked(blocked) => format!("a fix: {blocked}"),
            Self::NoWorkload => "the workload, which does not exist".to_owned(),
            Self::Healthy => "the next change of its workload".to_owned(),
            Self::Rejected => {
                "another template or a retry: a rejected revision is held back".to_owned()
            }
            Self::Held => "the operator: a change of the workload is held".to_owned(),
            Self::Beginning => "its first step".to_owned(),
            Self::Updating(step) => format!("the Pods of step {step}"),
            Self::Checking(step, after) => {
                let then = match after {
                    AfterChecks::Pause => String::new(),
                    AfterChecks::Approval => ", then an approval".to_owned(),
                    AfterChecks::Approved => ", which is approved".to_owned(),
                    AfterChecks::Jump(to) => format!(", before it goes to step {to}"),
                };
                format!("the checks of step {step}{then}")
            }
            Self::CheckFailed(step) => format!("a decision: step {step} has failed its checks"),
            Self::Approval(step) => format!("an approval of step {step}"),
            Self::TimedPause(step, None) => {
                format!("the pause of step {step}, which starts when an updated Pod is ready")
            }
            Self::TimedPause(step, Some(until)) => {
                // A time and not what is left: a view is new only where something is.
                format!("the pause of step {step}, until {}", until.strftime("%H:%M:%SZ"))
            }
            Self::Approved(step) => format!("the operator: step {step} is approved"),
            Self::Paused(step) => format!("a resume: it is paused at step {step}"),
            Self::Ending => "the workload to be handed back".to_owned(),
            Self::RollingBack => "the Pods to be back at the stable revision".to_owned(),
            Self::Leaving => {
                "the workload to be handed back: its release was ended early".to_owned()
            }
            Self::Disabled => "spec.disabled to be unset: changes are not held".to_owned(),
        }
    }

    /// The user's next step as far as the state tells it; [`crate::diagnosis`] knows more. `name` is the
    /// rollout as command arguments.
    pub fn remedy(&self, name: &str) -> Option<String> {
        match self {
            Self::Approval(_) | Self::TimedPause(..) => Some(format!("sluice approve {name}")),
            Self::Paused(_) => Some(format!("sluice resume {name}")),
            Self::Unseen | Self::Held => {
                Some("is `sluice operator` running, and does it serve this namespace?".to_owned())
            }
            Self::Updating(_) | Self::Checking(..) | Self::CheckFailed(_) => Some(format!("sluice get {name}")),
            Self::NoWorkload => Some(
                "create the workload, or fix spec.workloadRef (during a release, recreate the Rollout)"
                    .to_owned(),
            ),
            _ => None,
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

fn progressing(rollout: &Rollout, status: &RolloutProgress) -> RolloutState {
    let Some(canary) = &status.canary else { return RolloutState::Beginning };
    let step = canary.step.unwrap_or(0);
    match status.stage() {
        Some(Reason::Initializing) => return RolloutState::Beginning,
        Some(Reason::Finalising | Reason::Completed) => return RolloutState::Ending,
        Some(Reason::Cancelling) => return RolloutState::RollingBack,
        _ if rollout.spec.strategy.paused == Some(true) => return RolloutState::Paused(step),
        _ => {}
    }
    let pause = || {
        let index = usize::try_from(step - 1).ok()?;
        plan(rollout).ok()?.steps.get(index).map(|step| step.pause)
    };
    let is_checking = status.check.as_ref().is_some_and(|it| it.holds_step());
    match status.step_state() {
        _ if status.check.as_ref().is_some_and(|it| it.has_failed()) => {
            RolloutState::CheckFailed(step)
        }
        Some(
            state @ (StepState::StepMetricsAnalysis | StepState::StepPaused | StepState::StepReady),
        ) if is_checking => {
            let after = match (canary.next_step, state, pause()) {
                (Some(to), ..) if to > step + 1 => AfterChecks::Jump(to),
                (_, StepState::StepReady, _) => AfterChecks::Approved,
                (_, StepState::StepPaused, Some(StepPause::Approval)) => AfterChecks::Approval,
                _ => AfterChecks::Pause,
            };
            RolloutState::Checking(step, after)
        }
        Some(StepState::StepPaused) => match pause() {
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
