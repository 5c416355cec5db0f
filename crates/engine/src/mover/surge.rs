//! Runs a blue-green batch through the workload's own controller, by raising `maxSurge`.
//!
//! `minReadySeconds` is so high that no Pod counts as available, and `maxUnavailable` is 0. The controller
//! therefore starts `maxSurge` new Pods and removes no old one.
//!
//! A Deployment needs two more things. Its old ReplicaSets get the same `minReadySeconds`, or a rollback would
//! remove the new Pods while they still have traffic. And its controller shares a scaling out in proportion,
//! so the ReplicaSets are sized again afterwards.

use super::replica_sets::{Bounds, ReplicaSet, ReplicaSetWrite};
use crate::quantity::IntOrPercent;

/// How far a blue-green workload is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Opening {
    /// `maxSurge`.
    pub max_surge: IntOrPercent,
    /// Whether its controller may start Pods of the template: a Deployment is not paused, a CloneSet has no
    /// partition.
    pub open: bool,
}

/// The input for moving the surge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Surge {
    /// `spec.replicas`.
    pub replicas: u32,
    /// New Pods of the current batch; `None` if the template is not the one that is released.
    pub target: Option<u32>,
    /// The batch as it is written.
    pub step: IntOrPercent,
    /// The most new Pods that may stay, as after a jump back.
    pub approved: u32,
    /// How far the workload is open now.
    pub opening: Opening,
    /// A Deployment's ReplicaSet of the template.
    pub new: Option<ReplicaSet>,
    /// Its other ReplicaSets. Their available Pods are counted by the user's own `minReadySeconds`.
    pub old: Vec<ReplicaSet>,
    /// Name of the stable one, if that is known.
    pub stable: Option<String>,
    /// Names of the old ReplicaSets with Pods whose `minReadySeconds` is not raised yet.
    pub unraised: Vec<String>,
}

/// A write of this mover.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SurgeWrite {
    /// Set `maxSurge`, and open or close the workload.
    Open(Opening),
    /// Raise the `minReadySeconds` of the ReplicaSet of this name.
    Raise(String),
    /// Scale a ReplicaSet.
    Scale(ReplicaSetWrite),
}

impl Surge {
    /// The next write towards the target; `None` while it is the controller's or the Pods' turn.
    pub fn next(&self) -> Option<SurgeWrite> {
        let Some(target) = self.target.filter(|pods| *pods > 0) else { return self.freeze() };
        if let Some(name) = self.unraised.first() {
            return Some(SurgeWrite::Raise(name.clone()));
        }
        let wanted = self.pods().min(self.approved).max(target);
        let max_surge = self.encode(wanted);
        let open = SurgeWrite::Open(Opening { max_surge, open: true });
        if !self.opening.open {
            let counted = self.old.iter().all(|set| set.seen || set.size == 0);
            return self.remove_superseded().or(counted.then_some(open));
        }
        if wanted == self.pods() { self.resize() } else { Some(open) }
    }

    /// The next write that adds no new Pod.
    pub fn freeze(&self) -> Option<SurgeWrite> {
        match (self.opening.open, self.target) {
            (false, _) => None,
            (true, None) => Some(SurgeWrite::Open(Opening { open: false, ..self.opening })),
            (true, Some(_)) => self.resize(),
        }
    }

    /// The live `maxSurge` in Pods.
    pub fn pods(&self) -> u32 {
        Bounds::of(self.opening.max_surge, IntOrPercent::Int(0), self.replicas).surge
    }

    /// Prefers a percentage, which keeps its share when the workload is scaled.
    fn encode(&self, pods: u32) -> IntOrPercent {
        let fits = |it: &IntOrPercent| {
            matches!(it, IntOrPercent::Percent(..=100)) && it.of(self.replicas) == pods
        };
        [self.step, self.opening.max_surge]
            .into_iter()
            .find(fits)
            .unwrap_or(IntOrPercent::Int(pods))
    }

    fn stable(&self) -> Option<&ReplicaSet> {
        self.old.iter().find(|set| Some(&set.name) == self.stable.as_ref())
    }

    /// The new Pods of an unfinished release go before the Deployment is resumed. Its controller would make
    /// room by removing stable ones, since they are older.
    fn remove_superseded(&self) -> Option<SurgeWrite> {
        let stable = self.stable().filter(|set| set.size >= self.replicas)?;
        let superseded = self.old.iter().find(|set| set.size > 0 && set.name != stable.name)?;
        Some(scale(superseded, 0))
    }

    /// Brings the old Pods back to `replicas`, and then the new ones down to the surge. In the other order the
    /// Deployment controller would fill the gap with new Pods.
    fn resize(&self) -> Option<SurgeWrite> {
        let stable = self.stable()?;
        let short_of = |pods: fn(&ReplicaSet) -> u32| {
            self.old.iter().map(pods).fold(self.replicas, u32::saturating_sub)
        };
        let missing = short_of(|set| set.size);
        if missing > 0 {
            return Some(scale(stable, stable.size + missing));
        }
        let kept = self.pods().max(short_of(ReplicaSet::staying_available));
        self.new.as_ref().filter(|new| new.size > kept).map(|new| scale(new, kept))
    }
}

fn scale(set: &ReplicaSet, size: u32) -> SurgeWrite {
    SurgeWrite::Scale(ReplicaSetWrite::Size { name: set.name.clone(), size })
}
