//! Records what clusters say about a release: statuses, callbacks, and the results of writes.

use bedrock::ServiceKind;

use super::reasons::ReasonScope;
use super::status::report;
use super::{pods, total};
use crate::live::{AnyRollout, FleetCache, ObjectKind, WorkloadObjects};
use crate::model::{CallbackRequest, CallbackResult, Moment, ReasonCode};
use crate::record::{AttemptResult, ClusterReport, ReleaseRecord, TargetRecord, WriteReceipt};
use crate::settings::ReleaseTimings;

/// Why a write did not complete.
#[derive(Clone, Debug)]
pub enum WriteError {
    /// It should work shortly: after a conflict, or once the operator has caught up.
    NotYet,
    Refused(ReasonCode, String),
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
    let Some((scope, target)) = find(release, &write.cluster) else { return };
    let observed = &mut target.observed;
    match &write.result {
        Ok(receipt) => {
            target.written = target.written.max(write.wanted);
            observed.refusal = None;
            match (&mut observed.receipt, receipt) {
                // This write left the Pod spec alone, so a different one is somebody else's.
                (Some(old), Some(new)) if old.identity == new.identity => {
                    old.generation = new.generation;
                }
                (old, Some(new)) => *old = Some(new.clone()),
                (_, None) => {}
            }
        }
        Err(WriteError::Refused(code, words)) if write.wanted == target.wanted => {
            observed.refusal =
                Some(scope.trouble(*code, now, words, &[]).continuing(observed.refusal.as_ref()));
            if *code == ReasonCode::InvalidManifest {
                target.end_attempt(AttemptResult::Failed, now);
            }
        }
        Err(_) => {}
    }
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
    if attempt.result.is_some() || changed {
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

/// Updates the unfinished targets from the caches.
pub fn caches(
    release: &mut ReleaseRecord,
    fleet: &FleetCache,
    timings: &ReleaseTimings,
    now: Moment,
) {
    for index in 0..release.targets.len() {
        let scope = ReasonScope::of(release, &release.targets[index]);
        let target = &mut release.targets[index];
        if target.outcome.is_some() {
            continue;
        }
        match fleet.get(&target.cluster).filter(|cache| cache.namespace == scope.namespace) {
            Some(cache) if cache.answers() => {
                target.observed.silent_since = None;
                observe(target, &scope, cache.workload(&scope.name, scope.kind), timings, now);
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

fn observe(
    target: &mut TargetRecord,
    scope: &ReasonScope,
    live: WorkloadObjects<'_>,
    timings: &ReleaseTimings,
    now: Moment,
) {
    let observed = &mut target.observed;
    if let Some(replicas) = live.replicas() {
        (observed.replicas, observed.ready) = (replicas, live.ready());
    }
    observed.startup_seconds = pods::startup_seconds(live).or(observed.startup_seconds);
    let Some(attempt) = target.attempts.last_mut() else { return };
    let receipt = observed.receipt.as_ref().filter(|_| target.written == target.wanted);
    let object = format!("{} {}/{}", ObjectKind::rollout(scope.kind), scope.namespace, scope.name);
    let trouble = |code, since, words: String| scope.trouble(code, since, &words, &[]);
    // The caches lag behind our write. If they still lack it after this long, it was undone.
    let unseen_since = *observed.unseen_since.get_or_insert(now);
    let overdue = now.since(unseen_since) >= timings.no_operator_after;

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
            if ours && *source.set.pod_spec == receipt.pod_spec && keeps_percent {
                attempt.seen.get_or_insert(now);
                (observed.seen, observed.was_cached, observed.unseen_since) = (true, true, None);
                (observed.updated, observed.leaked) =
                    (source.set.updated, super::narrow(live.leaked().len()));
                observed.slack_url = rollout.slack_url.as_deref().map(str::to_owned);
                observed.domain = live.rollout.and_then(AnyRollout::domain).map(str::to_owned);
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
