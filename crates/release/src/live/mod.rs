//! What the clusters show, as plain values. The server's watches keep them current.

mod cache;
mod object;

pub use cache::{ClusterCache, FleetCache, PodIndex, WorkloadObjects};
pub use object::{IDENTITY, LiveCondition, LiveObject, ObjectKind, RELEASE_URL, step_percents};
