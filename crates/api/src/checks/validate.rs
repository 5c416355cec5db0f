//! Validates a `RolloutCheck`, for the webhook, `lint`, `sluice check` and `bedrock.yaml` alike.

use std::num::IntErrorKind;
use std::sync::LazyLock;

use engine::analysis::{Check, PODS, VARIABLES, variables_in};
use kube::CustomResourceExt;
use serde::Deserialize;
use serde_json::{Value, json};

use super::schema::{LONGEST_TEXT, MOST_CHECKS};
use super::{
    API_VERSION, CHECK_ANNOTATION, CheckSpec, KIND, RolloutCheck, RolloutCheckSpec, Worse,
};
use crate::finding::{Finding, Severity};
use crate::gate::SKIP_ANNOTATION;
use crate::structural;
use crate::update_rules::label::{is_dns_label, is_dns_name};
use crate::update_rules::quoted;

const NAME_RULE: &str = "lower-case letters, digits and inner dashes";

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
        for (field, seconds) in
            [("durationSeconds", seconds), ("warmUpSeconds", spec.warm_up_seconds)]
        {
            if i32::try_from(seconds).is_err() {
                fields.error(field, format!("is {seconds}, but must be {} or less", i32::MAX));
            }
        }
        fields.label("podLabel", &spec.pod_label);
        fields.label("namespaceLabel", &spec.namespace_label);
        if spec.pod_label == spec.namespace_label {
            let message = "is the same as `namespaceLabel`; name the label of the Pod's name";
            fields.error("podLabel", message);
        }
        for (index, check) in self.checks.iter().enumerate() {
            let mut fields =
                Fields { path: format!("spec.checks[{index}]"), findings: &mut findings };
            fields.name(check, &self.checks[..index]);
            fields.check(check);
        }
        if findings.is_empty() && spec.checks.iter().all(Check::is_comparison) {
            findings.push(Finding::warning(
                "spec.checks",
                "has only comparisons, which leave the last step unchecked once no stable Pod \
                 remains; add a check with `max`, `min` or `url`",
            ));
        }
        findings.sort_by_key(|finding| finding.severity);
        findings
    }
}

/// Collects the findings about the fields of one object.
struct Fields<'a> {
    path: String,
    findings: &'a mut Vec<Finding>,
}

