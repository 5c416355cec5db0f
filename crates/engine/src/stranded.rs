//! Stranded Pods: those that are down because of a Node, and so say nothing about their revision.
//!
//! They count against the pace like any Pod that is down. But they run no deadline, are not chosen to fill a
//! step, and up to a tolerated number of them a release ends without them.
//!
//! The cause is observed once, as the Pod's [`NodeState`]. `account::nodes` says which slots are passed over, how
//! many move in their place, and how many a step can do without.

use jiff::Timestamp;

use crate::health::{LASTING, lastingly_down_at};
use crate::quantity::IntOrPercent;
use crate::world::{NodeState, Pod};

/// Whether the Pod is down because of a Node.
pub fn is_stranded(pod: &Pod, now: Timestamp) -> bool {
    (pod.node_state == NodeState::NoneFits && pod.deletion.is_none()) || is_lasting(pod, now)
}

/// Whether it is stranded for more than a moment, so that a release may go on without it.
pub fn is_lasting(pod: &Pod, now: Timestamp) -> bool {
    lasting_at(pod).is_some_and(|at| at <= now)
}

/// From when that holds, if nothing changes.
pub(crate) fn lasting_at(pod: &Pod) -> Option<Timestamp> {
    match pod.node_state {
        _ if pod.is_up() => None,
        NodeState::Healthy | NodeState::Cordoned => None,
        NodeState::NotReady | NodeState::Unreachable => Some(Timestamp::MIN),
        NodeState::Unconfirmed => pod.deletion.unwrap_or(pod.created).checked_add(LASTING).ok(),
        NodeState::NoneFits => lastingly_down_at(pod),
    }
}

/// How many stranded Pods a release may end with: `failureThreshold`, or else as many as the workload's
/// `maxUnavailable` or as leave the pace room for one more Pod.
pub(crate) fn tolerated(
    failure_threshold: Option<IntOrPercent>,
    max_unavailable: Option<IntOrPercent>,
    pace: u32,
    replicas: u32,
) -> u32 {
    let spare = if failure_threshold.is_some() { 0 } else { pace.saturating_sub(1) };
    crate::health::tolerated(failure_threshold, max_unavailable, replicas).max(spare)
}
