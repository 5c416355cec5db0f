//! The v1alpha1 types, which exist for their schema. The operator works with v1beta1; see
//! [`super::convert`].
//!
//! Both versions share the types for a BatchRelease's plan and status, and for the common parts of
//! a Rollout ([`CanaryFields`], [`StepFields`]). These types have no `rest` field, because they are
//! never written and conversion works on raw JSON.

use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::batch_release::BatchReleaseStatus;
use super::rollout_status::RolloutStatus;
use super::schema;
use super::spec::{CanaryFields, StepFields, WorkloadRef, one_strategy, rules, some_steps};

/// As [`super::RolloutSpec`].
#[derive(CustomResource, JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[kube(
    group = "rollouts.kruise.io",
    version = "v1alpha1",
    kind = "Rollout",
    plural = "rollouts",
    singular = "rollout",
    namespaced,
    status = "OldRolloutStatus",
    derive = "PartialEq",
    doc = "Releases each change of a workload in steps",
    printcolumn(name = "STATUS", type_ = "string", json_path = ".status.phase", description = "The rollout status phase"),
    printcolumn(name = "CANARY_STEP", type_ = "integer", json_path = ".status.canaryStatus.currentStepIndex", description = "The rollout canary status step"),
    printcolumn(name = "CANARY_STATE", type_ = "string", json_path = ".status.canaryStatus.currentStepState", description = "The rollout canary status step state"),
    printcolumn(name = "MESSAGE", type_ = "string", json_path = ".status.message", description = "The rollout canary status message"),
    printcolumn(name = "AGE", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = Rule::new(
        "!has(oldSelf.status) || !has(oldSelf.status.phase) || !(oldSelf.status.phase in ['Progressing', 'Terminating']) || !has(oldSelf.spec.objectRef.workloadRef) || (has(self.spec.objectRef.workloadRef) && self.spec.objectRef.workloadRef.apiVersion == oldSelf.spec.objectRef.workloadRef.apiVersion && self.spec.objectRef.workloadRef.kind == oldSelf.spec.objectRef.workloadRef.kind && self.spec.objectRef.workloadRef.name == oldSelf.spec.objectRef.workloadRef.name)"
    ).message("Rollout 'ObjectRef' field is immutable").field_path(".spec.objectRef"),
)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::plain, description = "The workload to release, and the steps.")]
pub struct RolloutSpec {
    /// A reference to the workload.
    pub object_ref: ObjectRef,

    /// The release strategy.
    pub strategy: RolloutStrategy,

    /// Deprecated and ignored. Set the label rollouts.kruise.io/rollout-id on the workload instead.
    #[serde(default, rename = "rolloutID", skip_serializing_if = "Option::is_none")]
    pub rollout_id: Option<String>,

    /// If true, changes of the workload are no longer held. During a release, the remaining Pods
    /// are updated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::disabled")]
    pub disabled: Option<bool>,

    /// What happens after the progress deadline: Hold (the default) leaves the Pods as they are, and
    /// RollBack restores the stable revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "crate::on_failure::schema")]
    pub on_failure: Option<crate::FailurePolicy>,

    /// Seconds without progress after which a release is stuck. Defaults to the workload's
    /// progressDeadlineSeconds, or to 600.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::deadline")]
    pub progress_deadline_seconds: Option<i64>,

    /// Any text, such as the version being deployed. A new value only raises metadata.generation, which
    /// makes Helm and Flux wait for a status that knows of the change they have applied.
    #[serde(default, rename = "changeID", skip_serializing_if = "Option::is_none")]
    pub change_id: Option<String>,
}

/// A reference to the workload.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::plain)]
pub struct ObjectRef {
    /// The workload that is released.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub workload_ref: Option<WorkloadRef>,
}

/// The release strategy; the annotation rollouts.kruise.io/rolling-style selects batches. Its
/// canary differs from v1beta1's, and blueGreen exists only for converted objects.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::plain, transform = one_strategy)]
pub struct RolloutStrategy {
    /// Pauses the release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused: Option<bool>,