impl Fields<'_> {
    fn error(&mut self, field: &str, message: impl Into<String>) {
        self.add(Severity::Error, field, message.into());
    }

    fn add(&mut self, severity: Severity, field: &str, message: String) {
        let path =
            if field.is_empty() { self.path.clone() } else { format!("{}.{field}", self.path) };
        self.findings.push(Finding { severity, ..Finding::error(path, message) });
    }

    /// Labels are written into queries without quotes.
    fn label(&mut self, field: &str, label: &str) {
        let is_name = label.starts_with(|c: char| !c.is_ascii_digit())
            && label.len() <= LONGEST_TEXT
            && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        if !is_name {
            let rule = "use letters, digits and \"_\", and begin with no digit";
            self.error(field, format!("{} is no label name of Prometheus; {rule}", quoted(label)));
        }
    }

    fn name(&mut self, check: &CheckSpec, earlier: &[CheckSpec]) {
        let name = quoted(&check.name);
        if !is_dns_label(&check.name) {
            self.error("name", format!("{name} is no DNS label; use up to 63 {NAME_RULE}"));
        } else if earlier.iter().any(|other| other.name == check.name) {
            self.error("name", format!("{name} is an earlier check's name; choose another"));
        }
    }

    fn check(&mut self, check: &CheckSpec) {
        let texts =
            [("query", &check.query), ("dividedBy", &check.divided_by), ("url", &check.url)];
        for (field, text) in texts {
            text.iter().for_each(|text| self.text(field, text));
        }
        for (field, value) in numbers(check) {
            match value {
                Some(value) if !value.is_finite() => self.error(field, "must be a finite number"),
                Some(value) if value < 0.0 && field.starts_with("tolerance") => {
                    self.error(field, format!("is {value}, but must be 0 or more"));
                }
                _ => {}
            }
        }
        match (&check.query, &check.url) {
            (Some(_), Some(_)) => self.error("url", "cannot go with `query`; make them two checks"),
            (None, None) => self.error("", "needs a `query` or a `url`"),
            (Some(query), None) => self.query(check, query),
            (None, Some(url)) => self.url(check, url.trim()),
        }
    }

    fn text(&mut self, field: &str, text: &str) {
        let length = text.chars().count();
        if text.trim().is_empty() {
            self.error(field, "is empty");
        } else if length > LONGEST_TEXT {
            let message = format!("has {length} characters, at most {LONGEST_TEXT} are allowed");
            self.error(field, message);
        } else if let Some(name) = variables_in(text).find(|name| !VARIABLES.contains(name)) {
            let known = VARIABLES.map(|name| format!("${name}")).join(", ");
            let name = quoted(&format!("${name}"));
            self.error(field, format!("has the unknown variable {name}; there are {known}"));
        } else if let Some(name) = VARIABLES.iter().find(|it| text.contains(&format!("${{{it}}}")))
        {
            let message = format!("has ${{{name}}}, which Sluice does not replace; write ${name}");
            self.add(Severity::Warning, field, message);
        } else if ["\"$pods", "'$pods"].iter().any(|it| text.contains(it)) {
            let message =
                "has $pods in quotes, but it stands for whole label matchers; write metric{$pods}";
            self.add(Severity::Warning, field, message.to_owned());
        }
    }

    fn query(&mut self, check: &CheckSpec, query: &str) {
        let limit = match (check.max, check.min) {
            (Some(_), Some(_)) => {
                return self.error("min", "cannot go with `max`; make them two checks");
            }
            (Some(_), None) => Some(("max", Worse::Higher)),
            (None, Some(_)) => Some(("min", Worse::Lower)),
            (None, None) => None,
        };
        if let Some((limit, worse)) = limit {
            for (field, _) in numbers(check).into_iter().take(2).filter(|(_, it)| it.is_some()) {
                let why = "which replaces the comparison; remove one of them";
                self.error(field, format!("cannot go with `{limit}`, {why}"));
            }
            if check.worse.is_some_and(|written| written != worse) {
                self.error("worse", format!("contradicts `{limit}`; remove it"));
            }
        } else if check.tolerance.is_some() && check.tolerance_percent.is_some() {
            self.error("tolerance", "cannot go with `tolerancePercent`; remove one of them");
        }

        let path = format!("{}.query", self.path);
        let is_error = |it: &Finding| it.path == path && it.severity == Severity::Error;
        let has_error = self.findings.iter().any(is_error);
        match (has_pods(query), check.divided_by.as_deref().map(has_pods)) {
            _ if has_error => {}
            (false, _) if limit.is_none() => self.error(
                "query",
                "has no $pods, so there are no Pods to compare; put $pods among its label matchers, \
                 or set `max` or `min`",
            ),
            (false, Some(true)) => {
                self.error("dividedBy", "has $pods, but `query` has not; use it in both or neither");
            }
            (true, Some(false)) => {
                let message = "has no $pods, but must give a series for each Pod as `query` does; \
                               put $pods among its label matchers";
                self.add(Severity::Warning, "dividedBy", message.to_owned());
            }
            _ => {}
        }
    }

    fn url(&mut self, check: &CheckSpec, url: &str) {
        let others = [("dividedBy", check.divided_by.is_some()), ("worse", check.worse.is_some())];
        let numbers = numbers(check).map(|(field, value)| (field, value.is_some()));
        for (field, _) in others.into_iter().chain(numbers).filter(|(_, is_set)| *is_set) {
            self.error(field, "cannot go with `url`, which is judged by its status; remove it");
        }
        let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
        let problem = match rest.and_then(|rest| rest.split(['/', '?', '#']).next()) {
            _ if url.is_empty() => return,
            None => "must begin with https:// or http://",
            Some(host) if host.is_empty() || host.starts_with(':') => "has no host",
            Some(host) if host.contains('@') => {
                "holds credentials, which are never sent; remove them"
            }
            Some(host) if has_bad_port(host) => "has a port above 65535",
            Some(_) if url.contains(char::is_whitespace) => "has a space in it; write %20",
            Some(_) if has_pods(url) => "has $pods, which only a query can use; remove it",
            Some(_) => return,
        };
        self.error("url", problem);
    }
}

/// The tolerances, then the limits.
fn numbers(check: &CheckSpec) -> [(&'static str, Option<f64>); 4] {
    [
        ("tolerancePercent", check.tolerance_percent),
        ("tolerance", check.tolerance),
        ("max", check.max),
        ("min", check.min),
    ]
}

fn has_bad_port(host: &str) -> bool {
    let port = host.rsplit_once(':').map(|(_, port)| port.parse::<u16>());
    matches!(port, Some(Err(error)) if *error.kind() == IntErrorKind::PosOverflow)
}

fn has_pods(text: &str) -> bool {
    variables_in(text).any(|name| name == PODS)
}
