//! A stage's `check`, and what a release does with its verdicts. Doc comments on fields become the
//! descriptions in the JSON Schema.

use resources::checks::{OnNoData, Worse, preset_names};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Number;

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
    /// Instead of a query: an address that must answer a GET with 2xx.
    url: Option<String>,
    /// The phases that it applies to, by their percentages. The default is all.
    pub(crate) steps: Option<Vec<u32>>,
    /// Replaces the stage's pod_label for this check.
    pod_label: Option<String>,
    /// Replaces the stage's namespace_label for this check.
    namespace_label: Option<String>,
    /// Whether the value grows with a Pod's requests. By default that is read from the query.
    follows_load: Option<bool>,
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
