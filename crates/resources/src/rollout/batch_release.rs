//! The v1beta1 `BatchRelease`: one release of one workload, created by a Rollout or by hand.

use engine::explain::StatusDetails;
use jiff::Timestamp;
use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::rollout_status::{RolloutCondition, is_zero};
use super::schema;
use super::spec::WorkloadRef;
use crate::details::StoredDetails;
use crate::domains::DomainRecordStatus;
use crate::replicas::IntOrString;

/// The workload to release, and how far the release may go.
#[derive(CustomResource, JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[kube(
    group = "rollouts.kruise.io",
    version = "v1beta1",
    kind = "BatchRelease",
    plural = "batchreleases",
    singular = "batchrelease",
    namespaced,
    status = "BatchReleaseStatus",
    derive = "PartialEq",
    doc = "Updates a workload batch by batch",
    printcolumn(name = "KIND", type_ = "string", json_path = ".spec.workloadRef.kind"),
    printcolumn(name = "PHASE", type_ = "string", json_path = ".status.phase"),
    printcolumn(name = "BATCH", type_ = "integer", json_path = ".status.canaryStatus.currentBatch"),
    printcolumn(name = "BATCH-STATE", type_ = "string", json_path = ".status.canaryStatus.batchState"),
    printcolumn(name = "APIVERSION", type_ = "string", json_path = ".spec.workloadRef.apiVersion"),
    printcolumn(name = "AGE", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = Rule::new(
        "!has(oldSelf.status) || !has(oldSelf.status.phase) || oldSelf.status.phase == 'Completed' || !has(oldSelf.spec.workloadRef) || (has(self.spec.workloadRef) && self.spec.workloadRef.apiVersion == oldSelf.spec.workloadRef.apiVersion && self.spec.workloadRef.kind == oldSelf.spec.workloadRef.kind && self.spec.workloadRef.name == oldSelf.spec.workloadRef.name)"
    ).message("workloadRef is immutable until the BatchRelease is Completed").field_path(".spec.workloadRef"),
)]
#[serde(rename_all = "camelCase")]
#[schemars(
    transform = crate::schema::plain,
    extend("required" = ["releasePlan"]),
    description = "The workload to release, and how far the release may go."
)]
pub struct BatchReleaseSpec {
    /// The workload that is updated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub workload_ref: Option<WorkloadRef>,

    /// The batches.
    #[serde(default)]
    pub release_plan: ReleasePlanSpec,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

// Shares some fields with a Rollout's `Canary`, but is a separate type because it has no traffic
// routing.
/// The batches and their common settings.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::plain)]
pub struct ReleasePlanSpec {
    /// The batches, in order. Each gives the total number of updated Pods at its end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub batches: Option<Vec<Batch>>,

    /// Zero-based index of the last batch that may start. If unset, the release is finalized.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::small_integer")]
    pub batch_partition: Option<i64>,

    /// The release id that its Pods are labelled with.
    #[serde(default, rename = "rolloutID", skip_serializing_if = "Option::is_none")]
    pub rollout_id: Option<String>,

    /// How many updated Pods of a batch may be unready. Defaults to the workload's maxUnavailable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::count")]
    pub failure_threshold: Option<IntOrString>,

    /// WaitResume after a success, else Immediate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finalizing_policy: Option<String>,

    /// Metadata for the Pods of a canary Deployment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::pod_template_metadata")]
    pub patch_pod_template_metadata: Option<Value>,

    /// Partition, Canary or BlueGreen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rolling_style: Option<String>,

    /// Requests a canary Deployment, unless rollingStyle is set. Ignored for other workload kinds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enable_extra_workload_for_canary: Option<bool>,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

/// One batch.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::plain, extend("required" = ["canaryReplicas"]))]
pub struct Batch {
    /// Total updated Pods at the end of this batch, as a number or a percentage.
    #[serde(default)]
    #[schemars(schema_with = "schema::count")]
    pub canary_replicas: IntOrString,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

/// The observed state of the release.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct BatchReleaseStatus {
    /// Conditions that report progress and problems.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<RolloutCondition>,

    /// The current batch.
    pub canary_status: BatchStatus,

