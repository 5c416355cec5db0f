//! The summary of a BatchRelease that no Rollout owns.

use engine::front::batch_release::{BatchState, ConditionKind, Phase};
use kube::ResourceExt;
use objects::Front;
use resources::progress::BatchReleaseProgress;
use resources::rollout::names::PAUSED;
use resources::rollout::{BatchRelease, StepPlan};
use serde_json::Value;

use super::{StatusName, Summary};
use crate::plan::{StepProgress, WorkloadSize, steps};
use crate::state::RolloutState;
use crate::workload::ReplicaCounts;
use crate::{kind, warning};

impl Summary {
    /// Summarises a BatchRelease.
    pub fn of_batch_release(release: &BatchRelease, workload: Option<&Value>) -> Self {
        let status = BatchReleaseProgress::of(release);
        let reference = release.spec.workload_ref.clone().unwrap_or_default();
        let kind = kind::of(&reference);
        let counted = ReplicaCounts::of(kind, workload);
        let size = WorkloadSize { replicas: counted.replicas, initial: status.initial_replicas };
        let size = kind.and(workload).and(Some(size));
        let plan = StepPlan::of_release(&release.spec.release_plan);
        let mut plan = plan.map_or(Vec::new(), |plan| steps(&plan, kind, size, None));
        for step in &mut plan {
            (step.pause, step.state) = (String::new(), progress(&status, step.step));
        }
        let stuck = status.conditions.if_true(ConditionKind::Stuck);
        let mut it = Self {
            workload: kind::argument(&reference),
            phase: StatusName::of(status.phase.as_ref()),
            message: status.message.clone(),
            details: status.details.clone(),
            changed: stuck.map_or(status.ready_since, |it| it.since).or(status.last_progress),
            plan,
            step: status.batch,
            step_state: StatusName::of(status.batch_state.as_ref()),
            up_to: release.spec.release_plan.batch_partition.map(|partition| partition + 1),
            domain: status.domain.clone(),
            replicas: counted.replicas,
            updated_replicas: status.updated.into(),
            updated_ready_replicas: status.updated_ready.into(),
            ready_replicas: counted.ready,
            warnings: warning::of_release(&status),
            ..Self::new(Front::BatchRelease, &release.metadata, status.observed_generation)
        };
        it.current &= status.phase.is_some();
        it.target_replicas = it.current_step().and_then(|step| step.pods).unwrap_or(0);
        it.state = match status.known_phase() {
            Some(Phase::Completed) => RolloutState::Healthy,
            _ if stuck.is_some() => RolloutState::Failed,
            _ if release.annotations().get(PAUSED).is_some_and(|it| it == "true") => {
                RolloutState::Paused(it.step)
            }
            _ if it.is_at_last_approved_batch() => RolloutState::Approval(it.step),
            Some(_) => RolloutState::Updating(it.step),
            None => RolloutState::Unseen,
        };
        it
    }

    /// Whether the last approved batch is ready.
    pub(crate) fn is_at_last_approved_batch(&self) -> bool {
        self.is_batch_ready() && self.up_to.is_some_and(|up_to| self.step >= up_to)
    }
}

fn progress(status: &BatchReleaseProgress, batch: u32) -> StepProgress {
    if matches!(status.known_phase(), Some(Phase::Completed | Phase::Finalizing)) {
        return StepProgress::Done;
    }
    let current = match status.batch_state.as_ref().and_then(|it| it.known()) {
        Some(BatchState::Upgrading) => StepProgress::Upgrading,
        Some(BatchState::Verifying) => StepProgress::Verifying,
        Some(BatchState::Ready) => StepProgress::Ready,
        None => StepProgress::Ahead,
    };
    current.of_step(batch.into(), status.batch)
}
