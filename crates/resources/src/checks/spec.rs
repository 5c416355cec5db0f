//! The fields of a `RolloutCheck`.

use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::schema;

/// The fields of more than one word. Findings name them in backticks, for formats that spell them otherwise.
pub const FIELDS: [&str; 9] = [
    "durationSeconds",
    "warmUpSeconds",
    "rangeSeconds",
    "followsLoad",
    "podLabel",
    "namespaceLabel",
    "dividedBy",
    "tolerancePercent",
    "onNoData",
];

/// The checks that each step of a rollout must pass.
///
/// Absent fields stay absent; [`Self::to_engine`] supplies the defaults.
#[derive(CustomResource, JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[kube(
    group = "sluice.dev",
    version = "v1alpha1",
    kind = "RolloutCheck",
    plural = "rolloutchecks",
    singular = "rolloutcheck",
    category = "sluice",
    namespaced,
    derive = "PartialEq",
    doc = "Judges each step of the rollouts that name it in the annotation sluice.dev/check"
)]
#[serde(rename_all = "camelCase")]
#[schemars(description = "The checks that each step of a rollout must pass.")]
pub struct RolloutCheckSpec {
    /// From 1 to 10 checks. The worst verdict among them is the step's.
    #[schemars(length(min = 1, max = schema::MOST_CHECKS))]
    pub checks: Vec<CheckSpec>,

    /// How long the updated Pods are watched: a multiple of ten, by default 600. Sluice looks ten times
    /// in it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::duration")]
    pub duration_seconds: Option<u32>,

    /// Ignored time after a Pod becomes ready, by default 60. Sluice adds the query's longest range.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::warm_up")]
    pub warm_up_seconds: Option<u32>,

    /// The range of the presets' rates, by default 120. It must hold two scrapes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::range")]
    pub range_seconds: Option<u32>,

    /// The metrics' label for a Pod's name, by default pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub pod_label: Option<String>,

    /// The metrics' label for the namespace, by default namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub namespace_label: Option<String>,
}

/// One preset, query or URL.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct CheckSpec {
    /// A DNS label that no other check here has.
    pub name: String,

    /// Instead of a query: a built-in one, with its own rule unless the check has a tolerance, max or min.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::preset")]
    pub preset: Option<String>,

    /// PromQL with one series for each Pod. $pods stands for the matchers of the namespace and the Pods;
    /// $namespace, $name, $revision, $podRevision and $cluster describe the workload. Without $pods: one
    /// series, and max or min.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub query: Option<String>,

    /// A denominator for the query. A missing numerator then counts as zero.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub divided_by: Option<String>,

    /// Instead of a query: one GET for each look. 2xx is good; 412, 500 and 503 are breaches.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub url: Option<String>,

    /// The direction of harm in a comparison: Higher (the default) or Lower.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::worse")]
    pub worse: Option<Worse>,

    /// How much worse than the stable Pods the updated ones may be, besides noise; by default 20.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::tolerance")]
    pub tolerance_percent: Option<f64>,

    /// The same as an amount in the metric's unit, which error ratios need.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::tolerance")]
    pub tolerance: Option<f64>,

    /// A fixed upper limit instead of the comparison. Three breaches in ten samples fail.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::number")]
    pub max: Option<f64>,

    /// A fixed lower limit instead of the comparison. Three breaches in ten samples fail.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::number")]
    pub min: Option<f64>,

    /// The steps that it applies to, by default all: a Rollout's indexes from 1, or a StatefulsetRollout's
    /// percents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::steps")]
    pub steps: Option<Vec<u32>>,

    /// Replaces the spec's podLabel for this check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub pod_label: Option<String>,

    /// Replaces the spec's namespaceLabel for this check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub namespace_label: Option<String>,

    /// Whether the value grows with a Pod's requests, as CPU does. By default that is read from the query.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::flag")]
    pub follows_load: Option<bool>,

    /// What too few samples mean: Hold (the default) waits for more, and Skip lets the step end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::on_no_data")]
    pub on_no_data: Option<OnNoData>,
}

/// The direction in which a metric shows harm.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq, JsonSchema)]
pub enum Worse {
    /// As with errors or latency.
    #[default]
    Higher,
    /// As with throughput.
    Lower,
}

/// What a check without enough samples does to its step.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq, JsonSchema)]
pub enum OnNoData {
    /// Wait for more.
    #[default]
    Hold,
    /// Let the step end.
    Skip,
}
