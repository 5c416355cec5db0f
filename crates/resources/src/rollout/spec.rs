//! The spec of a `Rollout` in v1beta1, the storage version that the operator works with.

use std::borrow::Cow;

use engine::front::Style;
use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::plan::PlanError;
use super::rollout_status::RolloutStatus;
use super::schema;
use crate::replicas::IntOrString;

/// Releases each change of a workload in steps, each with its share of the Pods.
///
/// Absent fields stay absent and unknown ones are kept in `rest`, so objects survive a round trip.
/// These types accept everything that either schema allows, so that one odd object cannot break the
/// watch.
#[derive(CustomResource, JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[kube(
    group = "rollouts.kruise.io",
    version = "v1beta1",
    kind = "Rollout",
    plural = "rollouts",
    singular = "rollout",
    namespaced,
    status = "RolloutStatus",
    derive = "PartialEq",
    doc = "Releases each change of a workload in steps",
    printcolumn(name = "STATUS", type_ = "string", json_path = ".status.phase", description = "The rollout status phase"),
    printcolumn(name = "CANARY_STEP", type_ = "integer", json_path = ".status.currentStepIndex", description = "The rollout canary status step"),
    printcolumn(name = "CANARY_STATE", type_ = "string", json_path = ".status.currentStepState", description = "The rollout canary status step state"),
    printcolumn(name = "MESSAGE", type_ = "string", json_path = ".status.message", description = "The rollout canary status message"),
    printcolumn(name = "AGE", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = Rule::new(
        "!has(oldSelf.status) || !has(oldSelf.status.phase) || !(oldSelf.status.phase in ['Progressing', 'Terminating']) || (self.spec.workloadRef.apiVersion == oldSelf.spec.workloadRef.apiVersion && self.spec.workloadRef.kind == oldSelf.spec.workloadRef.kind && self.spec.workloadRef.name == oldSelf.spec.workloadRef.name)"
    ).message("Rollout 'ObjectRef' field is immutable").field_path(".spec.workloadRef"),
)]
#[serde(rename_all = "camelCase")]
#[schemars(
    transform = crate::schema::plain,
    extend("required" = ["strategy", "workloadRef"]),
    description = "The workload to release, and the steps."
)]
pub struct RolloutSpec {
    /// The workload that is released.
    #[serde(default)]
    pub workload_ref: WorkloadRef,

    /// The release strategy.
    #[serde(default)]
    pub strategy: RolloutStrategy,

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

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

impl RolloutSpec {
    /// The style in effect. Only a Deployment has the canary style; other kinds ignore the flag.
    pub fn style(&self) -> Style {
        let extra =
            self.strategy.canary.as_ref().and_then(|it| it.enable_extra_workload_for_canary);
        if self.strategy.blue_green.is_some() {
            Style::BlueGreen
        } else if extra == Some(true) && self.workload_ref.is_deployment() {
            Style::Canary
        } else {
            Style::Partition
        }
    }

    /// The style for people; `None` for the usual batches, which need no mention.
    pub fn style_name(&self) -> Option<&'static str> {
        match self.style() {
            Style::Partition => None,
            Style::Canary => Some("canary"),
            Style::BlueGreen => Some("blue-green"),
        }
    }
}

/// A reference to a workload in the same namespace.
#[derive(
    Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, JsonSchema,
)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status, extend("required" = ["apiVersion", "kind", "name"]))]
pub struct WorkloadRef {
    /// API group and version of the workload, such as apps/v1.
    pub api_version: String,
    /// Kind of the workload, such as Deployment.
    pub kind: String,
    /// Name of the workload.
    pub name: String,
}

impl WorkloadRef {
    /// The group alone; empty for the core group.
    pub fn group(&self) -> &str {
        self.api_version.split_once('/').map_or("", |(group, _)| group)
    }

    /// Whether it is a Deployment of Kubernetes.
    pub fn is_deployment(&self) -> bool {
        self.group() == "apps" && self.kind == "Deployment"
    }

    /// Whether both refer to the same workload, ignoring the API version.
    pub fn is_same_workload(&self, other: &Self) -> bool {
        (self.group(), &self.kind, &self.name) == (other.group(), &other.kind, &other.name)
    }
}

/// The release strategy.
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

    /// Run the new Pods beside all old ones, which go at the end. For Deployments and CloneSets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "super::blue_green::strategy_schema")]
    pub blue_green: Option<Value>,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

pub(super) const CANARY: &str = "spec.strategy.canary";
pub(super) const BLUE_GREEN: &str = "spec.strategy.blueGreen";

