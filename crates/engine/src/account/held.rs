//! The effect of a partition: which Pods the workload's controller may replace, and at which revision a
//! deleted Pod is recreated.

use super::Slot;
use crate::inputs::Facts;
use crate::traits::{PartitionScope, ReplacementOrder};
use crate::world::{PodState, Strategy};

/// Marks the slots; their states are known by now.
pub(super) fn mark(facts: &Facts<'_>, slots: &mut [Slot<'_>]) {
    let workload = facts.workload;
    let one_revision = workload.current_revision == workload.update_revision;
    let partition = match (facts.traits.holds, workload.strategy) {
        (_, Strategy::OnDelete) => return all(slots, false),
        (PartitionScope::Nothing, Strategy::RollingUpdate { .. }) => return all(slots, true),
        (_, Strategy::RollingUpdate { partition }) => partition,
    };
    match facts.traits.holds {
        PartitionScope::Lowest => {
            for slot in slots {
                slot.open = slot.index >= partition;
                slot.returns_updated = slot.open || one_revision;
            }
        }
        PartitionScope::Any | PartitionScope::Living | PartitionScope::Nothing => {
            let old = count(slots, Slot::movable);
            let coming = count(slots, is_being_replaced);
            // New Pods fill the held share first, then the rest.
            let back = match facts.traits.holds {
                PartitionScope::Any if !one_revision => partition.saturating_sub(old).min(coming),
                _ => 0,
            };
            let updated = count(slots, |slot| slot.updated().is_some());
            let open = workload.replicas.saturating_sub(partition);
            let open = open.saturating_sub(updated).saturating_sub(coming - back);
            // Deleting a held Pod leaves the held share one short, so its replacement is held too.
            let back_too =
                facts.traits.holds == PartitionScope::Any && !one_revision && old <= partition;
            for slot in slots.iter_mut() {
                slot.returns_updated = is_being_replaced(slot) || !(back_too && slot.movable());
            }
            any(slots, back, open, facts.traits.first);
        }
    }
}

fn all(slots: &mut [Slot<'_>], open: bool) {
    for slot in slots {
        slot.open = open;
        slot.returns_updated = true;
    }
}

/// Marks `back` pending Pods as returning at the old revision, and `open` remaining Pods as replaceable. The
/// choice does not affect the counts, so pick the likeliest Pods, or the costliest if the order is unknown.
fn any(slots: &mut [Slot<'_>], back: u32, open: u32, first: ReplacementOrder) {
    let (mut back, mut open) = (back, open);
    for slot in slots.iter_mut().filter(|slot| is_being_replaced(slot)) {
        slot.returns_updated = back == 0;
        back = back.saturating_sub(1);
    }
    let mut movable: Vec<&mut Slot<'_>> = slots.iter_mut().filter(|slot| slot.movable()).collect();
    movable.sort_by_key(|slot| first.sort_key(slot.ready()));
    for slot in movable {
        slot.open = open > 0;
        open = open.saturating_sub(1);
    }
}

/// Whether the slot's Pod is missing or terminating and will be replaced.
fn is_being_replaced(slot: &Slot<'_>) -> bool {
    use PodState::{Evicting, Missing, Recreating, Terminating};
    matches!(slot.state, Evicting | Terminating | Recreating | Missing)
}

fn count<'a>(slots: &[Slot<'a>], which: impl Fn(&Slot<'a>) -> bool) -> u32 {
    u32::try_from(slots.iter().filter(|slot| which(slot)).count()).unwrap_or(u32::MAX)
}
