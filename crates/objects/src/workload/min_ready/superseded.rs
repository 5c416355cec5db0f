//! ReplicaSets that are no longer the newest, but still have the raised `minReadySeconds`.
//!
//! The Deployment controller copies that value to the newest ReplicaSet, and to no other. When it scales down,
//! it first removes the Pods that are not available, from the oldest ReplicaSet on. So it would remove the ready
//! Pods of such a ReplicaSet before the broken ones of a younger one.

use serde_json::{Value, json};

use super::{RAISED_MIN_READY, is_raised, own_availability, saved};
use crate::cached::CachedReplicaSet;
use crate::template::fingerprint;

/// Those among a Deployment's ReplicaSets that have Pods. An empty one does no harm.
pub fn raised_sets<'a>(live: &Value, sets: &[&'a CachedReplicaSet]) -> Vec<&'a CachedReplicaSet> {
    let raised = sets.iter().filter(|set| set.min_ready == RAISED_MIN_READY && set.size > 0);
    raised.filter(|set| set.template != fingerprint(&live["spec"]["template"])).copied().collect()
}

/// The patch that gives such a ReplicaSet the user's value.
pub fn lowered_min_ready(live: &Value) -> Value {
    let own = own_availability(live).unwrap_or_else(|| saved::pace(live));
    json!({"spec": {"minReadySeconds": own.min_ready}})
}

/// The patch that gives a ReplicaSet the raised value.
pub fn raised_min_ready() -> Value {
    json!({"spec": {"minReadySeconds": RAISED_MIN_READY}})
}

/// Whether the Deployment controller would answer the update from `old` to `new` by removing ready Pods while
/// broken ones stay. It is faster than the operator, so such an update has to pause the Deployment.
pub(super) fn would_remove_ready_pods(
    sets: &[&CachedReplicaSet],
    old: &Value,
    new: &Value,
) -> bool {
    let [before, after] = [old, new].map(|object| fingerprint(&object["spec"]["template"]));
    // A ReplicaSet that the cache lacks is the youngest, and has no ready Pod.
    let unseen = sets.iter().all(|set| set.template != before);
    let others = || sets.iter().filter(|set| set.size > 0 && set.template != after);
    let hides_broken = |ready: &CachedReplicaSet| {
        others().any(|set| {
            let younger = set.meta.creation_timestamp >= ready.meta.creation_timestamp;
            younger && set.ready < set.size && set.meta.name != ready.meta.name
        })
    };
    is_raised(old) && others().any(|set| set.ready > set.available && (unseen || hides_broken(set)))
}