impl RolloutStrategy {
    /// The steps and their common settings, from `blueGreen` or `canary`.
    ///
    /// # Errors
    /// Neither is set, or `blueGreen` has a field of the wrong type.
    pub fn settings(&self) -> Result<Cow<'_, CanaryStrategy>, PlanError> {
        let Some(blue_green) = &self.blue_green else {
            return self.canary.as_ref().map(Cow::Borrowed).ok_or(PlanError::Empty);
        };
        let read = CanaryStrategy::deserialize(blue_green);
        read.map(Cow::Owned).map_err(|error| PlanError::BlueGreen(error.to_string()))
    }

    /// The field path of [`Self::settings`].
    pub fn path(&self) -> &'static str {
        if self.blue_green.is_some() { BLUE_GREEN } else { CANARY }
    }
}

/// [`RolloutStrategy::settings`] of a Rollout in JSON, in either version; null if there are none.
pub fn settings_of(rollout: &Value) -> &Value {
    let strategy = &rollout["spec"]["strategy"];
    if strategy["blueGreen"].is_null() { &strategy["canary"] } else { &strategy["blueGreen"] }
}

/// The steps and their common settings.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::plain, transform = some_steps)]
pub struct CanaryStrategy {
    /// The steps, in order. Each gives the total number of updated Pods at its end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 50))]
    pub steps: Option<Vec<CanaryStep>>,

    /// Runs the new Pods in a second Deployment until the last step is over. Ignored for other workload kinds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enable_extra_workload_for_canary: Option<bool>,

    /// Name of a TrafficRouting in this namespace, whose routes apply during a release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub traffic_routing_ref: Option<String>,

    #[serde(flatten)]
    pub common: CanaryFields,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

/// The canary fields that both versions share.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CanaryFields {
    /// Each entry is a Service, alone or with its routes: gateway, ingress or customNetworkRefs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::traffic_routings")]
    pub traffic_routings: Option<Vec<Value>>,

    /// How many updated Pods of a batch may be unready. Defaults to the workload's maxUnavailable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::count")]
    pub failure_threshold: Option<IntOrString>,

    /// Metadata for the Pods of a canary Deployment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::pod_template_metadata")]
    pub patch_pod_template_metadata: Option<Value>,

    /// Not supported together with trafficRoutings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disable_generate_canary_service: Option<bool>,
}

/// One step.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::plain, transform = some_replicas)]
pub struct CanaryStep {
    /// Share of the requests for the new Pods, such as 20%. Needs trafficRoutings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub traffic: Option<String>,

    #[serde(flatten)]
    pub common: StepFields,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

/// The step fields that both versions share.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StepFields {
    /// Total updated Pods at the end of this step, as a number or a percentage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::count")]
    pub replicas: Option<IntOrString>,

    /// The pause at the end of this step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pause: Option<PauseSpec>,

    /// Requests for the new Pods, by headers, queryParams and path. Needs trafficRoutings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::matches")]
    pub matches: Option<Vec<Value>>,

    /// Headers to set, add or remove in the requests for the new Pods. Needs trafficRoutings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::carried")]
    pub request_header_modifier: Option<Value>,
}

/// The pause between two steps.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = crate::schema::plain)]
pub struct PauseSpec {
    /// Seconds to wait before the release continues. If unset, it waits for approval.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::seconds")]
    pub duration: Option<i64>,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

pub(super) fn rules(schema: &mut schemars::Schema, rules: &[(&str, &str)]) {
    let rules: Vec<Value> = rules
        .iter()
        .map(|(rule, message)| serde_json::json!({"rule": rule, "message": message}))
        .collect();
    schema.insert("x-kubernetes-validations".into(), Value::Array(rules));
}

pub(super) fn one_strategy(schema: &mut schemars::Schema) {
    rules(
        schema,
        &[
            (
                "has(self.canary) || has(self.blueGreen)",
                "Canary and BlueGreen cannot both be empty",
            ),
            (
                "!has(self.canary) || !has(self.blueGreen)",
                "Canary and BlueGreen cannot both be set",
            ),
        ],
    );
}

pub(super) fn some_steps(schema: &mut schemars::Schema) {
    rules(
        schema,
        &[(
            "has(self.steps) && size(self.steps) > 0",
            "The number of Canary.Steps cannot be empty",
        )],
    );
}

fn some_replicas(schema: &mut schemars::Schema) {
    rules(schema, &[("has(self.replicas)", "replicas cannot be empty")]);
}
