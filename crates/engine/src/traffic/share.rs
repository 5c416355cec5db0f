//! Where requests go, from the observed routes, selectors and ready Pods.

use std::collections::BTreeMap;

use super::{CanaryPods, Network, Routing, Split};

/// A revision's part in a release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// It is being released.
    Updated,
    /// It is the one to go back to.
    Stable,
    /// It is superseded, or being rolled back.
    Abandoned,
}

/// `status.trafficShare`: percents of the requests for the Service that fit no step's match.
///
/// Each is rounded by itself, but never to 0 or 100.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EffectiveShare {
    /// To the revision that is being released.
    pub updated: u8,
    /// To the stable revision.
    pub stable: u8,
    /// To any other revision of the workload.
    pub abandoned: u8,
    /// To the Pods of other workloads.
    pub other_workloads: u8,
    /// To a Service without ready Pods.
    pub failing: u8,
    /// The step, from 1, whose matches are in the routes.
    pub matches_of: Option<u32>,
    /// It is not known that the proxy follows the objects.
    pub unverified: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Destination {
    Revision(Side),
    OtherWorkload,
    Nowhere,
}

/// What one Service spreads its requests over, evenly. It is never empty.
struct Endpoints(Vec<(Destination, u32)>);

impl Endpoints {
    fn new(mut pods: Vec<(Destination, u32)>) -> Self {
        if pods.iter().all(|(_, count)| *count == 0) {
            pods.push((Destination::Nowhere, 1));
        }
        Self(pods)
    }

    /// The part of the Service's requests that reaches `to`, as a fraction.
    fn part(&self, to: Destination) -> (u128, u128) {
        let count = |(_, count): &(Destination, u32)| u128::from(*count);
        (self.0.iter().filter(|it| it.0 == to).map(count).sum(), self.0.iter().map(count).sum())
    }
}

impl EffectiveShare {
    /// What to report of two entries: the worse of each field, so that neither hides what the other sends.
    pub(crate) fn merge(self, other: Self) -> Self {
        Self {
            updated: self.updated.max(other.updated),
            stable: self.stable.min(other.stable),
            abandoned: self.abandoned.max(other.abandoned),
            other_workloads: self.other_workloads.max(other.other_workloads),
            failing: self.failing.max(other.failing),
            matches_of: self.matches_of.max(other.matches_of),
            unverified: self.unverified || other.unverified,
        }
    }

    /// The share that follows from one entry's objects. `side_of` takes a value of the revision label.
    pub fn of(network: &Network, side_of: impl Fn(&str) -> Side) -> Self {
        let of_revision = |pods: &BTreeMap<String, u32>, label: &str| {
            (Destination::Revision(side_of(label)), pods.get(label).copied().unwrap_or(0))
        };
        let unpinned = || {
            let own = network.stable_pods.keys().map(|it| of_revision(&network.stable_pods, it));
            own.chain([(Destination::OtherWorkload, network.other_pods)]).collect()
        };
        let Routing { pin, canary, split } = &network.found;
        let stable = Endpoints::new(match pin {
            Some(label) => vec![of_revision(&network.stable_pods, label)],
            None => unpinned(),
        });
        let canary = Endpoints::new(match canary {
            Some(CanaryPods::Revision(label)) => vec![of_revision(&network.canary_pods, label)],
            Some(CanaryPods::All) => unpinned(),
            None => Vec::new(),
        });
        let weight = u128::from(split.map_or(0, |it| it.percent().min(100)));
        let percent = |to| {
            let ((by_stable, of_stable), (by_canary, of_canary)) =
                (stable.part(to), canary.part(to));
            let sum = (100 - weight) * by_stable * of_canary + weight * by_canary * of_stable;
            rounded(sum, of_stable * of_canary)
        };
        Self {
            updated: percent(Destination::Revision(Side::Updated)),
            stable: percent(Destination::Revision(Side::Stable)),
            abandoned: percent(Destination::Revision(Side::Abandoned)),
            other_workloads: percent(Destination::OtherWorkload),
            failing: percent(Destination::Nowhere),
            matches_of: split.and_then(|it| it.rules_of),
            unverified: network.unverified || network.unconfirmed.is_some(),
        }
    }

    /// Whether requests go anywhere that `split` does not allow.
    pub(crate) fn exceeds(self, split: Split) -> bool {
        self.updated > split.percent() || self.abandoned > 0 || self.failing > 0
    }

    /// Whether the updated Pods lack requests that `split` gives them.
    pub(crate) fn falls_short(self, split: Split) -> bool {
        // A share of 0% may have no route to carry its rules.
        self.updated < split.percent()
            || (self.matches_of != split.rules_of && split.weight != Some(0))
    }
}

/// One Pod in a thousand must not read as none.
fn rounded(dividend: u128, divisor: u128) -> u8 {
    let nearest = u8::try_from((2 * dividend + divisor) / (2 * divisor)).unwrap_or(100);
    if dividend.is_multiple_of(divisor) { nearest } else { nearest.clamp(1, 99) }
}
