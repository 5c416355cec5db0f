//! Validates a `RolloutCheck`, for the webhook, `lint`, `sluice check` and `bedrock.yaml` alike.

use std::sync::LazyLock;

use engine::analysis::{Check, Spec};
use kube::CustomResourceExt;
use serde::Deserialize;
use serde_json::{Value, json};

use super::fields::{Fields, NAME_RULE};
use super::preset::RANGE_SECONDS;
use super::schema::MOST_CHECKS;
use super::{API_VERSION, CHECK_ANNOTATION, KIND, RolloutCheck, RolloutCheckSpec};
use crate::finding::quoted;
use crate::finding::{Finding, Remedy};
use crate::label::is_dns_name;
use crate::structural;

/// Validates a manifest and returns the findings, errors first.
///
/// Takes raw JSON, so that a malformed manifest gets findings too.
pub fn validate(object: &Value) -> Vec<Finding> {
    static SCHEMA: LazyLock<Value> = LazyLock::new(|| {
        json!(RolloutCheck::crd())["spec"]["versions"][0]["schema"]["openAPIV3Schema"].take()
    });
    let mut findings = structural::check(object, &SCHEMA);
    let is_sound = findings.is_empty();
    explain_percent_signs(object, &mut findings);
    match RolloutCheckSpec::deserialize(&object["spec"]) {
        Ok(spec) => {
            let mut more = spec.findings();
            more.retain(|finding| findings.iter().all(|known| known.path != finding.path));
            findings.extend(more);
        }
        Err(error) if is_sound => {
            findings.push(Finding::error("spec", format!("cannot be read: {error}")));
        }
        Err(_) => {}
    }
    for (field, wanted) in [("apiVersion", API_VERSION), ("kind", KIND)] {
        if object[field] != wanted {
            let message = format!("is {}, but must be {wanted}", object[field]);
            findings.push(Finding::error(field, message));
        }
    }
    let metadata = &object["metadata"];
    match metadata["name"].as_str() {
        Some(name) if !is_dns_name(name) => {
            let message = format!("is {}; use {NAME_RULE}", quoted(name));
            findings.push(Finding::error("metadata.name", message));
        }
        None if !metadata["generateName"].is_string() => {
            findings.push(Finding::error("metadata.name", "is missing; rollouts refer to it"));
        }
        _ => {}
    }
    findings.sort_by_key(|finding| finding.severity);
    findings
}

/// The schema only knows that `5%` is no number.
fn explain_percent_signs(object: &Value, findings: &mut [Finding]) {
    for (index, check) in object["spec"]["checks"].as_array().into_iter().flatten().enumerate() {
        for (field, value) in check.as_object().into_iter().flatten() {
            let path = format!("spec.checks[{index}].{field}");
            if let Some(finding) = findings.iter_mut().find(|it| it.path == path) {
                finding.remedy = without_percent_sign(field, value);
            }
        }
    }
}

/// What to write instead of a percentage, such as `5%`, in a check's `field`.
pub fn without_percent_sign(field: &str, value: &Value) -> Option<Remedy> {
    let percent = value.as_str()?.strip_suffix('%')?.trim();
    // A division would print 0.7% as 0.006999999999999999.
    let fraction: f64 = format!("{percent}e-2").parse().ok()?;
    let share = format!("for a share of {percent}%, write {fraction}");
    Some(Remedy::Action(match field {
        "max" | "min" => share,
        "tolerance" => {
            format!("{share}, or use `tolerancePercent` for {percent}% worse than the stable Pods")
        }
        "tolerancePercent" => format!("write {percent}"),
        _ => return None,
    }))
}

/// Warns of a rollout's annotation that no RolloutCheck can match. An error would also stop a rollback.
pub fn impossible_name(rollout: &Value) -> Option<Finding> {
    let name = rollout["metadata"]["annotations"][CHECK_ANNOTATION].as_str()?;
    (!is_dns_name(name)).then(|| {
        let message = format!(
            "is {}, which no {KIND} can be called, so every step will be held; name one {KIND} of \
             the rollout's namespace, or remove the annotation",
            quoted(name)
        );
        Finding::warning(format!("metadata.annotations.{CHECK_ANNOTATION}"), message)
    })
}

impl RolloutCheckSpec {
    /// Every rule that the types leave open, errors first. Paths begin with `spec`.
    pub fn findings(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        let spec = self.with_defaults();
        let mut fields = Fields { path: "spec".to_owned(), findings: &mut findings };
        match self.checks.len() {
            0 => fields.breaks("checks", "empty", "needs at least one entry"),
            1..=MOST_CHECKS => {}
            count => {
                let message = format!("has {count} entries, at most {MOST_CHECKS} are allowed");
                fields.error("checks", &message, "remove some");
            }
        }
        let seconds = spec.duration_seconds;
        if seconds == 0 || !seconds.is_multiple_of(10) {
            fields.breaks("durationSeconds", seconds, "must be a multiple of ten, such as 600");
        }
        let range = self.range_seconds.unwrap_or(RANGE_SECONDS);
        if range == 0 {
            fields.breaks("rangeSeconds", range, "must be 1 or more");
        } else if self.range_seconds.is_some() && self.checks.iter().all(|it| it.preset.is_none()) {
            let message = "has no effect, because no check has a `preset`";
            fields.warning("rangeSeconds", message, "remove it");
        }
        for (field, seconds) in [
            ("durationSeconds", seconds),
            ("warmUpSeconds", spec.warm_up_seconds),
            ("rangeSeconds", range),
        ] {
            if i32::try_from(seconds).is_err() {
                fields.breaks(field, seconds, &format!("must be {} or less", i32::MAX));
            }
        }
        fields.labels(self.pod_label.as_deref(), self.namespace_label.as_deref(), &Spec::default());
        for (index, check) in self.checks.iter().enumerate() {
            let mut fields =
                Fields { path: format!("spec.checks[{index}]"), findings: &mut findings };
            fields.name(check, &self.checks[..index]);
            fields.check(check);
            if check.datadog.is_none() {
                fields.labels(check.pod_label.as_deref(), check.namespace_label.as_deref(), &spec);
            }
        }
        if findings.is_empty() && spec.checks.iter().all(Check::is_comparison) {
            let problem = "has only comparisons, which miss harm that also reaches the stable Pods, \
                           and are not repeated once none is left";
            let action = "add a check with `max`, `min` or `url`";
            findings.push(Finding::warning("spec.checks", problem).with_action(action));
        }
        findings.sort_by_key(|finding| finding.severity);
        findings
    }
}
