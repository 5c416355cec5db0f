//! `promote: Automatic` and `on_failure: RollBack`: the verbs that the server asks for itself. They
//! go through the same function as a person's, with the same refusals and events.

use super::pass;
use crate::decide::ownership::Ownership;
use crate::decide::view::Viewer;
use crate::decide::{clusters_of, freeze, verb};
use crate::live::FleetCache;
use crate::model::{
    AccessRole, Moment, ReasonCode, ReleaseOutcome, ReleaseState, ReleaseVerb, Through, VerbRequest,
};
use crate::record::{ReleaseRecord, TargetRecord};
use crate::{Caller, Claim, ReleaseSettings};

/// Promotes or rolls back a release that has just been advanced, if its policy says so. `claims` are
/// those on its workload.
pub fn act(
    release: ReleaseRecord,
    fleet: &FleetCache,
    claims: &[Claim],
    settings: &ReleaseSettings,
    now: Moment,
) -> ReleaseRecord {
    // The requests that the database has lost may have said otherwise.
    if release.targets.iter().any(TargetRecord::is_ahead) {
        return release;
    }
    let server = Caller::unrestricted("sluice", Through::System);
    let viewer = Viewer { caller: &server, settings, now };
    let ownership = Ownership::of(&release, claims, fleet, viewer, AccessRole::Release);
    let wanted = rollback(&release, ownership).or_else(|| promotion(&release, now));
    // What is refused, such as a rollback without a way back in any cluster, stays for a person.
    let effect = wanted.and_then(|(verb, request)| {
        let effect = verb::apply(&release, verb, &request, &server, now).ok()?;
        ownership.check_verb(verb, &effect.results).is_ok().then_some(effect)
    });
    effect.map_or(release, |it| it.release)
}

fn rollback(
    release: &ReleaseRecord,
    ownership: Ownership<'_>,
) -> Option<(ReleaseVerb, VerbRequest)> {
    release.details.policy.as_ref().filter(|it| it.rolls_back())?;
    let failed = release.unfinished().find(|it| is_bad_version(it))?;
    // What a person has changed or kept in a cluster takes a person's rollback.
    let is_left = |it: &TargetRecord| {
        it.observed.foreign.is_some()
            || it.outcome == Some(ReleaseOutcome::Cancelled)
            || !ownership.reaches(ownership.site(&it.cluster))
    };
    let chosen = release.targets.iter().filter(|it| !is_left(it) && !release.spares(it));
    let clusters = match release.targets.iter().any(is_left) {
        true => {
            Some(Vec::from_iter(chosen.map(|it| it.cluster.clone()))).filter(|it| !it.is_empty())?
        }
        false => Vec::new(),
    };
    let note = Some(format!("on_failure: RollBack, after the failure in {}", failed.cluster));
    Some((ReleaseVerb::Rollback, VerbRequest { clusters, note, ..VerbRequest::default() }))
}

/// A refused manifest or a deleted workload says nothing against the version's Pods.
fn is_bad_version(target: &TargetRecord) -> bool {
    let blames_pods = |code: ReasonCode| {
        code.is_pod_trouble() || matches!(code, ReasonCode::CheckFailed | ReasonCode::NoProgress)
    };
    target.known_state() == ReleaseState::Failed
        && target.known_reason().is_some_and(|it| blames_pods(it.code))
        && !target.rolling_back
        && !target.is_paused_by_person()
}

fn promotion(release: &ReleaseRecord, now: Moment) -> Option<(ReleaseVerb, VerbRequest)> {
    release.next_phase().filter(|_| release.promotes_itself())?;
    let waits = |it: &TargetRecord| it.state() == ReleaseState::Waiting;
    (release.unfinished().all(waits) && why_manual(release, now).is_none()).then(|| {
        let note = Some("every cluster has passed its checks".to_owned());
        let from_phase = Some(release.phase());
        (ReleaseVerb::Promote, VerbRequest { from_phase, note, ..VerbRequest::default() })
    })
}

/// Why a release that promotes itself won't get any further, however long it waits.
pub(in crate::decide) fn why_manual(release: &ReleaseRecord, now: Moment) -> Option<String> {
    let forward =
        || release.unfinished().filter(|it| release.promotes_itself() && !it.rolling_back);
    let in_state = |state| forward().filter(move |it| it.known_state() == state);
    let withdrawn = clusters_of(release.targets.iter().filter(|it| {
        it.rolling_back || it.outcome.is_some_and(|it| it != ReleaseOutcome::Succeeded)
    }));
    let withdrawn = (!withdrawn.is_empty())
        .then(|| format!("{} was withdrawn in {withdrawn}.", release.version));
    let waits = in_state(ReleaseState::Waiting).next().is_some();
    let cause = match release.next_phase().filter(|_| waits) {
        Some(next) => withdrawn
            .or_else(|| pass::missing(release, in_state(ReleaseState::Waiting)))
            // A promotion would clear a freeze that is over, and only a person may.
            .or_else(|| {
                Some(forward().find_map(|it| freeze::hold(release, it, next, now))?.message)
            }),
        None => in_state(ReleaseState::Paused).find_map(|it| {
            let unproven = it.known_reason().filter(|it| it.code == ReasonCode::NotPassed);
            withdrawn.clone().or_else(|| Some(unproven?.message.clone()))
        }),
    };
    Some(format!("It is not promoted automatically. {}", cause?))
}
