//! Leaves a Node drain its share of the budget.
//!
//! Sluice asks within milliseconds and `kubectl drain` every five seconds, so the drain would never get a
//! disruption. Nothing says whether a cordoned Node is being drained, so the wait is bounded.

use jiff::{SignedDuration, Timestamp};

use super::MoveContext;
use crate::account::Slot;
use crate::explain::{Cause, Explain, Hold};
use crate::inputs::Placement;
use crate::world::{NodeState, Pod};

/// How long the budget's last disruption is left free: the drain's five seconds, and time for the budget's
/// controller and for timestamps in whole seconds.
const HEAD_START: SignedDuration = SignedDuration::from_secs(8);

impl MoveContext<'_> {
    /// Narrows the room for ready Pods, of which `next` is the first.
    pub(super) fn yield_to_drain(
        &self,
        next: &Slot<'_>,
        (room, hold): (u32, Option<Hold>),
    ) -> (u32, Option<Hold>) {
        let facts = &self.inputs.facts;
        let ([budget], Some(node)) = (facts.budgets, &facts.placement.draining) else {
            return (room, hold);
        };
        // Drains leave the Pods of DaemonSets alone, and a rollback is more urgent.
        let exempt =
            facts.traits.on_nodes || self.inputs.recorded.rolling_back || is_cordoned(next);
        if room == 0 || exempt || ends(facts.placement, facts.pods) <= Some(self.now) {
            return (room, hold);
        }
        let uncharged =
            self.account.count(|slot| slot.awaited() && slot.ready() && slot.updated().is_none());
        match room.min(budget.allowed.saturating_sub(uncharged + 1)) {
            0 => (0, Some(Cause::DrainsTurn { node: node.clone() }.about(facts.object()))),
            room => (room, hold),
        }
    }
}

/// When the drain's head start ends.
pub(super) fn ends(placement: &Placement, pods: &[Pod]) -> Option<Timestamp> {
    placement.draining.as_ref()?;
    pods.iter().filter_map(|pod| pod.ready_since).max()?.checked_add(HEAD_START).ok()
}

pub(super) fn is_cordoned(slot: &Slot<'_>) -> bool {
    slot.pod.is_some_and(|pod| pod.node_state == NodeState::Cordoned)
}
