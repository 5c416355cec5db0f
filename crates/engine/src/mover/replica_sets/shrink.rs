//! Scales down: unhealthy old Pods first, then old Pods from the newest revision down. The new revision only
//! loses its surplus.

use super::ReplicaSetWrite;
use super::facts::{DeploymentSizes, ReplicaSet};
use crate::explain::ReplicaSetWait;

/// The next ReplicaSet to shrink; `None` if none needs to, or an error if one needs to but is blocked.
pub(super) fn next(
    deployment: &DeploymentSizes,
) -> Result<Option<ReplicaSetWrite>, ReplicaSetWait> {
    let old = deployment.kept_old().saturating_sub(deployment.wanted_old());
    let new = deployment.new_size().saturating_sub(deployment.wanted_new());
    if old == 0 && new == 0 && deployment.superseded().next().is_none() {
        return Ok(None);
    }
    if deployment.paused && !deployment.scaled() {
        return Err(ReplicaSetWait::Paused);
    }
    // Old Pods need not wait for the counts of a new ReplicaSet that has nothing available to lose.
    let counted = deployment.new.iter().filter(|set| new > 0 || set.available > 0);
    if let Some(set) = counted.chain(&deployment.old).find(|set| set.size > 0 && !set.seen) {
        return Err(ReplicaSetWait::Unseen(set.name.clone()));
    }
    let (available, least) = (deployment.available(), deployment.least());
    let spare = deployment.spare();
    let superseded = |spare: u32| {
        let fewer = |set: &ReplicaSet| shrink(set, revertible(deployment, set, spare));
        deployment.superseded().find_map(fewer)
    };
    superseded(0)
        .or_else(|| unhealthy(deployment, old))
        .or_else(|| superseded(spare))
        .or_else(|| surplus(deployment, new, spare))
        .or_else(|| healthy(deployment, old.min(spare)))
        .map(Some)
        .ok_or(ReplicaSetWait::Available { available, least })
}

fn shrink(set: &ReplicaSet, by: u32) -> Option<ReplicaSetWrite> {
    (by > 0).then(|| ReplicaSetWrite::Size { name: set.name.clone(), size: set.size - by })
}

/// Unhealthy old Pods cost nothing to remove. Yet as many stay as would be needed if they all came
/// back, while new ones are only starting.
fn unhealthy(deployment: &DeploymentSizes, most: u32) -> Option<ReplicaSetWrite> {
    let starting = deployment.new.as_ref().map_or(0, ReplicaSet::unavailable);
    let kept = deployment.least().saturating_add(starting);
    let most = most.min(deployment.pods().saturating_sub(kept));
    let old = deployment.old.iter().filter(|set| set.unavailable() > 0);
    let set = old.min_by_key(|set| (set.revision, &set.name))?;
    shrink(set, set.unavailable().min(most))
}

/// Pods of the new revision beyond the batch, unavailable ones first.
fn surplus(deployment: &DeploymentSizes, most: u32, spare: u32) -> Option<ReplicaSetWrite> {
    let set = deployment.new.as_ref()?;
    let by = most.min(revertible(deployment, set, spare));
    if by > 0 && by < most && set.size - by == deployment.replicas {
        return Some(ReplicaSetWrite::Unsaturate { name: set.name.clone() });
    }
    shrink(set, by)
}

/// How many Pods `set` can lose now: its unavailable ones, and `spare` more. While the stable ReplicaSet
/// waits for its first Pod, only as many as make room for that one.
fn revertible(deployment: &DeploymentSizes, set: &ReplicaSet, spare: u32) -> u32 {
    let waits = deployment.revert_to().is_some_and(|stable| stable.size == 0)
        && deployment.wanted_old() > deployment.kept_old();
    let most = if waits { deployment.pods().saturating_sub(deployment.replicas) } else { u32::MAX };
    set.unavailable().saturating_add(spare).min(set.size).min(most)
}

/// In a release on top of one that was never finished, the Pods of that one go before the stable ones.
fn healthy(deployment: &DeploymentSizes, most: u32) -> Option<ReplicaSetWrite> {
    let old = deployment.old.iter().filter(|set| set.size > 0);
    let stable = |set: &ReplicaSet| deployment.stable.as_ref() == Some(&set.name);
    let set = old.max_by_key(|set| (!stable(set), set.revision, &set.name))?;
    shrink(set, set.size.min(most))
}