    /// The revision before this release.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub stable_revision: String,

    /// The revision that is released.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub update_revision: String,

    /// The generation that this status describes.
    #[serde(skip_serializing_if = "is_zero")]
    pub observed_generation: i64,

    /// The rolloutID that this status describes.
    #[serde(rename = "observedRolloutID", skip_serializing_if = "String::is_empty")]
    pub observed_rollout_id: String,

    /// The workload's replicas when the batch size was last computed; -1 before that.
    #[serde(skip_serializing_if = "is_zero")]
    #[schemars(schema_with = "schema::small_integer")]
    pub observed_workload_replicas: i64,

    /// Used to name canary Deployments. Stored, but has no effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::small_integer")]
    pub collision_count: Option<i64>,

    /// Hash of the plan in effect.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub observed_release_plan_hash: String,

    /// Preparing, Progressing, Finalizing or Completed.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub phase: String,

    /// A human-readable description of what the release is waiting for.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub message: String,

    /// UIDs of Pods that are about to be evicted, or were evicted and still exist.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub evicting: Vec<String>,

    /// The domain that is being updated, under the annotation sluice.dev/update-by.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,

    /// What the operator remembers for that annotation.
    #[serde(skip_serializing_if = "DomainRecordStatus::is_empty")]
    pub domain_record: DomainRecordStatus,

    /// When a Pod was last evicted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "crate::schema::date_time")]
    pub last_eviction_time: Option<Timestamp>,

    /// When the batch last made progress. Unset while it is not waiting for Pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "crate::schema::date_time")]
    pub last_progress_time: Option<Timestamp>,

    /// The progress, in Pods, at lastProgressTime.
    #[serde(skip_serializing_if = "is_zero")]
    #[schemars(schema_with = "schema::small_integer")]
    pub progressed_replicas: i64,

    /// The latest Events, kept so that a restarted operator can write the missing ones.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notices: Vec<crate::StoredNotice>,

    /// The workload's replicas when the release began.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::small_integer")]
    pub initial_replicas: Option<i64>,

    /// The largest batch allowed so far. Updated Pods beyond it go back to the stable revision.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub approved_replicas: Option<IntOrString>,

    /// Whether stableRevision is known well enough to send surplus and superseded Pods back to it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub reverts_to_stable: bool,

    /// The last batch that had Pods, from 0, if they came up. Without it no batch passes without Pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verified_batch: Option<i64>,

    /// Whether the workload was scaled, and the batch has not been ready since.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub scaled_since_ready: bool,

    /// Whether the updated Pods are failing, or were before they were removed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub update_failing: bool,

    /// What the messages of this status say, for programs.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "StoredDetails")]
    pub details: Option<Box<StoredDetails>>,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

impl BatchReleaseStatus {
    /// Its details, unless its messages have changed without them.
    pub(crate) fn current_details(&self) -> StatusDetails {
        StoredDetails::read(self.details.as_deref(), &self.messages())
    }

    pub(crate) fn with_details(self, details: &StatusDetails) -> Self {
        Self { details: StoredDetails::write(details, &self.messages()), ..self }
    }

    fn messages(&self) -> Vec<&str> {
        vec![&self.message]
    }
}

/// One batch of a release.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status, extend("required" = ["currentBatch"]))]
pub struct BatchStatus {
    /// Upgrading, Verifying or Ready.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub batch_state: String,

    /// Zero-based index of the batch.
    #[schemars(schema_with = "schema::small_integer")]
    pub current_batch: i64,

    /// When the batch became ready.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "crate::schema::date_time")]
    pub batch_ready_time: Option<Timestamp>,

    /// Pods of the new revision.
    #[serde(skip_serializing_if = "is_zero")]
    #[schemars(schema_with = "schema::small_integer")]
    pub updated_replicas: i64,

    /// Pods of the new revision that are ready.
    #[serde(skip_serializing_if = "is_zero")]
    #[schemars(schema_with = "schema::small_integer")]
    pub updated_ready_replicas: i64,

    /// In a rollback in batches, the Pods that already ran the target revision.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::small_integer")]
    pub no_need_update_replicas: Option<i64>,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}
