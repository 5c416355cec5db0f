//! The kinds of objects that a release reads and writes.

use std::fmt;

use bedrock::ServiceKind;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ObjectKind {
    StatefulsetRollout,
    Rollout,
    StatefulSet,
    Deployment,
    PodDisruptionBudget,
    RolloutCheck,
}

impl ObjectKind {
    /// The resource that releases a service of this kind.
    pub fn rollout(service: ServiceKind) -> Self {
        match service {
            ServiceKind::StatefulSet => Self::StatefulsetRollout,
            ServiceKind::Deployment => Self::Rollout,
        }
    }

    /// The workload of a service of this kind.
    pub fn workload(service: ServiceKind) -> Self {
        match service {
            ServiceKind::StatefulSet => Self::StatefulSet,
            ServiceKind::Deployment => Self::Deployment,
        }
    }

    /// The name of the resource in URLs and commands.
    pub fn plural(self) -> &'static str {
        match self {
            Self::StatefulsetRollout => "statefulsetrollouts",
            Self::Rollout => "rollouts",
            Self::StatefulSet => "statefulsets",
            Self::Deployment => "deployments",
            Self::PodDisruptionBudget => "poddisruptionbudgets",
            Self::RolloutCheck => resources::checks::PLURAL,
        }
    }
}

impl fmt::Display for ObjectKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
