//! The fields of a `RolloutCheck`.

use std::collections::BTreeMap;

use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{DatadogSpec, ExpectSpec, HeaderSpec, JobSpec, schema};

/// The fields of more than one word. Findings name them in backticks, for formats that spell them otherwise.
pub const FIELDS: [&str; 18] = [
    "durationSeconds",
    "warmUpSeconds",
    "rangeSeconds",
    "followsLoad",
    "podLabel",
    "namespaceLabel",
    "dividedBy",
    "tolerancePercent",
    "onNoData",
    "onBreach",
    "timeoutSeconds",
    "flaggerMetadata",
    "valueFrom",
    "secretKeyRef",
    "cronJob",
    "releaseImage",
    "versionTag",
    "delaySeconds",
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

/// One preset, query, URL, Job or approval.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct CheckSpec {
    /// A DNS label that no other check here has.
    pub name: String,

    /// When it runs: BeforeRelease (before the first Pod), BeforeTraffic (when a step's Pods are ready),
    /// DuringStep (the default, except for an approval) or AfterRelease (after the last step).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::when")]
    pub when: Option<When>,

    /// Instead of a query: a built-in one, with its own rule unless the check has a tolerance, max or min.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::preset")]
    pub preset: Option<String>,

    /// PromQL with one series for each Pod. $pods stands for the matchers of the namespace and the Pods;
    /// $namespace, $name, $revision, $podRevision, $version, $step and $cluster describe the release.
    /// Without $pods: one series, and max or min.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub query: Option<String>,

    /// A denominator for the query. A missing numerator then counts as zero.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub divided_by: Option<String>,

    /// Instead of PromQL: a query to Datadog.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub datadog: Option<DatadogSpec>,

    /// The metric provider in the operator's settings; by default prometheus, or datadog.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub provider: Option<String>,

    /// Instead of a query: an address that is called at each look, or outside a step until it has a result.
    /// 2xx is good; 412 and 500 are breaches, and so is 503 for a GET.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::text")]
    pub url: Option<String>,

    /// The HTTP method; by default GET, or POST if there is a body.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::method")]
    pub method: Option<String>,

    /// HTTP headers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub headers: Option<Vec<HeaderSpec>>,

    /// JSON to send. Variables are replaced in its strings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::json")]
    pub body: Option<Value>,

    /// Instead of body: sends what Flagger does, with this metadata.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flagger_metadata: Option<BTreeMap<String, String>>,

    /// A test of a field in the JSON answer. A wrong value is a breach.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expect: Option<ExpectSpec>,

    /// Instead of a query: a Job, which must complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<JobSpec>,

    /// Instead of a query: true waits for `sluice approve`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::flag")]
    pub approval: Option<bool>,

    /// How long a call may take, by default 15; or a Job, by default 600.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::range")]
    pub timeout_seconds: Option<u32>,

    /// For a URL or query that runs once: whether three breaches in a row Fail (the default), or Hold the
    /// release until an answer is good.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::on_breach")]
    pub on_breach: Option<OnBreach>,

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

/// The place in a release at which a check runs.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, JsonSchema)]
pub enum When {
    /// Before the first Pod.
    BeforeRelease,
    /// When a step's Pods are ready, before it gives them its share of the traffic.
    BeforeTraffic,
    /// Throughout a step.
    DuringStep,
    /// After the last step, while the way back is open.
    AfterRelease,
}

/// What three breaches in a row do to a check that runs once.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, JsonSchema)]
pub enum OnBreach {
    /// It fails.
    Fail,
    /// It is asked again, until an answer is good.
    Hold,
}
