//! A stage's `check`, and what a release does with its verdicts. Doc comments on fields become the
//! descriptions in the JSON Schema.

use std::collections::BTreeMap;

use resources::checks::{OnBreach, OnNoData, When, Worse, preset_names};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Number, Value};

/// The spec of a RolloutCheck, in snake_case.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all(serialize = "camelCase"))]
pub struct StageCheck {
    /// From 1 to 10 checks. A phase passes when all of them do.
    pub(crate) checks: Vec<Check>,
    /// How long a phase is watched, a multiple of ten. The default is 600.
    duration_seconds: Option<u32>,
    /// How long a Pod is ignored after it becomes ready. The default is 60.
    warm_up_seconds: Option<u32>,
    /// The range of the presets' rates, which must hold two scrapes. The default is 120.
    range_seconds: Option<u32>,
    /// The metrics' label with a Pod's name. The default is pod.
    pod_label: Option<String>,
    /// The metrics' label with a Pod's namespace. The default is namespace.
    namespace_label: Option<String>,
}

// Numbers stay as written, so that a plan finds no change between 10 and 10.0.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all(serialize = "camelCase"))]
pub(crate) struct Check {
    /// A DNS label that no other check of the stage has.
    name: String,
    /// Instead of a query: a built-in one, with its own rule unless the check has a tolerance, max or min.
    #[schemars(extend("enum" = preset_names()))]
    preset: Option<String>,
    /// PromQL with one series for each Pod; $pods stands for their matchers. Without $pods: one series
    /// altogether, and max or min.
    query: Option<String>,
    /// A second query, by which the first is divided.
    divided_by: Option<String>,
    /// Which direction is bad. The default is Higher.
    #[schemars(with = "Option<String>", extend("enum" = [Worse::Higher, Worse::Lower]))]
    worse: Option<Worse>,
    /// How much worse than the stable Pods the updated ones may be. The default is 20.
    tolerance_percent: Option<Number>,
    /// The same in the metric's unit, which error ratios need.
    tolerance: Option<Number>,
    /// A fixed upper limit instead of the comparison.
    max: Option<Number>,
    /// A fixed lower limit instead of the comparison.
    min: Option<Number>,
    /// Whether a query without data holds the phase. The default is Hold.
    #[schemars(with = "Option<String>", extend("enum" = [OnNoData::Hold, OnNoData::Skip]))]
    on_no_data: Option<OnNoData>,
    /// Instead of a query: an address that must answer with 2xx.
    url: Option<String>,
    /// The HTTP method. The default is GET, or POST if there is a body.
    method: Option<String>,
    /// HTTP headers.
    headers: Option<Vec<Header>>,
    /// JSON to send. Variables are replaced in its strings.
    pub(crate) body: Option<Value>,
    /// Instead of a body: sends what Flagger does, with this metadata.
    flagger_metadata: Option<BTreeMap<String, String>>,
    /// A test of a field in the JSON answer.
    expect: Option<Expect>,
    /// Instead of a query: a Job, which must complete in each cluster.
    job: Option<Job>,
    /// Instead of a query: true waits for a person.
    approval: Option<bool>,
    /// Instead of PromQL: a query to Datadog.
    datadog: Option<Datadog>,
    /// The metric provider in the operators' settings. The default is prometheus, or datadog.
    provider: Option<String>,
    /// When it runs. The default is DuringStep, and BeforeRelease for an approval.
    #[schemars(with = "Option<String>")]
    #[schemars(extend("enum" = [When::BeforeRelease, When::BeforeTraffic, When::DuringStep, When::AfterRelease]))]
    when: Option<When>,
    /// How long a call may take, by default 15; or a Job, by default 600.
    timeout_seconds: Option<u32>,
    /// Whether three breaches in a row fail a check that runs once, which is the default, or hold the release.
    #[schemars(with = "Option<String>", extend("enum" = [OnBreach::Fail, OnBreach::Hold]))]
    on_breach: Option<OnBreach>,
    /// The phases that it applies to, by their percentages. The default is all.
    pub(crate) steps: Option<Vec<u32>>,
    /// Replaces the stage's pod_label for this check.
    pod_label: Option<String>,
    /// Replaces the stage's namespace_label for this check.
    namespace_label: Option<String>,
    /// Whether the value grows with a Pod's requests. By default that is read from the query.
    follows_load: Option<bool>,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all(serialize = "camelCase"))]
struct Header {
    /// Its name.
    name: String,
    /// Its value, with variables.
    value: Option<String>,
    /// Instead: where its value is.
    value_from: Option<ValueFrom>,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all(serialize = "camelCase"))]
struct ValueFrom {
    /// A Secret with the label sluice.dev/hook-secret=true.
    secret_key_ref: SecretKeyRef,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all(serialize = "camelCase"))]
struct SecretKeyRef {
    /// The Secret's name.
    name: String,
    /// The key in its data.
    key: String,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all(serialize = "camelCase"))]
struct Expect {
    /// Its path, such as result.checks[0].ok.
    field: String,
    /// The JSON value that it must have.
    equals: Option<Value>,
    /// Instead: the lowest good number.
    min: Option<Number>,
    /// Instead: the highest good number.
    max: Option<Number>,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all(serialize = "camelCase"))]
struct Job {
    /// A suspended CronJob in the service's namespace. A launch does not write it.
    cron_job: String,
    /// Whether containers from a repository of the service get the launched image.
    release_image: Option<bool>,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all(serialize = "camelCase"))]
struct Datadog {
    /// With $pods among its tags and `by {pod_name}`; or with version_tag; or one series, and max or min.
    query: String,
    /// A second query, by which the first is divided.
    divided_by: Option<String>,
    /// Compares versions instead of Pods: the tag by which the query is grouped.
    version_tag: Option<String>,
    /// How late the data arrives. The default is 60.
    delay_seconds: Option<u32>,
}

/// What a release does when it fails in a cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum OnFailure {
    #[default]
    Hold,
    RollBack,
}

/// Who takes a release to its next phase.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Promotion {
    #[default]
    Manual,
    Automatic,
}
