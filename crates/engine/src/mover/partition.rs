//! Moves a partition under `RollingUpdate`. A Pod below it is recreated at the old revision, so a stopped
//! rollout does not drift.
//!
//! The StatefulSet controller replaces Pods at or above the partition one at a time, ignoring budgets. So the
//! partition is lowered only as far as the budget currently allows, and the same action evicts the opened Pods.
//! Before the first step the set must be at one revision with `currentRevision == updateRevision`: a held Pod
//! is recreated at `currentRevision`, which can be months old under OnDelete.

use super::{Move, MoveContext, Unready, UnreadyPods, batch, is_unready, victim};
use crate::account::{Account, Slot};
use crate::action::{PodAction, Victim};
use crate::budget;
use crate::explain::{Cause, Explain, Hold};
use crate::inputs::{Facts, Inputs};
use crate::reason::Reason;
use crate::world::{ObjectName, Pod, PodManagement, Strategy};

/// Turns a RollingUpdate set to OnDelete. In a write of its own, before any apply: a server-side
/// apply cannot take away a partition that somebody else (or the server's defaults) has set, and
/// OnDelete beside a partition is refused. It moves no Pod.
pub const LET_GO: PodAction = PodAction::SetStrategy { strategy: Strategy::OnDelete };

/// How a new template is applied to a set that is to be held.
#[derive(Clone, Debug, PartialEq)]
pub enum TemplateApply {
    /// With this strategy in the same write.
    Apply(Strategy),
    /// Not yet: this comes first.
    First(PodAction),
    /// Not yet, or not at all.
    Wait(Hold),
}

/// How to apply a template that is not on the set yet, beside this many replicas where they are asked for.
pub fn hold(inputs: &Inputs<'_>, replicas: Option<u32>, account: &Account<'_>) -> TemplateApply {
    let Facts { workload, pods, .. } = inputs.facts;
    let replicas = replicas.unwrap_or(0).max(workload.replicas);
    let held = Strategy::RollingUpdate { partition: replicas };
    let one_revision = account
        .slots
        .iter()
        .all(|slot| slot.pod.is_none_or(|pod| pod.revision == workload.update_revision));
    let rolling = matches!(workload.strategy, Strategy::RollingUpdate { .. });
    // Under OnDelete `currentRevision` may be months old: what it holds has to be alive.
    let alive = account.slots.is_empty()
        || pods.iter().any(|pod| pod.revision == workload.current_revision);
    if rolling && alive {
        return TemplateApply::Apply(held);
    }
    let zero = Strategy::RollingUpdate { partition: 0 };
    let all_good = one_revision && account.slots.iter().all(|slot| slot.good);
    if all_good && workload.strategy != zero {
        return TemplateApply::First(PodAction::SetStrategy { strategy: zero });
    }
    if all_good {
        let cause = Cause::Settling { revision: workload.update_revision.clone() };
        return TemplateApply::Wait(cause.about(inputs.facts.object()));
    }
    if inputs.limits.all {
        // Nothing needs to be held when every Pod is to move; this is also the way out of a broken set.
        return match rolling {
            true => TemplateApply::First(LET_GO),
            false => TemplateApply::Apply(Strategy::OnDelete),
        };
    }
    TemplateApply::Wait(
        Cause::MixedRevisions
            .about(inputs.facts.object())
            .remedy(inputs.limits.remedies.cannot_hold),
    )
}

/// Prepares a set that is at one revision to hold the next template.
///
/// It is opened first: until `currentRevision` has caught up, a Pod below a partition would come back at
/// whatever that was. Then it is closed, so that even a template that somebody else changes
/// (`kubectl rollout restart`) waits for us.
pub fn settle(inputs: &Inputs<'_>, account: &Account<'_>) -> Option<PodAction> {
    let workload = inputs.facts.workload;
    let at_update =
        |slot: &Slot<'_>| slot.pod.is_some_and(|pod| pod.revision == workload.update_revision);
    if !inputs.limits.held || account.slots.is_empty() || !account.slots.iter().all(at_update) {
        return None;
    }
    let caught_up = workload.current_revision == workload.update_revision;
    let partition = match workload.strategy {
        Strategy::RollingUpdate { partition } if caught_up => partition.max(workload.replicas),
        _ if account.slots.iter().all(|slot| slot.good) => 0,
        _ => return None,
    };
    let strategy = Strategy::RollingUpdate { partition };
    (workload.strategy != strategy).then_some(PodAction::SetStrategy { strategy })
}

