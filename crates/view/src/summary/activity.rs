//! Whether a rollout needs a person, and since when.

use jiff::Timestamp;
use objects::Front;

use super::Summary;
use crate::activity::Activity;
use crate::state::RolloutState;

impl Summary {
    /// It is stuck if it has failed, is blocked or past its deadline, cannot start a Pod, or was left by its
    /// operator.
    pub fn activity(&self) -> Activity {
        match self.reported_activity() {
            it if it.needs_operator() && self.silent_since().is_some() => Activity::Stuck,
            Activity::Moving if self.awaits_faulty_pod() => Activity::Stuck,
            it => it,
        }
    }

    /// Since when it has been stuck, or waiting for an approval.
    pub fn since(&self) -> Option<Timestamp> {
        match self.activity() {
            Activity::Stuck if self.reported_activity().needs_operator() => {
                self.silent_since().or(self.changed)
            }
            Activity::Stuck => self.blocked.as_ref().and_then(|it| it.since).or(self.changed),
            Activity::Approval => self.changed,
            Activity::Unready | Activity::Paused | Activity::Moving | Activity::Idle => None,
        }
    }

    /// Whether nothing is being released, but Pods are down.
    pub(super) fn is_unready(&self) -> bool {
        let excused = match (self.front, &self.state) {
            (Front::Rollout | Front::StatefulsetRollout, RolloutState::Healthy) => 0,
            // Stranded Pods keep nobody from approving.
            (Front::StatefulsetRollout, RolloutState::Approval(_)) => self.stranded_replicas(),
            _ => return false,
        };
        self.ready_replicas + excused < i64::from(self.replicas) || self.has_broken_pods
    }

    fn reported_activity(&self) -> Activity {
        // Its state comes from the status alone, so the spec may be ahead.
        let may_lag = self.front == Front::StatefulsetRollout;
        match self.state {
            _ if may_lag && !self.current => Activity::Moving,
            _ if self.blocked.is_some() || self.state.has_failed() || self.keeps_turn => {
                Activity::Stuck
            }
            _ if self.is_unready() => Activity::Unready,
            _ if self.paused && (may_lag || self.state == RolloutState::Healthy) => {
                Activity::Paused
            }
            RolloutState::Blocked(_) | RolloutState::NoWorkload => Activity::Stuck,
            RolloutState::Healthy | RolloutState::Disabled => Activity::Idle,
            RolloutState::Approval(_) | RolloutState::CheckApproval(..) => Activity::Approval,
            RolloutState::Paused(_) => Activity::Paused,
            _ => Activity::Moving,
        }
    }

    fn awaits_faulty_pod(&self) -> bool {
        self.details.fault.is_some()
            && (self.front != Front::Rollout || self.step_message().is_some())
    }

    fn silent_since(&self) -> Option<Timestamp> {
        self.warnings.iter().find_map(|it| it.silent_since)
    }
}