    /// Release in batches, or through a canary Deployment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canary: Option<CanaryStrategy>,

    /// Blue-green release settings, as in v1beta1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "super::blue_green::strategy_schema")]
    pub blue_green: Option<Value>,
}

/// The steps and their common settings. Unlike in v1beta1, their number is not limited.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::plain, transform = some_steps)]
pub struct CanaryStrategy {
    /// The steps, in order. Each gives the total number of updated Pods at its end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steps: Option<Vec<CanaryStep>>,

    /// The fields shared with v1beta1.
    #[serde(flatten)]
    pub common: CanaryFields,
}

// Differs from v1beta1: `weight` sizes a step that has no replicas, while `traffic` never does.
/// One step.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::plain, transform = some_size)]
pub struct CanaryStep {
    /// Percent of the traffic; without replicas, percent of the Pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::small_integer")]
    pub weight: Option<i64>,

    /// The fields shared with v1beta1.
    #[serde(flatten)]
    pub common: StepFields,
}

fn some_size(schema: &mut schemars::Schema) {
    let rule = "has(self.replicas) || has(self.weight)";
    rules(schema, &[(rule, "weight and replicas cannot be empty at the same time")]);
}

/// The v1beta1 status without the two fields for `kubectl get`.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(transparent)]
pub struct OldRolloutStatus(pub Map<String, Value>);

impl JsonSchema for OldRolloutStatus {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "OldRolloutStatus".into()
    }

    fn inline_schema() -> bool {
        true
    }

    fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
        let mut schema = RolloutStatus::json_schema(generator);
        schema.remove("required");
        // The stored version's default applies before any conversion.
        schema.remove("default");
        if let Some(properties) = schema.get_mut("properties").and_then(Value::as_object_mut) {
            properties.remove("currentStepIndex");
            properties.remove("currentStepState");
        }
        schema
    }
}

/// As [`super::BatchReleaseSpec`].
#[derive(CustomResource, JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[kube(
    group = "rollouts.kruise.io",
    version = "v1alpha1",
    kind = "BatchRelease",
    plural = "batchreleases",
    singular = "batchrelease",
    namespaced,
    status = "BatchReleaseStatus",
    derive = "PartialEq",
    doc = "Updates a workload batch by batch",
    printcolumn(name = "KIND", type_ = "string", json_path = ".spec.targetReference.workloadRef.kind"),
    printcolumn(name = "PHASE", type_ = "string", json_path = ".status.phase"),
    printcolumn(name = "BATCH", type_ = "integer", json_path = ".status.canaryStatus.currentBatch"),
    printcolumn(name = "BATCH-STATE", type_ = "string", json_path = ".status.canaryStatus.batchState"),
    printcolumn(name = "APIVERSION", type_ = "string", json_path = ".spec.targetReference.workloadRef.apiVersion"),
    printcolumn(name = "AGE", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = Rule::new(
        "!has(oldSelf.status) || !has(oldSelf.status.phase) || oldSelf.status.phase == 'Completed' || !has(oldSelf.spec.targetReference.workloadRef) || (has(self.spec.targetReference.workloadRef) && self.spec.targetReference.workloadRef.apiVersion == oldSelf.spec.targetReference.workloadRef.apiVersion && self.spec.targetReference.workloadRef.kind == oldSelf.spec.targetReference.workloadRef.kind && self.spec.targetReference.workloadRef.name == oldSelf.spec.targetReference.workloadRef.name)"
    ).message("workloadRef is immutable until the BatchRelease is Completed").field_path(".spec.targetReference"),
)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::plain, description = "The workload to release, and how far the release may go.")]
pub struct BatchReleaseSpec {
    /// A reference to the workload.
    pub target_reference: ObjectRef,
    /// The batches.
    pub release_plan: super::batch_release::ReleasePlanSpec,
}
