//! Records what clusters say about a release: statuses, callbacks, and the results of writes.

use bedrock::ServiceKind;

use super::reasons::ReasonScope;
use super::status::report;
use super::{checks, foreign, operator, pods, total};
use crate::Claim;
use crate::live::{
    AnyRollout, FleetCache, NamespaceCache, ObjectKind, Site, WorkloadObjects, cache_of,
};
use crate::model::{CallbackRequest, CallbackResult, Moment, ReasonCode};
use crate::record::{
    AttemptResult, ClusterReport, ForeignChange, FoundWorkload, ReleaseRecord, TargetRecord,
    WriteReceipt,
};
use crate::settings::ReleaseTimings;

/// Why a write did not complete.
#[derive(Clone, Debug)]
pub enum WriteError {
    /// It should work shortly: after a conflict, or once the operator has caught up.
    NotYet,
    /// The template is written, and the rest follows with the next try.
    Halfway(WriteReceipt),
    Refused(ReasonCode, String),
    /// The workload is not the target's to replace.
    Foreign(ReasonCode, Box<FoundWorkload>),
}

/// The result of bringing one cluster up to `wanted`.
pub struct WriteResult {
    pub cluster: String,
    pub wanted: i64,
    /// A bare pause has no receipt.
    pub result: Result<Option<WriteReceipt>, WriteError>,
}

/// Records the result of a write.
pub fn write(release: &mut ReleaseRecord, write: &WriteResult, now: Moment) {
    let id = release.id.clone();
    let Some((scope, target)) = find(release, &write.cluster) else { return };
    let observed = &mut target.observed;
    match &write.result {
        Ok(receipt) => {
            target.written = target.written.max(write.wanted);
            observed.refusal = None;
            if let Some(receipt) = receipt {
                keep_receipt(target, receipt);
            }
        }
        Err(WriteError::Halfway(receipt)) => keep_receipt(target, receipt),
        Err(WriteError::Foreign(code, found)) if write.wanted == target.wanted => {
            observed.refusal = None;
            block(target, foreign::describe(&id, &scope, *code, (**found).clone(), now), now);
        }
        Err(WriteError::Refused(code, words)) if write.wanted == target.wanted => {
            observed.foreign = None;
            observed.refusal =
                Some(scope.trouble(*code, now, words, &[]).continuing(observed.refusal.as_ref()));
            if *code == ReasonCode::InvalidManifest {
                target.end_attempt(AttemptResult::Failed, now);
            }
        }
        Err(_) => {}
    }
}

fn keep_receipt(target: &mut TargetRecord, receipt: &WriteReceipt) {
    if target.attempt().is_some_and(|it| it.identity == receipt.identity) {
        target.setup.baseline.expire();
        target.setup.scales_back = false;
    }
    target.observed.foreign = None;
    match &mut target.observed.receipt {
        // This write left the template alone.
        Some(old) if old.identity == receipt.identity => old.generation = receipt.generation,
        old => *old = Some(receipt.clone()),
    }
}

/// Stops an unfinished target until somebody decides.
fn block(target: &mut TargetRecord, change: ForeignChange, now: Moment) {
    let old = target.observed.foreign.as_ref().map(|it| &it.reason);
    let reason = change.reason.continuing(old);
    let report = match reason.code {
        ReasonCode::WorkloadDeleted => ClusterReport::Failed(reason.clone()),
        _ => ClusterReport::Blocked(reason.clone()),
    };
    record(target, report, now);
    note(target, ForeignChange { reason, found: change.found });
}

fn note(target: &mut TargetRecord, change: ForeignChange) {
    let observed = &mut target.observed;
    let templates = observed.receipt.as_ref().zip(change.found.template.as_ref());
    if !templates.is_some_and(|(ours, found)| ours.template_id().has_content_of(found)) {
        observed.updated = 0;
    }
    observed.foreign = Some(change);
}

