//! Whether a verb applies, and the words of its refusal.

use bedrock::ServiceKind;

use super::may_overwrite;
use crate::decide::view::{has_pod_trouble, target_reason};
use crate::decide::{checks, clusters_of, freeze};
use crate::model::{Moment, ReasonCode, ReleaseOutcome, ReleaseState, ReleaseVerb, VerbRequest};
use crate::record::{ReleaseRecord, TargetRecord};
use crate::{ErrorCode, Refusal};

pub(super) fn check_request(
    release: &ReleaseRecord,
    verb: ReleaseVerb,
    request: &VerbRequest,
) -> Result<(), Refusal> {
    for (field, misplaced) in [
        ("clusters", !request.clusters.is_empty() && verb == ReleaseVerb::Promote),
        ("toPhase", request.to_phase.is_some() && verb != ReleaseVerb::Promote),
        ("toVersion", request.to_version.is_some() && verb != ReleaseVerb::Rollback),
        ("overwrites", request.overwrites.is_some() && !may_overwrite(verb)),
        ("passFreeze", request.pass_freeze && !verb.goes_on()),
        ("skipChecks", request.skip_checks && verb != ReleaseVerb::Promote),
    ] {
        if misplaced {
            return Err(Refusal::invalid(
                &format!("/{field}"),
                format!("{verb} takes no {field}."),
            )
            .with_remedy("Leave it out."));
        }
    }
    checks::check_skip(release, request)?;
    freeze::check_note(request.pass_freeze, request.note.as_deref())?;
    if let Some(unknown) = request.clusters.iter().find(|name| release.target(name).is_none()) {
        return Err(Refusal::invalid(
            "/clusters",
            format!("The release has no cluster {unknown:?}."),
        )
        .with_remedy(format!("Choose from {}.", clusters_of(&release.targets))));
    }
    if release.outcome().is_some() && verb != ReleaseVerb::Rollback {
        return Err(refusal(release, ErrorCode::Finished));
    }
    let phase = release.phase();
    match request.from_phase {
        None if matches!(verb, ReleaseVerb::Promote | ReleaseVerb::Retry) => {
            Err(Refusal::invalid("/fromPhase", format!("{verb} needs fromPhase."))
                .with_remedy("Send the phase that you saw."))
        }
        Some(seen) if seen != phase => Err(outdated(
            release,
            ErrorCode::PhaseChanged,
            &format!("The release is at {phase}%, not {seen}%."),
        )),
        _ => Ok(()),
    }
}

/// Says who was faster.
pub(super) fn outdated(release: &ReleaseRecord, code: ErrorCode, fact: &str) -> Refusal {
    let promotion = release
        .asked
        .iter()
        .find(|ask| code == ErrorCode::PhaseChanged && ask.phase == release.phase());
    let ask = promotion.unwrap_or(release.last_ask());
    let detail = format!(
        "{fact} {} asked to {} at {}, and it is now {}.",
        ask.by,
        ask.verb_name(),
        ask.at,
        release.state()
    );
    Refusal::new(code, detail).with_remedy("Look at the release again before you decide.")
}

/// Why a verb doesn't apply to a target.
pub(super) fn objection(
    release: &ReleaseRecord,
    target: &TargetRecord,
    verb: ReleaseVerb,
    request: &VerbRequest,
    now: Moment,
) -> Option<ErrorCode> {
    use ReleaseVerb::{Pause, Promote, Resume, Retry, Rollback};
    let finished = target.outcome.is_some();
    let is_spared = request.clusters.is_empty() && release.spares(target) && !target.rolling_back;
    Some(match verb {
        Rollback if !target.is_current() => ErrorCode::NotLatest,
        Rollback if target.outcome == Some(ReleaseOutcome::RolledBack) => ErrorCode::Finished,
        Rollback if finished && !target.is_touched() => ErrorCode::Finished,
        Rollback if target.is_touched() && target.earlier_objects.is_none() => {
            ErrorCode::NoEarlierVersion
        }
        Rollback if is_spared && target.is_touched() => ErrorCode::RanBefore,
        Rollback if finished => return None,
        _ if finished => ErrorCode::Finished,
        Promote | Rollback if target.rolling_back => ErrorCode::RollingBack,
        Pause if target.is_paused_by_person() => ErrorCode::AlreadyPaused,
        Resume if !can_resume(target) => ErrorCode::NotPaused,
        Retry if !can_retry(release, target) => ErrorCode::NotFailed,
        Resume | Retry
            if !request.pass_freeze && freeze::in_force(release, target, now).is_some() =>
        {
            ErrorCode::Frozen
        }
        _ => return None,
    })
}

