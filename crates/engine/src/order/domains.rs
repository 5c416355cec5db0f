//! Which domain each slot counts for: the one where its Pod ran, until a replacement is ready.
//!
//! Where that is not known the answer is `None`, which counts as another domain than any.

use std::collections::BTreeMap;

use crate::account::{Account, Slot};
use crate::inputs::Inputs;
use crate::traits::PodNaming;

/// The domain of each slot, by index. `label` is the key that names them.
pub(super) fn of_slots<'a>(
    inputs: &Inputs<'a>,
    account: &Account<'a>,
    label: &str,
) -> Vec<Option<&'a str>> {
    match inputs.facts.traits.places {
        PodNaming::Ordinals => by_ordinal(inputs, account, label),
        PodNaming::Names => by_name(inputs, account),
    }
}

/// Where the slot's Pod is now.
pub(super) fn present<'a>(inputs: &Inputs<'a>, slot: &Slot<'_>) -> Option<&'a str> {
    inputs.facts.placement.domains.get(&slot.pod?.uid).map(String::as_str)
}

/// Whether the slot's Pod is down, or may be by now.
pub(super) fn is_away(slot: &Slot<'_>) -> bool {
    slot.down() || slot.announced
}

/// A replacement has the ordinal of its predecessor, under which the status has recorded the domain.
fn by_ordinal<'a>(inputs: &Inputs<'a>, account: &Account<'a>, label: &str) -> Vec<Option<&'a str>> {
    let record = inputs.recorded.domains;
    let recorded: BTreeMap<u32, &str> = record
        .ordinals
        .iter()
        .filter(|_| record.label == label)
        .flat_map(|(domain, ordinals)| ordinals.iter().map(move |it| (*it, domain.as_str())))
        .collect();
    let domain = |slot: &Slot<'_>| {
        let before = recorded.get(&slot.ordinal).copied().filter(|_| is_away(slot));
        match slot.pod {
            Some(pod) if pod.ready_since.is_some() => present(inputs, slot).or(before),
            _ => before.or(present(inputs, slot).filter(|_| is_original(inputs, slot))),
        }
    };
    account.slots.iter().map(domain).collect()
}

/// Nothing links a replacement with a generated name to its predecessor, except the Node of a DaemonSet.
fn by_name<'a>(inputs: &Inputs<'a>, account: &Account<'a>) -> Vec<Option<&'a str>> {
    // A terminating Pod without a slot has been replaced, but the account has only guessed which one.
    let placed = account.slots.iter().filter(|slot| slot.pod.is_some()).count();
    let guessed = placed < inputs.facts.pods.len();
    let domain = |slot: &Slot<'_>| {
        let pod = slot.pod.filter(|pod| !guessed || pod.deletion.is_none())?;
        let ran_here =
            inputs.facts.traits.on_nodes || pod.ready_since.is_some() || is_original(inputs, slot);
        present(inputs, slot).filter(|_| ran_here)
    };
    account.slots.iter().map(domain).collect()
}

/// Whether the Pod is from before this rollout, and so no replacement.
fn is_original(inputs: &Inputs<'_>, slot: &Slot<'_>) -> bool {
    slot.pod.is_some_and(|pod| pod.revision != inputs.facts.workload.update_revision)
}
