//! No write replaces what the server has not seen.
//!
//! A cluster may know more than the database, which can be restored from a backup, and people may
//! change a workload by hand. So a target only replaces its own writes and its [`Baseline`]: what
//! the plan showed, and what a `retry` or `rollback` has accepted since.

use bedrock::ServiceKind;

use super::reasons::ReasonScope;
use crate::live::{ObjectKind, WorkloadObjects};
use crate::model::{Moment, ReasonCode};
use crate::record::{
    Attempt, AttemptResult, Baseline, ForeignChange, FoundWorkload, ReleaseRecord, TargetRecord,
    TemplateId,
};

pub(super) fn found_workload(live: WorkloadObjects<'_>) -> FoundWorkload {
    let owned = |text: &Option<Box<str>>| text.as_deref().map(str::to_owned);
    let attempt = live.rollout.and_then(|it| owned(&it.common().attempt));
    let Some(source) = live.source() else {
        return FoundWorkload { attempt, ..FoundWorkload::default() };
    };
    let (metadata, set) = (source.metadata, source.set);
    FoundWorkload {
        template: Some(TemplateId {
            identity: owned(&metadata.identity),
            pod_spec: set.pod_spec.to_string(),
            template: Some(set.template.to_string()),
        }),
        release: owned(&metadata.release),
        attempt,
        cancelled: owned(&metadata.cancelled),
        fence: owned(&metadata.fence),
        service: owner(live).map(str::to_owned),
        runs: match set.version.as_deref().filter(|_| source.is_as_released()) {
            Some(version) => format!("{version} ({})", set.image),
            None => set.image.to_string(),
        },
    }
}

/// The service that the workload's label names.
pub(super) fn owner(live: WorkloadObjects<'_>) -> Option<&str> {
    Some(live.source()?.metadata.owner()?.0)
}

/// What a launch may replace: what its plan shows, and whatever the release before it has written or
/// is still writing, which the caches may lack.
pub(super) fn baseline(
    live: Option<WorkloadObjects<'_>>,
    before: Option<&TargetRecord>,
) -> Baseline {
    let mut baseline = Baseline::default();
    if let Some(before) = before {
        baseline = before.setup.baseline.clone();
        // The objects no longer name older releases.
        if before.observed.was_cached {
            baseline.names.clear();
        }
        let names = before.attempts.iter().flat_map(|it| [&it.id, &it.identity]);
        baseline.names.extend(names.cloned());
        baseline.templates.extend(before.observed.receipt.as_ref().map(|it| it.template_id()));
        baseline.under_way.extend(unconfirmed(before).iter().map(|it| it.identity.clone()));
    }
    match live {
        Some(live) => {
            baseline.absent = false;
            baseline.accept(&found_workload(live));
        }
        None => baseline.absent |= before.is_none(),
    }
    baseline
}

/// The attempts whose template may have been written without a receipt.
fn unconfirmed(target: &TargetRecord) -> &[Attempt] {
    let confirmed = target.observed.receipt.as_ref().map(|it| &it.identity);
    let last = target.attempts.iter().rposition(|it| Some(&it.identity) == confirmed);
    &target.attempts[last.map_or(0, |index| index + 1)..]
}

/// The mark that the target's present stop leaves on the workload.
pub(super) fn fence(release: &str, target: &TargetRecord) -> String {
    format!("{release}/{}", target.wanted)
}

/// Whether the workload has the mark of a pause or cancellation that the database lacks.
fn has_lost_stop(release: &str, target: &TargetRecord, found: &FoundWorkload) -> bool {
    let is_new = |name: &&String| !target.setup.baseline.names.contains(*name);
    // After a cancellation that the database has, only a rollback writes again.
    let cancelled = found.cancelled.as_ref().filter(is_new).is_some_and(|it| it == release);
    let fence = found.fence.as_ref().filter(is_new).and_then(|it| it.split_once('/'));
    let number = fence.filter(|it| it.0 == release).and_then(|it| it.1.parse::<i64>().ok());
    // A promotion since the restore may have taken the lost stop's number.
    let moves_on = !target.paused && !target.rolling_back;
    let is_later = number.is_some_and(|it| it > target.wanted || (it == target.wanted && moves_on));
    target.outcome.is_none() && (is_later || (cancelled && !target.rolling_back))
}

/// Why the target of `release` must leave the workload as it is.
pub(super) fn objection(
    release: &str,
    target: &TargetRecord,
    live: WorkloadObjects<'_>,
) -> Option<ReasonCode> {
    let (found, baseline) = (found_workload(live), &target.setup.baseline);
    let receipt = target.observed.receipt.as_ref();
    if has_lost_stop(release, target, &found) {
        return Some(ReasonCode::UnknownRelease);
    }
    let pod_spec = found.template.as_ref().map_or("", |it| &it.pod_spec);
    let is_ours = found.release.as_deref() == Some(release);
    if !is_ours && receipt.is_none() && target.setup.replaces.as_deref() == Some(pod_spec) {
        return None;
    }
    let is_known = |name: &String| {
        baseline.names.contains(name)
            || target.attempts.iter().any(|it| it.id == *name || it.identity == *name)
    };
    if !found.identity().into_iter().chain(&found.attempt).all(is_known) {
        return Some(ReasonCode::UnknownRelease);
    }
    let Some((template, source)) = found.template.as_ref().zip(live.source()) else {
        return (!baseline.absent).then_some(ReasonCode::WorkloadDeleted);
    };
    let was_under_way = found.identity().is_some_and(|identity| {
        baseline.under_way.contains(identity)
            || unconfirmed(target).iter().any(|it| it.identity == *identity)
    });
    if receipt.is_some_and(|it| it.template_id().matches(template))
        || baseline.templates.iter().any(|it| it.matches(template))
        // Version 0.2.0 wrote no hash.
        || (was_under_way && (source.is_as_released() || source.metadata.template.is_none()))
    {
        return None;
    }
    // A StatefulSet outlives its rollout.
    let orphaned = live.kind == ServiceKind::StatefulSet && live.rollout.is_none();
    Some(match orphaned && receipt.is_some() {
        true => ReasonCode::WorkloadDeleted,
        false => ReasonCode::ChangedSincePlan,
    })
}

