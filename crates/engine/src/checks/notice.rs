//! One Event for each change of verdict, and for each run that is cleared.

use super::{CheckStatus, Run};
use crate::analysis::Verdict;
use crate::event::EventReason;
use crate::notice::Notice;
use crate::reason::Reason;

/// The verdict of `new`, if it is another than that of `old`, or that of another step.
pub fn changed(old: Option<&CheckStatus>, new: Option<&CheckStatus>) -> Option<Verdict> {
    let new = new?;
    let same = old.is_some_and(|old| {
        let same_step = old.watch.since == new.watch.since || old.watch.id() == new.watch.id();
        same_step && old.verdict == new.verdict && old.waiver == new.waiver
    });
    (!same).then_some(new.verdict)
}

/// The Events for the change from `old` to `new`.
pub(crate) fn notices(old: Option<&CheckStatus>, new: Option<&CheckStatus>) -> Vec<Notice> {
    // The runs of a status that was restored are no news.
    let runs = old.zip(new).into_iter().flat_map(|(old, new)| {
        let was_open = |run: &Run| old.runs.iter().any(|it| it.is_same(run) && !it.is_cleared());
        new.runs.iter().filter(move |run| run.is_cleared() && new.waiver.is_none() && was_open(run))
    });
    runs.map(of_run).chain(of_verdict(old, new)).collect()
}

fn of_run(run: &Run) -> Notice {
    let result = run.shown();
    let reason = match result.verdict {
        _ if run.is_approval() => EventReason::Approved,
        Verdict::Passed => EventReason::CheckPassed,
        _ => EventReason::CheckSkipped,
    };
    Notice::new(reason, result.verdict == Verdict::Skipped, result.message)
}

fn of_verdict(old: Option<&CheckStatus>, new: Option<&CheckStatus>) -> Option<Notice> {
    let (verdict, new) = (changed(old, new)?, new?);
    let retried = old.is_some_and(|old| new.watch.retried_at > old.watch.retried_at);
    let reason = match verdict {
        _ if retried => EventReason::CheckRetried,
        Verdict::Failed => EventReason::CheckFailed,
        Verdict::Inconclusive => EventReason::CheckInconclusive,
        Verdict::Watching => EventReason::CheckWatching,
        Verdict::Passed => EventReason::CheckPassed,
        Verdict::Skipped => EventReason::CheckSkipped,
    };
    let warning = verdict <= Verdict::Inconclusive || new.waiver.is_some();
    Some(Notice::new(reason, warning, format!("step {}: {}", new.watch.id(), new.summary())))
}

/// Whether [`notices`] reports a block with this reason already.
pub(crate) fn has_own_notice(reason: Reason) -> bool {
    matches!(reason, Reason::CheckFailed | Reason::CheckInconclusive)
}
