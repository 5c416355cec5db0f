//! The MinReadySeconds strategy: its observed state, the surge in each batch, and when it is degraded.

use std::collections::BTreeMap;
use std::fmt;

use jiff::Timestamp;

use super::cause::ReleaseCause;
use super::count::counts;
use super::decision::Action;
use super::limits::{revert_to, target};
use super::progress::{Progress, Remark};
use super::status::{Phase, Status};
use super::world::{Mechanism, Rolling, Target, TargetWorkload, World};
use crate::explain::{Cause, ReplicaSetWait};
use crate::mover::replica_sets::{Bounds, DeploymentSizes, ReplicaSet};
use crate::mover::window::{self, Window};
use crate::quantity::IntOrPercent;

/// A Deployment that is held by a raised `minReadySeconds`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MinReadyDeployment {
    /// Whether the held fields are as the release set them.
    pub held: bool,
    /// Whether the release has paused the Deployment.
    pub paused: bool,
    /// The live `maxUnavailable`; `None` under the strategy Recreate.
    pub window: Option<IntOrPercent>,
    /// The user's bounds, which set the pace.
    pub rolling: Rolling,
    /// The values to restore, as far as they are known.
    pub restore: Availability,
    /// What is wrong with the annotations that save them.
    pub error: Option<SavedValuesError>,
    /// The ReplicaSets by `pod-template-hash`.
    pub sets: BTreeMap<String, ReplicaSet>,
    /// Names of the ReplicaSets with Pods that have kept the raised `minReadySeconds` from their time as the
    /// newest.
    pub raised: Vec<String>,
}

/// The three fields of a Deployment that this strategy overrides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Availability {
    /// `minReadySeconds`.
    pub min_ready: u32,
    /// `progressDeadlineSeconds`.
    pub deadline: u32,
    /// `maxUnavailable`.
    pub max_unavailable: IntOrPercent,
}

impl fmt::Display for Availability {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { min_ready, deadline, max_unavailable } = self;
        write!(
            f,
            "minReadySeconds {min_ready}, progressDeadlineSeconds {deadline} and maxUnavailable {max_unavailable}"
        )
    }
}

/// Why the saved values cannot be restored.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SavedValuesError {
    /// These annotations are absent.
    #[error("missing annotation {}", .0.join(", "))]
    Missing(Vec<&'static str>),
    /// This annotation has no value that a user could have set.
    #[error("invalid value for {0}")]
    Invalid(&'static str),
    /// The API server would refuse the values together, by this rule.
    #[error("{0}")]
    Contradictory(&'static str),
}

impl MinReadyDeployment {
    fn bounds(&self, replicas: u32) -> Bounds {
        Bounds::of(self.rolling.max_surge, self.rolling.max_unavailable, replicas)
    }
}

/// How many updated Pods a batch of `target` has. Only this strategy keeps a surge beside them.
pub(super) fn with_surge(body: &TargetWorkload, target: u32) -> u32 {
    let Mechanism::MinReady(deployment) = &body.mechanism else { return target };
    let replicas = body.workload.replicas;
    window::with_surge(target, deployment.bounds(replicas), replicas)
}

/// The largest batch that has at most this many updated Pods, if any has.
pub(super) fn without_surge(body: &TargetWorkload, pods: u32) -> u32 {
    let Mechanism::MinReady(deployment) = &body.mechanism else { return pods };
    pods.saturating_sub(deployment.bounds(body.workload.replicas).surge)
}

/// Restores `minReadySeconds` on ReplicaSets that are no longer the newest. The Deployment controller takes
/// their ready Pods for unhealthy, and would remove them before broken ones.
///
/// It waits until that controller has `seen` the template: before, it would raise the value again. And the
/// Deployment is neither resumed nor handed back until the ReplicaSets have counted their Pods anew.
pub(super) fn lower_superseded(
    world: &World,
    body: &TargetWorkload,
    phase: Phase,
    seen: bool,
) -> Option<Progress> {
    let Mechanism::MinReady(deployment) = &body.mechanism else { return None };
    if let Some(name) = deployment.raised.first().cloned() {
        if !seen {
            let generation = body.workload.generation;
            return Some(Progress::new(world.explain(ReleaseCause::NotObserved { generation })));
        }
        let remark = world.explain(ReleaseCause::LoweringMinReady { name: name.clone() });
        return Some(Progress::act(remark, Action::LowerMinReady { name }));
    }
    let lets_go = deployment.paused || (phase == Phase::Finalizing && !world.release.deleted);
    let unseen = deployment.sets.values().find(|set| lets_go && set.size > 0 && !set.seen)?;
    let cause = Cause::ReplicaSets { wait: ReplicaSetWait::Unseen(unseen.name.clone()) };
    Some(Progress::new(world.explain(ReleaseCause::Held { cause })))
}

/// Takes the availability of ReplicaSets from their Pods, because they count by the raised value themselves.
pub(super) fn by_own_availability(
    world: &World,
    body: &TargetWorkload,
    mut sets: BTreeMap<String, ReplicaSet>,
    now: Timestamp,
) -> BTreeMap<String, ReplicaSet> {
    sets.values_mut().for_each(|set| set.available = 0);
    for pod in world.pods.iter().filter(|pod| counts(world, body, pod, now)) {
        if let Some(set) = sets.get_mut(&pod.revision) {
            set.available += 1;
        }
    }
    sets
}

/// The mover's input.
pub(super) fn window(
    world: &World,
    status: &Status,
    body: &TargetWorkload,
    deployment: &MinReadyDeployment,
    target: u32,
    approved: Option<u32>,
    now: Timestamp,
) -> Window {
    let mut sets = by_own_availability(world, body, deployment.sets.clone(), now);
    let new = sets.remove(&body.workload.update_revision);
    let (replicas, stable) = (body.workload.replicas, revert_to(status, body));
    let sizes = DeploymentSizes {
        replicas,
        target,
        approved,
        bounds: deployment.bounds(replicas),
        paused: false,
        held_back: false,
        new,
        stable: stable.and_then(|hash| sets.get(hash)).map(|set| set.name.clone()),
        old: sets.into_values().collect(),
    };
    let open = deployment.window.unwrap_or(IntOrPercent::Int(0));
    let open = Bounds::of(deployment.rolling.max_surge, open, replicas).unavailable;
    Window { open, stopped: deployment.paused, sizes }
}

/// Why the release has to stand still until somebody repairs the Deployment.
pub(super) fn degraded(world: &World, body: &TargetWorkload) -> Option<Remark> {
    let Mechanism::MinReady(deployment) = &body.mechanism else { return None };
    if deployment.window.is_none() {
        return Some(world.explain(ReleaseCause::Recreates).with_remedy());
    }
    let cause = ReleaseCause::SavedValuesLost {
        error: deployment.error.clone()?,
        fallback: deployment.restore,
    };
    Some(world.explain(cause).with_remedy())
}

/// How many Pods the current batch updates, for the condition `StrategyBatching`.
pub(super) fn batch_size(world: &World, status: &Status) -> Option<Remark> {
    let Target::Found(body) = &world.target else { return None };
    let applies = matches!(body.mechanism, Mechanism::MinReady(_))
        && status.phase == Some(Phase::Progressing);
    applies.then(|| {
        let target = target(&world.release, status, body, status.current_batch);
        let (batch, most) = (status.current_batch + 1, with_surge(body, target));
        world.explain(ReleaseCause::BatchSize { batch, target, most })
    })
}