/// The other clusters that know of requests which the database has lost, with what they showed. Those
/// requests may have withdrawn the version while this target's cluster was away, so it takes a
/// `retry` to move on here.
pub(super) fn doubts<'a>(
    release: &'a ReleaseRecord,
    target: &'a TargetRecord,
) -> impl Iterator<Item = (&'a str, &'a FoundWorkload)> {
    let moves_on = target
        .attempt()
        .is_some_and(|it| !it.rolling_back && it.result != Some(AttemptResult::Reached));
    let others = release
        .targets
        .iter()
        .filter(move |it| moves_on && it.cluster != target.cluster && it.latest && it.is_ahead());
    let shown = others.filter_map(|it| Some((&*it.cluster, &it.observed.foreign.as_ref()?.found)));
    shown
        .filter(|(_, found)| !found.names().all(|name| target.setup.accepted_doubts.contains(name)))
}

/// Whether a cache that shows something foreign may just be behind the target's writes.
pub(super) fn may_lag(
    release: &str,
    target: &TargetRecord,
    live: WorkloadObjects<'_>,
    code: ReasonCode,
) -> bool {
    if has_lost_stop(release, target, &found_workload(live)) {
        return false;
    }
    let metadata = live.source().map(|it| it.metadata);
    // Ids rise with time.
    let is_older = metadata.and_then(|it| it.release.as_deref()).is_some_and(|it| it < release);
    let is_unknown = code == ReasonCode::UnknownRelease;
    let Some(receipt) = &target.observed.receipt else { return is_unknown && is_older };
    match metadata.filter(|it| it.identity.is_some()) {
        _ if is_unknown && !is_older => false,
        Some(it) if it.has_identity(&receipt.identity) => false,
        Some(it) if receipt.template_generation.is_some() => {
            it.generation < receipt.template_generation
        }
        _ => !target.observed.was_cached,
    }
}

/// An objection that rests on a cache, and that no lag explains.
pub(super) fn evident(
    release: &str,
    target: &TargetRecord,
    live: WorkloadObjects<'_>,
) -> Option<ReasonCode> {
    objection(release, target, live).filter(|code| !may_lag(release, target, live, *code))
}

/// Says what runs in place of the target's template.
pub(super) fn describe(
    release: &str,
    scope: &ReasonScope,
    code: ReasonCode,
    mut found: FoundWorkload,
    since: Moment,
) -> ForeignChange {
    let ReasonScope { cluster, namespace, name, kind, .. } = scope;
    if scope.is_rival(found.service.as_deref()) {
        // Whoever may view the release reads this, also in its events.
        "another service's version".clone_into(&mut found.runs);
        let words = format!("The workload {name} in {cluster} belongs to another service");
        let remedy = format!("Cancel the release in {cluster}.");
        let reason = scope.trouble(code, since, &words, &[]).with_remedy(remedy);
        return ForeignChange { reason, found };
    }
    let runs = match found.template {
        Some(_) => format!("{name} runs {} in {cluster}", found.runs),
        None => format!("{name} is missing in {cluster}"),
    };
    let restored = "the database may have been restored from a backup";
    // A pause before the first write finds the template of the release before.
    let was_stopped = found.fence.as_ref().is_some_and(|it| it.starts_with(release))
        && found.release.as_deref() < Some(release);
    let words = match (code, found.release.as_deref()) {
        (ReasonCode::UnknownRelease, _) if found.cancelled.as_deref() == Some(release) => {
            format!("{runs}. The cluster says that this release was cancelled; {restored}")
        }
        (ReasonCode::UnknownRelease, Some(other)) if other != release && !was_stopped => {
            format!("{runs}, from the release {other}, which the plan did not show; {restored}")
        }
        (ReasonCode::UnknownRelease, _) => {
            format!("{runs}, after a request that the server has no record of; {restored}")
        }
        (ReasonCode::WorkloadDeleted, _) if found.template.is_some() => {
            format!("Somebody deleted {} {namespace}/{name}; {runs}", ObjectKind::rollout(*kind))
        }
        (ReasonCode::WorkloadDeleted, _) => {
            format!("Somebody deleted {} {namespace}/{name}", ObjectKind::workload(*kind))
        }
        _ => format!("Somebody else changed the Pod template: {runs}"),
    };
    ForeignChange { reason: scope.trouble(code, since, &words, &[]), found }
}
