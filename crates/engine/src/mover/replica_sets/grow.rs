//! Scales up: the new revision to the goal, and the stable revision if Pods are missing.

use super::ReplicaSetWrite;
use super::facts::{DeploymentSizes, ReplicaSet};
use crate::explain::ReplicaSetWait;

/// The new ReplicaSet, inside the surge.
pub(super) fn new(deployment: &DeploymentSizes) -> Option<ReplicaSetWrite> {
    let goal = goal(deployment);
    let size = deployment.new_size();
    let room = deployment.most().saturating_sub(deployment.pods());
    // Never create it empty, even without a surge: if only one ReplicaSet has Pods, the Deployment controller
    // scales it to all replicas and undoes our scale-down. If Pods exceed replicas, remove some first.
    let begins = goal > 0 && (room > 0 || deployment.pods() <= deployment.replicas);
    match &deployment.new {
        None if begins => Some(ReplicaSetWrite::Create { size: room.clamp(1, goal) }),
        Some(set) if size == 0 && begins => {
            Some(ReplicaSetWrite::Size { name: set.name.clone(), size: room.clamp(1, goal) })
        }
        Some(set) if size < goal && room > 0 => Some(ReplicaSetWrite::Size {
            name: set.name.clone(),
            size: goal.min(size.saturating_add(room)),
        }),
        _ => None,
    }
}

/// Where no other template was ever run, there is nothing to hold the rest at.
fn goal(deployment: &DeploymentSizes) -> u32 {
    let alone = deployment.old.is_empty() && !deployment.paused;
    if alone { deployment.replicas } else { deployment.goal() }
}

/// Gives an empty stable ReplicaSet its first Pod before any other shrinks, even without a surge.
///
/// The Deployment controller scales a ReplicaSet to all replicas when no other has Pods, paused or not.
pub(super) fn first_stable(deployment: &DeploymentSizes) -> Option<ReplicaSetWrite> {
    let wanted = deployment.wanted_old() > deployment.kept_old();
    let stable = deployment.revert_to().filter(|set| wanted && set.size == 0)?;
    let all = deployment.replicas;
    if let Some(new) = deployment.new.as_ref().filter(|set| set.size == all && set.sized_for == all)
    {
        return Some(ReplicaSetWrite::Unsaturate { name: new.name.clone() });
    }
    let fits = deployment.pods() < deployment.most().max(all.saturating_add(1));
    fits.then(|| ReplicaSetWrite::Size { name: stable.name.clone(), size: 1 })
}

/// The stable ReplicaSet, where Pods are missing that are none of the new one's.
pub(super) fn old(deployment: &DeploymentSizes) -> Option<ReplicaSetWrite> {
    let missing = deployment.wanted_old().saturating_sub(deployment.kept_old());
    let room = deployment.most().saturating_sub(deployment.pods());
    let more = missing.min(room);
    let set = stable(deployment).filter(|_| more > 0)?;
    Some(ReplicaSetWrite::Size { name: set.name.clone(), size: set.size + more })
}

/// The one that is known to be stable; else the earliest that has Pods, for what was released after it
/// was perhaps never finished; else the latest.
fn stable(deployment: &DeploymentSizes) -> Option<&ReplicaSet> {
    let named = |set: &&ReplicaSet| deployment.stable.as_ref() == Some(&set.name);
    let old = &deployment.old;
    let key = |set: &&ReplicaSet| (set.revision, set.name.clone());
    old.iter()
        .find(named)
        .or_else(|| old.iter().filter(|set| set.size > 0).min_by_key(key))
        .or_else(|| old.iter().max_by_key(key))
}

/// Why the new ReplicaSet is smaller than it is to be.
pub(super) fn held(deployment: &DeploymentSizes) -> Option<ReplicaSetWait> {
    let target = deployment.target.min(deployment.replicas);
    let behind = deployment.new_size() < target;
    if deployment.paused {
        let missing = deployment.pods() < deployment.replicas;
        return (behind || missing).then_some(ReplicaSetWait::Paused);
    }
    behind.then(|| ReplicaSetWait::Surge { pods: deployment.pods(), most: deployment.most() })
}
