//! Sends surplus and superseded Pods back to the stable revision, on kinds that a partition holds.
//!
//! No workload controller does this by itself. The partition goes up first, so that an evicted Pod is
//! recreated at the stable revision. Failing Pods go at once, the others within the budget.

use super::{Move, MoveContext, Unready, UnreadyPods, victim};
use crate::account::Slot;
use crate::action::PodAction;
use crate::budget;
use crate::explain::Hold;
use crate::inputs::{Inputs, Limits};
use crate::traits::PartitionScope;
use crate::world::{PodManagement, PodState, Strategy};

/// Whether the workload's controller can still create Pods of an old revision.
pub fn is_possible(inputs: &Inputs<'_>) -> bool {
    inputs.limits.held
        && matches!(inputs.facts.traits.holds, PartitionScope::Lowest | PartitionScope::Any)
}

/// The next write towards at most `approved` updated Pods and no superseded ones.
pub fn next(context: &MoveContext<'_>, approved: u32) -> Move {
    let MoveContext { inputs, account, .. } = *context;
    let workload = inputs.facts.workload;
    let Strategy::RollingUpdate { partition } = workload.strategy else { return Move::Rest };
    let approved = approved.max(account.most_moved());
    let surplus = account.updated().saturating_sub(approved).max(blocking(context));
    let needed = workload.replicas.saturating_sub(approved);
    if surplus > 0 && partition < needed {
        let strategy = Strategy::RollingUpdate { partition: needed };
        return Move::Act(PodAction::SetStrategy { strategy });
    }
    let candidates = candidates(context, surplus);
    // After a scale-down the workload's controller picks Pods to delete; ours would come on top.
    if candidates.is_empty() || account.replicas() > workload.replicas {
        return Move::Rest;
    }
    if let Some(hold) = context.refusal() {
        return Move::Wait(hold);
    }
    // Broken Pods of the update revision stop the way forward, not the way back.
    let lenient = Inputs { limits: Limits { tolerated: u32::MAX, ..inputs.limits }, ..*inputs };
    let lenient = MoveContext { inputs: &lenient, ..*context };
    // A batch that is still moving may replace these Pods anyway, and needs the budget more.
    let moving = account.left() > 0 && budget::broken_update(inputs, account).is_none();
    let (mut room, mut hold) = if moving { (0, None) } else { revert_allowance(&lenient) };
    let mut pods = Vec::new();
    let mut unready = UnreadyPods::new(&lenient);
    for pod in candidates.into_iter().filter_map(|slot| slot.pod) {
        if pod.ready_since.is_none() {
            match unready.judge(pod) {
                Unready::Held(why) => hold = Some(why),
                Unready::Evict | Unready::Delete => pods.push(victim(pod)),
            }
        } else if room > 0 {
            room -= 1;
            pods.push(victim(pod));
        }
    }
    if pods.is_empty() {
        return Move::Wait(hold.unwrap_or_else(|| budget::waiting(account)));
    }
    Move::Act(PodAction::Evict { pods })
}

/// Updated Pods below the partition that keep an OrderedReady set from creating its higher Pods. They go
/// back even if the batch has room for them, or one broken canary would keep the whole set down.
fn blocking(context: &MoveContext<'_>) -> u32 {
    let facts = context.inputs.facts;
    // Only a partition of ordinals guarantees that this very Pod comes back old.
    let ordered = facts.workload.management == PodManagement::OrderedReady
        && facts.traits.holds == PartitionScope::Lowest;
    let missing = context.account.slots.iter().rfind(|slot| ordered && slot.pod.is_none());
    context.account.count(|slot| {
        let below = missing.is_some_and(|missing| slot.index < missing.index);
        below && !slot.open && slot.updated().is_some() && !slot.ready()
    })
}

/// The Pods that should go back, those that are not ready first.
fn candidates<'a>(context: &MoveContext<'a>, surplus: u32) -> Vec<&'a Slot<'a>> {
    let slots = || context.account.slots.iter().rev();
    let mut chosen: Vec<_> =
        slots().filter(|slot| slot.updated().is_some() && !slot.open).collect();
    // The oldest canaries stay: they are the ones that people have been watching.
    chosen.sort_by_key(|slot| (slot.ready(), std::cmp::Reverse(slot.pod.map(|pod| pod.created))));
    chosen.truncate(usize::try_from(surplus).unwrap_or(usize::MAX));
    chosen
        .extend(slots().filter(|slot| slot.superseded && slot.movable() && !slot.returns_updated));
    chosen.sort_by_key(|slot| (slot.ready(), !slot.superseded));
    chosen
}

/// How many ready Pods may go back now.
///
/// The budget module expects evicted Pods to return updated. These return old, so the old Pods that are
/// still starting are counted here, with those that the workload's controller is about to replace.
fn revert_allowance(context: &MoveContext<'_>) -> (u32, Option<Hold>) {
    let MoveContext { inputs, account, .. } = *context;
    let (room, hold) = context.ready_room(u32::MAX);
    let uncounted = inputs.facts.budgets.is_empty() && inputs.limits.max_unavailable.is_none();
    let taken = account.count(|slot| match slot.state {
        PodState::OldUnready => (uncounted && !slot.stranded) || slot.ready(),
        PodState::Old => slot.open,
        _ => false,
    });
    (room.saturating_sub(taken), hold)
}
