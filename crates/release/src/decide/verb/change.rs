//! What an accepted verb changes in the targets.

use crate::decide::advance::{finish, holds_others, start};
use crate::decide::{checks, clusters_of, foreign, listed};
use crate::model::{ReasonCode, ReleaseOutcome, ReleaseVerb, StateReason};
use crate::record::{AcceptedRequest, CheckAnswer, ClusterReport, ReleaseRecord, TargetRecord};

pub(super) fn change(
    release: &str,
    target: &mut TargetRecord,
    verb: ReleaseVerb,
    ask: &AcceptedRequest,
) {
    match verb {
        // `advance` starts the targets whose turn it is.
        ReleaseVerb::Promote => {}
        ReleaseVerb::Pause | ReleaseVerb::Resume => {
            (target.paused, target.setup.freeze.paused) = (verb == ReleaseVerb::Pause, false);
            target.setup.checks.paused = false;
            if !target.paused
                && target.known_reason().is_some_and(|it| it.code == ReasonCode::NotPassed)
            {
                target.setup.checks.follows_to = Some(ask.phase);
            }
            if target.observed.report == ClusterReport::Paused {
                target.observed.report = ClusterReport::Moving;
            }
            if !target.attempts.is_empty() {
                target.request_write();
            }
        }
        ReleaseVerb::Retry => {
            accept_foreign_change(target);
            let answer = checks::retriable(target).map(|it| CheckAnswer::Retry { since: it.since });
            // Nothing is wrong with the objects then, so their specs stay.
            let identity = answer.as_ref().and(target.attempt()).map(|it| it.identity.clone());
            start(release, target, target.percent(), identity, ask.at);
            target.setup.checks.answer = answer;
        }
        ReleaseVerb::Rollback if !target.is_touched() => {
            let reason = StateReason::new(
                ReasonCode::RolledBack,
                "not started",
                ask.at,
                "No Pod had moved yet.",
            );
            finish(target, ReleaseOutcome::RolledBack, reason);
        }
        ReleaseVerb::Rollback => {
            if !std::mem::replace(&mut target.rolling_back, true) {
                target.observed.rolled_back_for = target.trouble();
                // From here on, "updated" counts the Pods of the earlier version.
                target.observed.updated =
                    target.observed.replicas.saturating_sub(target.observed.updated);
                target.observed.updated_ready = 0;
            }
            (target.outcome, target.finished, target.paused) = (None, None, false);
            (target.latest, target.held_successor, target.setup.freeze.paused) =
                (true, None, false);
            target.setup.checks.paused = false;
            // What the database lacks takes a `retry`, by somebody who has read why it blocks.
            if !target.is_ahead() {
                accept_foreign_change(target);
            }
            // A number that somebody has set by hand stays.
            let (setup, observed) = (&mut target.setup, &target.observed);
            let may_lag = target.attempts.iter().all(|it| it.seen.is_none());
            setup.scales_back =
                setup.replicas.zip(setup.earlier_replicas).is_some_and(|(from, to)| {
                    from != to
                        && (observed.replicas == from || (may_lag && observed.replicas == to))
                });
            start(release, target, 100, None, ask.at);
        }
        ReleaseVerb::Cancel => {
            let kept = target.observed.foreign.as_ref().filter(|it| it.found.template.is_some());
            let message = match kept.map(|it| &it.found.runs) {
                Some(runs) => format!("{} cancelled it. {} keeps {runs}.", ask.by, target.cluster),
                None => format!("{} cancelled it. Every Pod stays as it is.", ask.by),
            };
            finish(
                target,
                ReleaseOutcome::Cancelled,
                StateReason::new(ReasonCode::Cancelled, "cancelled", ask.at, message),
            );
            if target.is_touched() {
                target.request_write();
            }
        }
    }
}

/// Lets the next write replace what the target shows now, and nothing that comes later.
fn accept_foreign_change(target: &mut TargetRecord) {
    if let Some(foreign) = target.observed.foreign.take() {
        target.setup.baseline.accept(&foreign.found);
        target.observed.updated = 0;
    }
}

/// Once a cluster that failed or went first is withdrawn, nothing has vouched for the version. So the
/// clusters that waited for it must not start by themselves.
pub(super) fn pause_followers(
    before: &ReleaseRecord,
    release: &mut ReleaseRecord,
    is_withdrawn: impl Fn(&str) -> bool,
    ask: &AcceptedRequest,
) {
    let withdrawn = before.targets.iter().filter(|it| is_withdrawn(&it.cluster));
    let leaders = clusters_of(withdrawn.filter(|it| holds_others(before, it)));
    if leaders.is_empty() {
        return;
    }
    let note = Some(format!("{} was withdrawn in {leaders}", release.version));
    pause_where(release, &AcceptedRequest { note, ..ask.clone() }, |it| {
        let mut doubts = foreign::doubts(before, it);
        !is_withdrawn(&it.cluster)
            && (it.percent() < ask.phase
                || it.setup.checks.paused
                || doubts.any(|(cluster, _)| is_withdrawn(cluster)))
    });
}

/// Pauses the unfinished targets that `cause` would otherwise let go on.
pub(in crate::decide) fn pause_where(
    release: &mut ReleaseRecord,
    cause: &AcceptedRequest,
    would_go_on: impl Fn(&TargetRecord) -> bool,
) {
    let pause = AcceptedRequest { verb: Some(ReleaseVerb::Pause), ..cause.clone() };
    let mut paused = Vec::new();
    for target in &mut release.targets {
        if target.outcome.is_none() && !target.is_paused_by_person() && would_go_on(target) {
            change(&release.id, target, ReleaseVerb::Pause, &pause);
            paused.push(target.cluster.clone());
        }
    }
    if !paused.is_empty() {
        release.emit_ask("release.paused", &pause, format!("paused in {}", listed(&paused)));
        release.asked.push(pause);
    }
}
