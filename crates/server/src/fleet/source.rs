//! Where each kind of object is served, and how a watch decodes it.

use cluster::cache::resource::Served;
use cluster::watch::WatchUpdate;
use objects::cached::CachedBudget;
use objects::source::{Source, Watched};
use release::live::{LiveObject, ObjectKind};
use resources::statefulset_rollout::StatefulsetRollout;
use serde::Deserialize;
use serde_json::Value;

use super::rollouts::Seen;

pub(super) fn source(kind: ObjectKind) -> Source {
    match kind {
        ObjectKind::StatefulsetRollout => {
            StatefulsetRollout::SOURCE.optional("statefulsetrollouts.bedrock.operator.slack.com")
        }
        ObjectKind::Rollout => resources::rollout::Rollout::SOURCE,
        ObjectKind::StatefulSet | ObjectKind::Deployment => {
            Source::of(kind.plural(), &["/apis/apps/v1"])
        }
        ObjectKind::PodDisruptionBudget => CachedBudget::SOURCE,
        ObjectKind::RolloutCheck => Source::of(kind.plural(), &["/apis/sluice.dev/v1alpha1"]),
    }
}

/// The path of a kind's objects in a namespace.
pub(crate) fn collection(kind: ObjectKind, namespace: &str) -> String {
    let source = source(kind);
    source.collection(source.served[0], Some(namespace))
}

#[derive(Clone, Deserialize)]
#[serde(from = "Value", bound = "T: LiveObject")]
pub(super) struct WatchedObject<T> {
    pub object: T,
    /// The same object for the index of rollouts.
    pub seen: Seen,
}

impl<T: LiveObject> From<Value> for WatchedObject<T> {
    fn from(object: Value) -> Self {
        Self { seen: Seen::read(&object), object: T::read(&object) }
    }
}

impl<T: LiveObject + Clone + Send + 'static> Watched for WatchedObject<T> {
    fn resource_version(&self) -> &str {
        self.seen.resource_version()
    }
}

/// An update as the index of rollouts takes it.
pub(super) fn seen<T>(update: &WatchUpdate<WatchedObject<T>>) -> WatchUpdate<Seen> {
    match update {
        WatchUpdate::All(all, version) => {
            WatchUpdate::All(all.iter().map(|it| it.seen.clone()).collect(), version.clone())
        }
        WatchUpdate::Applied(it) => WatchUpdate::Applied(it.seen.clone()),
        WatchUpdate::Deleted(it) => WatchUpdate::Deleted(it.seen.clone()),
        WatchUpdate::Broken { why, forbidden } => {
            WatchUpdate::Broken { why: why.clone(), forbidden: *forbidden }
        }
        WatchUpdate::Served(prefix) => WatchUpdate::Served(prefix),
        WatchUpdate::Open => WatchUpdate::Open,
    }
}
