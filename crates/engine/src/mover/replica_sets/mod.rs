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

pub use facts::{Bounds, Deployment, ReplicaSet};

/// What is to be done about the sizes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Next {
    /// One write.
    Write(ReplicaSetWrite),
    /// The sizes are not as wanted; what is waited for.
    Wait(Wait),
    /// The sizes are as wanted. That says nothing of Pods that are not ready yet.
    Rest,
}

/// A write of one ReplicaSet. With its size goes what it was sized for (`desired-replicas`), and the
/// most Pods there may be (`max-replicas`), as the Deployment's own controller keeps them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReplicaSetWrite {
    /// Create the new ReplicaSet at this size.
    Create {
        /// Pods.
        size: u32,
    },
    /// Give a ReplicaSet this size; the one it has already, where only what it was sized for is new.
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

/// Why nothing can be written now.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Wait {
    /// Paused: only a change of the Deployment's own replicas is followed.
    #[error("paused, no Pod is updated")]
    Paused,
    /// The ReplicaSet's controller has not seen the last write, so its counts are of before.
    #[error("ReplicaSet {0} has not been seen by its controller yet")]
    Unseen(String),
    /// One Pod fewer would be one too few.
    #[error(
        "{available} of at least {least} Pods are available: no more are removed until more are; check \
         the Pods of the new revision that are not ready"
    )]
    Available {
        /// Pods that are available.
        available: u32,
        /// Pods that have to be, by replicas and maxUnavailable.
        least: u32,
    },
    /// As many Pods as may be at once.
    #[error("{pods} Pods, of at most {most} with maxSurge: no more are added until one is removed")]
    Surge {
        /// Pods there are.
        pods: u32,
        /// Pods there may be.
        most: u32,
    },
}

/// The next write towards the target, or why there is none.
pub fn next(deployment: &Deployment) -> Next {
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

/// What a ReplicaSet was sized for is kept current, or the Deployment's own controller, once it has its
/// work back, takes the difference for scaling and rolls nothing. The new one's tells its share as
/// long as it is to shrink.
fn record(deployment: &Deployment, rests: bool) -> Option<ReplicaSetWrite> {
    let stale = |set: &&ReplicaSet| set.size > 0 && set.sized_for != deployment.replicas;
    let new = deployment.new.as_ref().filter(|_| rests);
    let old = deployment.old.iter().filter(|_| rests || !deployment.paused);
    let set = new.into_iter().chain(old).find(stale)?;
    Some(ReplicaSetWrite::Size { name: set.name.clone(), size: set.size })
}