fn can_resume(target: &TargetRecord) -> bool {
    target.is_paused_by_person()
        || target.known_state() == ReleaseState::Paused
        || freeze::is_held(target)
}

fn can_retry(release: &ReleaseRecord, target: &TargetRecord) -> bool {
    use ReasonCode::{ChangedSincePlan, HoldLost, InvalidManifest, LeakFound, WorkloadDeleted};
    match target.known_reason().map(|reason| reason.code) {
        _ if target.attempts.is_empty() => false,
        _ if target.observed.foreign.is_some() || checks::retriable(target).is_some() => true,
        Some(
            ReasonCode::UnknownRelease | ReasonCode::CheckFailed | ReasonCode::RevisionRejected,
        ) => true,
        Some(LeakFound | HoldLost | ChangedSincePlan | WorkloadDeleted | InvalidManifest) => true,
        // A Rollout never gives up on its Pods.
        _ => {
            target.known_state() == ReleaseState::Failed
                && release.details.kind == ServiceKind::StatefulSet
        }
    }
}

/// The phase to promote to.
pub(super) fn promotion(
    release: &ReleaseRecord,
    request: &VerbRequest,
    has_note: bool,
) -> Result<u8, Refusal> {
    let is_waived = |it: &TargetRecord| request.skip_checks && checks::is_waivable(it);
    let stays_failed = |it: &TargetRecord| {
        it.state() == ReleaseState::Failed && !(is_waived(it) && checks::failure(it).is_some())
    };
    if release.targets.iter().any(stays_failed) {
        return Err(refusal(release, ErrorCode::ClusterFailed));
    }
    let waits = release.targets.iter().any(|it| {
        it.known_state() == ReleaseState::Waiting
            || (is_waived(it) && it.percent() >= release.phase())
    });
    // Whoever gets past one Job or approval has not seen the phase.
    let waives_run = |it: &TargetRecord| {
        is_waived(it) && it.observed.check.as_ref().is_some_and(|it| it.run.is_some())
    };
    let goes_nowhere =
        !waits || release.targets.iter().any(waives_run) || release.next_phase().is_none();
    if goes_nowhere && request.to_phase.is_none() && release.targets.iter().any(is_waived) {
        return Ok(release.phase());
    }
    let next = release
        .next_phase()
        .filter(|_| waits)
        .ok_or_else(|| refusal(release, ErrorCode::NothingReached))?;
    match request.to_phase.unwrap_or(next) {
        to if to < next || !release.phases.contains(&to) => Err(Refusal::invalid(
            "/toPhase",
            format!("{to}% is not a later phase of this release."),
        )
        .with_remedy(format!("Its phases are {:?}.", release.phases))),
        to if to > next && !has_note => {
            Err(Refusal::new(ErrorCode::NoteRequired, format!("Going to {to}% skips {next}%."))
                .with_remedy("Say why in a note."))
        }
        to => Ok(to),
    }
}

/// The refusal of a verb to which every selected target has one of these objections.
pub(super) fn refusal_in_all(release: &ReleaseRecord, codes: &[ErrorCode], now: Moment) -> Refusal {
    let frozen = freeze::refusal(release, now).filter(|_| codes.contains(&ErrorCode::Frozen));
    let telling = codes.iter().copied().filter(|code| *code != ErrorCode::Finished);
    let code = telling.min_by_key(|code| *code == ErrorCode::RanBefore);
    frozen.unwrap_or_else(|| refusal(release, code.unwrap_or(ErrorCode::Finished)))
}

