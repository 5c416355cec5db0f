//! The view of a standalone BatchRelease.

use cluster::Front;
use engine::front::batch_release::{BatchState, Phase};
use jiff::Timestamp;
use resources::progress::{BatchReleaseProgress, Reported};
use resources::rollout::{BatchRelease, StepPlan};
use serde::Serialize;
use serde_json::Value;
use view::blocked::name_of;
use view::kind;
use view::plan::{StepView, WorkloadSize, steps};
use view::warning::Warning;
use view::workload::replicas;

use crate::detail::serialize_name;
use crate::diagnosis::Diagnosis;
use crate::operator;

/// The summary of a standalone BatchRelease.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BatchSummary {
    pub kind: &'static str,
    pub namespace: String,
    pub name: String,
    /// `deployment/web`.
    pub workload: String,
    #[serde(serialize_with = "serialize_name")]
    pub phase: Option<Reported<Phase>>,
    /// The batch in progress, from 1.
    pub batch: i64,
    #[serde(serialize_with = "serialize_name")]
    pub batch_state: Option<Reported<BatchState>>,
    /// The last approved batch, from 1; `None` if all are.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub up_to: Option<i64>,
    pub plan: Vec<StepView>,
    /// The message of the status.
    #[serde(rename = "reason")]
    pub message: String,
    /// Whether the status reflects the latest change.
    pub current: bool,
    pub replicas: u32,
    pub target_replicas: u32,
    pub updated_replicas: i64,
    pub updated_ready_replicas: i64,
    /// The domain that is being updated, under `sluice.dev/update-by`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,
    pub generation: i64,
    pub observed_generation: i64,
    pub created: Option<Timestamp>,
    /// Problems that the phase does not show.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
    /// Empty in lists.
    #[serde(flatten)]
    pub diagnosis: Diagnosis,
    /// Ready Pods of the workload, of any revision.
    #[serde(skip)]
    pub ready_replicas: i64,
}

impl BatchSummary {
    /// Summarises a BatchRelease.
    pub fn of(release: &BatchRelease, workload: Option<&Value>) -> Self {
        let meta = &release.metadata;
        let status = BatchReleaseProgress::of(release);
        let reference = release.spec.workload_ref.clone().unwrap_or_default();
        let kind = kind::of(&reference);
        let known = kind.zip(workload).map(|(kind, raw)| replicas(kind, raw));
        let plan = StepPlan::of_release(&release.spec.release_plan).ok();
        let size =
            known.map(|replicas| WorkloadSize { replicas, initial: status.initial_replicas });
        let mut plan = plan.map_or(Vec::new(), |plan| steps(&plan, kind, size, None));
        let batch = status.batch;
        let ended = matches!(status.known_phase(), Some(Phase::Completed | Phase::Finalizing));
        for step in &mut plan {
            step.pause = String::new();
            step.state = match i64::from(step.step).cmp(&batch) {
                _ if ended => "done".to_owned(),
                std::cmp::Ordering::Less => "done".to_owned(),
                std::cmp::Ordering::Equal => {
                    name_of(status.batch_state.as_ref()).to_ascii_lowercase()
                }
                std::cmp::Ordering::Greater => String::new(),
            };
        }
        let index = usize::try_from(batch - 1).unwrap_or(0);
        let generation = meta.generation.unwrap_or(0);
        let observed_generation = status.observed_generation.unwrap_or(0);
        let warnings = warning::of_release(&status);
        Self {
            kind: Front::BatchRelease.kind(),
            namespace: meta.namespace.clone().unwrap_or_default(),
            name: meta.name.clone().unwrap_or_default(),
            workload: kind::argument(&reference),
            batch,
            batch_state: status.batch_state,
            up_to: release.spec.release_plan.batch_partition.map(|partition| partition + 1),
            target_replicas: plan.get(index).and_then(|step| step.pods).unwrap_or(0),
            plan,
            message: status.message,
            current: observed_generation >= generation && status.phase.is_some(),
            replicas: known.unwrap_or(0),
            updated_replicas: status.updated.into(),
            updated_ready_replicas: status.updated_ready.into(),
            domain: status.domain,
            phase: status.phase,
            diagnosis: Diagnosis::default(),
            ready_replicas: super::steps::ReplicaCounts::of(kind, workload).ready,
            generation,
            observed_generation,
            warnings,
            created: meta.creation_timestamp.as_ref().map(|time| time.0),
        }
    }

    pub fn is_batch_ready(&self) -> bool {
        self.batch_state == Some(Reported::Known(BatchState::Ready))
    }

    pub fn is_completed(&self) -> bool {
        self.phase == Some(Reported::Known(Phase::Completed))
    }

    /// Whether the last approved batch is ready.
    pub fn waits(&self) -> bool {
        self.is_batch_ready() && self.up_to.is_some_and(|up_to| self.batch >= up_to)
    }

    /// `3 updated (target 5) of 10; 2 of them ready`.
    pub fn counts(&self) -> String {
        format!(
            "{} updated (target {}) of {}; {} of them ready",
            self.updated_replicas, self.target_replicas, self.replicas, self.updated_ready_replicas
        )
    }

    /// The phase, or `Unseen` before the first reconcile.
    pub fn phase_word(&self) -> &str {
        self.phase.as_ref().map_or("Unseen", Reported::name)
    }
}
