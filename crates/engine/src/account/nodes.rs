//! What [stranded](crate::stranded) Pods mean for the account: which slots cannot move, and how many others
//! move in their place.

use jiff::Timestamp;

use super::{Account, Slot};
use crate::explain::{Hold, StrandedPods};
use crate::inputs::Inputs;
use crate::remedy::Remedy;
use crate::stranded;
use crate::traits::PodNaming;
use crate::world::PodPhase;

impl Account<'_> {
    /// Marks the slots that wait for their Nodes, and raises the target for those that it cannot count on.
    pub(super) fn allow_for_nodes(&mut self, inputs: &Inputs<'_>, now: Timestamp) {
        let Some(first) = self.slots.iter().position(|slot| slot.stranded) else { return };
        let (traits, limits) = (inputs.facts.traits, inputs.limits.stranded);
        // An ordered set creates no Pod above one that is down.
        for slot in self.slots[first..].iter_mut().filter(|_| self.ordered) {
            slot.stranded |= slot.pod.is_none();
        }
        let lasting = |slot: &Slot<'_>| slot.pod.is_some_and(|pod| stranded::is_lasting(pod, now));
        let settled = self.slots.iter().all(|slot| !slot.stranded || lasting(slot));
        let tolerated = stranded::tolerated(
            limits.failure_threshold,
            limits.max_unavailable,
            self.pace.pods,
            self.replicas(),
        );
        self.tolerated_stranded = if settled { tolerated } else { 0 };

        // A CloneSet puts the successor on another Node at once.
        let tied = traits.on_nodes || traits.places == PodNaming::Ordinals;
        let last = self.count(|slot| !slot.stranded && slot.movable()) == 0
            && self.stranded() <= self.tolerated_stranded;
        // An abandoned revision must not come back with the Node.
        let taken = inputs.recorded.rolling_back || (limits.last_chance && last);
        for slot in &mut self.slots {
            slot.passed_over = slot.stranded && slot.movable() && tied && !taken;
        }

        let never_ran = |slot: &Slot<'_>| {
            let update = &inputs.facts.workload.update_revision;
            slot.pod.is_some_and(|pod| {
                pod.revision != *update
                    || (pod.phase == PodPhase::Pending && pod.init_container.is_none())
            })
        };
        let void =
            self.count(|slot| tied && slot.moved() && slot.on_lost_node() && never_ran(slot));
        // Only one, in case it is the revision that takes Nodes down.
        let all_stranded = self.count(|slot| slot.moved() && lasting(slot)) >= self.target + void;
        let stand_in = u32::from(limits.stand_in && all_stranded);
        if self.target > 0 {
            let most = inputs.facts.workload.replicas.max(self.target);
            self.stand_ins = (self.target + void + stand_in).min(most) - self.target;
        }
    }

    /// How many slots are down because of a Node.
    pub fn stranded(&self) -> u32 {
        self.count(|slot| slot.stranded)
    }

    /// Whether every Pod that is to move, and can, has left its old revision.
    pub(crate) fn has_moved_all(&self) -> bool {
        let due = self.left() > 0;
        let rest = |slot: &Slot<'_>| match slot.movable() {
            true => slot.is_candidate() && (due || slot.open),
            false => due && !slot.moved() && !slot.stranded,
        };
        !self.slots.iter().any(rest) && (!due || self.stranded() > 0)
    }

    /// How many Pods of the target it may do without, because they are stranded. That is never all.
    pub(crate) fn excused(&self) -> u32 {
        let lacking = self.target.saturating_sub(self.count(|slot| slot.moved() && !slot.stranded));
        let tolerated = lacking <= self.tolerated_stranded && lacking < self.target;
        if tolerated && self.has_moved_all() { lacking } else { 0 }
    }

    /// The stranded Pods, for a message.
    pub(crate) fn stranded_pods(&self) -> Option<StrandedPods> {
        StrandedPods::new(
            self.slots.iter().filter(|slot| slot.stranded).filter_map(|slot| slot.pod),
        )
    }

    /// The hold for stranded Pods, unless the rollout also waits for others.
    pub(crate) fn stranded_hold(&self) -> Option<Hold> {
        let stranded = self.stranded_pods().filter(|_| self.awaited() == 0)?;
        let no_room = self.count(Slot::down) >= self.pace.pods;
        let remedy = if no_room { self.pace.remedy } else { Remedy::FixNodes };
        Some(stranded.hold(self.workload.clone(), remedy))
    }
}

impl Slot<'_> {
    /// Whether its Pod is stranded on a Node, where it can be neither stopped nor started.
    pub(crate) fn on_lost_node(&self) -> bool {
        self.stranded && self.pod.is_some_and(|pod| pod.node.is_some())
    }
}