/// Ignores a callback that is a repeat, or that is not about what the current attempt asked for.
pub fn callback(
    release: &mut ReleaseRecord,
    cluster: &str,
    id: &str,
    callback: &CallbackRequest,
    now: Moment,
) {
    let Some((scope, target)) = find(release, cluster) else { return };
    // It tells no pass from a skip, and no failed check from a deadline. Only the status does.
    if checks::is_judged(target) {
        return;
    }
    let Some(attempt) = target.attempts.last_mut().filter(|attempt| {
        attempt.id == id
            && attempt.identity == callback.rollout_identity
            && attempt.percent == callback.percent
            && attempt.callback.is_none()
    }) else {
        return;
    };
    attempt.callback = serde_json::to_string(callback).ok();
    let observed = &mut target.observed;
    // After `sluice abort`, the operator reports the success of the old template.
    let changed =
        observed.report.reason().is_some_and(|it| it.code == ReasonCode::ChangedSincePlan);
    if attempt.result.is_some() || changed || observed.foreign.is_some() {
        return;
    }
    attempt.seen.get_or_insert(now);
    observed.seen = true;
    observed.replicas = callback.replicas.unwrap_or(observed.replicas);
    observed.updated = callback.updated_replicas.unwrap_or(observed.updated);
    let report = match (callback.result, &observed.report) {
        (CallbackResult::Success, _) => ClusterReport::Reached,
        (_, ClusterReport::PodsInTrouble(cause)) => ClusterReport::Failed(cause.clone()),
        _ => {
            let words = callback.reason.as_deref().unwrap_or("The operator gave up");
            ClusterReport::Failed(scope.trouble(ReasonCode::NoProgress, now, words, &[]))
        }
    };
    record(target, report, now);
}

fn find<'a>(
    release: &'a mut ReleaseRecord,
    cluster: &str,
) -> Option<(ReasonScope, &'a mut TargetRecord)> {
    let index = release.targets.iter().position(|target| target.cluster == cluster)?;
    Some((ReasonScope::of(release, &release.targets[index]), &mut release.targets[index]))
}

/// Updates the targets from the caches. `claims` are those on the release's workload.
pub fn caches(
    release: &mut ReleaseRecord,
    fleet: &FleetCache,
    claims: &[Claim],
    timings: &ReleaseTimings,
    now: Moment,
) {
    // A cancellation can still be on its way when a retired workload goes to another service.
    let lost = claims.iter().filter(|it| it.retired || it.service != release.service);
    let lost: Vec<_> = lost.map(|it| it.cluster.as_str()).collect();
    ended(release, fleet, |site| !lost.contains(&site.cluster));
    for index in 0..release.targets.len() {
        // The settings may have changed since the plan.
        let target = &mut release.targets[index];
        if let Some(cluster) = fleet.get(&target.cluster).filter(|_| target.outcome.is_none()) {
            target.setup.context.clone_from(&cluster.context);
        }
        let scope = ReasonScope::of(release, &release.targets[index]);
        let target = &mut release.targets[index];
        if target.outcome.is_some() {
            continue;
        }
        let cache = cache_of(fleet, target);
        target.observed.unconfigured = cache.is_none();
        target.observed.namespace_fault =
            cache.and_then(|it| fleet[&target.cluster].fault_of(it)).map(str::to_owned);
        match cache {
            Some(cache) if cache.answers() => {
                target.observed.silent_since = None;
                let live = cache.workload(&scope.name, scope.kind);
                if !scope.is_rival(foreign::owner(live)) {
                    count(target, live);
                }
                if !is_foreign(&release.id, target, &scope, live, timings, now) {
                    observe(target, &scope, live, timings, now);
                }
                note_missing(target, cache, &scope);
                operator::observe(target, &fleet[&scope.cluster], &scope, timings, now);
            }
            cache => {
                // The stored time is older than what a restarted server knows.
                let since = cache.map_or(Some(now), |cache| cache.silent_since());
                target.observed.silent_since = target.observed.silent_since.or(since);
                target.observed.unseen_since = None;
            }
        }
    }
}

