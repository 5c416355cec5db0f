//! The summary of a StatefulsetRollout.

use engine::front::statefulset_rollout::{ConditionKind, Phase};
use engine::world::PodState;
use objects::Front;
use resources::progress::{Reported, StatefulsetRolloutProgress};
use resources::statefulset_rollout::StatefulsetRollout;
use resources::version::pod_version;

use super::{StatusName, Summary};
use crate::activity::Activity;
use crate::blocked::Blocked;
use crate::check::CheckView;
use crate::plan::{StepProgress, StepView};
use crate::state::RolloutState;
use crate::warning;

impl Summary {
    /// Summarises a StatefulsetRollout.
    pub fn of_statefulset_rollout(rollout: &StatefulsetRollout) -> Self {
        Self::of_statefulset_status(rollout, &StatefulsetRolloutProgress::of(rollout))
    }

    /// The same with a status that was read already, or is newer than its own.
    pub fn of_statefulset_status(
        rollout: &StatefulsetRollout,
        status: &StatefulsetRolloutProgress,
    ) -> Self {
        let (meta, spec) = (&rollout.metadata, &rollout.spec);
        let (counts, stranded) = (status.counts.unwrap_or_default(), status.stranded());
        let set = spec.statefulset.name().or(meta.name.as_deref()).unwrap_or_default();
        let stopped = status.conditions.if_false(ConditionKind::Progressing);
        let mut it = Self {
            workload: format!("statefulset/{set}"),
            state: RolloutState::of_statefulset_rollout(status, spec.percent()),
            phase: StatusName::of(status.phase.as_ref().or(Some(&Reported::Known(Phase::Pending)))),
            reason: status.reason(),
            message: status.message.clone(),
            details: status.details.clone(),
            paused: spec.pause_requested(),
            changed: stopped.and_then(|it| it.since).max(status.last_progress),
            step: 1,
            percent: spec.percent(),
            is_partial: status.is_partial(spec.percent()),
            domain: status.domain.clone(),
            version: spec.statefulset.template().map(pod_version).unwrap_or_default().version,
            rollout_id: spec.rollout_identity().to_owned(),
            replicas: counts.replicas,
            target_replicas: counts.target,
            updated_replicas: counts.updated.into(),
            ready_replicas: counts.ready.into(),
            available_replicas: counts.available.into(),
            leaked_replicas: counts.leaked.into(),
            has_broken_pods: status
                .pods_in(PodState::Broken)
                .any(|pod| !stranded.as_ref().is_some_and(|it| it.names(&pod.name))),
            stranded,
            blocked: status
                .blocked()
                .map(Blocked::from)
                .or_else(|| Blocked::by_hold(status.rejected.as_ref())),
            check: status.check.clone().map(|it| CheckView::of(it, meta)),
            group: status.group.clone(),
            rollback: status
                .conditions
                .if_true(ConditionKind::RolledBack)
                .map(|it| it.message.clone()),
            rejected: status.rejected.clone(),
            warnings: warning::of_statefulset_rollout(status),
            ..Self::new(Front::StatefulsetRollout, meta, status.observed_generation)
        };
        it.current &= status.identity.as_deref().unwrap_or_default() == it.rollout_id;
        // The operator rolls out the stable template in its place, and the status is about that.
        if it.holds_rejected() && it.current {
            let running = status.pods_in(PodState::Updated).find_map(|pod| pod.version.clone());
            it.version = running.or_else(|| status.version.clone()).unwrap_or_default();
        }
        if it.state == RolloutState::Rejected {
            (it.updated_replicas, it.target_replicas) = (0, 0);
        }
        it.plan = vec![it.only_step()];
        it
    }

    fn only_step(&self) -> StepView {
        let state = match (self.activity(), &self.state) {
            (_, RolloutState::Rejected) => StepProgress::Ahead,
            _ if self.check.as_ref().is_some_and(|it| it.status.has_failed()) => {
                StepProgress::CheckFailed
            }
            (_, RolloutState::CheckApproval(..)) => StepProgress::Checking,
            (Activity::Approval, _) => StepProgress::Approval,
            (Activity::Paused, _) => StepProgress::Paused,
            (Activity::Unready | Activity::Idle, _) => StepProgress::Done,
            (_, RolloutState::Checking(..)) => StepProgress::Checking,
            (Activity::Moving | Activity::Stuck, _) => StepProgress::Updating,
        };
        StepView {
            step: 1,
            replicas: format!("{}%", self.percent),
            pods: Some(self.target_replicas),
            adds: None,
            traffic: None,
            pause: if self.percent < 100 { "approval" } else { "none" }.to_owned(),
            state,
        }
    }
}
