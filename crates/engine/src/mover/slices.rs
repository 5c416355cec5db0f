//! Moves the partition of a workload whose controller replaces the opened Pods, at the pace of its own
//! `maxUnavailable` and `maxSurge`.
//!
//! That controller ignores disruption budgets. If a budget exists, the partition opens in slices of at most
//! the allowed disruptions, minus the open Pods that have not moved yet. Unready Pods are opened within the
//! pace. If the order is unknown, ready Pods are assumed to go first.

use super::{Move, MoveContext, Unready, UnreadyPods, batch, is_unready, partition, victim};
use crate::account::{Account, Slot};
use crate::action::{PodAction, Victim};
use crate::budget;
use crate::explain::Hold;
use crate::inputs::Inputs;
use crate::quantity::IntOrPercent;
use crate::reason::Reason;
use crate::traits::{KindTraits, PartitionScope, ReplacementOrder};
use crate::world::{Strategy, Workload};

pub(super) fn advance(context: &MoveContext<'_>) -> Move {
    let account = context.account;
    if account.moved() > account.most_moved()
        && let Some(action) = draw_back(context)
    {
        // Somebody scaled it, made a new revision, or asked for less than what is open.
        return Move::Act(action);
    }
    if let Some(action) = open_for_missing(context) {
        return Move::Act(action);
    }
    if account.left() == 0 && opened(account).count() == 0 {
        return batch(Vec::new(), Vec::new(), None, None, account);
    }
    if let Some(hold) = context.refusal() {
        return Move::Wait(hold);
    }
    let superseded = account.slots.iter().any(|slot| slot.superseded && slot.movable());
    if superseded && context.inputs.facts.traits.recreates_updated() && opens(account) == 0 {
        // They cannot go back, so they go first. A partition would not let us choose.
        return super::evict::advance(context);
    }
    let (evict, delete, mut held) = match comes_back_updated(context.inputs) {
        true => unready_victims(context),
        false => partition::superseded_victims(context),
    };
    if !(evict.is_empty() && delete.is_empty()) {
        return batch(evict, delete, None, None, account);
    }
    let (evict, delete, waited) = waited_for(context);
    if !(evict.is_empty() && delete.is_empty()) {
        return batch(evict, delete, None, None, account);
    }
    held = held.or(waited);
    // Given a slice, the controller would take the unready Pods that have to wait, or a ready one beside them.
    let unready_wait = comes_back_updated(context.inputs)
        && held.as_ref().is_some_and(|it| it.reason() == Reason::WaitingForPods);
    let (slice, hold) = if unready_wait { (Vec::new(), None) } else { slice(context) };
    if let Some(last) = slice.last() {
        return Move::Act(open(context.inputs, account, slice.len(), last.index));
    }
    let opened = opened(account).count();
    let turn =
        || (opened > 0).then(|| budget::waiting_for_controller(context.inputs, account, opened));
    held = held.or(hold).or_else(turn);
    batch(evict, delete, None, held, account)
}

/// Whether a Pod that goes comes back updated though it is not open, and its turn may be late.
fn comes_back_updated(inputs: &Inputs<'_>) -> bool {
    let (traits, workload) = (inputs.facts.traits, inputs.facts.workload);
    let one_revision = workload.current_revision == workload.update_revision;
    traits.holds == PartitionScope::Living
        || (one_revision && traits.first != ReplacementOrder::Unready)
}

/// Selects unready Pods, up to the target, on kinds that recreate Pods updated regardless of the partition.
/// Waiting for their turn would mean waiting for the budget that they use up.
fn unready_victims(context: &MoveContext<'_>) -> (Vec<Victim>, Vec<Victim>, Option<Hold>) {
    let (mut evict, mut delete, mut held) = (Vec::new(), Vec::new(), None);
    let account = context.account;
    let mut sick: Vec<&Slot<'_>> =
        account.slots.iter().rev().filter(|slot| is_unready(slot) && !slot.open).collect();
    // An announced Pod may be gone before the cache shows it.
    sick.sort_by_key(|slot| !slot.announced);
    let mut left = account.left();
    let mut unready = UnreadyPods::new(context);
    for pod in sick.into_iter().filter_map(|slot| slot.pod) {
        if left == 0 {
            break;
        }
        left -= 1;
        match unready.judge(pod) {
            Unready::Evict => evict.push(victim(pod)),
            Unready::Delete => delete.push(victim(pod)),
            Unready::Held(hold) => {
                left += 1;
                held = held.or(Some(hold));
            }
        }
    }
    (evict, delete, held)
}

