//! Where each kind of object is served, and how a watch decodes it.

use api::bedrock::StatefulsetRollout;
use cluster::cached::{CachedBudget, Served};
use cluster::watch::{Source, Watched};
use release::live::{LiveObject, ObjectKind};
use serde::Deserialize;
use serde_json::Value;

pub(super) fn source(kind: ObjectKind) -> Source {
    match kind {
        ObjectKind::StatefulsetRollout => {
            StatefulsetRollout::SOURCE.optional("statefulsetrollouts.bedrock.operator.slack.com")
        }
        ObjectKind::Rollout => api::batches::Rollout::SOURCE,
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
    resource_version: String,
}

impl<T: LiveObject> From<Value> for WatchedObject<T> {
    fn from(object: Value) -> Self {
        let version = object["metadata"]["resourceVersion"].as_str().unwrap_or_default();
        Self { resource_version: version.to_owned(), object: T::read(&object) }
    }
}

impl<T: LiveObject + Clone + Send + 'static> Watched for WatchedObject<T> {
    fn resource_version(&self) -> &str {
        &self.resource_version
    }
}
