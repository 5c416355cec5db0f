//! Builds the engine's `World` from the caches, without making requests. One file per front.

pub mod admission;
mod restorable;

pub mod batch_release;
pub mod checks;
pub mod orphans;
mod network;
mod pods;
pub mod repeat;
pub mod rollout;
pub mod statefulset_rollout;
pub mod traffic_routing;
