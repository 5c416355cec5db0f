//! Draws the conclusions from a release's record. Running it twice changes nothing more.

use super::reasons::or_roll_back;
use super::{checks, clusters_of, freeze, operator, progress};
use crate::figure::grouped;
use crate::ids::{derived_uuid, sha256_hex};
use crate::model::{
    Moment, ReasonCode, ReleaseEvent, ReleaseOutcome, ReleaseState, ReleaseVerb, StateReason,
};
use crate::record::{
    Attempt, AttemptResult, ClusterReport, ForeignChange, ReleaseRecord, TargetRecord,
};

/// Finishes and starts targets, sets their states, and adds the events since `before`.
pub fn advance(before: &ReleaseRecord, release: &mut ReleaseRecord, now: Moment) {
    for target in &mut release.targets {
        if target.outcome.is_none() && target.percent() == 100 && has_reached(target) {
            let (outcome, code, label) = match &target.from_version {
                Some(from) if target.rolling_back => {
                    (ReleaseOutcome::RolledBack, ReasonCode::RolledBack, format!("back on {from}"))
                }
                _ => (ReleaseOutcome::Succeeded, ReasonCode::Succeeded, release.version.clone()),
            };
            let pods = target.observed.replicas;
            // The workload's own status may lag behind the operator's.
            (target.observed.updated, target.observed.ready) = (pods, pods);
            let message = runs_on(destination(&release.version, target), pods);
            finish(target, outcome, StateReason::new(code, label, now, message));
        }
    }
    checks::stop_others(release);
    freeze::stop_writes(release, now);
    for index in 0..release.targets.len() {
        let target = &release.targets[index];
        if let Some(phase) =
            due_phase(release, target).filter(|phase| hold(release, target, *phase, now).is_none())
        {
            let percent = if target.has_no_phases() { 100 } else { phase };
            let identity = target.attempt().map(|attempt| attempt.identity.clone());
            start(&release.id, &mut release.targets[index], percent, identity, now);
        }
        let target = &release.targets[index];
        if target.outcome.is_none() {
            let (state, reason) = operator::overrule(target, status(release, target, now));
            release.targets[index].observed.status =
                Some((state, reason.continuing(target.known_reason())));
        }
        for (kind, phase, message, reason) in news(&before.targets[index], &release.targets[index])
        {
            let cluster = release.targets[index].cluster.clone();
            let event = release.emit(kind, now, message);
            (event.cluster, event.phase, event.reason) = (Some(cluster), Some(phase), reason);
        }
    }
    if let Some(outcome) = release.shown_outcome().filter(|_| before.outcome() != release.outcome())
    {
        let message =
            if outcome == ReleaseOutcome::RolledBack { "rolled back" } else { outcome.name() };
        release.emit(ReleaseEvent::RELEASE_FINISHED, now, message.to_owned());
    }
}

/// Starts an attempt, under a new identity unless one is given.
pub(super) fn start(
    release: &str,
    target: &mut TargetRecord,
    percent: u8,
    identity: Option<String>,
    now: Moment,
) {
    target.end_attempt(AttemptResult::Replaced, now);
    let id = derived_uuid(now, &format!("{release}/{}/{}", target.cluster, target.attempts.len()));
    let identity = identity.unwrap_or_else(|| sha256_hex(id.as_bytes())[..20].to_owned());
    target.attempts.push(Attempt {
        id,
        percent,
        rolling_back: target.rolling_back,
        identity,
        asked: now,
        seen: None,
        ended: None,
        result: None,
        callback: None,
    });
    target.setup.checks.answer = None;
    let observed = &mut target.observed;
    observed.report = ClusterReport::Moving;
    (observed.refusal, observed.unseen_since, observed.was_cached) = (None, None, false);
    target.request_write();
}

pub(super) fn finish(target: &mut TargetRecord, outcome: ReleaseOutcome, reason: StateReason) {
    target.end_attempt(AttemptResult::Replaced, reason.since);
    (target.outcome, target.finished) = (Some(outcome), Some(reason.since));
    target.observed.status = Some((ReleaseState::Done, reason));
    target.observed.no_operator = None;
}

pub(super) fn runs_on(version: &str, pods: u32) -> String {
    format!("{version} runs on {} {}.", grouped(pods), if pods == 1 { "Pod" } else { "Pods" })
}

/// The version that a target's Pods are moving to.
pub(super) fn destination<'a>(version: &'a str, target: &'a TargetRecord) -> &'a str {
    target.from_version.as_deref().filter(|_| target.rolling_back).unwrap_or(version)
}

/// The current attempt got there, and nothing has gone wrong since.
pub(super) fn has_reached(target: &TargetRecord) -> bool {
    target.attempt().is_some_and(|attempt| attempt.result == Some(AttemptResult::Reached))
        && matches!(target.observed.report, ClusterReport::Reached | ClusterReport::Moving)
        && target.observed.foreign.is_none()
}

