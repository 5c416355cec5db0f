//! Counts the ready Pods behind the two Services.

use super::{CanaryPods, Routes};
use crate::label;

/// The ready Pods that the stable Service selects without a pin.
#[derive(Debug, Default)]
pub(crate) struct StablePods {
    /// The revision label of the stable ones; `None` if none is ready.
    pub(super) label: Option<String>,
    /// Those of the stable revision.
    pub(crate) stable: u32,
    /// Those that a pin keeps out.
    pub(crate) others: u32,
}

impl Routes<'_> {
    /// The Pods of the stable Service, if `revision` is the stable one.
    pub(crate) fn stable_pods(&self, revision: &str) -> StablePods {
        let Some(network) = self.network else { return StablePods::default() };
        let ready = network.stable_pods.iter().filter(|(_, count)| **count > 0);
        let found = ready.clone().find(|(it, _)| label::is_of_revision(it, revision));
        let stable = found.map_or(0, |(_, count)| *count);
        let all: u32 = ready.map(|(_, count)| count).sum();
        StablePods { label: found.map(|(it, _)| it.clone()), stable, others: all - stable }
    }

    /// The ready Pods behind a canary Service that selects `pods`.
    pub(crate) fn canary_pods(&self, pods: &CanaryPods) -> u32 {
        let Some(network) = self.network else { return 0 };
        match pods {
            CanaryPods::Revision(label) => network.canary_pods.get(label).copied().unwrap_or(0),
            CanaryPods::All => network.canary_pods.values().sum(),
        }
    }
}

/// Whether this many Pods can take all requests: three quarters of the replicas, which is what a rolling update
/// leaves of a Deployment by default.
pub(crate) fn can_carry_all(pods: u32, replicas: u32) -> bool {
    4 * u64::from(pods) >= 3 * u64::from(replicas)
}
