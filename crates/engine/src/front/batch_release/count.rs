//! Pod counts for a release.

use jiff::Timestamp;

use super::blue_green::forgone;
use super::cause::Shortfall;
use super::limits::{planned, target, tolerated};
use super::min_ready::with_surge;
use super::status::Status;
use super::world::{Mechanism, TargetWorkload, World};
use crate::account::{Account, is_available};
use crate::explain::{Hold, PodProblem};
use crate::health_check::HealthCheck;
use crate::stranded::is_stranded;
use crate::traits::PodNaming;
use crate::world::Pod;

/// Pods at the update revision that are not terminating.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Count {
    /// All of them.
    pub(super) updated: u32,
    /// Those that are Ready.
    pub(super) ready: u32,
    /// Those that have been Ready for the user's minReadySeconds and are not on probation.
    pub(super) available: u32,
}

impl Count {
    pub(super) fn new(world: &World, body: &TargetWorkload, now: Timestamp) -> Self {
        let mut count = Self::default();
        for pod in updated_in_any_order(world, body) {
            count.updated += 1;
            count.ready += u32::from(pod.ready_since.is_some());
            count.available += u32::from(counts(world, body, pod, now));
        }
        count
    }
}

/// The non-terminating Pods at the update revision, ordered by ordinal or creation time.
pub(super) fn updated<'a>(world: &'a World, body: &TargetWorkload) -> Vec<&'a Pod> {
    let mut pods = updated_in_any_order(world, body);
    if has_ordinals(body) {
        // Moved from the highest down.
        pods.sort_by_key(|pod| std::cmp::Reverse(pod.ordinal));
    } else {
        pods.sort_by(|a, b| (a.created, &a.name).cmp(&(b.created, &b.name)));
    }
    pods
}

fn updated_in_any_order<'a>(world: &'a World, body: &TargetWorkload) -> Vec<&'a Pod> {
    let workload = &body.workload;
    let ordinals: Option<Vec<u32>> = has_ordinals(body).then(|| workload.ordinals().collect());
    world
        .pods
        .iter()
        .filter(|pod| pod.deletion.is_none() && pod.revision == workload.update_revision)
        .filter(|pod| ordinals.as_ref().is_none_or(|all| all.binary_search(&pod.ordinal).is_ok()))
        .collect()
}

fn has_ordinals(body: &TargetWorkload) -> bool {
    matches!(body.mechanism, Mechanism::Pods { traits, .. } if traits.places == PodNaming::Ordinals)
}

pub(super) fn counts(world: &World, body: &TargetWorkload, pod: &Pod, now: Timestamp) -> bool {
    is_available(pod, &body.workload, now)
        && !world.release.probation.covers(pod, body.workload.min_ready, now)
}

/// Holds the release while too many updated Pods are on probation.
pub(super) fn restarts(world: &World, body: &TargetWorkload, now: Timestamp) -> Option<Hold> {
    let check = HealthCheck {
        namespace: &world.release.namespace,
        pods: updated(world, body),
        min_ready: body.workload.min_ready,
        failure_threshold: world.release.failure_threshold,
        max_unavailable: body.max_unavailable,
    };
    check.restarts(world.release.probation, now)
}

/// Why a batch is not ready yet; `None` when it is.
pub(super) fn unready(
    world: &World,
    status: &Status,
    body: &TargetWorkload,
    count: Count,
    account: Option<&Account<'_>>,
    labelled: u32,
) -> Option<Shortfall> {
    let release = &world.release;
    let batch = status.current_batch;
    let desired = with_surge(body, target(release, status, body, batch));
    let desired = desired.saturating_sub(account.map_or(0, Account::excused));
    let stranded =
        account.map_or(0, |it| it.count(|slot| slot.stranded && slot.updated().is_some()));
    let (updated, available) = (count.updated.saturating_sub(stranded), count.available);
    let tolerated = tolerated(release, body, updated);
    let pods = world.pods.iter().filter(|pod| pod.deletion.is_none()).count();
    let forgone = forgone(body, pods, updated, desired);
    let planned = planned(release, body, batch).min(desired - forgone);
    if forgone > tolerated {
        return Some(Shortfall::Forgone { updated, desired });
    }
    if updated + forgone < desired {
        return Some(Shortfall::Updated { updated, desired });
    }
    if available.saturating_add(tolerated) < desired {
        return Some(Shortfall::Available { available, desired, tolerated });
    }
    if desired > 0 && available == 0 {
        return Some(Shortfall::AnyAvailable);
    }
    if !release.rollout_id.is_empty() && labelled < planned {
        return Some(Shortfall::Labelled { labelled, planned });
    }
    None
}

/// The Pod of the new revision to name when a batch does not get ready: one in trouble before others.
pub(super) fn worst(
    world: &World,
    body: &TargetWorkload,
    now: Timestamp,
) -> Option<Box<PodProblem>> {
    let unready = updated(world, body)
        .into_iter()
        .filter(|pod| !counts(world, body, pod, now) && !is_stranded(pod, now))
        .min_by_key(|pod| (pod.trouble.is_none(), pod.warning.is_none()))
        .map(PodProblem::of);
    // For other kinds, the account knows whether a Pod is missing.
    let refused = body
        .workload
        .create_failure
        .as_ref()
        .filter(|_| !matches!(body.mechanism, Mechanism::Pods { .. }));
    unready.into_iter().chain(refused.map(PodProblem::not_created)).min_by_key(|it| !it.is_error())
}
