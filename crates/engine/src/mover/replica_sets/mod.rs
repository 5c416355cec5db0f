//! Runs a Deployment's batch by scaling its ReplicaSets. The Deployment is paused and of type Recreate, so
//! its own controller does not interfere.
//!
//! One write at a time: the new ReplicaSet grows to the target inside the surge, the old ones shrink
//! as far as enough Pods are available, unhealthy Pods before healthy ones, the newest of the old
//! revisions before those that came earlier. A Deployment that is scaled keeps the share of the
//! batch; surplus and superseded Pods go back to the stable ReplicaSet within the same bounds.
//!
//! Decisions use requested sizes and counts that never overestimate, so it is safe to decide again before the
//! last write has taken effect.

mod facts;
mod shrink;
mod grow;

use crate::explain::ReplicaSetWait;
pub use facts::{Bounds, DeploymentSizes, ReplicaSet};

/// The next scaling decision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Next {
    /// One write.
    Write(ReplicaSetWrite),
    /// The sizes are not at the target, and cannot change yet.
    Wait(ReplicaSetWait),
    /// The sizes are as wanted. That says nothing of Pods that are not ready yet.
    Rest,
}

/// A write to one ReplicaSet. Besides the size, it sets the Deployment size it was computed for
/// (`desired-replicas`) and the Pod limit (`max-replicas`), as the Deployment controller does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReplicaSetWrite {
    /// Create the new ReplicaSet at this size.
    Create {
        /// Pods.
        size: u32,
    },
    /// Scale a ReplicaSet. The size is unchanged if only the annotations need updating.
    Size {
        /// Name.
        name: String,
        /// Pods.
        size: u32,
    },
    /// Size the new ReplicaSet to all replicas, with `desired-replicas` one higher. When both equal the
    /// replicas, the Deployment controller calls the ReplicaSet saturated and empties all others.
    Unsaturate {
        /// Name.
        name: String,
    },
}

/// The next write towards the target, or why there is none.
pub fn next(deployment: &DeploymentSizes) -> Next {
    let shrunk = shrink::next(deployment);
    if let Some(write) = grow::new(deployment).or_else(|| grow::first_stable(deployment)) {
        return Next::Write(write);
    }
    if let Ok(Some(write)) = shrunk {
        return Next::Write(write);
    }
    if let Some(write) = grow::old(deployment).or_else(|| record(deployment, shrunk.is_ok())) {
        return Next::Write(write);
    }
    match shrunk {
        Err(wait) => Next::Wait(wait),
        Ok(_) => match grow::held(deployment) {
            Some(wait) => Next::Wait(wait),
            None => Next::Rest,
        },
    }
}

/// Keeps `desired-replicas` current. Otherwise, after the hand-back, the Deployment controller would mistake
/// the difference for scaling and roll nothing. While the new ReplicaSet has to shrink, its value records its
/// share.
fn record(deployment: &DeploymentSizes, rests: bool) -> Option<ReplicaSetWrite> {
    let stale = |set: &&ReplicaSet| set.size > 0 && set.sized_for != deployment.replicas;
    let new = deployment.new.as_ref().filter(|_| rests);
    let old = deployment.old.iter().filter(|_| rests || !deployment.paused);
    let set = new.into_iter().chain(old).find(stale)?;
    Some(ReplicaSetWrite::Size { name: set.name.clone(), size: set.size })
}
