//! Classifies rollouts of all resources by whether they need a person.

use engine::front::{batch_release, rollout, statefulset_rollout};
use jiff::Timestamp;
use kube::ResourceExt;
use resources::progress::{BatchReleaseProgress, RolloutProgress, StatefulsetRolloutProgress};
use resources::rollout::names::PAUSED;
use resources::rollout::{BatchRelease, Rollout};
use resources::statefulset_rollout::StatefulsetRollout;
use serde::Serialize;

use crate::group;
use crate::state::RolloutState;
use crate::view::batch::BatchSummary;
use crate::view::percent::PercentSummary;
use crate::view::steps::StepsSummary;
use crate::warning::Warning;

/// What a rollout is doing, most urgent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum RolloutActivity {
    /// Failed, blocked, past its deadline, unable to start a Pod, or left by its operator.
    Stuck,
    /// Nothing is being released, but Pods are down.
    Unready,
    /// Waits for the approval of a step, or for a higher percentage.
    Approval,
    Paused,
    /// Advances by itself.
    Moving,
    Idle,
}

/// An activity and, if the status records that, when it began.
pub(crate) type TimedActivity = (RolloutActivity, Option<Timestamp>);

/// What the statuses of all resources have in common.
struct Signs<'a> {
    /// The last change of state, or the last progress.
    changed: Option<Timestamp>,
    blocked_since: Option<Timestamp>,
    has_fault: bool,
    warnings: &'a [Warning],
}

impl RolloutActivity {
    /// Whether it becomes [`Self::Stuck`] when the operator falls silent.
    pub fn needs_operator(self) -> bool {
        self == Self::Moving
    }

    pub(crate) fn of_percent(all: &PercentSummary, rollout: &StatefulsetRollout) -> TimedActivity {
        let status = StatefulsetRolloutProgress::of(rollout);
        let stopped = status.conditions.if_false(statefulset_rollout::ConditionKind::Progressing);
        Self::by_percent(all, rollout).timed(&Signs {
            changed: stopped.and_then(|it| it.since).max(status.last_progress),
            blocked_since: status.blocked().and_then(|it| it.since),
            has_fault: status.details.fault.is_some(),
            warnings: &all.warnings,
        })
    }

    pub(crate) fn of_steps(all: &StepsSummary, rollout: &Rollout) -> TimedActivity {
        let status = RolloutProgress::of(rollout);
        // The others only wait for their turn, so this is the one that shows a group at a standstill.
        if all.state == RolloutState::Healthy && group::kept_after_rollback(&status).is_some() {
            let stalled = status.conditions.if_true(rollout::ConditionKind::Stalled);
            return (Self::Stuck, stalled.and_then(|it| it.since));
        }
        Self::by_steps(all).timed(&Signs {
            changed: status.canary.as_ref().and_then(|it| it.since),
            blocked_since: status.blocked().or(status.stuck()).and_then(|it| it.since),
            has_fault: status.details.fault.is_some(),
            warnings: &all.warnings,
        })
    }

    pub(crate) fn of_batch(all: &BatchSummary, release: &BatchRelease) -> TimedActivity {
        let status = BatchReleaseProgress::of(release);
        if let Some(stuck) = status.conditions.if_true(batch_release::ConditionKind::Stuck) {
            return (Self::Stuck, stuck.since.or(status.last_progress));
        }
        Self::by_batches(all, release).timed(&Signs {
            changed: status.ready_since.or(status.last_progress),
            blocked_since: None,
            has_fault: status.details.fault.is_some(),
            warnings: &all.warnings,
        })
    }

    fn timed(self, signs: &Signs<'_>) -> TimedActivity {
        let silent_since = signs.warnings.iter().find_map(|it| it.silent_since);
        match self {
            _ if self.needs_operator() && silent_since.is_some() => (Self::Stuck, silent_since),
            Self::Moving if signs.has_fault => (Self::Stuck, signs.changed),
            Self::Stuck => (self, signs.blocked_since.or(signs.changed)),
            Self::Approval => (self, signs.changed),
            Self::Unready | Self::Paused | Self::Moving | Self::Idle => (self, None),
        }
    }

    fn by_percent(all: &PercentSummary, rollout: &StatefulsetRollout) -> Self {
        use statefulset_rollout::Phase;
        // Stranded Pods keep nobody from approving.
        let excused = if all.is_partial { all.stranded() } else { 0 };
        match all.phase.known() {
            _ if !all.current => Self::Moving,
            _ if all.blocked.is_some() => Self::Stuck,
            Some(Phase::Failed) => Self::Stuck,
            Some(Phase::Done)
                if all.ready_replicas + excused < all.replicas || all.has_broken_pods =>
            {
                Self::Unready
            }
            _ if rollout.spec.pause_requested() => Self::Paused,
            // Nobody asked for this pause: the operator found a leak.
            Some(Phase::Paused) => Self::Stuck,
            Some(Phase::Done) if all.is_partial => Self::Approval,
            Some(Phase::Done) => Self::Idle,
            Some(Phase::Pending | Phase::InProgress) | None => Self::Moving,
        }
    }

    fn by_steps(all: &StepsSummary) -> Self {
        match all.state {
            _ if all.blocked.is_some() => Self::Stuck,
            RolloutState::NoWorkload => Self::Stuck,
            RolloutState::Healthy if all.ready_replicas < i64::from(all.replicas) => Self::Unready,
            RolloutState::Healthy if all.paused => Self::Paused,
            RolloutState::Healthy | RolloutState::Disabled => Self::Idle,
            RolloutState::Approval(_) => Self::Approval,
            RolloutState::Paused(_) => Self::Paused,
            _ => Self::Moving,
        }
    }

    fn by_batches(all: &BatchSummary, release: &BatchRelease) -> Self {
        if all.is_completed() {
            Self::Idle
        } else if release.annotations().get(PAUSED).is_some_and(|it| it == "true") {
            Self::Paused
        } else if all.waits() {
            Self::Approval
        } else {
            Self::Moving
        }
    }
}
