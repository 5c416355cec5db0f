//! The group `sluice.dev`: `RolloutCheck`, and the annotation by which a rollout names one.

use std::collections::BTreeMap;

mod convert;
mod fields;
mod hook;
mod kinds;
mod preset;
mod report;
mod schema;
mod source;
mod spec;
mod steps;
mod validate;

pub use preset::preset_names;
pub use report::{CheckReport, LookReport};
pub use source::{DatadogSpec, ExpectSpec, HeaderSpec, JobSpec, SecretKeyRef, ValueFrom};
pub use spec::{
    CheckSpec, FIELDS, OnBreach, OnNoData, RolloutCheck, RolloutCheckSpec, When, Worse,
};
pub use validate::{impossible_name, validate, without_percent_sign};

/// The API group.
pub const GROUP: &str = "sluice.dev";
/// The group with its only version.
pub const API_VERSION: &str = "sluice.dev/v1alpha1";
/// The kind.
pub const KIND: &str = "RolloutCheck";
/// The resource.
pub const PLURAL: &str = "rolloutchecks";

/// On a Rollout or StatefulsetRollout: the RolloutCheck of its namespace that judges its steps.
pub const CHECK_ANNOTATION: &str = "sluice.dev/check";
/// On the same: the value of `$cluster`, unless the operator has `--cluster-name`.
pub const CLUSTER_ANNOTATION: &str = "sluice.dev/cluster";
/// With the value `true`, on a Secret whose values hooks may send.
pub const SECRET_LABEL: &str = "sluice.dev/hook-secret";

/// The value of `$version` for a Pod template. Datadog's own label goes first, because its metrics are tagged by it.
pub fn version(template: &serde_json::Value) -> String {
    let tagged = template["metadata"]["labels"]["tags.datadoghq.com/version"].as_str();
    tagged.map_or_else(|| crate::version::pod_version(template).version, str::to_owned)
}

/// The RolloutCheck that a rollout's annotations name. An empty name counts, so that it holds the steps.
pub fn named(annotations: &BTreeMap<String, String>) -> Option<&str> {
    annotations.get(CHECK_ANNOTATION).map(String::as_str)
}
