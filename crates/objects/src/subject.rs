//! Keys for the objects that the controller reconciles, and for their workloads.

use std::fmt;

use crate::key::Key;
use crate::kind::Kind;

/// The resource kinds that the controller reconciles.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Front {
    /// `StatefulsetRollout`.
    StatefulsetRollout,
    /// `Rollout`.
    Rollout,
    /// `BatchRelease`.
    BatchRelease,
    /// `TrafficRouting`. It has no workload, so no command finds one and no summary describes one.
    TrafficRouting,
}

impl Front {
    /// All that have a workload, in order.
    pub const ALL: [Self; 3] = [Self::StatefulsetRollout, Self::Rollout, Self::BatchRelease];

    /// The kind of its resource.
    pub fn kind(self) -> &'static str {
        match self {
            Self::StatefulsetRollout => "StatefulsetRollout",
            Self::Rollout => "Rollout",
            Self::BatchRelease => "BatchRelease",
            Self::TrafficRouting => "TrafficRouting",
        }
    }

    /// `apiVersion` of its resource, as it is stored.
    pub fn api_version(self) -> &'static str {
        match self {
            Self::StatefulsetRollout => "bedrock.operator.slack.com/v1",
            Self::Rollout | Self::BatchRelease => "rollouts.kruise.io/v1beta1",
            Self::TrafficRouting => "rollouts.kruise.io/v1alpha1",
        }
    }

    /// The plural name used in API paths.
    pub fn plural(self) -> &'static str {
        match self {
            Self::StatefulsetRollout => "statefulsetrollouts",
            Self::Rollout => "rollouts",
            Self::BatchRelease => "batchreleases",
            Self::TrafficRouting => "trafficroutings",
        }
    }
}

/// An object to reconcile. Ordered by front and then by key, which keeps runs deterministic.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Subject {
    /// Its resource kind.
    pub front: Front,
    /// Namespace and name.
    pub key: Key,
}

impl Subject {
    /// Creates a subject.
    pub fn new(front: Front, key: Key) -> Self {
        Self { front, key }
    }

    /// Path of the object in the API.
    pub fn path(&self) -> String {
        let Key { namespace, name } = &self.key;
        let (version, plural) = (self.front.api_version(), self.front.plural());
        format!("/apis/{version}/namespaces/{namespace}/{plural}/{name}")
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.front.kind(), self.key)
    }
}

/// Identifies a workload. Ordered by kind and then by key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WorkloadKey {
    /// Its kind.
    pub kind: Kind,
    /// Namespace and name.
    pub key: Key,
}

impl WorkloadKey {
    /// Creates a workload key.
    pub fn new(kind: Kind, key: Key) -> Self {
        Self { kind, key }
    }
}

impl fmt::Display for WorkloadKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind.word(), self.key)
    }
}
