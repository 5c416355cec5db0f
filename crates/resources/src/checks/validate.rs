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
use crate::finding::{Finding, Severity};
use crate::step_check::SKIP_ANNOTATION;
use crate::structural;
use crate::update_rules::label::is_dns_name;
use crate::update_rules::quoted;

/// Validates a manifest and returns the findings, errors first.
///
/// Takes raw JSON, so that a malformed manifest gets findings too.
pub fn validate(object: &Value) -> Vec<Finding> {
    static SCHEMA: LazyLock<Value> = LazyLock::new(|| {
        json!(RolloutCheck::crd())["spec"]["versions"][0]["schema"]["openAPIV3Schema"].take()
    });
    let mut findings = structural::check(object, &SCHEMA);
    let is_sound = findings.is_empty();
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

/// Warns of a waiver that names no step, such as `true`.
pub(crate) fn impossible_waiver(rollout: &Value) -> Option<Finding> {
    let waiver = rollout["metadata"]["annotations"][SKIP_ANNOTATION].as_str()?;
    let names_step = waiver.rsplit_once('/').is_some_and(|(_, step)| step.parse::<u32>().is_ok());
    (!names_step).then(|| {
        let message = format!(
            "is {}, which skips nothing because it is not REVISION/STEP; use `sluice approve --skip-checks`",
            quoted(waiver)
        );
        Finding::warning(format!("metadata.annotations.{SKIP_ANNOTATION}"), message)
    })
}

impl RolloutCheckSpec {
    /// Every rule that the types leave open, errors first. Paths begin with `spec`.
    pub fn findings(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        let spec = self.with_defaults();
        let mut fields = Fields { path: "spec".to_owned(), findings: &mut findings };
        match self.checks.len() {
            0 => fields.error("checks", "is empty, but needs at least one entry"),
            1..=MOST_CHECKS => {}
            count => {
                let message = format!("has {count} entries, at most {MOST_CHECKS} are allowed");
                fields.error("checks", message);
            }
        }
        let seconds = spec.duration_seconds;
        if seconds == 0 || !seconds.is_multiple_of(10) {
            let message = format!("is {seconds}, but must be a multiple of ten, such as 600");
            fields.error("durationSeconds", message);
        }
        let range = self.range_seconds.unwrap_or(RANGE_SECONDS);
        if range == 0 {
            fields.error("rangeSeconds", "is 0, but must be 1 or more");
        } else if self.range_seconds.is_some() && self.checks.iter().all(|it| it.preset.is_none()) {
            let message = "has no effect, because no check has a `preset`; remove it";
            fields.add(Severity::Warning, "rangeSeconds", message.to_owned());
        }
        for (field, seconds) in [
            ("durationSeconds", seconds),
            ("warmUpSeconds", spec.warm_up_seconds),
            ("rangeSeconds", range),
        ] {
            if i32::try_from(seconds).is_err() {
                fields.error(field, format!("is {seconds}, but must be {} or less", i32::MAX));
            }
        }
        fields.labels(self.pod_label.as_deref(), self.namespace_label.as_deref(), &Spec::default());
        for (index, check) in self.checks.iter().enumerate() {
            let mut fields =
                Fields { path: format!("spec.checks[{index}]"), findings: &mut findings };
            fields.name(check, &self.checks[..index]);
            fields.check(check);
            fields.labels(check.pod_label.as_deref(), check.namespace_label.as_deref(), &spec);
        }
        if findings.is_empty() && spec.checks.iter().all(Check::is_comparison) {
            findings.push(Finding::warning(
                "spec.checks",
                "has only comparisons, which miss harm that also reaches the stable Pods, and are not \
                 repeated once none is left; add a check with `max`, `min` or `url`",
            ));
        }
        findings.sort_by_key(|finding| finding.severity);
        findings
    }
}
