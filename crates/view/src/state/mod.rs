//! Reduces the status of any resource to one state.

mod rollout;
mod statefulset_rollout;

use engine::analysis::When;
use engine::checks::CheckStatus;
use jiff::Timestamp;

use crate::blocked::Blocked;

pub use rollout::{held, kept_after_rollback};

/// The state of a rollout. Numbers are steps from 1, or a StatefulsetRollout's percentage.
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
    /// This step waits for its checks.
    Checking(i64, AfterChecks),
    /// A check at this place of this step waits for an approval.
    CheckApproval(i64, When),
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
    /// A StatefulsetRollout is back at it, and stays failed.
    RolledBack,
    /// A StatefulsetRollout has given up, or a BatchRelease is past its deadline.
    Failed,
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
    /// The release's first Pod.
    FirstPod,
    /// The step's share of the traffic.
    Traffic,
    /// The end of the release.
    End,
}

impl RolloutState {
    /// The state of a release that waits for a person's word, or for checks outside a step's own time.
    fn of_checks(check: Option<&CheckStatus>, step: i64) -> Option<Self> {
        let check = check.filter(|it| it.holds_step())?;
        if let Some(approval) = check.awaited_approval() {
            return Some(Self::CheckApproval(step, approval.when));
        }
        let after = match check.watch.when {
            When::BeforeRelease => AfterChecks::FirstPod,
            When::BeforeTraffic if check.awaited_run().is_some() => AfterChecks::Traffic,
            When::BeforeTraffic | When::DuringStep => return None,
            When::AfterRelease => AfterChecks::End,
        };
        Some(Self::Checking(step, after))
    }

    /// Whether the operator has stopped until a person decides.
    pub fn has_failed(&self) -> bool {
        matches!(self, Self::Failed | Self::CheckFailed(_) | Self::RolledBack | Self::Rejected)
    }

    /// Whether there is a release to pause or abort.
    pub fn is_in_progress(&self) -> bool {
        matches!(
            self,
            Self::Held
                | Self::Beginning
                | Self::Updating(_)
                | Self::Checking(..)
                | Self::CheckApproval(..)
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
                    AfterChecks::Traffic => ", before it gets its traffic".to_owned(),
                    AfterChecks::FirstPod => return "the checks before its first Pod".to_owned(),
                    AfterChecks::End => return "the checks after its last step".to_owned(),
                };
                format!("the checks of step {step}{then}")
            }
            Self::CheckApproval(_, when) => format!("an approval {}", when.words()),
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
            Self::RolledBack => "a retry or its next change: it was rolled back".to_owned(),
            Self::Failed => "a retry or a rollback: it has failed".to_owned(),
            Self::Leaving => {
                "the workload to be handed back: its release was ended early".to_owned()
            }
            Self::Disabled => "spec.disabled to be unset: changes are not held".to_owned(),
        }
    }

    /// The user's next step as far as the state tells it; a diagnosis knows more. `name` is the
    /// rollout as command arguments.
    pub fn remedy(&self, name: &str) -> Option<String> {
        match self {
            Self::Approval(_) | Self::CheckApproval(..) | Self::TimedPause(..) => Some(format!("sluice approve {name}")),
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
