//! Validates this group's objects. It applies the rules of OpenKruise Rollouts with their messages,
//! plus our own for mistakes that OpenKruise accepts.
//!
//! The input is raw JSON, so malformed objects get findings too. Structural rules come from the
//! CRD's schema.

mod canary;
mod release;
mod rollout;
mod steps;
mod update;
mod update_rules;
mod view;

use serde_json::Value;

use self::view::View;
use super::convert::{Version, convert};
use super::crds::schema_of;
use super::names::CONVERSION;
use super::spec::WorkloadRef;
use crate::finding::{Finding, Severity};
use crate::structural;

/// The inputs to validation besides the object.
#[derive(Debug, Clone, Copy, Default)]
pub struct ValidationContext<'a> {
    /// For an update, the stored object. Pass the latest version, because its phase matters.
    pub before: Option<&'a Value>,
    /// The other Rollouts, at least those of the same namespace.
    pub others: &'a [WorkloadClaim],
    /// The workload that a Rollout names, if it is known.
    pub workload: Option<&'a Value>,
    /// Validation options.
    pub rules: ValidationOptions,
    /// Whether the cluster shows that no release is going through the steps, whatever the phase says.
    pub steps_unused: bool,
}

/// Validation options, set by flags that OpenKruise Rollouts also has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ValidationOptions {
    /// `--partition-percent-limit`: the largest percentage for a step with traffic rules.
    pub partition_percent_limit: u32,
    /// `--filter-workload-type`: whether kinds that are not known are refused.
    pub filter_workload_type: bool,
}

impl Default for ValidationOptions {
    fn default() -> Self {
        Self { partition_percent_limit: 50, filter_workload_type: true }
    }
}

/// A Rollout's claim on a workload in its namespace. Disabled Rollouts keep their claim.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct WorkloadClaim {
    pub namespace: String,
    pub name: String,
    pub workload: WorkloadRef,
}

impl WorkloadClaim {
    /// The claim of a Rollout in either version; `None` if it names no workload.
    pub fn of(rollout: &Value) -> Option<Self> {
        let view = View { root: rollout, version: version(rollout)? };
        let (namespace, name) = view.place();
        Some(Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            workload: view.workload()?,
        })
    }
}

/// Validates a Rollout or BatchRelease and returns the findings, errors first.
///
/// On an update, errors that the stored object already had become warnings. That way a finalizer
/// can always be removed, and an invalid object can be fixed field by field.
pub fn validate(object: &Value, context: &ValidationContext<'_>) -> Vec<Finding> {
    let mut findings = alone(object, context);
    if let Some(before) = context.before {
        let known = alone(before, context);
        for finding in findings.iter_mut().filter(|finding| known.contains(finding)) {
            finding.severity = Severity::Warning;
        }
        update::check(before, object, context.steps_unused, &mut findings);
    }
    findings.sort_by_key(|finding| finding.severity);
    findings
}

/// Validates an object without comparing it to its stored version.
fn alone(object: &Value, context: &ValidationContext<'_>) -> Vec<Finding> {
    let Some(schema) = schema_of(object) else {
        let found = |key: &str| object.get(key).unwrap_or(&Value::Null).to_string();
        return vec![Finding::error(
            "kind",
            format!(
                "{} of apiVersion {} is not served; Rollout and BatchRelease of \
                 rollouts.kruise.io/v1beta1 are",
                found("kind"),
                found("apiVersion")
            ),
        )];
    };
    let mut findings = structural::check(object, schema);
    match (object["kind"].as_str(), version(object)) {
        (Some("Rollout"), Some(version)) => {
            rollout::check(&View { root: object, version }, context, &mut findings);
        }
        (Some("BatchRelease"), Some(version)) => {
            release::check(object, version, context.rules, &mut findings);
        }
        // Only the operator writes RolloutHistories.
        _ => {}
    }
    stored(object, context, &mut findings);
    findings
}

/// A v1alpha1 object may carry a conversion record, so validate the converted object too.
fn stored(object: &Value, context: &ValidationContext<'_>, out: &mut Vec<Finding>) {
    let has_record = object
        .get("metadata")
        .and_then(|metadata| metadata.get("annotations"))
        .is_some_and(|all| all.get(CONVERSION).is_some());
    if !has_record || version(object) != Some(Version::V1alpha1) {
        return;
    }
    let Ok(made) = convert(object, Version::V1beta1) else { return };
    for finding in alone(&made, context) {
        let is_said = out.iter().any(|known| known.message == finding.message);
        if finding.severity == Severity::Error && !is_said {
            out.push(finding);
        }
    }
}

fn version(object: &Value) -> Option<Version> {
    Version::of(object.get("apiVersion")?.as_str()?)
}

/// Whether a kind can be released in batches.
fn is_served(workload: &WorkloadRef) -> bool {
    let kinds: &[&str] = match workload.group() {
        "apps" => &["Deployment", "StatefulSet", "DaemonSet"],
        "apps.kruise.io" => &["CloneSet", "StatefulSet", "DaemonSet"],
        _ => &[],
    };
    kinds.contains(&workload.kind.as_str())
}

/// Validates the workload reference of a Rollout or BatchRelease.
fn workload(found: Option<&Value>, path: &str, rules: ValidationOptions, out: &mut Vec<Finding>) {
    let Some(found) = found else {
        out.push(Finding::error(path, "WorkloadRef is required"));
        return;
    };
    // The schema check reports missing fields.
    if ["apiVersion", "kind", "name"].iter().any(|key| found.get(key).is_none()) {
        return;
    }
    let Ok(workload) = serde_json::from_value::<WorkloadRef>(found.clone()) else { return };
    if rules.filter_workload_type && !is_served(&workload) {
        let words = format!(
            "WorkloadRef kind is not supported: {} of {}; name a Deployment, StatefulSet or DaemonSet of \
             apps/v1, or a CloneSet, StatefulSet or DaemonSet of apps.kruise.io/v1beta1",
            workload.kind, workload.api_version
        );
        out.push(Finding::error(path, words));
    }
    if workload.name.is_empty() {
        out.push(Finding::error(format!("{path}.name"), "is empty; name the workload"));
    }
}