/// The Pods that may still be moved, in the order in which they would go: opened ones first, then by
/// ordinal alone.
pub fn order<'a, 'b>(context: &MoveContext<'b>) -> Vec<&'a Slot<'b>>
where
    'b: 'a,
{
    let mut slots: Vec<&Slot<'_>> =
        context.account.slots.iter().filter(|slot| slot.movable()).collect();
    slots.sort_by_key(|slot| std::cmp::Reverse(slot.ordinal));
    slots
}

pub(super) fn advance(context: &MoveContext<'_>) -> Move {
    let opened =
        context.account.slots.iter().filter(|slot| slot.is_candidate() && slot.open).count();
    let left = context.account.left();
    if context.account.moved() > context.account.most_moved()
        && let Some(action) = freeze(context)
    {
        // Somebody made a new revision, or asked for less than what is open.
        return Move::Act(action);
    }
    // An opened Pod counts as moved, but is never created while a superseded one below it is down.
    if left == 0 && opened == 0 && context.account.locked_out_by().is_none() {
        return batch(Vec::new(), Vec::new(), None, None, context.account);
    }
    if let Some(hold) = context.refusal() {
        return Move::Wait(hold);
    }
    let own_pace = context.inputs.limits.own_pace && context.account.stranded() == 0;
    if own_pace && context.inputs.facts.budgets.is_empty() {
        return at_its_pace(context, left);
    }
    let workload = context.inputs.facts.workload;
    let one_at_a_time = workload.management == PodManagement::OrderedReady;
    let (mut evict, mut delete, mut held) = superseded_victims(context);
    if !(evict.is_empty() && delete.is_empty()) {
        return batch(evict, delete, None, None, context.account);
    }
    let (mut left, mut lowest) = (left, None);
    let mut ready_room = None;
    let mut unready = UnreadyPods::new(context);
    for slot in context.account.slots.iter().rev() {
        // The partition passes a Pod that cannot move on its way to one that can.
        let stuck = !slot.is_candidate() && (slot.moved() || slot.on_lost_node());
        if stuck {
            continue;
        }
        let full = (left == 0 && !slot.open)
            || (one_at_a_time && !(evict.is_empty() && delete.is_empty()));
        if full {
            break;
        }
        let Some(pod) = slot.pod.filter(|_| slot.movable()) else {
            // On its way back at the old revision: opened as well, it would come back updated.
            left -= 1;
            lowest = Some(slot.index);
            continue;
        };
        if is_unready(slot) || slot.passed_over {
            match unready.judge(pod) {
                Unready::Evict => evict.push(victim(pod)),
                Unready::Delete => delete.push(victim(pod)),
                Unready::Held(hold) => {
                    held.get_or_insert(hold);
                    break;
                }
            }
        } else {
            let (room, hold) = ready_room
                .get_or_insert_with(|| context.yield_to_drain(slot, context.ready_room(u32::MAX)));
            if *room == 0 {
                held = held.or(hold.take());
                break;
            }
            *room -= 1;
            evict.push(victim(pod));
        }
        if !slot.open {
            left -= 1;
            lowest = Some(slot.index);
        }
    }
    if evict.is_empty() && delete.is_empty() {
        lowest = None;
        let at_limit = held.as_ref().is_some_and(|it| it.reason() == Reason::MaxUnavailableReached);
        if at_limit && context.inputs.limits.all && context.inputs.recorded.rolling_back {
            // The limit must not trap a rollback, and eviction takes the Pods that use it up first.
            return Move::Act(LET_GO);
        }
        if let (Some(hold), Some(name)) = (&mut held, locked_in(context)) {
            if context.inputs.limits.all {
                // Nothing needs to be held when every Pod is to move, and eviction takes the broken first.
                return Move::Act(LET_GO);
            }
            let pod = ObjectName::new("Pod", context.inputs.facts.namespace, name);
            let cause = Cause::BrokenBelowPartition { hold: Box::new(hold.clone()) };
            *hold = cause.about(pod).remedy(context.inputs.limits.remedies.locked_in);
        }
    }
    batch(evict, delete, lowest, held, context.account)
}

/// Opens all remaining Pods for the set's controller to replace one at a time. Broken Pods are evicted, since
/// that controller would block on them.
fn at_its_pace(context: &MoveContext<'_>, left: u32) -> Move {
    let closed = context.account.slots.iter().rev().filter(|slot| !slot.open && !slot.moved());
    let left = usize::try_from(left).unwrap_or(usize::MAX);
    let lowest = closed.take(left).last().map(|slot| slot.index);
    let broken = context.account.slots.iter().rev().filter(|slot| {
        let trouble = slot.pod.is_some_and(|pod| pod.trouble.is_some());
        slot.open && is_unready(slot) && trouble
    });
    let (mut evict, mut delete, mut held) = superseded_victims(context);
    let mut unready = UnreadyPods::new(context);
    for pod in broken.filter_map(|slot| slot.pod) {
        match unready.judge(pod) {
            Unready::Evict => evict.push(victim(pod)),
            Unready::Delete => delete.push(victim(pod)),
            Unready::Held(hold) => held = held.or(Some(hold)),
        }
    }
    let opened = context.account.slots.iter().filter(|slot| slot.open && slot.movable()).count();
    let turn = || {
        (opened > 0)
            .then(|| budget::waiting_for_controller(context.inputs, context.account, opened))
    };
    let held = held.or_else(turn);
    batch(evict, delete, lowest, held, context.account)
}

/// A broken Pod that may be evicted but would return unchanged. By ordinal it comes after Pods that cannot
/// move, because it uses up their budget.
fn locked_in<'a>(context: &MoveContext<'a>) -> Option<&'a str> {
    let held = &context.inputs.facts.workload.current_revision;
    let broken = |pod: &&Pod| pod.trouble.is_some() && pod.revision == *held;
    let slots = context.account.slots.iter().filter(|slot| is_unready(slot) && !slot.open);
    let mut pods = slots.filter_map(|slot| slot.pod).filter(broken);
    let mut unready = UnreadyPods::new(context);
    pods.find(|pod| !matches!(unready.judge(pod), Unready::Held(_))).map(|pod| pod.name.as_str())
}

