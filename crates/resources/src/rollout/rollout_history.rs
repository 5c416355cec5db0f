//! `RolloutHistory` (v1alpha1, behind the feature gate of that name): the record of one release.

use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::schema;

/// The objects of a release as they were when it began.
#[derive(CustomResource, JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[kube(
    group = "rollouts.kruise.io",
    version = "v1alpha1",
    kind = "RolloutHistory",
    plural = "rollouthistories",
    singular = "rollouthistory",
    namespaced,
    status = "RolloutHistoryStatus",
    derive = "PartialEq",
    doc = "The record of one release of a Rollout"
)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status, description = "Snapshots from the start of the release.")]
pub struct RolloutHistorySpec {
    /// The Rollout.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rollout: Option<RolloutInfo>,
    /// The workload.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub workload: Option<WorkloadInfo>,
    /// The Service, where traffic was routed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<NameAndData>,
    /// The objects that routed the traffic.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traffic_routing: Option<TrafficRoutingInfo>,
}

/// A snapshot of a Rollout.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status, extend("required" = ["name", "rolloutID"]))]
pub struct RolloutInfo {
    /// Id of the release.
    #[serde(rename = "rolloutID")]
    pub rollout_id: String,
    /// Name of the Rollout.
    pub name: String,
    /// The spec at the start of the release.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::any_spec")]
    pub data: Option<Value>,
}

/// A snapshot of a workload.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status, extend("required" = ["name"]))]
pub struct WorkloadInfo {
    /// API group and version of the workload, such as apps/v1.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub api_version: String,
    /// Kind of the workload, such as Deployment.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub kind: String,
    /// Name of the workload.
    pub name: String,
    /// The spec at the start of the release.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::any_spec")]
    pub data: Option<Value>,
}

/// A snapshot of an object.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status, extend("required" = ["name"]))]
pub struct NameAndData {
    /// Name of the object.
    pub name: String,
    /// The spec at the start of the release.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::any_spec")]
    pub data: Option<Value>,
}

/// The objects that routed the traffic.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct TrafficRoutingInfo {
    /// An Ingress.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ingress: Option<NameAndData>,
    /// An HTTPRoute.
    #[serde(rename = "httpRoute", skip_serializing_if = "Option::is_none")]
    pub http_route: Option<NameAndData>,
}

/// How the release ended.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct RolloutHistoryStatus {
    /// Empty or completed.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub phase: String,
    /// The Pods of each step.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub canary_steps: Vec<CanaryStepInfo>,
}

/// One step of the release.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct CanaryStepInfo {
    /// Index of the step, starting at 1.
    #[schemars(schema_with = "schema::small_integer")]
    pub canary_step_index: i64,
    /// The Pods that the step updated.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub pods: Vec<PodInfo>,
}

/// One Pod.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status)]
pub struct PodInfo {
    /// Name of the Pod.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// IP address of the Pod.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub ip: String,
    /// The Node that the Pod ran on.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub node_name: String,
}
