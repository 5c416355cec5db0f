//! Eviction under `OnDelete`: every evicted Pod is recreated at the update revision.
//!
//! Order: unready Pods at an old revision, Pods whose eviction was announced before a crash, then domain by
//! domain with the leaders last (`order`). Within a domain: superseded Pods, those on cordoned Nodes,
//! then highest ordinal first. For a DaemonSet: Pods that never started, then by deletion cost, then the
//! newest. An announced Pod still counts towards the target, since it may be gone before the cache shows that.

use std::cmp::Reverse;

use super::drain::is_cordoned;
use super::{Move, MoveContext, Unready, UnreadyPods, batch, is_unready, victim};
use crate::account::Slot;
use crate::action::Victim;
use crate::order::Sequence;
use crate::traits::PodNaming;
use crate::world::{PodManagement, PodPhase};

/// The Pods that may still be moved, in the order in which they would go.
pub(crate) fn order<'a>(context: &MoveContext<'a>, sequence: &Sequence<'a>) -> Vec<&'a Slot<'a>> {
    let ordered = context.inputs.facts.workload.management == PodManagement::OrderedReady;
    let mut slots: Vec<&Slot<'_>> =
        context.account.slots.iter().filter(|slot| slot.is_candidate()).collect();
    let (traits, costs) = (context.inputs.facts.traits, context.inputs.facts.costs);
    // Once a Pod has found no other Node, those of cordoned ones are the last that could come back.
    let may_leave = !context.account.slots.iter().any(|it| it.stranded && !it.on_lost_node());
    slots.sort_by_cached_key(|slot| {
        let unready = is_unready(slot);
        // Generated names imply no order: take the lowest deletion cost first, then the newest.
        let own = slot.pod.filter(|_| traits.places == PodNaming::Names).map(|pod| {
            let started = pod.phase != PodPhase::Pending;
            let cost = costs.get(&pod.uid).copied().unwrap_or(0);
            (unready && started, cost, Reverse(pod.created))
        });
        // Under OrderedReady a missing Pod waits for every lower ordinal, so the lowest of the
        // broken ones has to come up first.
        let rank =
            if ordered && unready { i64::from(slot.ordinal) } else { -i64::from(slot.ordinal) };
        let superseded = slot.superseded && !(ordered && unready);
        let turn = (!(ordered && unready)).then(|| sequence.rank(slot));
        // A Pod stays Ready for a moment after its Node was declared lost.
        let doomed = slot.pod.is_some_and(|pod| pod.node_state.is_down());
        let node = (doomed, !unready && is_cordoned(slot) != may_leave);
        (Reverse(unready), Reverse(slot.announced), turn, Reverse(superseded), node, own, rank)
    });
    slots
}

pub(super) fn advance(context: &MoveContext<'_>) -> Move {
    let left = context.account.left();
    if left == 0 {
        return batch(Vec::new(), Vec::new(), None, None, context.account);
    }
    if let Some(hold) = context.refusal() {
        return Move::Wait(hold);
    }
    let chosen = choose(context, left);
    batch(chosen.evict, chosen.delete, None, chosen.hold, context.account)
}

/// Which of the candidates may go now.
pub(super) struct Chosen {
    pub(super) evict: Vec<Victim>,
    pub(super) delete: Vec<Victim>,
    pub(super) hold: Option<super::Hold>,
}

/// Takes candidates in their order, as far as the pace allows.
fn choose(context: &MoveContext<'_>, left: u32) -> Chosen {
    let sequence = Sequence::new(context.inputs, context.account);
    let order = order(context, &sequence);
    let mut chosen = Chosen { evict: Vec::new(), delete: Vec::new(), hold: None };
    let one_at_a_time = context.inputs.facts.workload.management == PodManagement::OrderedReady;
    let mut first_unready = None;
    let mut announced = reserved(&order);
    let (mut left, mut ready_room) = (left, None);
    let mut unready = UnreadyPods::new(context);
    for slot in order {
        let Some(pod) = slot.pod else { continue };
        if slot.announced {
            announced = announced.saturating_sub(1);
        }
        let full = left <= announced
            || (one_at_a_time && !(chosen.evict.is_empty() && chosen.delete.is_empty()));
        if full {
            continue;
        }
        if is_unready(slot) {
            let paced = !unready.is_free(pod);
            let waits =
                (paced && unready.has_room()).then(|| sequence.before_unready(slot, first_unready));
            match waits.flatten().map_or_else(|| unready.judge(pod), Unready::Held) {
                Unready::Evict => chosen.evict.push(victim(pod)),
                Unready::Delete => chosen.delete.push(victim(pod)),
                Unready::Held(hold) => {
                    chosen.hold.get_or_insert(hold);
                    continue;
                }
            }
            first_unready = first_unready.or(paced.then_some(slot));
            left -= 1;
            continue;
        }
        let (room, hold) = ready_room.get_or_insert_with(|| {
            context.yield_to_drain(slot, sequence.narrow(context.ready_room(left)))
        });
        if *room == 0 {
            // An unready leader is not what the others wait for while Pods are in flight.
            if chosen.hold.is_none() || context.account.awaited() > 0 {
                chosen.hold = hold.take().or(chosen.hold);
            }
            break;
        }
        *room -= 1;
        left -= 1;
        chosen.evict.push(victim(pod));
    }
    chosen
}

/// How much of the target is reserved for Pods whose eviction has an unknown result.
fn reserved(order: &[&Slot<'_>]) -> u32 {
    let announced = order.iter().filter(|slot| slot.announced).count();
    u32::try_from(announced).unwrap_or(u32::MAX)
}