/// Broken Pods of a template that was superseded, below the partition: they come back at the revision that
/// is held, and no longer use up the budget that all others wait for.
pub(super) fn superseded_victims(
    context: &MoveContext<'_>,
) -> (Vec<Victim>, Vec<Victim>, Option<Hold>) {
    let (mut evict, mut delete, mut held) = (Vec::new(), Vec::new(), None);
    let workload = context.inputs.facts.workload;
    if workload.current_revision == workload.update_revision {
        // They would come back updated, which is for the target to allow.
        return (evict, delete, held);
    }
    let below = context.account.slots.iter().filter(|slot| is_unready(slot) && !slot.open);
    let mut unready = UnreadyPods::new(context);
    for pod in below.rev().filter_map(|slot| slot.pod) {
        if pod.revision == workload.current_revision {
            continue;
        }
        match unready.judge(pod) {
            Unready::Evict => evict.push(victim(pod)),
            Unready::Delete => delete.push(victim(pod)),
            Unready::Held(hold) => held = held.or(Some(hold)),
        }
    }
    (evict, delete, held)
}

/// Draws the partition back above every Pod that it has opened and that has not moved.
pub(super) fn freeze(context: &MoveContext<'_>) -> Option<PodAction> {
    let closed = closed(context.account);
    let partition = closed.max(shared(context))?;
    Some(PodAction::SetStrategy { strategy: Strategy::RollingUpdate { partition } })
}

/// The partition under which a set that is scaled keeps its share: as many of the ordinals that have no
/// Pod yet are closed, from the lowest up, as would come up beyond the target.
fn shared(context: &MoveContext<'_>) -> Option<u32> {
    let MoveContext { inputs, account, .. } = *context;
    let surplus = account.moved().saturating_sub(account.most_moved());
    let coming = account.slots.iter().filter(|slot| slot.open && slot.updated().is_none());
    let surplus = usize::try_from(surplus).unwrap_or(usize::MAX);
    let highest = coming.take(surplus).last().filter(|_| inputs.limits.share)?;
    Some(highest.index + 1)
}

/// The partition that closes what is open and has not moved; `None` if nothing is.
pub(super) fn closed(account: &Account<'_>) -> Option<u32> {
    let open = account.slots.iter().filter(|slot| slot.movable() && slot.open);
    Some(open.map(|slot| slot.index).max()? + 1)
}
