//! A workload's disruption budgets and service discovery state.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};

use crate::quantity::IntOrPercent;

/// A PodDisruptionBudget that selects the workload's Pods.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Budget {
    /// Name.
    pub name: String,
    /// Its limit.
    pub limit: BudgetLimit,
    /// Whether the status reflects the current spec.
    pub observed: bool,
    /// `status.disruptionsAllowed`.
    pub allowed: u32,
    /// `status.currentHealthy`.
    pub current_healthy: u32,
    /// `status.desiredHealthy`.
    pub desired_healthy: u32,
    /// `status.expectedPods`.
    pub expected: u32,
    /// Whether `unhealthyPodEvictionPolicy` is `AlwaysAllow`.
    pub always_allow_unhealthy: bool,
    /// Why its controller cannot compute it (`DisruptionAllowed` is false, reason `SyncFailed`).
    pub sync_failed: Option<String>,
}

/// The limit in a PodDisruptionBudget's spec.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BudgetLimit {
    /// `maxUnavailable`.
    MaxUnavailable(IntOrPercent),
    /// `minAvailable`.
    MinAvailable(IntOrPercent),
    /// Neither. Kubernetes accepts such a budget, and then never allows a disruption.
    Unset,
}

impl BudgetLimit {
    /// How many of `expected` Pods must stay healthy. Kubernetes rounds both percentages up.
    pub fn needed(self, expected: u32) -> u32 {
        match self {
            Self::MaxUnavailable(limit) => expected - limit.of(expected),
            Self::MinAvailable(limit) => limit.of(expected),
            Self::Unset => expected,
        }
    }
}

impl std::fmt::Display for BudgetLimit {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::MaxUnavailable(limit) => write!(f, "maxUnavailable: {limit}"),
            Self::MinAvailable(limit) => write!(f, "minAvailable: {limit}"),
            Self::Unset => f.write_str("neither minAvailable nor maxUnavailable"),
        }
    }
}

/// Pod health according to service discovery.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Discovery {
    /// The rollout names no service.
    NotAsked,
    /// The rollout names services, but the operator has no service discovery. This is reported and blocks
    /// nothing.
    NotConfigured,
    /// There is no reading, because the rollout is idle or its first query is still running.
    Unread,
    /// A reading.
    Read {
        /// When it was taken.
        at: Timestamp,
        /// The named services that exist.
        services: Vec<String>,
        /// Pods that every existing service lists as passing, by name.
        passing: BTreeSet<String>,
    },
    /// Service discovery is unreachable.
    Unreachable {
        /// When the outage began.
        since: Timestamp,
        /// The error message.
        message: String,
    },
}

impl Discovery {
    /// Whether the rollout depends on services whose current health is unknown.
    pub(crate) fn is_unknown(&self) -> bool {
        matches!(self, Self::Unread | Self::Unreachable { .. })
    }

    /// The replacement for a reading older than `max_age`: a source that hangs must not keep the gate open.
    pub(crate) fn expired(&self, max_age: SignedDuration, now: Timestamp) -> Option<Self> {
        let Self::Read { at, .. } = *self else { return None };
        (now.duration_since(at) > max_age)
            .then(|| Self::Unreachable { since: at, message: "no answer".to_owned() })
    }
}
