//! The rules for the fields of one check.

use std::fmt::Display;

use engine::analysis::{PODS, Spec, VARIABLES, variables_in};

use super::preset::Preset;
use super::schema::LONGEST_TEXT;
use super::{CheckSpec, Worse, preset_names};
use crate::finding::quoted;
use crate::finding::{Finding, Remedy, Severity};
use crate::label::is_dns_label;

pub(super) const NAME_RULE: &str = "lower-case letters, digits and inner dashes";

/// Collects the findings about the fields of one object.
pub(super) struct Fields<'a> {
    pub(super) path: String,
    pub(super) findings: &'a mut Vec<Finding>,
}

impl Fields<'_> {
    pub(super) fn error(&mut self, field: &str, problem: &str, action: &str) {
        self.findings.push(Finding::error(self.path_of(field), problem).with_action(action));
    }

    pub(super) fn warning(&mut self, field: &str, problem: &str, action: &str) {
        self.findings.push(Finding::warning(self.path_of(field), problem).with_action(action));
    }

    /// An error for a `value` that breaks a `rule`.
    pub(super) fn breaks(&mut self, field: &str, value: impl Display, rule: &str) {
        let error = Finding::error(self.path_of(field), format!("is {value}"));
        self.findings.push(Finding { remedy: Some(Remedy::Rule(rule.to_owned())), ..error });
    }

    fn path_of(&self, field: &str) -> String {
        if field.is_empty() { self.path.clone() } else { format!("{}.{field}", self.path) }
    }

    /// `podLabel` and `namespaceLabel`, which replace those of `outer`.
    pub(super) fn labels(&mut self, pod: Option<&str>, namespace: Option<&str>, outer: &Spec) {
        for (field, label) in [("podLabel", pod), ("namespaceLabel", namespace)] {
            label.iter().for_each(|label| self.label(field, label));
        }
        if pod.or(namespace).is_some()
            && pod.unwrap_or(&outer.pod_label) == namespace.unwrap_or(&outer.namespace_label)
        {
            self.error(
                "podLabel",
                "is the same as `namespaceLabel`",
                "name the label of the Pod's name",
            );
        }
    }

    /// Labels are written into queries without quotes.
    fn label(&mut self, field: &str, label: &str) {
        let is_name = label.starts_with(|c: char| !c.is_ascii_digit())
            && label.len() <= LONGEST_TEXT
            && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        if !is_name {
            let rule = "use letters, digits and \"_\", and begin with no digit";
            self.error(field, &format!("{} is no label name of Prometheus", quoted(label)), rule);
        }
    }

    pub(super) fn name(&mut self, check: &CheckSpec, earlier: &[CheckSpec]) {
        let name = quoted(&check.name);
        if !is_dns_label(&check.name) {
            self.error(
                "name",
                &format!("{name} is no DNS label"),
                &format!("use up to 63 {NAME_RULE}"),
            );
        } else if earlier.iter().any(|other| other.name == check.name) {
            self.error("name", &format!("{name} is an earlier check's name"), "choose another");
        }
    }

    pub(super) fn check(&mut self, check: &CheckSpec) {
        let texts =
            [("query", &check.query), ("dividedBy", &check.divided_by), ("url", &check.url)];
        for (field, text) in texts {
            text.iter().for_each(|text| self.text(field, text));
        }
        for (field, value) in numbers(check) {
            match value {
                Some(value) if !value.is_finite() => {
                    self.breaks(field, value, "must be a finite number");
                }
                Some(value) if value < 0.0 && field.starts_with("tolerance") => {
                    self.breaks(field, value, "must be 0 or more");
                }
                _ => {}
            }
        }
        for (index, step) in check.steps.iter().flatten().enumerate() {
            if !i32::try_from(*step).is_ok_and(i32::is_positive) {
                let rule = format!("must be from 1 to {}", i32::MAX);
                self.breaks(&format!("steps[{index}]"), step, &rule);
            }
        }
        self.foreign_fields(check);
        self.place(check);
        if let Some(preset) = &check.preset {
            return self.preset(check, preset);
        }
        match (&check.query, &check.url) {
            (Some(_), Some(_)) => {
                self.error("url", "cannot go with `query`", "make them two checks");
            }
            (None, None) => self.other_kind(check),
            (Some(query), None) => self.query(check, query),
            (None, Some(url)) => self.hook(check, url.trim()),
        }
    }

    pub(super) fn text(&mut self, field: &str, text: &str) {
        let length = text.chars().count();
        if text.trim().is_empty() {
            self.error(field, "is empty", "fill it in");
        } else if length > LONGEST_TEXT {
            let message = format!("has {length} characters, at most {LONGEST_TEXT} are allowed");
            self.error(field, &message, "shorten it");
        } else if let Some(name) = variables_in(text).find(|name| !VARIABLES.contains(name)) {
            let known = VARIABLES.map(|name| format!("${name}")).join(", ");
            let name = quoted(&format!("${name}"));
            self.error(
                field,
                &format!("has the unknown variable {name}"),
                &format!("there are {known}"),
            );
        } else if ["\"$pods", "'$pods"].iter().any(|it| text.contains(it)) {
            let message = "has $pods in quotes, but it stands for whole label matchers";
            self.warning(field, message, "write metric{$pods}");
        } else {
            self.foreign_variables(field, text);
        }
    }

    /// Warns of variables as shells, Flagger and Argo Rollouts write them.
    pub(super) fn foreign_variables(&mut self, field: &str, text: &str) {
        let begins_name =
            |it: &str| it.trim_start().starts_with(|c: char| c.is_alphabetic() || c == '.');
        if let Some(name) = VARIABLES.iter().find(|it| text.contains(&format!("${{{it}}}"))) {
            let message = format!("has ${{{name}}}, which Sluice does not replace");
            self.warning(field, &message, &format!("write ${name}"));
        } else if text.split("{{").skip(1).any(|it| begins_name(it) && it.contains("}}")) {
            let message = "has {{ … }}, which Sluice does not replace";
            self.warning(field, message, "write a variable such as $name or $namespace");
        }
    }

    fn preset(&mut self, check: &CheckSpec, preset: &str) {
        if let Some(preset) = Preset::named(preset) {
            self.limit_of_preset(check, preset);
        } else {
            let known = preset_names().join(", ");
            self.breaks("preset", quoted(preset), &format!("must be one of {known}"));
        }
        let others = [
            ("query", check.query.is_some()),
            ("dividedBy", check.divided_by.is_some()),
            ("url", check.url.is_some()),
            ("worse", check.worse.is_some()),
        ];
        for (field, _) in others.into_iter().filter(|(_, is_set)| *is_set) {
            self.error(
                field,
                "cannot go with `preset`, which brings its own query",
                "remove one of them",
            );
        }
        self.rule(check);
    }

    /// Warns of a limit that would pass the very release that its preset is meant to stop.
    fn limit_of_preset(&mut self, check: &CheckSpec, preset: Preset) {
        match (preset, check.max, check.min) {
            (Preset::Errors(_), Some(max), None) if max >= 1.0 => self.warning(
                "max",
                &format!("is {max}, which a share of failed requests, from 0 to 1, never exceeds"),
                "write a fraction, such as 0.05 for 5%",
            ),
            (Preset::Errors(_), Some(max), None) if max < 0.0 => self.warning(
                "max",
                &format!("is {max}, which fails even a version without errors"),
                "write a fraction, such as 0.05 for 5%",
            ),
            (Preset::Errors(_), None, Some(_)) => self.warning(
                "min",
                "fails a version with too few errors, and passes one with many",
                "use `max`, such as 0.05 for 5%",
            ),
            (Preset::Throughput(_), Some(_), None) => self.warning(
                "max",
                "passes a version that serves no requests",
                "use `min`, or remove it to compare with the stable Pods",
            ),
            _ => {}
        }
    }

    pub(super) fn rule(&mut self, check: &CheckSpec) {
        let limit = match (check.max, check.min) {
            (Some(_), Some(_)) => {
                return self.error("min", "cannot go with `max`", "make them two checks");
            }
            (Some(_), None) => Some(("max", Worse::Higher)),
            (None, Some(_)) => Some(("min", Worse::Lower)),
            (None, None) => None,
        };
        if let Some((limit, worse)) = limit {
            for (field, _) in numbers(check).into_iter().take(2).filter(|(_, it)| it.is_some()) {
                let problem = format!("cannot go with `{limit}`, which replaces the comparison");
                self.error(field, &problem, "remove one of them");
            }
            if check.worse.is_some_and(|written| written != worse) {
                self.error("worse", &format!("contradicts `{limit}`"), "remove it");
            }
        } else if check.tolerance.is_some() && check.tolerance_percent.is_some() {
            self.error("tolerance", "cannot go with `tolerancePercent`", "remove one of them");
        }
    }

    fn query(&mut self, check: &CheckSpec, query: &str) {
        self.rule(check);
        let path = self.path_of("query");
        let is_error = |it: &Finding| it.path == path && it.severity == Severity::Error;
        let has_error = self.findings.iter().any(is_error);
        match (has_pods(query), check.divided_by.as_deref().map(has_pods)) {
            _ if has_error => {}
            (false, _) if check.max.or(check.min).is_none() => self.error(
                "query",
                "has no $pods, so there are no Pods to compare",
                "put $pods among its label matchers, or set `max` or `min`",
            ),
            (false, Some(true)) => {
                self.error(
                    "dividedBy",
                    "has $pods, but `query` has not",
                    "use it in both or neither",
                );
            }
            (true, Some(false)) => {
                let message = "has no $pods, but must give a series for each Pod as `query` does";
                self.warning("dividedBy", message, "put $pods among its label matchers");
            }
            _ => {}
        }
    }
}

/// The tolerances, then the limits.
pub(super) fn numbers(check: &CheckSpec) -> [(&'static str, Option<f64>); 4] {
    [
        ("tolerancePercent", check.tolerance_percent),
        ("tolerance", check.tolerance),
        ("max", check.max),
        ("min", check.min),
    ]
}

pub(super) fn has_pods(text: &str) -> bool {
    variables_in(text).any(|name| name == PODS)
}