/// The phase that a target is ready to start. One that is behind takes every phase that was asked for.
fn due_phase(release: &ReleaseRecord, target: &TargetRecord) -> Option<u8> {
    let ready = target.outcome.is_none()
        && !target.paused
        && (target.attempts.is_empty() || has_reached(target));
    release.asked.iter().map(|ask| ask.phase).find(|phase| ready && *phase > target.percent())
}

/// A failure counts until the target has reached its phase after all.
pub(super) fn is_failing(target: &TargetRecord) -> bool {
    let mut results = target.attempts.iter().filter_map(|attempt| attempt.result);
    results.rfind(|result| *result != AttemptResult::Replaced) == Some(AttemptResult::Failed)
}

/// Whether a first cluster has vouched for a phase.
fn is_through(first: &TargetRecord, phase: u8) -> bool {
    first.reached(phase).is_some() && (first.percent() > phase || has_reached(first))
}

/// Whether other clusters wait for this one before they go to the release's phase.
pub(super) fn holds_others(release: &ReleaseRecord, target: &TargetRecord) -> bool {
    target.outcome.is_none()
        && (is_failing(target)
            || target.is_ahead()
            || (target.setup.goes_first && !is_through(target, release.phase())))
}

/// Why a target may not start a phase yet.
fn hold(
    release: &ReleaseRecord,
    target: &TargetRecord,
    phase: u8,
    now: Moment,
) -> Option<StateReason> {
    if let Some(reason) = freeze::hold(release, target, phase, now) {
        return Some(reason);
    }
    // Until it has started, a rollback would leave it on the version.
    if target.setup.already_runs {
        return None;
    }
    if let Some(TargetRecord { cluster, .. }) = release.unfinished().find(|other| is_failing(other))
    {
        let message = format!("{cluster} failed, so this cluster has not started.");
        let reason = StateReason::new(
            ReasonCode::StoppedByFailure,
            format!("waits, {cluster} failed"),
            now,
            message,
        );
        return Some(reason.with_remedy(format!("Retry {cluster}, or roll back.")));
    }
    // The requests that the database has lost may have withdrawn this version.
    if let Some(TargetRecord { cluster, .. }) = release.unfinished().find(|other| other.is_ahead())
    {
        let message = format!("{cluster} runs something newer, so this cluster has not started.");
        let reason = StateReason::new(
            ReasonCode::WaitsForClusters,
            format!("after {cluster}"),
            now,
            message,
        );
        return Some(reason.with_remedy(format!("Cancel the release, or retry {cluster}.")));
    }
    let ahead = clusters_of(
        release.unfinished().filter(|other| other.setup.goes_first && !is_through(other, phase)),
    );
    if target.setup.goes_first || ahead.is_empty() {
        return checks::hold_follower(release, target, phase, now);
    }
    let message = format!("{ahead} must reach {phase}% first.");
    Some(StateReason::new(ReasonCode::WaitsForClusters, format!("after {ahead}"), now, message))
}

fn status(
    release: &ReleaseRecord,
    target: &TargetRecord,
    now: Moment,
) -> (ReleaseState, StateReason) {
    use ReleaseState::{Blocked, Failed, Running, Waiting};
    let (observed, percent) = (&target.observed, target.percent());
    if let Some(ForeignChange { reason, .. }) = &observed.foreign {
        let state = if reason.code == ReasonCode::WorkloadDeleted { Failed } else { Blocked };
        return (state, reason.clone());
    }
    // A refusal goes before the pause, which it may have kept from the cluster.
    match (&observed.refusal, &observed.report) {
        (Some(reason), _) if reason.code == ReasonCode::InvalidManifest => {
            return (Failed, reason.clone());
        }
        (_, ClusterReport::Failed(reason)) => return (Failed, reason.clone()),
        (Some(reason), _) => return (Blocked, reason.clone()),
        (_, report) if target.paused || *report == ClusterReport::Paused => {
            return paused(release, target, now);
        }
        (_, ClusterReport::Blocked(reason)) => return (Blocked, reason.clone()),
        (_, ClusterReport::PodsInTrouble(reason)) => return (Running, reason.clone()),
        _ => {}
    }
    if let Some(reason) =
        due_phase(release, target).and_then(|phase| hold(release, target, phase, now))
    {
        return held(reason);
    }
    if has_reached(target) {
        let promote = format!("Promote to {}%", release.next_phase().unwrap_or(100));
        let message = format!("{percent}% reached in {}.", target.cluster);
        let reason =
            StateReason::new(ReasonCode::PhaseReached, format!("{percent}% reached"), now, message);
        return (
            Waiting,
            reason.with_remedy(or_roll_back(&promote, target.from_version.as_deref())),
        );
    }
    if !observed.seen {
        let (ask, cluster) = (release.last_ask(), &target.cluster);
        let message = format!(
            "{} asked at {}; the operator in {cluster} has not seen it yet.",
            ask.by, ask.at
        );
        return (
            Running,
            StateReason::new(ReasonCode::NotSeenYet, "asked, not seen yet", now, message),
        );
    }
    if let Some(reason) = checks::watching(target, now) {
        return (Running, reason);
    }
    let label = if target.rolling_back {
        "rolling back".to_owned()
    } else {
        format!("moving to {percent}%")
    };
    let message = progress(&[target], TargetRecord::percent);
    (Running, StateReason::new(ReasonCode::Moving, label, now, message))
}