pub(super) fn refusal(release: &ReleaseRecord, code: ErrorCode) -> Refusal {
    let refuse = |detail: &str, remedy: &str| Refusal::new(code, detail).with_remedy(remedy);
    let wait = |detail: &str, remedy: &str| match obstacle(release) {
        Some((words, advice)) => {
            refuse(&format!("{detail} {words}"), advice.as_deref().unwrap_or(remedy))
        }
        None => refuse(detail, remedy),
    };
    let launch = "Launch the version that you want.";
    match (code, release.state()) {
        (ErrorCode::ClusterFailed, _) => {
            let failed =
                clusters_of(release.targets.iter().filter(|it| it.state() == ReleaseState::Failed));
            let remedy = match release.targets.iter().find_map(checks::failure) {
                Some(_) => "Retry, roll back, or promote and skip the checks.",
                None => "Retry, roll back or cancel there first.",
            };
            refuse(&format!("It failed in {failed}."), remedy)
        }
        (ErrorCode::NothingReached, ReleaseState::Paused) => {
            refuse("It is paused.", "Resume it first.")
        }
        (ErrorCode::NothingReached, _) if release.targets.iter().any(freeze::is_held) => {
            refuse(&format!("A freeze holds it before {}%.", release.phase()), "Resume it first.")
        }
        (ErrorCode::NothingReached, _) if release.next_phase().is_none() => {
            wait("It is in its last phase.", "Wait until it is done.")
        }
        (ErrorCode::NothingReached, _) if release.targets.iter().any(checks::is_waivable) => wait(
            &format!("No cluster has passed its checks at {}% yet.", release.phase()),
            "Wait until one has, or skip the checks.",
        ),
        (ErrorCode::NothingReached, _) => wait(
            &format!("No cluster has reached {}% yet.", release.phase()),
            "Wait until one has.",
        ),
        (ErrorCode::RollingBack, _) => wait("It is rolling back.", "Let the rollback finish."),
        (ErrorCode::AlreadyPaused, _) => {
            Refusal::new(code, "It is already paused.").with_remedy("Resume it to continue.")
        }
        (ErrorCode::NotPaused, _) => Refusal::new(code, "It isn't paused.")
            .with_remedy("If it waits at a phase, promote it."),
        (ErrorCode::NotFailed, ReleaseState::Failed)
            if release.details.kind == ServiceKind::Deployment =>
        {
            refuse(
                "A Deployment goes on by itself once its Pods are ready.",
                "Fix them, or roll back.",
            )
        }
        (ErrorCode::NotFailed, ReleaseState::Failed) => {
            Refusal::new(code, "It has not failed there.")
        }
        (ErrorCode::NotFailed, _) => Refusal::new(code, "No cluster has failed.")
            .with_remedy("Its state says what it waits for."),
        (ErrorCode::NoEarlierVersion, _) => refuse("No earlier version ran here.", launch),
        (ErrorCode::RanBefore, _) => {
            let spared = clusters_of(release.targets.iter().filter(|it| release.spares(it)));
            let detail = format!("{} ran in {spared} before this launch.", release.version);
            refuse(&detail, "Name a cluster to roll it back too.")
        }
        (ErrorCode::NotLatest, _) => {
            refuse("A newer release was launched here.", "Roll that one back.")
        }
        (_, ReleaseState::Done) => match release.targets.iter().find_map(TargetRecord::follows) {
            Some(earlier) => refuse(
                "The release is over, and has changed nothing.",
                &format!("The release before it is {earlier}."),
            ),
            None => refuse("The release is over.", launch),
        },
        _ => refuse("The release is over in these clusters.", launch),
    }
}

/// What would make it useless to wait, and its remedy.
fn obstacle(release: &ReleaseRecord) -> Option<(String, Option<String>)> {
    let is_stuck = |it: &&TargetRecord| it.state() <= ReleaseState::Silent || has_pod_trouble(it);
    let target = release.unfinished().filter(is_stuck).min_by_key(|it| it.state())?;
    let reason = target_reason(release, target);
    Some((format!("In {} ({}): {}", target.cluster, reason.label, reason.message), reason.remedy))
}
