//! What a cluster's verdict means for its target, and what people answer to it.

use std::collections::BTreeSet;

use engine::analysis::Reason;

use crate::decide::clusters_of;
use crate::live::{AnyRollout, WorkloadObjects};
use crate::model::{
    CheckVerdict, CheckView, Moment, ReasonCode, ReleaseEvent, StateReason, VerbRequest,
};
use crate::record::{AcceptedRequest, CheckAnswer, ClusterReport, ReleaseRecord, TargetRecord};
use crate::{ErrorCode, Refusal};

/// Whether the target's attempt needs a verdict. A way back never does.
pub(in crate::decide) fn is_judged(target: &TargetRecord) -> bool {
    target.setup.checks.applies && !target.rolling_back
}

/// Copies the checks from a rollout that has the target's attempt. A rollback leaves the last ones,
/// which show why it was needed.
pub(in crate::decide) fn note(target: &mut TargetRecord, live: WorkloadObjects<'_>) {
    let Some(rollout) = live.rollout else { return };
    if target.rolling_back {
        return super::way_back::repair(target, rollout);
    }
    let (known, launched) = (&target.observed.check, target.attempts.first().map(|it| it.asked));
    // A status keeps the checks of an earlier release, until another is checked.
    let is_ours = rollout.common().check.as_ref().is_some_and(|it| {
        it.is_open()
            || known.as_ref().is_some_and(|known| known.revision == it.watch.revision)
            || it.ended_at.map(Moment::from) > launched
    });
    target.observed.check = rollout.check().filter(|_| is_ours);
}

/// Drops a verdict that the target's last write has answered. An annotation raises no generation, so
/// nothing else tells that the status is older.
pub(in crate::decide) fn answered(target: &TargetRecord, report: ClusterReport) -> ClusterReport {
    let is_verdict = report.reason().is_some_and(|it| {
        matches!(
            it.code,
            ReasonCode::CheckFailed | ReasonCode::CheckInconclusive | ReasonCode::Checking
        )
    });
    let answer = target.setup.checks.answer.as_ref().zip(target.observed.check.as_ref());
    match is_verdict && (target.rolling_back || answer.is_some_and(|(it, to)| it.is_about(to))) {
        true => ClusterReport::Moving,
        false => report,
    }
}

/// Puts the name and the numbers of the worst check into the reason for a verdict.
pub(in crate::decide) fn worded(reason: StateReason, live: WorkloadObjects<'_>) -> StateReason {
    let (verdict, word) = match reason.code {
        ReasonCode::CheckFailed => (CheckVerdict::Failed, "failed"),
        ReasonCode::CheckInconclusive => (CheckVerdict::Inconclusive, "is inconclusive"),
        _ => return reason,
    };
    let check = live.rollout.and_then(AnyRollout::check).filter(|it| it.verdict == verdict);
    let Some(worst) = check.as_ref().and_then(CheckView::worst) else { return reason };
    let (label, message) = (format!("check {} {word}", worst.name), worst.message.clone());
    StateReason { label, message, ..reason }
}

/// The checks of the target's present phase.
fn current(target: &TargetRecord) -> Option<&CheckView> {
    let check = target.observed.check.as_ref().filter(|_| !target.rolling_back);
    check.filter(|it| it.phase >= Some(target.percent()))
}

/// The reason of a target whose Pods are there, and that only waits for its checks.
pub(in crate::decide) fn watching(target: &TargetRecord, now: Moment) -> Option<StateReason> {
    let check = current(target).filter(|it| it.verdict.holds())?;
    let (percent, cluster) = (target.percent(), &target.cluster);
    let message = match check.waiting_with(Reason::Running) {
        Some(row) => format!("In {cluster}, {}", row.message),
        None => format!(
            "{percent}% runs in {cluster}. Its checks can pass from {} on.",
            check.earliest_pass?
        ),
    };
    Some(StateReason::new(ReasonCode::Checking, format!("checking {percent}%"), now, message))
}

/// The reason of a rollout one of whose checks waits for a person.
pub(in crate::decide) fn awaited_approval(rollout: AnyRollout<'_>) -> Option<StateReason> {
    let run = rollout.common().check.as_ref()?.awaited_approval()?;
    let reason = StateReason::new(
        ReasonCode::Checking,
        "needs approval",
        run.since.into(),
        &run.result.message,
    );
    Some(
        reason.with_remedy(
            "Approve it on the page, or with `promote --skip-checks`. The other checks still run."
                .to_owned(),
        ),
    )
}

