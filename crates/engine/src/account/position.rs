//! The slots that should have a Pod, for any workload kind. Each has a number, a Pod name, and the Pod if it
//! exists.

use std::collections::BTreeMap;

use crate::inputs::Facts;
use crate::traits::PodNaming;
use crate::world::Pod;

/// The position of one desired Pod.
pub(super) struct Position<'a> {
    /// The ordinal; where names are never used again, a running number.
    pub(super) number: u32,
    pub(super) name: String,
    pub(super) pod: Option<&'a Pod>,
}

/// All places, in order.
pub(super) fn positions<'a>(facts: &Facts<'a>) -> Vec<Position<'a>> {
    match facts.traits.places {
        PodNaming::Ordinals => ordinals(facts),
        PodNaming::Names => names(facts),
    }
}

/// Places for kinds that reuse Pod names.
fn ordinals<'a>(facts: &Facts<'a>) -> Vec<Position<'a>> {
    let by_ordinal: BTreeMap<u32, &Pod> = facts.pods.iter().map(|pod| (pod.ordinal, pod)).collect();
    let place = |number| Position {
        number,
        name: format!("{}-{number}", facts.name),
        pod: by_ordinal.get(&number).copied(),
    };
    facts.workload.ordinals().map(place).collect()
}

/// Existing Pods by name, plus places for Pods not created yet.
fn names<'a>(facts: &Facts<'a>) -> Vec<Position<'a>> {
    let mut pods: Vec<&Pod> = facts.pods.iter().collect();
    let wanted = usize::try_from(facts.workload.replicas).unwrap_or(usize::MAX);
    // A replacement may appear before its predecessor is gone, and takes its place. A Pod removed by a
    // scale-down has no replacement.
    pods.sort_by_key(|pod| (pod.deletion.is_some(), &pod.name));
    let stay = pods.iter().filter(|pod| pod.deletion.is_none()).count();
    pods.truncate(stay.max(wanted));
    let missing = wanted.saturating_sub(pods.len());
    pods.sort_by_key(|pod| &pod.name);
    let there = pods.into_iter().map(|pod| (pod.name.clone(), Some(pod)));
    let to_come = || (format!("of {} {}", facts.traits.name, facts.name), None);
    let none = std::iter::repeat_with(to_come).take(missing);
    let place = |(number, (name, pod))| Position { number, name, pod };
    (0..).zip(there.chain(none)).map(place).collect()
}
