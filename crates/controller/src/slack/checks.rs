//! Describes the checks of either resource for Slack.

use engine::analysis::{CheckResult, Number, Verdict};
use engine::checks::CheckStatus;
use engine::reason::Reason;
use jiff::Timestamp;
use slack::{CheckLine, ReportState};
use view::Summary;

/// Fewer inconclusive looks in a row, such as a restart of Prometheus causes, are not worth an alert.
const LASTING_LOOKS: u32 = 3;

/// Whether the checks cause a block with this reason. Then [`alert`] decides whether people hear of it.
pub(super) fn is_cause(reason: Option<Reason>) -> bool {
    matches!(reason, Some(Reason::CheckFailed | Reason::CheckInconclusive))
}

/// The state of a rollout whose checks need a person.
pub(super) fn alert(summary: &Summary) -> Option<ReportState> {
    let check = &summary.check.as_ref()?.status;
    if check.has_failed() {
        return Some(ReportState::CheckFailed);
    }
    let lasts = check.wanted().is_some() && check.inconclusive_looks >= LASTING_LOOKS;
    lasts.then_some(ReportState::CheckInconclusive)
}

pub(super) fn retried_at(check: Option<&CheckStatus>) -> Option<Timestamp> {
    check.filter(|it| it.is_open())?.watch.retried_at
}

/// A line for each check, unless they are left from another release than that of `revision`.
pub(super) fn lines(
    check: Option<&CheckStatus>,
    revision: &str,
    state: ReportState,
) -> Vec<CheckLine> {
    let goes_back = matches!(state, ReportState::RollingBack | ReportState::RolledBack);
    let check = check.filter(|it| {
        it.is_open()
            || it.watch.revision == revision
            || (goes_back && it.verdict == Verdict::Failed)
    });
    check.iter().flat_map(|it| &it.checks).map(|it| line(&it.result)).collect()
}

fn line(result: &CheckResult) -> CheckLine {
    let numbers = [("updated", result.updated), ("stable", result.stable), ("limit", result.limit)];
    let digits = result.updated.zip(result.limit).map(|(it, limit)| it.digits_apart(limit));
    let written = |number: Number| match digits {
        Some(digits) => format!("{number:.digits$}"),
        None => number.to_string(),
    };
    let numbers =
        numbers.iter().filter_map(|(what, it)| Some(format!("{what} {}", written((*it)?))));
    let numbers = Vec::from_iter(numbers).join(", ");
    let detail = match (result.verdict, result.reason.name()) {
        (Verdict::Passed | Verdict::Watching, _) => numbers,
        (_, reason) if numbers.is_empty() => reason.to_owned(),
        (_, reason) => format!("{reason}: {numbers}"),
    };
    CheckLine { name: result.name.clone(), verdict: result.verdict.name().to_owned(), detail }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_beyond_its_limit_is_not_rounded_to_it() {
        let result = CheckResult {
            name: "success".to_owned(),
            verdict: Verdict::Failed,
            reason: engine::analysis::Reason::BeyondLimit,
            updated: Number::new(0.998_712_345),
            stable: None,
            limit: Number::new(0.999),
            message: String::new(),
        };
        assert_eq!(line(&result).detail, "BeyondLimit: updated 0.9987, limit 0.999");
    }
}
