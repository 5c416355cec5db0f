//! Counts the ready Pods behind the two Services.

use super::{CanaryPods, Network, Routes};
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

impl StablePods {
    pub(super) fn of(entry: &Network, revision: &str) -> Self {
        let ready = entry.stable_pods.iter().filter(|(_, count)| **count > 0);
        let found = ready.clone().find(|(it, _)| label::is_of_revision(it, revision));
        let stable = found.map_or(0, |(_, count)| *count);
        let all: u32 = ready.map(|(_, count)| count).sum();
        Self { label: found.map(|(it, _)| it.clone()), stable, others: all - stable }
    }
}

impl Routes<'_> {
    /// The Pods of the stable Service, if `revision` is the stable one. Of several Services the worst counts, but
    /// not one that is missing or empty: a pin takes nothing from it.
    pub(crate) fn stable_pods(&self, revision: &str) -> StablePods {
        let each = self.visible().map(|it| StablePods::of(it, revision));
        let worst = each.filter(|it| it.stable + it.others > 0).reduce(|one, other| StablePods {
            label: one.label.and(other.label),
            stable: one.stable.min(other.stable),
            others: one.others.max(other.others),
        });
        worst.unwrap_or_default()
    }

    /// The ready Pods behind a canary Service that selects `pods`; of several Services, the fewest.
    pub(crate) fn canary_pods(&self, pods: &CanaryPods) -> u32 {
        let count = |entry: &Network| match pods {
            CanaryPods::Revision(label) => entry.canary_pods.get(label).copied().unwrap_or(0),
            CanaryPods::All => entry.canary_pods.values().sum(),
        };
        self.visible().map(count).min().unwrap_or(0)
    }

    /// The entries whose Pods are counted.
    pub(super) fn visible(&self) -> impl Iterator<Item = &Network> {
        self.network.into_iter().flat_map(Network::each).filter(|it| !it.blind)
    }
}

/// Whether this many Pods can take all requests: three quarters of the replicas, which is what a rolling update
/// leaves of a Deployment by default.
pub(crate) fn can_carry_all(pods: u32, replicas: u32) -> bool {
    4 * u64::from(pods) >= 3 * u64::from(replicas)
}
