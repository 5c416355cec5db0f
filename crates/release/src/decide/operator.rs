//! Whether an operator is at work in a cluster, judged by its Lease.

use std::time::Duration;

use super::reasons::ReasonScope;
use crate::live::{ClusterCache, LeaseReading, LiveLease, NamespaceCache};
use crate::model::{ClusterObject, Moment, ReasonCode, ReleaseState, StateReason};
use crate::record::TargetRecord;
use crate::settings::ReleaseTimings;

/// The name of every operator's Lease, as in `cluster::elector`.
const LEASE_NAME: &str = "sluice";

enum Verdict<'a> {
    /// A Lease is being renewed, or there is none to judge by.
    NothingAmiss,
    /// It takes more reads to tell.
    Open,
    /// Nobody renews the Lease in this namespace.
    Lapsed(&'a str, &'a LiveLease),
}

/// `idle` says how long a Lease counts as not renewed.
fn verdict<'a>(
    cache: &'a ClusterCache,
    served: &'a str,
    idle: fn(&LiveLease) -> Duration,
    timings: &ReleaseTimings,
    now: Moment,
) -> Verdict<'a> {
    let (mut lapsed, mut is_open, mut has_failed) = (Vec::new(), false, false);
    for (place, reading) in cache.leases.readings(served) {
        match reading {
            None => is_open = true,
            Some(LeaseReading::Failed) => has_failed = true,
            Some(LeaseReading::Unavailable(_)) => {}
            Some(LeaseReading::Found(lease)) => {
                let is_fresh = lease.is_fresh(timings, now);
                // A successor waits out the Lease, and may have to start first.
                let is_overdue = idle(lease) >= lease.duration + timings.no_operator_after / 2;
                if is_fresh && lease.was_renewed && !is_overdue {
                    return Verdict::NothingAmiss;
                }
                match cache.namespace(served).is_some_and(|it| is_left_over(lease, it)) {
                    true => {}
                    false if is_fresh && is_overdue => lapsed.push((place, lease)),
                    false => is_open = true,
                }
            }
        }
    }
    match lapsed.into_iter().max_by_key(|(_, lease)| lease.written) {
        Some((place, lease)) if !is_open && !has_failed => Verdict::Lapsed(place, lease),
        None if !is_open => Verdict::NothingAmiss,
        _ => Verdict::Open,
    }
}

/// A leader stops before its Lease ends. So a later status is from an operator that has another
/// Lease, or needs none.
fn is_left_over(lease: &LiveLease, cache: &NamespaceCache) -> bool {
    let end = lease.written + lease.duration;
    cache.all_rollouts().any(|it| it.common().reported.is_some_and(|time| time > end))
}

/// How long the server has seen it stay the same.
fn watched(lease: &LiveLease) -> Duration {
    lease.read.since(lease.unchanged_since)
}

fn words(place: &str, lease: &LiveLease) -> String {
    format!("No operator has renewed the Lease {place}/{LEASE_NAME} since {}", lease.written)
}

/// Records whether a target's operator is gone. Only what the server has watched counts, so that an
/// operator has time to come back after an outage of the cluster.
pub(super) fn observe(
    target: &mut TargetRecord,
    cache: &ClusterCache,
    scope: &ReasonScope,
    timings: &ReleaseTimings,
    now: Moment,
) {
    let known = &mut target.observed.no_operator;
    match verdict(cache, &scope.namespace, watched, timings, now) {
        Verdict::NothingAmiss => *known = None,
        // What is stored may be older than what a restarted server has seen.
        Verdict::Open => {}
        Verdict::Lapsed(place, lease) => {
            *known = Some(reason(scope, place, lease).continuing(known.as_ref()));
        }
    }
}

fn reason(scope: &ReasonScope, place: &str, lease: &LiveLease) -> StateReason {
    let (since, words) = (lease.unchanged_since, words(place, lease));
    StateReason {
        object: Some(ClusterObject {
            cluster: Some(scope.cluster.clone()),
            kind: "Lease".to_owned(),
            namespace: place.to_owned(),
            name: LEASE_NAME.to_owned(),
        }),
        command: Some(scope.kubectl(place, ["get", "pods"])),
        ..scope.trouble(ReasonCode::NoOperator, since, &words, &[])
    }
}

/// Blocks a target that waits for an operator which is gone. What waits for a person stays as it is.
pub(super) fn overrule(
    target: &TargetRecord,
    (state, reason): (ReleaseState, StateReason),
) -> (ReleaseState, StateReason) {
    use ReasonCode::{ChangedSincePlan, HoldLost, LeakFound};
    let observed = &target.observed;
    if reason.code == ReasonCode::Paused && !observed.seen {
        return (state, unseen_pause(target, reason));
    }
    let waits_for_operator = match state {
        ReleaseState::Running => true,
        // The last word of that operator, such as a budget without room, may no longer be true.
        ReleaseState::Blocked => {
            observed.foreign.is_none()
                && observed.refusal.is_none()
                && !matches!(reason.code, ChangedSincePlan | HoldLost | LeakFound)
        }
        _ => false,
    };
    match observed.no_operator.as_ref().filter(|_| waits_for_operator) {
        Some(absence) => (ReleaseState::Blocked, absence.clone()),
        None => (state, reason),
    }
}

/// A pause stays one, but says if no operator is there to see it.
fn unseen_pause(target: &TargetRecord, pause: StateReason) -> StateReason {
    let observed = &target.observed;
    let ignored = observed.report.reason().filter(|it| it.code == ReasonCode::NoOperator);
    let Some(absence) = observed.no_operator.as_ref().or(ignored) else { return pause };
    StateReason {
        label: format!("{}, {}", pause.label, absence.label),
        message: format!("{} {}", pause.message, absence.message),
        ..absence.clone()
    }
}

/// Says that the operator of a namespace is gone, if it is. A plan can't wait and watch, so this
/// also goes by the Lease's age.
pub fn absence(
    cache: &ClusterCache,
    served: &str,
    timings: &ReleaseTimings,
    now: Moment,
) -> Option<(ReasonCode, String)> {
    match verdict(cache, served, |lease| watched(lease).max(lease.age), timings, now) {
        Verdict::Lapsed(place, lease) => Some((ReasonCode::NoOperator, words(place, lease))),
        Verdict::NothingAmiss | Verdict::Open => None,
    }
}
