//! What the clusters show, as plain values. The server's watches keep them current.
//!
//! Each kind has a type that is read from the API server's JSON. There are tens of thousands of
//! objects, so a type keeps only what decisions need, and the spec as text.

mod cache;
mod cluster;
mod kind;
mod lease;
mod metadata;
mod readiness;
mod rollout;
mod site;
mod surge;
mod template;
mod workload;

pub use cache::{NamespaceCache, ObjectIndex, PodIndex, TemplateSource, WorkloadObjects};
pub(crate) use cluster::siblings;
pub use cluster::{ClusterCache, FleetCache, aliases, kubectl};
pub use kind::ObjectKind;
pub use lease::{LeaseAnswer, OperatorLeases};
pub(crate) use lease::{LeaseReading, LiveLease};
pub use metadata::{CANCELLED_ANNOTATION, FENCE_ANNOTATION, LiveCondition, LiveMetadata};
pub use readiness::Readiness;
pub use rollout::{AnyRollout, LiveRollout, LiveStatefulsetRollout, RolloutCommon};
pub use site::{Site, cache_of};
pub use surge::LiveSurge;
pub(crate) use template::is_default;
pub use template::{TEMPLATE_ANNOTATION, template_hash};
pub use workload::{LiveBudget, LiveWorkload, PodSet};

use serde_json::Value;

use crate::model::Moment;

/// An object of one kind, as the caches keep it.
pub trait LiveObject {
    fn read(object: &Value) -> Self;
    fn metadata(&self) -> &LiveMetadata;

    /// Notes what only shows over time. `earlier` is the cached object that this one replaces.
    fn follow(&mut self, _earlier: Option<&Self>, _now: Moment) {}
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> Option<Box<str>> {
    value.as_str().filter(|text| !text.is_empty()).map(Box::from)
}

fn number<T: TryFrom<u64>>(value: &Value) -> Option<T> {
    value.as_u64()?.try_into().ok()
}
