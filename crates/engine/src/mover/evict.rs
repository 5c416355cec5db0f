//! Eviction under `OnDelete`: every evicted Pod is recreated at the update revision.
//!
//! Order: unready Pods at an old revision (they use no budget), Pods whose eviction was announced before a
//! crash, then domain by domain with the leaders last ([`crate::order`]). Within a domain: superseded Pods,
//! then highest ordinal first. For a DaemonSet: Pods that never started, then by deletion cost, then the
//! newest. An announced Pod still counts towards the target, since it may be gone before the cache shows that.

use std::cmp::Reverse;

use super::{Move, MoveContext, Unready, batch, is_unready, unready_verdict, victim};
use crate::account::Slot;
use crate::action::Victim;
use crate::order::Sequence;
use crate::traits::PodNaming;
use crate::world::{PodManagement, PodPhase};

/// The Pods that may still be moved, in the order in which they would go.
pub(crate) fn order<'a>(context: &MoveContext<'a>, sequence: &Sequence<'a>) -> Vec<&'a Slot<'a>> {
    let ordered = context.inputs.facts.workload.management == PodManagement::OrderedReady;
    let mut slots: Vec<&Slot<'_>> =
        context.account.slots.iter().filter(|slot| slot.movable()).collect();
    let (traits, costs) = (context.inputs.facts.traits, context.inputs.facts.costs);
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
        let turn = (!unready).then(|| sequence.rank(slot));
        (Reverse(unready), Reverse(slot.announced), turn, Reverse(superseded), own, rank)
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

/// Takes candidates in their order: unready ones cost no room, ready ones one each.
fn choose(context: &MoveContext<'_>, left: u32) -> Chosen {
    let sequence = Sequence::new(context);
    let order = order(context, &sequence);
    let mut chosen = Chosen { evict: Vec::new(), delete: Vec::new(), hold: None };
    let one_at_a_time = context.inputs.facts.workload.management == PodManagement::OrderedReady;
    let most = usize::try_from(context.inputs.limits.unbudgeted).unwrap_or(usize::MAX);
    let unbudgeted = context.inputs.facts.budgets.is_empty().then_some(most);
    let mut announced = reserved(&order);
    let (mut left, mut ready_room) = (left, None);
    let verdict = unready_verdict(context);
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
            match verdict(pod) {
                Unready::Evict => chosen.evict.push(victim(pod)),
                Unready::Delete => chosen.delete.push(victim(pod)),
                Unready::Held(hold) => {
                    chosen.hold.get_or_insert(hold);
                    continue;
                }
            }
            left -= 1;
            continue;
        }
        if unbudgeted.is_some_and(|most| chosen.evict.len() >= most) {
            // Without a budget a fixed number of Pods move at a time, and unready ones count towards it.
            break;
        }
        let (room, hold) =
            ready_room.get_or_insert_with(|| sequence.narrow(context.ready_room(left)));
        if *room == 0 {
            if chosen.hold.is_none() {
                chosen.hold = hold.take();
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
