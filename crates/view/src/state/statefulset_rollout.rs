//! The state of a StatefulsetRollout, whose percentage is its only step.

use engine::analysis::Verdict;
use engine::front::statefulset_rollout::{ConditionKind, Phase};
use engine::reason::Reason;
use resources::progress::{Reported, StatefulsetRolloutProgress};

use super::{AfterChecks, RolloutState};
use crate::blocked::Blocked;

impl RolloutState {
    /// The state that a StatefulsetRollout's status reports. `percent` is that of its spec.
    pub fn of_statefulset_rollout(status: &StatefulsetRolloutProgress, percent: i64) -> Self {
        let Some(phase) = &status.phase else { return Self::Unseen };
        let check = status.check.as_ref();
        let goes_back = status.conditions.if_true(ConditionKind::RolledBack).is_some();
        match (phase.known(), status.reason()) {
            (Some(Phase::Done), _) if status.is_partial(percent) => Self::Approval(percent),
            (Some(Phase::Done), _) => Self::Healthy,
            (Some(Phase::Failed), Some(Reason::RevisionRejected)) => Self::Rejected,
            (Some(Phase::Failed), Some(Reason::RolledBack)) => Self::RolledBack,
            (Some(Phase::Failed), Some(Reason::CheckFailed)) => {
                let is_cause = check.is_some_and(|it| it.verdict == Verdict::Failed);
                if goes_back && is_cause { Self::RollingBack } else { Self::CheckFailed(percent) }
            }
            (Some(Phase::Failed), _) => Self::Failed,
            (Some(Phase::Paused), Some(Reason::PauseRequested)) => Self::Paused(percent),
            // Nobody asked for this pause: the operator found a leak.
            (Some(Phase::Paused), reason) => Self::Blocked(Blocked {
                reason: reason.map(Reported::Known),
                message: status.message.clone(),
                since: None,
            }),
            _ if goes_back || status.rejected.as_ref().is_some_and(|it| it.held) => {
                Self::RollingBack
            }
            _ if let Some(state) = Self::of_checks(check, percent) => state,
            _ if check.is_some_and(|it| it.holds_step() && it.watch.reached_at.is_some()) => {
                Self::Checking(percent, AfterChecks::Pause)
            }
            (Some(Phase::Pending), _) => Self::Beginning,
            (Some(Phase::InProgress) | None, _) => Self::Updating(percent),
        }
    }
}
