//! The order of the ready Pods: domain by domain, then the leaders.

use std::cmp::Reverse;

use super::domains;
use crate::account::{Account, Slot};
use crate::inputs::Inputs;

/// The domains and leaders of one workload. It has neither unless Sluice chooses the Pods.
#[derive(Debug)]
pub(crate) struct Sequence<'a> {
    pub(super) inputs: &'a Inputs<'a>,
    pub(super) account: &'a Account<'a>,
    /// The label whose values are the domains.
    pub(super) label: Option<&'a str>,
    /// The selector of the leaders.
    pub(super) selector: Option<&'a str>,
    /// The domain that is finished before any other is begun.
    pub(super) begun: Option<&'a str>,
    /// What each slot counts for, by index; empty without a label.
    domains: Vec<Option<&'a str>>,
}

/// A ready Pod's place in the order; the least goes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rank<'a> {
    leader: bool,
    begun: Reverse<bool>,
    domain: ByName<'a>,
    /// No two leaders share a place.
    leader_index: Option<Reverse<u32>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum ByName<'a> {
    Ascending(&'a str),
    /// A rollback retraces the rollout, which needs no record of it.
    Descending(Reverse<&'a str>),
    Unknown,
}

impl<'a> Sequence<'a> {
    pub(crate) fn new(inputs: &'a Inputs<'a>, account: &'a Account<'a>) -> Self {
        let (rules, record) = (inputs.facts.rules, inputs.recorded.domains);
        let chooses = inputs.chooses_pods();
        let label = rules.update_by.as_deref().filter(|_| chooses);
        // A new revision starts again at the first name.
        let rolling_back = inputs.recorded.rolling_back;
        let goes_on = rolling_back || record.revision == inputs.facts.workload.update_revision;
        let recorded = record.last.as_deref().filter(|_| goes_on && label == Some(&record.label));
        let earlier = inputs.facts.placement.last_updated.as_deref();
        Self {
            inputs,
            account,
            label,
            selector: rules.update_last.as_deref().filter(|_| chooses),
            begun: recorded.or(earlier.filter(|_| rolling_back && label.is_some())),
            domains: label.map(|it| domains::of_slots(inputs, account, it)).unwrap_or_default(),
        }
    }

    /// The domain that a slot counts for, if it is known.
    pub(crate) fn domain(&self, slot: &Slot<'_>) -> Option<&'a str> {
        *self.domains.get(usize::try_from(slot.index).ok()?)?
    }

    pub(crate) fn is_leader(&self, slot: &Slot<'_>) -> bool {
        let leaders = &self.inputs.facts.placement.leaders;
        self.selector.is_some() && slot.pod.is_some_and(|pod| leaders.contains(&pod.uid))
    }

    /// Whether the slot counts for the domain that has been begun.
    pub(super) fn is_begun(&self, slot: &Slot<'_>) -> bool {
        self.begun.is_some() && self.domain(slot) == self.begun
    }

    pub(crate) fn rank(&self, slot: &Slot<'_>) -> Rank<'a> {
        let (domain, leader) = (self.domain(slot), self.is_leader(slot));
        Rank {
            leader,
            begun: Reverse(self.is_begun(slot)),
            domain: match domain {
                Some(name) if self.inputs.recorded.rolling_back => {
                    ByName::Descending(Reverse(name))
                }
                Some(name) => ByName::Ascending(name),
                None => ByName::Unknown,
            },
            leader_index: leader.then_some(Reverse(slot.index)),
        }
    }

    /// The ready Pods that are still to be updated.
    pub(super) fn pending(&self) -> impl Iterator<Item = &'a Slot<'a>> + use<'a> {
        self.account.slots.iter().filter(|slot| slot.movable() && slot.ready())
    }

    /// One of the ready Pods that are next.
    pub(super) fn next(&self) -> Option<&'a Slot<'a>> {
        self.pending().min_by_key(|slot| self.rank(slot))
    }

    /// A ready Pod that should have a domain and has none. One that is not ready may be newer than its labels,
    /// and holds the others by being down.
    pub(super) fn unlabelled(&self) -> Option<&'a Slot<'a>> {
        self.label?;
        self.account.slots.iter().find(|slot| slot.ready() && self.domain(slot).is_none())
    }
}