/// The checks that a retry would run again.
pub(in crate::decide) fn retriable(target: &TargetRecord) -> Option<&CheckView> {
    let needs_retry = |it: &&CheckView| {
        it.waiting_with(Reason::OutcomeUnknown).or(it.waiting_with(Reason::CannotStart)).is_some()
    };
    failure(target).or(current(target).filter(needs_retry))
}

/// What to add to the event of a phase that is reached.
pub(in crate::decide) fn summary(target: &TargetRecord) -> &'static str {
    match current(target).map(|it| it.verdict) {
        Some(CheckVerdict::Passed) => ", checks passed",
        Some(CheckVerdict::Skipped) => ", checks skipped",
        _ if is_judged(target) => ", not checked",
        _ => "",
    }
}

/// The failed checks that hold the target.
pub(in crate::decide) fn failure(target: &TargetRecord) -> Option<&CheckView> {
    let has_failed = target.known_reason().is_some_and(|it| it.code == ReasonCode::CheckFailed);
    target.observed.check.as_ref().filter(|_| has_failed)
}

/// What was wrong when the release was rolled back. A failed check goes before any other trouble.
pub(in crate::decide) fn rolled_back_for(release: &ReleaseRecord) -> Option<String> {
    let troubled = release.targets.iter().filter_map(|it| {
        let failed = it.observed.check.as_ref().filter(|it| it.verdict == CheckVerdict::Failed);
        Some((it, it.observed.rolled_back_for.as_ref()?, failed.and_then(CheckView::worst)))
    });
    let (target, trouble, row) =
        troubled.min_by_key(|(it, _, row)| (row.is_none(), !it.has_ever_failed()))?;
    let numbers = row.map(|it| format!(" {}", it.message)).unwrap_or_default();
    Some(format!("{trouble} in {}.{numbers}", target.cluster))
}

/// Refuses a `skipChecks` that could mean nothing, or says nothing.
pub(in crate::decide) fn check_skip(
    release: &ReleaseRecord,
    request: &VerbRequest,
) -> Result<(), Refusal> {
    if !request.skip_checks {
        return Ok(());
    }
    if !release.targets.iter().any(|it| it.setup.checks.applies) {
        let refusal = Refusal::invalid("/skipChecks", "The release has no checks.");
        return Err(refusal.with_remedy("Leave it out."));
    }
    if request.note.as_deref().is_none_or(|it| it.trim().is_empty()) {
        let refusal = Refusal::new(ErrorCode::NoteRequired, "Skipping checks needs a note.");
        return Err(refusal.with_remedy("Say why the version may go on without them."));
    }
    Ok(())
}

/// Whether checks that a person can see hold the target. Those of a cluster that has not started, or
/// of a later phase, are never waived beforehand.
pub(in crate::decide) fn is_waivable(target: &TargetRecord) -> bool {
    target.outcome.is_none()
        && is_judged(target)
        && !target.is_paused_by_person()
        && target.observed.foreign.is_none()
        && target.observed.check.as_ref().is_some_and(|it| it.verdict.holds())
}

/// Waives the checks that hold the release's clusters.
pub(in crate::decide) fn waive(release: &mut ReleaseRecord, ask: &AcceptedRequest) {
    let phase = release.phase();
    let clusters = clusters_of(release.targets.iter().filter(|it| is_waivable(it)));
    let waived = release.targets.iter().filter(|it| is_waivable(it));
    let waived = waived.map(|it| match it.observed.check.as_ref().and_then(|it| it.run.as_ref()) {
        Some(run) => format!("{} {}", run.waived(), run.name),
        None => "skipped the checks".to_owned(),
    });
    let what = Vec::from_iter(BTreeSet::from_iter(waived)).join(" and ");
    for target in release.targets.iter_mut().filter(|it| is_waivable(it)) {
        target.setup.checks.answer = target.observed.check.as_ref().map(|it| CheckAnswer::Skip {
            revision: it.revision.clone(),
            step: it.step,
            when: it.when.clone(),
            run: it.run.as_ref().map(|run| run.id.clone()),
            note: format!("{}: {}", ask.by, ask.note.as_deref().unwrap_or_default()),
        });
        target.observed.report = answered(target, target.observed.report.clone());
        target.request_write();
    }
    if !clusters.is_empty() {
        let message = format!("{what} at {phase}% in {clusters}");
        release.emit_ask(ReleaseEvent::CHECKS_SKIPPED, ask, message);
    }
}
