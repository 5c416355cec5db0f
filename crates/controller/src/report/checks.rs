//! Describes the checks of either resource.

use engine::analysis::{self, CheckResult, Number, Verdict};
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
    // Wait until a look shows the run's state. Before that, the conditions still describe the previous one.
    let awaited = check.awaited_run().map(|it| it.result.reason);
    let awaited = awaited.filter(|why| check.checks.iter().any(|it| it.result.reason == *why));
    if check.wanted().is_some() && awaited == Some(analysis::Reason::AwaitingApproval) {
        return Some(ReportState::AwaitingApproval);
    }
    let is_unknown = awaited == Some(analysis::Reason::OutcomeUnknown);
    let lasts =
        check.wanted().is_some() && (check.inconclusive_looks >= LASTING_LOOKS || is_unknown);
    lasts.then_some(ReportState::CheckInconclusive)
}

pub(super) fn retried_at(check: Option<&CheckStatus>, state: ReportState) -> Option<Timestamp> {
    let check = check.filter(|it| it.is_open())?;
    // A step can wait for a person more than once.
    let approval = check.awaited_approval().filter(|_| state == ReportState::AwaitingApproval);
    approval.map(|run| run.since).or(check.watch.retried_at)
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
    check.map(results).unwrap_or_default().iter().map(line).collect()
}

/// Each check's result. Between a change and the next look, that of a run comes from the run itself.
fn results(check: &CheckStatus) -> Vec<CheckResult> {
    let mut all = Vec::from_iter(check.checks.iter().map(|it| it.result.clone()));
    for run in check.run_results().into_iter().filter(|_| check.is_open() && check.at.is_none()) {
        match all.iter_mut().find(|it| it.name == run.name) {
            Some(row) => *row = run,
            None => all.push(run),
        }
    }
    all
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
        _ if is_of_run(result) => {
            result.message.strip_prefix(&result.name).unwrap_or(&result.message).trim().to_owned()
        }
        (Verdict::Passed | Verdict::Watching, _) => numbers,
        (_, reason) if numbers.is_empty() => reason.to_owned(),
        (_, reason) => format!("{reason}: {numbers}"),
    };
    CheckLine { name: result.name.clone(), verdict: result.verdict.name().to_owned(), detail }
}

/// A Job, a hook or an approval has words instead of numbers.
fn is_of_run(result: &CheckResult) -> bool {
    use engine::analysis::Reason::{
        AwaitingApproval, Breached, CannotStart, JobFailed, OutcomeUnknown, Running,
    };
    matches!(
        result.reason,
        Running | AwaitingApproval | Breached | JobFailed | CannotStart | OutcomeUnknown
    )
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