/// A target whose hold needs a person is as good as paused: `resume` lets it go on.
fn held(reason: StateReason) -> (ReleaseState, StateReason) {
    match reason.code {
        ReasonCode::FreezeEnded | ReasonCode::NotPassed => (ReleaseState::Paused, reason),
        _ => (ReleaseState::Held, reason),
    }
}

fn paused(
    release: &ReleaseRecord,
    target: &TargetRecord,
    now: Moment,
) -> (ReleaseState, StateReason) {
    if target.setup.freeze.paused
        && let Some(reason) = freeze::hold(release, target, release.phase(), now)
    {
        return held(reason);
    }
    if let Some(reason) = checks::stopped(release, target, now) {
        return held(reason);
    }
    let percent = target.percent();
    let ask =
        release.asked.iter().rfind(|ask| target.paused && ask.verb == Some(ReleaseVerb::Pause));
    let message = match ask.map(|ask| (&ask.by, &ask.note)) {
        Some((by, Some(note))) => format!("{by} paused it at {percent}%: \"{note}\"."),
        Some((by, None)) => format!("{by} paused it at {percent}%."),
        None => format!("Somebody paused it directly in {}.", target.cluster),
    };
    let back = target.from_version.as_deref().filter(|_| !target.rolling_back);
    let reason =
        StateReason::new(ReasonCode::Paused, format!("paused at {percent}%"), now, message);
    (ReleaseState::Paused, reason.with_remedy(or_roll_back("Resume", back)))
}

/// The type, phase, message and reason of each event between two records of a target.
fn news(
    old: &TargetRecord,
    new: &TargetRecord,
) -> Vec<(&'static str, u8, String, Option<StateReason>)> {
    let mut events = Vec::new();
    let is_silent = |target: &TargetRecord| target.observed.silent_since.is_some();
    if is_silent(old) != is_silent(new) {
        let (kind, message) = match is_silent(new) {
            true => ("target.silent", "stopped answering"),
            false => ("target.back", "answers again"),
        };
        events.push((kind, new.percent(), message.to_owned(), None));
    }
    let reached = |attempt: &Attempt| attempt.result == Some(AttemptResult::Reached);
    for (index, attempt) in new.attempts.iter().enumerate() {
        let (percent, before) = (attempt.percent, old.attempts.get(index));
        let mut add = |kind, message| events.push((kind, percent, message, None));
        let goal = match attempt.rolling_back {
            true => "to roll back".to_owned(),
            false => format!("moving to {percent}%"),
        };
        if before.is_none() && is_silent(new) {
            add("target.delayed", format!("has not started {goal}: it does not answer"));
        }
        if attempt.seen.is_some() && before.is_none_or(|it| it.seen.is_none()) {
            // A Deployment's promotion needs no operator to show in the cluster.
            match new.observed.no_operator {
                Some(_) => add("target.delayed", format!("has not started {goal}: no operator")),
                None => add("target.started", format!("started {goal}")),
            }
        }
        if reached(attempt) && !before.is_some_and(reached) && !attempt.rolling_back {
            add("target.phaseReached", format!("{percent}% reached{}", checks::summary(new)));
        }
    }
    let Some((state, reason)) = &new.observed.status else { return events };
    let (was, same_code) =
        (old.known_state(), old.known_reason().is_some_and(|old| old.code == reason.code));
    // Between two crashes the operator stops blocking, but nothing has got better.
    if *state == ReleaseState::Running && same_code && reason.code.is_pod_trouble() {
        return events;
    }
    if was == ReleaseState::Blocked
        && matches!(state, ReleaseState::Running | ReleaseState::Waiting)
    {
        events.push(("target.unblocked", new.percent(), "no longer blocked".to_owned(), None));
    }
    let kind = match state {
        _ if was == *state && same_code => return events,
        _ if reason.code == ReasonCode::Frozen => "target.frozen",
        _ if reason.code == ReasonCode::FreezeEnded => "target.freezeEnded",
        _ if reason.code == ReasonCode::NotPassed => "target.notPassed",
        ReleaseState::Blocked => "target.blocked",
        ReleaseState::Failed if was != ReleaseState::Failed => ReleaseEvent::TARGET_FAILED,
        ReleaseState::Done => "target.finished",
        ReleaseState::Running if reason.code.is_pod_trouble() => "target.podsInTrouble",
        _ => return events,
    };
    // The message of a freeze is long, and the same for every cluster.
    let message = if reason.code.is_freeze() { &reason.label } else { &reason.message };
    events.push((kind, new.percent(), message.clone(), Some(reason.clone())));
    events
}
