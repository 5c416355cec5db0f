//! Blue-green: its observed state, the mover's input, and what comes before the hand-back.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::cause::ReleaseCause;
use super::decision::Action;
use super::limits::{approved, revert_to, step};
use super::min_ready::{Availability, by_own_availability};
use super::progress::Progress;
use super::status::Status;
use super::world::{Mechanism, TargetWorkload, World};
use crate::explain::{Cause, ReplicaSetWait};
use crate::mover::replica_sets::ReplicaSet;
use crate::mover::surge::{Opening, Surge};
use crate::quantity::IntOrPercent;

/// A workload that runs its new Pods beside all old ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlueGreenWorkload {
    /// Whether the held fields are as the release set them.
    pub held: bool,
    /// How far it is open.
    pub opening: Opening,
    /// The user's own values.
    pub own: Availability,
    /// A Deployment's ReplicaSets by `pod-template-hash`; `None` for a CloneSet.
    pub sets: Option<BTreeMap<String, ReplicaSet>>,
    /// Names of the old ReplicaSets with Pods that have the raised `minReadySeconds`.
    pub raised: Vec<String>,
}

/// The mover's input.
pub(super) fn surge(
    world: &World,
    status: &Status,
    body: &TargetWorkload,
    workload: &BlueGreenWorkload,
    target: u32,
    now: Timestamp,
) -> Surge {
    let mut sets = by_own_availability(world, body, workload.sets.clone().unwrap_or_default(), now);
    let new = sets.remove(&body.workload.update_revision);
    let unraised = sets.values().filter(|set| set.size > 0 && !workload.raised.contains(&set.name));
    Surge {
        replicas: body.workload.replicas,
        target: body.is_at(&status.update_revision).then_some(target),
        step: step(&world.release, status.current_batch).unwrap_or(IntOrPercent::Int(0)),
        approved: approved(&world.release, status, body),
        opening: workload.opening,
        new,
        stable: revert_to(status, body).and_then(|hash| Some(sets.get(hash)?.name.clone())),
        unraised: unraised.map(|set| set.name.clone()).collect(),
        old: sets.into_values().collect(),
    }
}

/// How many of the `desired` new Pods a CloneSet will never start. Its controller surges only by as many Pods as
/// are still to be updated, and counts those that it has started against that.
pub(super) fn forgone(body: &TargetWorkload, pods: usize, updated: u32, desired: u32) -> u32 {
    let Mechanism::BlueGreen(BlueGreenWorkload { sets: None, opening, .. }) = &body.mechanism
    else {
        return 0;
    };
    let replicas = body.workload.replicas;
    let surge = opening.max_surge.of(replicas).min(replicas.saturating_sub(updated));
    let full = u32::try_from(pods).is_ok_and(|pods| pods >= replicas.saturating_add(surge));
    if opening.open && updated > 0 && full { desired.saturating_sub(updated) } else { 0 }
}

/// Gives the old ReplicaSets the user's `minReadySeconds` again. Otherwise the Deployment controller would take
/// their ready Pods for unhealthy, and remove them before broken ones.
pub(super) fn lower_old_sets(world: &World, body: &TargetWorkload) -> Option<Progress> {
    let Mechanism::BlueGreen(workload) = &body.mechanism else { return None };
    if let Some(name) = workload.raised.first().cloned() {
        let remark = world.explain(ReleaseCause::LoweringMinReady { name: name.clone() });
        return Some(Progress::act(remark, Action::LowerMinReady { name }));
    }
    let mut sets = workload.sets.as_ref().filter(|_| !world.release.deleted)?.values();
    let unseen = sets.find(|set| set.size > 0 && !set.seen)?;
    let cause = Cause::ReplicaSets { wait: ReplicaSetWait::Unseen(unseen.name.clone()) };
    Some(Progress::new(world.explain(ReleaseCause::Held { cause })))
}
