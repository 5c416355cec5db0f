//! The table of a step's checks, and the time that they take.

use engine::analysis::{Forecast, Number, Reason, Spec, Verdict, When};
use resources::checks::CheckReport;
use view::age::span;

use super::paint::{Paint, Tone};
use super::table::{Cell, columns, toned};

/// A row for each check, then the messages of those that need explaining.
pub(crate) fn table<'a>(checks: impl IntoIterator<Item = &'a CheckReport>, paint: Paint) -> String {
    let checks: Vec<&CheckReport> = checks.into_iter().collect();
    let rows: Vec<Vec<Cell>> = checks.iter().map(|check| row(check)).collect();
    let mut text = columns(paint, &["CHECK", "VERDICT", "UPDATED", "STABLE", "LIMIT"], &rows);
    let mut messages =
        Vec::from_iter(checks.iter().filter(|it| !is_plain(it)).map(|it| &it.message));
    // A waiver or an outage gives every check the same one.
    messages.dedup();
    for message in messages {
        text.push_str(&paint.text(Tone::Plain, message));
        text.push('\n');
    }
    text
}

/// What a plan says after a RolloutCheck's name. `step` is the word for one.
pub(crate) fn timing(spec: &Spec, step: &str, forecasts: &[Forecast]) -> String {
    let watching = spec.checks.iter().filter(|it| it.watches(When::DuringStep));
    let names = Vec::from_iter(watching.map(|it| it.name.as_str())).join(", ");
    let times = || forecasts.iter().map(|it| it.time);
    let longest = times().max().unwrap_or(spec.time_per_step());
    let time = span(longest.as_secs());
    if names.is_empty() {
        format!("watches no metric during a {step}")
    } else if longest.is_zero() {
        format!("({names}) holds no {step} of this plan")
    } else if times().all(|it| it == longest) {
        format!("({names}) holds each {step} for about {time} after its Pods are ready")
    } else {
        format!("({names}) holds a {step} for up to about {time} after its Pods are ready")
    }
}

/// What a plan says of a `step` at which some checks do not run as usual.
pub(crate) fn exceptions(step: &str, forecast: &Forecast) -> Option<String> {
    let time = match forecast.time.as_secs() {
        0 => "not checked".to_owned(),
        seconds => format!("checked for about {}", span(seconds)),
    };
    let all = Vec::from_iter(forecast.exceptions.iter().map(ToString::to_string));
    (!all.is_empty()).then(|| format!("{step} is {time}: {}", all.join("; ")))
}

/// The colour of a verdict. A skip never looks like a pass.
pub(crate) fn tone(verdict: &str) -> Tone {
    match Verdict::of(verdict) {
        Some(Verdict::Passed) => Tone::Good,
        Some(Verdict::Watching) => Tone::Busy,
        Some(Verdict::Skipped) => Tone::Plain,
        Some(Verdict::Failed | Verdict::Inconclusive) | None => Tone::Bad,
    }
}

/// Whether the verdict says it all.
pub(crate) fn is_plain(check: &CheckReport) -> bool {
    matches!(Reason::of(&check.reason), Some(Reason::WithinLimit | Reason::Collecting))
}

fn row(check: &CheckReport) -> Vec<Cell> {
    let CheckReport { name, verdict, reason, .. } = check;
    let words = if is_plain(check) { verdict.clone() } else { format!("{verdict} ({reason})") };
    let numbers = [check.updated, check.stable, check.limit].map(|it| it.and_then(Number::new));
    let digits = numbers[0].zip(numbers[2]).map(|(updated, limit)| updated.digits_apart(limit));
    let cell = |number: Option<Number>| match (number, digits) {
        (Some(number), Some(digits)) => Cell::from(format!("{number:.digits$}")),
        (Some(number), None) => Cell::from(number.to_string()),
        (None, _) => toned(Tone::Faint, "–"),
    };
    [name.as_str().into(), toned(tone(verdict), words)]
        .into_iter()
        .chain(numbers.map(cell))
        .collect()
}
