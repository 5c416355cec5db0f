//! What a status remembers about domains.
//!
//! It is written with the announcement of an eviction, so a Pod's domain is stored before the Pod is gone.
//! Since it names where Pods were last ready, it does not change when they come back to the same place.

use std::collections::{BTreeMap, BTreeSet};

use super::Sequence;
use super::domains::is_away;
use crate::account::Account;
use crate::action::Victim;
use crate::inputs::{DomainRecord, Inputs};
use crate::traits::PodNaming;
use crate::world::Uid;

/// Up to this many Pods, the domain of each is recorded. A larger set records the last domain and the Pods
/// that are down, at about five bytes a Pod.
const ALL_UP_TO: usize = 100;

impl DomainRecord {
    /// The record for the status that announces `victims`.
    pub(crate) fn after(inputs: &Inputs<'_>, account: &Account<'_>, victims: &[Victim]) -> Self {
        let mut sequence = Sequence::new(inputs, account);
        let Some(label) = sequence.label else { return Self::default() };
        let fresh = Self { label: label.to_owned(), ..Self::default() };
        let before = Some(inputs.recorded.domains).filter(|it| it.label == label).unwrap_or(&fresh);
        let mut record =
            Self { last: before.last.clone(), revision: before.revision.clone(), ..fresh.clone() };

        let victims: BTreeSet<&Uid> = victims.iter().map(|victim| &victim.uid).collect();
        let evicted = sequence.pending().find(|slot| {
            !sequence.is_leader(slot) && slot.pod.is_some_and(|pod| victims.contains(&pod.uid))
        });
        if let Some(domain) = evicted.and_then(|slot| sequence.domain(slot)) {
            sequence.begun = Some(domain);
            record.last = Some(domain.to_owned());
            record.revision.clone_from(&inputs.facts.workload.update_revision);
        }

        // A Pod that is lost after the end does not start the record again.
        let ended = before.current.is_none() && before.ordinals.is_empty();
        if account.old() == 0 && (account.awaited() == 0 || ended) {
            return record;
        }
        record.current = current(&sequence, before.current.as_deref()).map(str::to_owned);
        record.ordinals = ordinals(&sequence, record.last.as_deref());
        record
    }
}

/// The domain that is being updated. `shown` is what the status has said so far.
fn current<'a>(sequence: &Sequence<'a>, shown: Option<&'a str>) -> Option<&'a str> {
    if sequence.unlabelled().is_some() {
        return shown;
    }
    let unfinished = sequence.account.slots.iter().any(|slot| {
        let coming_up = slot.awaited() && shown == sequence.begun;
        sequence.is_begun(slot) && (coming_up || (slot.movable() && !sequence.is_leader(slot)))
    });
    if unfinished {
        return sequence.begun;
    }
    let next = sequence.next().filter(|slot| !sequence.is_leader(slot))?;
    sequence.domain(next).filter(|_| sequence.account.left() > 0)
}

/// The ordinals to remember. One that is left out and then lost unseen only makes the rollout wait for it.
fn ordinals(sequence: &Sequence<'_>, last: Option<&str>) -> BTreeMap<String, BTreeSet<u32>> {
    if sequence.inputs.facts.traits.places != PodNaming::Ordinals {
        return BTreeMap::new();
    }
    let slots = &sequence.account.slots;
    let mut ordinals: BTreeMap<&str, BTreeSet<u32>> = BTreeMap::new();
    for slot in slots {
        let Some(domain) = sequence.domain(slot) else { continue };
        if slots.len() <= ALL_UP_TO || Some(domain) == last || is_away(slot) {
            ordinals.entry(domain).or_default().insert(slot.ordinal);
        }
    }
    ordinals.into_iter().map(|(domain, ordinals)| (domain.to_owned(), ordinals)).collect()
}