/// Failing Pods that use up `maxUnavailable`, so the workload's controller never reaches them if others come
/// first. Their replacements take open slots.
fn waited_for(context: &MoveContext<'_>) -> (Vec<Victim>, Vec<Victim>, Option<Hold>) {
    let (mut evict, mut delete, mut held) = (Vec::new(), Vec::new(), None);
    let traits = context.inputs.facts.traits;
    let any = match (traits.first, traits.holds) {
        (ReplacementOrder::Unready, _) | (_, PartitionScope::Living | PartitionScope::Nothing) => {
            return (evict, delete, held);
        }
        (_, holds) => holds == PartitionScope::Any,
    };
    let open = opened(context.account).count();
    let slots = context.account.slots.iter().rev().filter(|slot| {
        let trouble = slot.pod.is_some_and(|pod| pod.trouble.is_some());
        is_unready(slot) && trouble && slot.returns_updated && (any || slot.open)
    });
    let mut unready = UnreadyPods::new(context);
    for pod in slots.filter_map(|slot| slot.pod).take(open) {
        match unready.judge(pod) {
            Unready::Evict => evict.push(victim(pod)),
            Unready::Delete => delete.push(victim(pod)),
            Unready::Held(hold) => held = held.or(Some(hold)),
        }
    }
    (evict, delete, held)
}

/// The open Pods that have not moved.
fn opened<'a, 'b>(account: &'b Account<'a>) -> impl Iterator<Item = &'b Slot<'a>> {
    account.slots.iter().filter(|slot| slot.open && slot.movable())
}

