//! What `lint` found, and its text.

use serde::Serialize;

use crate::show::counted;
use crate::show::paint::{Paint, Tone};

/// A finding with its position in a file.
#[derive(Debug, Serialize)]
pub(super) struct LocatedFinding {
    pub(super) file: String,
    pub(super) line: usize,
    pub(super) column: usize,
    /// `error` or `warning`.
    pub(super) severity: &'static str,
    /// `namespace/name` of the object, as far as it has them.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) object: String,
    /// The field.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) path: String,
    pub(super) message: String,
}

impl LocatedFinding {
    /// In the form of a compiler's message.
    pub(super) fn line(&self, paint: Paint) -> String {
        let Self { file, line, column, severity, path, message, .. } = self;
        let tone = if *severity == "error" { Tone::Bad } else { Tone::Busy };
        let field = if path.is_empty() { String::new() } else { format!("{path}: ") };
        let severity = paint.text(tone, severity);
        let [file, finding] =
            [file, &format!("{field}{message}")].map(|it| paint.text(Tone::Plain, it));
        format!("{file}:{line}:{column}: {severity}: {finding}")
    }
}

/// The output of `lint`.
#[derive(Debug, Default, Serialize)]
pub(super) struct LintReport {
    /// How many rollouts were looked at.
    pub(super) rollouts: usize,
    /// How many RolloutChecks were.
    #[serde(skip_serializing_if = "is_zero")]
    pub(super) checks: usize,
    /// How many services were, if there is a `bedrock.yaml`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) services: Option<usize>,
    /// How many objects of other kinds were not.
    pub(super) others: usize,
    pub(super) remarks: Vec<LocatedFinding>,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}

pub(super) fn words(report: &LintReport, paint: Paint) -> String {
    let mut text: String = report.remarks.iter().map(|it| it.line(paint) + "\n").collect();
    let of = |severity| {
        counted(report.remarks.iter().filter(|one| one.severity == severity).count(), severity)
    };
    let checks = (report.checks > 0).then(|| counted(report.checks, resources::checks::KIND));
    let services = report.services.map(|it| counted(it, "service"));
    let mut all: Vec<String> = checks.into_iter().chain(services).collect();
    if report.rollouts > 0 || all.is_empty() {
        all.insert(0, counted(report.rollouts, "rollout"));
    }
    let checked = all.join(" and ");
    text.push_str(&format!("{checked} checked: {}, {}\n", of("error"), of("warning")));
    text
}
