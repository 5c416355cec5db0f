//! Records what clusters say about a release: statuses, callbacks, and the results of writes.

use super::reasons::ReasonScope;
use super::{pods, total};
use crate::live::{FleetCache, LiveCondition, LiveObject, ObjectKind, WorkloadObjects};
use crate::model::{CallbackRequest, CallbackResult, Moment, ReasonCode, StateReason};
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
                observe(
                    target,
                    &scope,
                    cache.workload(&scope.name, scope.is_deployment),
                    timings,
                    now,
                );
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
    if live.source().is_some() {
        (observed.replicas, observed.ready) = live.size();
    }
    observed.startup_seconds = pods::startup_seconds(live).or(observed.startup_seconds);
    let Some(attempt) = target.attempts.last_mut() else { return };
    let receipt = observed.receipt.as_ref().filter(|_| target.written == target.wanted);
    let object =
        format!("{} {}/{}", ObjectKind::rollout(scope.is_deployment), scope.namespace, scope.name);
    let trouble = |code, since, words: String| scope.trouble(code, since, &words, &[]);
    // The caches lag behind our write. If they still lack it after this long, it was undone.
    let unseen_since = *observed.unseen_since.get_or_insert(now);
    let overdue = now.since(unseen_since) >= timings.no_operator_after;

    let report = match (receipt, live.rollout.zip(live.source())) {
        (Some(_), None) if observed.was_cached || overdue => {
            let what = if live.rollout.is_some() { "the Deployment of " } else { "" };
            ClusterReport::Failed(trouble(
                ReasonCode::WorkloadDeleted,
                now,
                format!("Somebody deleted {what}{object}"),
            ))
        }
        (Some(receipt), Some((rollout, source))) if rollout.is_current => {
            let ours = *rollout.attempt == attempt.id
                && *source.identity == attempt.identity
                && rollout.generation >= receipt.generation;
            if !ours && !overdue {
                return;
            }
            if ours
                && *source.pod_spec == receipt.pod_spec
                && (scope.is_deployment || rollout.percent == attempt.percent)
            {
                attempt.seen.get_or_insert(now);
                (observed.seen, observed.was_cached, observed.unseen_since) = (true, true, None);
                (observed.updated, observed.leaked) =
                    (source.updated, super::narrow(rollout.leaked.len()));
                observed.slack_url = rollout.slack_url.as_deref().map(str::to_owned);
                let new_pods = live.pods().filter(|pod| live.is_updated(pod));
                observed.restarts =
                    total(new_pods.filter_map(|pod| Some(pod.restart.as_ref()?.count)));
                report(scope, live, attempt.percent, now)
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

impl ClusterReport {
    pub(super) fn reason(&self) -> Option<&StateReason> {
        match self {
            Self::PodsInTrouble(reason) | Self::Blocked(reason) | Self::Failed(reason) => {
                Some(reason)
            }
            Self::Moving | Self::Reached | Self::Paused => None,
        }
    }
}

/// Reads the status of a workload that should get to `percent`.
pub(super) fn report(
    scope: &ReasonScope,
    live: WorkloadObjects<'_>,
    percent: u8,
    now: Moment,
) -> ClusterReport {
    let Some(rollout) = live.rollout else { return ClusterReport::Reached };
    // A Deployment that is new or rolling back is moved by its own controller.
    let unheld = live.workload.filter(|it| live.is_deployment && it.is_current && !it.is_held);
    let stalled = unheld.and_then(|it| it.problem("Progressing"));
    let stopped = rollout.problem("Progressing").filter(|_| !live.is_deployment);
    // `Blocked` goes first: a Rollout that is blocked for long is also `Stuck`.
    let failure = rollout.problem("Stuck").or(stalled);
    let condition = rollout.problem("Blocked").or(failure).or(stopped);
    let pod_trouble = pods::trouble(scope, live, condition.map(|it| &*it.message), now);
    if let Some(condition) = condition {
        let reason = explain(scope, live, condition, pod_trouble);
        return match reason.code {
            ReasonCode::Paused => ClusterReport::Paused,
            ReasonCode::InvalidManifest | ReasonCode::WorkloadDeleted | ReasonCode::NoProgress => {
                ClusterReport::Failed(reason)
            }
            code if &*rollout.phase == "RolloutFailed"
                || (failure.is_some() && code.is_pod_trouble()) =>
            {
                ClusterReport::Failed(reason)
            }
            _ => ClusterReport::Blocked(reason),
        };
    }
    let reached = match &*rollout.phase {
        "RolloutDone" => true,
        "Healthy" => unheld.is_some_and(is_rolled_out),
        "Progressing" => rollout.step_waits && (percent..100).contains(&rollout.percent),
        _ => false,
    };
    // One slow Pod doesn't take a phase back, but a version that can't run does.
    let fatal =
        |it: &StateReason| matches!(it.code, ReasonCode::PodsCrash | ReasonCode::ImageUnavailable);
    match pod_trouble {
        _ if rollout.paused => ClusterReport::Paused,
        Some(trouble) if !reached || fatal(&trouble) => ClusterReport::PodsInTrouble(trouble),
        _ if reached => ClusterReport::Reached,
        _ => ClusterReport::Moving,
    }
}

fn is_rolled_out(deployment: &LiveObject) -> bool {
    [deployment.total, deployment.updated, deployment.ready] == [deployment.replicas; 3]
}

fn explain(
    scope: &ReasonScope,
    live: WorkloadObjects<'_>,
    condition: &LiveCondition,
    pod_trouble: Option<StateReason>,
) -> StateReason {
    let code = ReasonCode::from_operator(&condition.reason);
    pod_trouble.filter(|_| code == ReasonCode::NoProgress || code.is_pod_trouble()).unwrap_or_else(
        || {
            let mut unready: Vec<_> = live.pods().filter(|pod| pod.ready_since.is_none()).collect();
            unready.sort_by_key(|pod| pod.ordinal);
            let names: Vec<_> = unready.iter().map(|pod| pod.name.as_str()).collect();
            scope.trouble(code, condition.since, &condition.message, &names)
        },
    )
}
