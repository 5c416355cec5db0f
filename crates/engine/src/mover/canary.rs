//! The mover of the canary style: a second Deployment runs the new Pods, beside all the old ones.

use super::replica_sets::ReplicaSetWrite;

/// A canary Deployment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CanaryDeployment {
    /// Name.
    pub name: String,
    /// `spec.replicas`.
    pub size: u32,
    /// Whether its controllers have seen that size, and none of its ReplicaSets has or wants a Pod.
    pub empty: bool,
    /// Its available Pods.
    pub available: u32,
    /// Somebody has deleted it, and our finalizer keeps it.
    pub terminating: bool,
    /// Name of a ReplicaSet of it that the workload's selector still matches.
    pub exposed: Option<String>,
}

/// A write to a canary Deployment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CanaryWrite {
    /// Create the one for the workload's template.
    Create {
        /// Its replicas.
        size: u32,
    },
    /// Set its replicas.
    Scale {
        /// Its name.
        name: String,
        /// Its replicas.
        size: u32,
    },
    /// Take its ReplicaSet out of the workload's selector.
    Hide {
        /// Name of the ReplicaSet.
        set: String,
    },
    /// Remove the Pods of a ReplicaSet that it has left behind.
    Empty {
        /// Name of the ReplicaSet.
        set: String,
    },
    /// Remove our finalizer and delete it.
    Delete {
        /// Its name.
        name: String,
    },
}

impl CanaryDeployment {
    /// The next write that removes it; `None` while its Pods are going.
    ///
    /// It is emptied first. Garbage collection would remove the Pods too, but only after the release has ended
    /// and the stable Service selects them again.
    pub fn discard(&self) -> Option<CanaryWrite> {
        let name = self.name.clone();
        if self.terminating || (self.size == 0 && self.empty) {
            return Some(CanaryWrite::Delete { name });
        }
        (self.size > 0).then_some(CanaryWrite::Scale { name, size: 0 })
    }
}

/// The input for sizing a canary Deployment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CanarySizes<'a> {
    /// The Pods that the batch asks for; `None` if the template needs no canary.
    pub target: Option<u32>,
    /// The most Pods that may stay. `None` removes none.
    pub approved: Option<u32>,
    /// The one that runs the workload's template.
    pub current: Option<&'a CanaryDeployment>,
    /// Those that an earlier release has left, or that somebody has deleted.
    pub others: Vec<&'a CanaryDeployment>,
    /// Name of an earlier canary's ReplicaSet that the workload has adopted.
    pub adopted: Option<String>,
}

impl CanarySizes<'_> {
    /// The next write towards the target.
    pub fn next(&self) -> Option<CanaryWrite> {
        if let Some(write) = self.others.iter().find_map(|other| other.discard()) {
            return Some(write);
        }
        let size = self.target?;
        match self.current {
            None => Some(CanaryWrite::Create { size }),
            Some(canary) if canary.size < size => {
                Some(CanaryWrite::Scale { name: canary.name.clone(), size })
            }
            Some(_) => self.maintain(),
        }
    }

    /// Empties an adopted ReplicaSet once the canary can take over. The workload shares its replicas with it.
    pub fn empty_adopted(&self) -> Option<ReplicaSetWrite> {
        self.current.filter(|canary| canary.available > 0)?;
        Some(ReplicaSetWrite::Size { name: self.adopted.clone()?, size: 0 })
    }

    /// The next write that is due even while the release stands still.
    pub fn maintain(&self) -> Option<CanaryWrite> {
        self.shrink().or_else(|| Some(CanaryWrite::Hide { set: self.current?.exposed.clone()? }))
    }

    /// Follows a scale-down. A jump back removes no Pod, because they stay approved.
    pub fn shrink(&self) -> Option<CanaryWrite> {
        let (canary, size) = self.current.zip(self.approved)?;
        (canary.size > size).then(|| CanaryWrite::Scale { name: canary.name.clone(), size })
    }
}