/// The Pods that may be opened now, in the order in which they would be replaced; and why not more.
fn slice<'a, 'b>(context: &MoveContext<'b>) -> (Vec<&'a Slot<'b>>, Option<Hold>)
where
    'b: 'a,
{
    let MoveContext { inputs, account, .. } = *context;
    let broken = budget::broken_update(inputs, account);
    let mut slice: Vec<&Slot<'_>> = Vec::new();
    let mut room: Option<(u32, Option<Hold>)> = None;
    let doubtful = |slot: &&Slot<'_>| slot.announced && !slot.open && slot.returns_updated;
    let doubtful = account.slots.iter().filter(doubtful).count();
    let mut left = account.left().saturating_sub(u32::try_from(doubtful).unwrap_or(u32::MAX));
    let mut unready =
        UnreadyPods::new(context).beside(account.count(|slot| slot.open && is_unready(slot)));
    let unpaced = inputs.facts.budgets.is_empty() && inputs.facts.placement.group.is_none();
    let have_successors = taken(inputs, account) - opened(account).count();
    for slot in closed_ones(inputs.facts.traits, account).into_iter().skip(have_successors) {
        if left == 0 {
            break;
        }
        if !slot.is_candidate() {
            // On its way back at the old revision, or stranded: opened as well, it comes back updated.
            slice.push(slot);
            left -= 1;
            continue;
        }
        let pod = slot.pod.filter(|_| is_unready(slot));
        match (&broken, pod) {
            // A Pod with no known failure may recover on its revision, but not on one where other Pods fail
            // to start.
            (Some(hold), pod) if pod.is_none_or(|pod| pod.trouble.is_none()) => {
                return (slice, Some(hold.clone()));
            }
            (_, Some(pod)) => {
                if let Err(hold) = unready.admit(pod) {
                    return (slice, (opens(account) == 0).then_some(hold));
                }
            }
            (_, None) if unpaced => {}
            (_, None) => {
                let (room, hold) = room.get_or_insert_with(|| {
                    let (room, hold) = context.yield_to_drain(slot, context.ready_room(u32::MAX));
                    (room.saturating_sub(going(inputs, account)), hold)
                });
                if *room == 0 {
                    let hold = hold.take().or_else(|| Some(budget::waiting(account)));
                    return (slice, hold);
                }
                *room -= 1;
            }
        }
        slice.push(slot);
        left -= 1;
    }
    (slice, None)
}

/// How many Pods the workload's own controller may take as it is: those that are open, and those that have
/// their successor already.
fn taken(inputs: &Inputs<'_>, account: &Account<'_>) -> usize {
    let held = match inputs.facts.workload.strategy {
        Strategy::RollingUpdate { partition }
            if inputs.facts.traits.holds == PartitionScope::Any =>
        {
            partition
        }
        _ => u32::MAX,
    };
    let taken = account.old().saturating_sub(held).max(opens(account));
    usize::try_from(taken).unwrap_or(usize::MAX)
}

/// How many of those are ready.
fn going(inputs: &Inputs<'_>, account: &Account<'_>) -> u32 {
    let closed = closed_ones(inputs.facts.traits, account);
    let slots = opened(account).chain(closed.into_iter().filter(|slot| slot.movable()));
    let ready = slots.take(taken(inputs, account)).filter(|slot| slot.ready()).count();
    u32::try_from(ready).unwrap_or(u32::MAX)
}

/// The Pods that may still be moved, in the order in which they would go.
pub fn order<'a, 'b>(context: &MoveContext<'b>) -> Vec<&'a Slot<'b>>
where
    'b: 'a,
{
    let mut slots = closed_ones(context.inputs.facts.traits, context.account);
    slots.retain(|slot| slot.movable());
    opened(context.account).chain(slots).collect()
}

/// The held Pods that have not moved, in the order that the workload's controller would replace them.
fn closed_ones<'a, 'b>(traits: KindTraits, account: &'a Account<'b>) -> Vec<&'a Slot<'b>> {
    let closed = account.slots.iter().filter(|slot| !slot.open && !slot.moved());
    let mut slots: Vec<&Slot<'_>> = match traits.holds {
        PartitionScope::Lowest => return closed.rev().collect(),
        _ => closed.filter(|slot| slot.movable()).collect(),
    };
    // Of those that are not ready, nobody knows which are in trouble.
    let trouble = |slot: &Slot<'_>| slot.pod.is_some_and(|pod| pod.trouble.is_some());
    slots.sort_by_key(|slot| (traits.first.sort_key(slot.ready()), trouble(slot)));
    slots
}

/// The write that opens so many more, the last of them at this index.
fn open(inputs: &Inputs<'_>, account: &Account<'_>, slice: usize, index: u32) -> PodAction {
    let replicas = inputs.facts.workload.replicas;
    let slice = u32::try_from(slice).unwrap_or(u32::MAX);
    let moved = account.moved().saturating_add(slice);
    let partition = match inputs.facts.traits.holds {
        PartitionScope::Lowest => index,
        _ => replicas.saturating_sub(moved),
    };
    let whole = inputs.facts.traits.percent && moved >= account.target;
    // The remaining percentage stays correct at any replica count.
    let left = inputs.limits.percent.filter(|_| whole).map(|share| 100_u32.saturating_sub(share));
    // Mirror how the percentage is read: round up, but leave one of several Pods to move.
    let comes_to = |percent: u32| IntOrPercent::Percent(percent).of_deployment(replicas);
    let percent = left.filter(|percent| comes_to(*percent) == partition);
    PodAction::Open { partition, percent, pods: Vec::new() }
}

/// Closes what is open and has not moved.
pub(super) fn freeze(context: &MoveContext<'_>) -> Option<PodAction> {
    let MoveContext { inputs, account, .. } = *context;
    if inputs.facts.traits.holds == PartitionScope::Lowest {
        return partition::freeze(context);
    }
    closed(inputs.facts.workload, account).map(set).or_else(|| open_for_missing(context))
}

/// Under partitioned scaling, lowers the partition until Nodes without a Pod get one. It stays high enough to
/// hold every old Pod that is alive.
fn open_for_missing(context: &MoveContext<'_>) -> Option<PodAction> {
    let MoveContext { inputs, account, .. } = *context;
    let workload = inputs.facts.workload;
    let own = inputs.facts.traits.partitioned_scaling?;
    let Strategy::RollingUpdate { partition: stands } = workload.strategy else { return None };
    let missing = account.slots.iter().filter(|slot| slot.pod.is_none()).count();
    let missing = u32::try_from(missing).ok().filter(|missing| *missing > 0)?;
    let old = workload.replicas.saturating_sub(account.updated() + missing);
    // Nodes that the user's own partition left empty are filled step by step.
    let partition = old.max(own.min(workload.replicas.saturating_sub(account.target)));
    (partition < stands).then_some(PodAction::Open { partition, percent: None, pods: Vec::new() })
}

/// Closes as much as is open beyond the target.
fn draw_back(context: &MoveContext<'_>) -> Option<PodAction> {
    let MoveContext { inputs, account, .. } = *context;
    let workload = inputs.facts.workload;
    let stay = match inputs.facts.traits.holds {
        PartitionScope::Lowest => return partition::freeze(context),
        // What is still to come comes at the old revision, once more of them are held.
        PartitionScope::Any => account.updated(),
        PartitionScope::Living | PartitionScope::Nothing => account.moved() - opens(account),
    };
    let stands = match workload.strategy {
        Strategy::RollingUpdate { partition } => partition,
        Strategy::OnDelete => return None,
    };
    let partition = workload.replicas.saturating_sub(stay.max(account.most_moved()));
    (partition > stands).then(|| set(partition))
}

/// The partition that closes what is open and has not moved; `None` if nothing is.
pub(super) fn closed(workload: &Workload, account: &Account<'_>) -> Option<u32> {
    let open = opens(account);
    (open > 0).then(|| workload.replicas.saturating_sub(account.moved() - open))
}

fn opens(account: &Account<'_>) -> u32 {
    u32::try_from(opened(account).count()).unwrap_or(u32::MAX)
}

fn set(partition: u32) -> PodAction {
    PodAction::SetStrategy { strategy: Strategy::RollingUpdate { partition } }
}
