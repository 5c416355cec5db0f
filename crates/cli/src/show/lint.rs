//! The findings of `lint`.

use manifests::lint::{LintReport, LocatedFinding};
use resources::Severity;

use super::counted;
use super::paint::{Paint, Tone};

/// In the form of a compiler's message.
pub(crate) fn line(finding: &LocatedFinding, paint: Paint) -> String {
    let LocatedFinding { file, line, column, severity, path, message, .. } = finding;
    let tone = if finding.is_error() { Tone::Bad } else { Tone::Busy };
    let field = if path.is_empty() { String::new() } else { format!("{path}: ") };
    let severity = paint.text(tone, severity.word());
    let [file, finding] =
        [file, &format!("{field}{message}")].map(|it| paint.text(Tone::Plain, it));
    format!("{file}:{line}:{column}: {severity}: {finding}")
}

pub(crate) fn words(report: &LintReport, paint: Paint) -> String {
    let mut text = super::scripts::effects(&report.scripts, paint);
    text.extend(report.remarks.iter().map(|it| line(it, paint) + "\n"));
    let of = |severity: Severity| {
        counted(
            report.remarks.iter().filter(|one| one.severity == severity).count(),
            severity.word(),
        )
    };
    let checks = (report.checks > 0).then(|| counted(report.checks, resources::checks::KIND));
    let services = report.services.map(|it| counted(it, "service"));
    let routings = report.traffic_routings.map(|it| counted(it, "TrafficRouting"));
    let mut all: Vec<String> = checks.into_iter().chain(routings).chain(services).collect();
    if report.rollouts > 0 || all.is_empty() {
        all.insert(0, counted(report.rollouts, "rollout"));
    }
    let checked = all.join(" and ");
    text.push_str(&format!(
        "{checked} checked: {}, {}\n",
        of(Severity::Error),
        of(Severity::Warning)
    ));
    text
}