/// Notes what has become of the targets that have ended, where nothing newer was launched. The driver
/// no longer follows a release that is over, so a request about one does this itself. `reaches`
/// says where the workload is still the service's to see.
pub fn ended(release: &mut ReleaseRecord, fleet: &FleetCache, reaches: impl Fn(Site<'_>) -> bool) {
    for index in 0..release.targets.len() {
        let target = &release.targets[index];
        let Some(since) = target.finished.filter(|_| target.is_current() && target.is_touched())
        else {
            continue;
        };
        let cache = cache_of(fleet, target).filter(|it| it.answers() && reaches(target.into()));
        let Some(cache) = cache else { continue };
        let context = fleet[&target.cluster].context.clone();
        let (scope, id) =
            (ReasonScope { context, ..ReasonScope::of(release, target) }, &release.id);
        let (live, target) = (cache.workload(&scope.name, scope.kind), &mut release.targets[index]);
        if scope.is_rival(foreign::owner(live)) {
            continue;
        }
        note_missing(target, cache, &scope);
        let objection = foreign::objection(id, target, live);
        if objection.is_some_and(|code| foreign::may_lag(id, target, live, code)) {
            continue;
        }
        let observed = &mut target.observed;
        let was_foreign = observed.foreign.take().is_some();
        // Otherwise the last numbers stay: the caches may lag behind the callback that ended it.
        if let Some((replicas, source)) = live.replicas().zip(live.source())
            && (was_foreign || replicas != observed.replicas)
        {
            (observed.replicas, observed.ready) = (replicas, live.ready());
            observed.updated = source.set.updated;
        }
        if let Some(code) = objection {
            note(target, foreign::describe(id, &scope, code, foreign::found_workload(live), since));
        }
    }
}

fn count(target: &mut TargetRecord, live: WorkloadObjects<'_>) {
    let observed = &mut target.observed;
    if let Some(replicas) = live.replicas() {
        (observed.replicas, observed.ready) = (replicas, live.ready());
    }
    observed.startup_seconds = pods::startup_seconds(live).or(observed.startup_seconds);
}

fn note_missing(target: &mut TargetRecord, cache: &NamespaceCache, scope: &ReasonScope) {
    // Until then, the objects may still be on their way to the caches.
    let existed = target.attempts.iter().any(|it| match target.setup.first_install {
        true => matches!(it.result, Some(AttemptResult::Reached | AttemptResult::Failed)),
        false => it.seen.is_some(),
    });
    let lacks_workload = cache.workload(&scope.name, scope.kind).workload.is_none();
    target.observed.lacks_workload = existed && lacks_workload;
    target.observed.lacks_budget = existed && cache.budget(&scope.name).is_none();
}

/// Blocks a target whose workload is no longer what it wrote. While a write is pending, the writer
/// judges instead, because it reads the cluster itself. But lost requests can't wait for it: they
/// must stop the writes to the other clusters, which start at the same time.
fn is_foreign(
    release: &str,
    target: &mut TargetRecord,
    scope: &ReasonScope,
    live: WorkloadObjects<'_>,
    timings: &ReleaseTimings,
    now: Moment,
) -> bool {
    if target.attempts.is_empty() {
        return target.observed.foreign.is_some();
    }
    if target.written < target.wanted {
        let code = ReasonCode::UnknownRelease;
        if !target.is_ahead() && foreign::evident(release, target, live) == Some(code) {
            let found = foreign::found_workload(live);
            block(target, foreign::describe(release, scope, code, found, now), now);
        }
        return target.observed.foreign.is_some();
    }
    let Some(code) = foreign::objection(release, target, live) else {
        if target.observed.foreign.take().is_some() {
            target.observed.unseen_since = None;
        }
        return false;
    };
    let unseen_since = *target.observed.unseen_since.get_or_insert(now);
    let overdue = now.since(unseen_since) >= timings.no_operator_after;
    if overdue || !foreign::may_lag(release, target, live, code) {
        target.observed.seen = true;
        target.observed.updated = live.source().map_or(0, |it| it.set.updated);
        block(
            target,
            foreign::describe(release, scope, code, foreign::found_workload(live), now),
            now,
        );
    }
    true
}

fn observe(
    target: &mut TargetRecord,
    scope: &ReasonScope,
    live: WorkloadObjects<'_>,
    timings: &ReleaseTimings,
    now: Moment,
) {
    let observed = &mut target.observed;
    let Some(attempt) = target.attempts.last_mut() else { return };
    let has_receipt = observed.receipt.as_ref().is_some_and(|it| it.identity == attempt.identity);
    if target.paused && target.written == target.wanted && !has_receipt {
        // The pause came before the template, which waits for the resume.
        (observed.seen, observed.unseen_since) = (true, None);
        // Nothing can fence off a request that creates the object.
        if live.source().is_some_and(|it| it.metadata.has_identity(&attempt.identity)) {
            target.request_write();
        }
        return;
    }
    let receipt = observed.receipt.as_ref().filter(|_| target.written == target.wanted);
    let object = format!("{} {}/{}", ObjectKind::rollout(scope.kind), scope.namespace, scope.name);
    let trouble = |code, since, words: String| scope.trouble(code, since, &words, &[]);
    // The caches lag behind our write. If they still lack it after this long, it was undone.
    let unseen_since = *observed.unseen_since.get_or_insert(now);
    let overdue = now.since(unseen_since) >= timings.no_operator_after;

    let mut has_attempt = false;
    let report = match (receipt, live.rollout.map(AnyRollout::common).zip(live.source())) {
        (Some(_), None) if observed.was_cached || overdue => {
            let what = if live.rollout.is_some() { "the Deployment of " } else { "" };
            ClusterReport::Failed(trouble(
                ReasonCode::WorkloadDeleted,
                now,
                format!("Somebody deleted {what}{object}"),
            ))
        }
        (Some(receipt), Some((rollout, source))) if rollout.metadata.is_current => {
            let ours = rollout.attempt.as_deref() == Some(&attempt.id)
                && source.metadata.has_identity(&attempt.identity)
                && rollout.metadata.generation >= Some(receipt.generation);
            if !ours && !overdue {
                return;
            }
            let keeps_percent = match scope.kind {
                ServiceKind::StatefulSet => rollout.percent == Some(attempt.percent),
                // A Rollout's percentage is that of its step, which follows later.
                ServiceKind::Deployment => true,
            };
            if ours && keeps_percent {
                has_attempt = true;
                attempt.seen.get_or_insert(now);
                (observed.seen, observed.was_cached, observed.unseen_since) = (true, true, None);
                (observed.updated, observed.leaked) =
                    (source.set.updated, super::narrow(live.leaked().len()));
                observed.updated_ready = pods::updated_ready(live, now);
                observed.slack_url = rollout.slack_url.as_deref().map(str::to_owned);
                observed.domain = live.rollout.and_then(AnyRollout::domain).map(str::to_owned);
                observed.notes = rollout.notes();
                let new_pods = live.pods().filter(|pod| live.is_updated(pod));
                observed.restarts =
                    total(new_pods.filter_map(|pod| Some(pod.restart.as_ref()?.count)));
                report(scope, live, Some(attempt.percent), now)
            } else {
                ClusterReport::Blocked(trouble(
                    ReasonCode::ChangedSincePlan,
                    now,
                    format!("Somebody else changed {} during the release", scope.name),
                ))
            }
        }
        _ if overdue && observed.refusal.is_none() => ClusterReport::Blocked(trouble(
            ReasonCode::NoOperator,
            unseen_since,
            format!("No operator has looked at {object} since {unseen_since}"),
        )),
        _ => return,
    };
    // A callback can be ahead of the watch.
    let failure_reported =
        attempt.callback.is_some() && attempt.result == Some(AttemptResult::Failed);
    if has_attempt {
        checks::note(target, live);
    }
    let report = checks::answered(target, report);
    if !(failure_reported
        && matches!(report, ClusterReport::Moving | ClusterReport::PodsInTrouble(_)))
    {
        record(target, report, now);
    }
}

fn record(target: &mut TargetRecord, report: ClusterReport, now: Moment) {
    use ClusterReport::{Blocked, Failed, PodsInTrouble, Reached};
    match report {
        Reached => target.end_attempt(AttemptResult::Reached, now),
        Failed(_) => target.end_attempt(AttemptResult::Failed, now),
        _ => {}
    }
    let old = target.observed.report.reason();
    target.observed.report = match report {
        PodsInTrouble(reason) => PodsInTrouble(reason.continuing(old)),
        Blocked(reason) => Blocked(reason.continuing(old)),
        Failed(reason) => Failed(reason.continuing(old)),
        other => other,
    };
}
