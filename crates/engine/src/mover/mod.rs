//! Movers choose the next safe write towards a rollout's target.
//!
//! Movers do not depend on fronts. Each provides the update strategy for applying a new template (`hold`),
//! the write that stops a rollout in place (`freeze`), and the next write (`advance`).

pub mod evict;
pub mod partition;
pub mod slices;
pub mod revert;
pub mod canary;
pub mod replica_sets;
pub mod surge;
pub mod window;

use jiff::{SignedDuration, Timestamp};

use crate::account::{Account, PodState, Slot};
use crate::action::{Action, Victim};
use crate::budget::{self, Allowance};
use crate::explain::{Cause, Explain, Hold, ObjectName};
use crate::inputs::{Facts, Inputs};
use crate::reason::Reason;
use crate::traits::{PartitionScope, ReplacementMode};
use crate::world::{Outcome, Pod, Refusal, Settings, Strategy, UnhealthyPods};

/// A mover's decision.
#[derive(Clone, Debug, PartialEq)]
pub enum Move {
    /// The next write.
    Act(Action),
    /// No write for now, with the reason.
    Wait(Hold),
    /// No more writes are needed.
    Rest,
}

/// Which mover serves a workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mover {
    /// OnDelete: evicted Pods come back at the update revision.
    Evict,
    /// RollingUpdate: a partition holds the old revision, and what it opens is evicted.
    Partition,
    /// RollingUpdate: a partition holds the old revision, and the workload's own controller replaces what it
    /// opens.
    Slices,
}

impl Mover {
    /// Picks the mover from the front's limits and the workload's state. A set that can no longer be held
    /// (the hold was requested mid-rollout) is finished by eviction.
    pub fn of(inputs: &Inputs<'_>) -> Self {
        match inputs.facts.workload.strategy {
            Strategy::RollingUpdate { .. } if inputs.limits.held => {
                match inputs.facts.traits.replaced {
                    ReplacementMode::OneByOne => Self::Partition,
                    ReplacementMode::Together => Self::Slices,
                }
            }
            _ => Self::Evict,
        }
    }

    /// The next write towards the target.
    pub fn advance(self, context: &MoveContext<'_>) -> Move {
        match self {
            Self::Evict => evict::advance(context),
            Self::Partition => partition::advance(context),
            Self::Slices => slices::advance(context),
        }
    }

    /// The write that makes sure that nothing moves while the rollout stands still.
    pub fn freeze(self, context: &MoveContext<'_>) -> Option<Action> {
        match self {
            Self::Evict => None,
            Self::Partition => partition::freeze(context),
            Self::Slices => slices::freeze(context),
        }
    }
}

/// The current strategy, with the partition raised above every open Pod that has not moved. Writing it moves
/// nothing.
pub fn frozen_strategy(inputs: &Inputs<'_>, account: &Account<'_>) -> Strategy {
    let workload = inputs.facts.workload;
    let closed = match inputs.facts.traits.holds {
        PartitionScope::Lowest => partition::closed(account),
        PartitionScope::Any | PartitionScope::Living | PartitionScope::Nothing => {
            slices::closed(workload, account)
        }
    };
    match (workload.strategy, closed) {
        (Strategy::RollingUpdate { .. }, Some(partition)) => Strategy::RollingUpdate { partition },
        (strategy, _) => strategy,
    }
}

/// A mover's input.
#[derive(Clone, Copy, Debug)]
pub struct MoveContext<'a> {
    /// Observed state, limits and recorded state.
    pub inputs: &'a Inputs<'a>,
    /// The state of the Pods.
    pub account: &'a Account<'a>,
    /// The time.
    pub now: Timestamp,
}

impl MoveContext<'_> {
    /// Evicts failing Pods of other revisions unless they would come back unchanged. That costs no
    /// availability, and a StatefulSet controller would block on them. A budget's refusal may be permanent
    /// and is not waited for; other refusals are retried.
    pub fn broken(&self) -> Move {
        let held = &self.inputs.facts.workload.current_revision;
        let changes = |slot: &Slot<'_>| {
            slot.returns_updated || slot.pod.is_some_and(|pod| pod.revision != *held)
        };
        let pods = self.account.slots.iter().rev().filter(|slot| is_unready(slot) && changes(slot));
        let pods = pods.filter_map(|slot| slot.pod).filter(|pod| pod.trouble.is_some());
        let verdict = unready_verdict(self);
        let pods = pods.filter(|pod| matches!(verdict(pod), Unready::Evict));
        let pods: Vec<Victim> = pods.map(victim).collect();
        let budget = |hold: &Hold| {
            matches!(hold.reason(), Reason::BudgetExhausted | Reason::AmbiguousBudget)
        };
        match self.refusal() {
            _ if pods.is_empty() => Move::Rest,
            Some(hold) if budget(&hold) => Move::Rest,
            Some(hold) => Move::Wait(hold),
            None => Move::Act(Action::Evict { pods }),
        }
    }

    fn allowance(&self) -> Allowance {
        budget::allowance(self.inputs, self.account, self.now)
    }

    /// How long until the next ready Pod may go, by `minPodEvictionIntervalSeconds`.
    fn interval_hold(&self) -> Option<Hold> {
        let interval = self.inputs.limits.interval;
        if interval <= SignedDuration::ZERO || self.refused_last() {
            return None;
        }
        let next = self.inputs.recorded.last_eviction?.checked_add(interval).ok()?;
        (next > self.now).then(|| {
            Cause::Interval { seconds: interval.as_secs(), next }.about(self.inputs.facts.object())
        })
    }

    /// Whether the last eviction recorded in the status did not happen. If so, the interval has already
    /// passed, or the eviction would not have been tried.
    fn refused_last(&self) -> bool {
        let Facts { outcome, pods, .. } = self.inputs.facts;
        let (Some(acted), Some(last)) = (outcome.acted_at, self.inputs.recorded.last_eviction)
        else {
            return false;
        };
        // One that is terminating all the same was taken by the workload's controller.
        let refused = |pod: &Pod| {
            pod.ready_since.is_some()
                && pod.deletion.is_none()
                && outcome.refused.contains_key(&pod.uid)
        };
        acted.duration_since(last) <= Settings::RECHECK && pods.iter().any(refused)
    }

    /// How many ready Pods may go now, at most `left`.
    fn ready_room(&self, left: u32) -> (u32, Option<Hold>) {
        let room = self.allowance();
        if room.pods == 0 {
            return (0, room.hold);
        }
        if let Some(hold) = self.interval_hold() {
            return (0, Some(hold));
        }
        let spaced = self.inputs.limits.interval > SignedDuration::ZERO;
        if spaced && !self.inputs.facts.outcome.unanswered.is_empty() {
            // That eviction may yet take effect at the same moment as the next one.
            return (0, Some(budget::waiting(self.account)));
        }
        (room.pods.min(left).min(if spaced { 1 } else { u32::MAX }), None)
    }

    /// The last batch's refusal, if it is worth waiting out.
    fn refusal(&self) -> Option<Hold> {
        let refused = |pod: &'_ Pod| {
            let refusal = self.inputs.facts.outcome.refused.get(&pod.uid)?;
            let trivial = matches!(refusal, Refusal::Gone | Refusal::NotTried);
            (!trivial && !self.is_deleted_next(pod)).then_some(refusal)
        };
        let (name, refusal) =
            self.pods().find_map(|pod| Some((pod.name.as_str(), refused(pod)?)))?;
        let (reason, words) = match refusal {
            Refusal::Budget(words) => (Reason::BudgetExhausted, words.as_str()),
            Refusal::AmbiguousBudget(words) => (Reason::AmbiguousBudget, words.as_str()),
            Refusal::Policy(words) => (Reason::EvictionRefused, words.as_str()),
            Refusal::Overloaded => (Reason::ApiServerBusy, "the API server is busy"),
            Refusal::Gone | Refusal::NotTried => return None,
        };
        let acted = self.inputs.facts.outcome.acted_at?;
        let pause = pause_after_refusal(self.inputs.facts.settings);
        let again = acted.checked_add(pause).ok()?;
        let pod = ObjectName::new("Pod", self.inputs.facts.namespace, name);
        (again > self.now)
            .then(|| Cause::EvictionRefused { reason, answer: words.to_owned() }.about(pod))
    }

    /// Whether the answer to the refusal is a guarded delete, which needs no waiting.
    fn is_deleted_next(&self, pod: &Pod) -> bool {
        self.inputs.limits.unhealthy_pods == UnhealthyPods::Replace
            && pod.ready_since.is_none()
            && refused_by_budget(self.inputs, pod)
    }

    fn pods(&self) -> std::slice::Iter<'_, Pod> {
        self.inputs.facts.pods.iter()
    }
}

/// The backoff after a refusal.
fn pause_after_refusal(settings: &Settings) -> SignedDuration {
    (settings.interval * 5).max(SignedDuration::from_secs(10))
}

/// When a refusal of the last batch has been waited out.
pub(crate) fn refusal_over(outcome: &Outcome, settings: &Settings) -> Option<Timestamp> {
    let refused = outcome
        .refused
        .values()
        .any(|refusal| !matches!(refusal, Refusal::Gone | Refusal::NotTried));
    outcome.acted_at.filter(|_| refused)?.checked_add(pause_after_refusal(settings)).ok()
}

pub(crate) fn victim(pod: &Pod) -> Victim {
    Victim {
        name: pod.name.clone(),
        uid: pod.uid.clone(),
        resource_version: pod.resource_version.clone(),
    }
}

/// What may be done about an unready Pod at an old revision.
enum Unready {
    Evict,
    Delete,
    Held(Hold),
}

/// The verdict for each unready Pod. What holds for all of them is worked out once, as there may be thousands.
fn unready_verdict<'a>(context: &MoveContext<'a>) -> impl Fn(&Pod) -> Unready + use<'a> {
    let inputs = context.inputs;
    let broken_update = budget::broken_update(inputs, context.account);
    move |pod| {
        // A Pod in no trouble may recover where it is; where others don't come up it would not.
        if let Some(hold) = broken_update.as_ref().filter(|_| pod.trouble.is_none()) {
            return Unready::Held(hold.clone());
        }
        match (budget::unready_may_go(inputs, pod), inputs.limits.unhealthy_pods) {
            (Ok(()), UnhealthyPods::Replace) if refused_by_budget(inputs, pod) => Unready::Delete,
            (Ok(()), _) => Unready::Evict,
            (Err(_), UnhealthyPods::Replace) => Unready::Delete,
            (Err(hold), UnhealthyPods::Report) => Unready::Held(hold),
        }
    }
}

fn refused_by_budget(inputs: &Inputs<'_>, pod: &Pod) -> bool {
    let refusal = inputs.facts.outcome.refused.get(&pod.uid);
    matches!(refusal, Some(Refusal::Budget(_) | Refusal::AmbiguousBudget(_)))
}

/// Turns the selected Pods into a move: evictions first, then guarded deletes, else the reason to wait.
fn batch(
    evict: Vec<Victim>,
    delete: Vec<Victim>,
    partition: Option<u32>,
    hold: Option<Hold>,
    account: &Account<'_>,
) -> Move {
    if let Some(partition) = partition {
        return Move::Act(Action::Open { partition, percent: None, pods: evict });
    }
    if !evict.is_empty() {
        return Move::Act(Action::Evict { pods: evict });
    }
    if !delete.is_empty() {
        return Move::Act(Action::Delete { pods: delete });
    }
    match hold {
        // Pods of ours that do not come up use up the budget themselves.
        Some(hold) if hold.reason() == Reason::UnhealthyPodsHoldBudget && account.awaited() > 0 => {
            Move::Wait(budget::waiting(account))
        }
        Some(hold) => Move::Wait(hold),
        None if account.awaited() > 0 => Move::Wait(budget::waiting(account)),
        None => Move::Rest,
    }
}

fn is_unready(slot: &Slot<'_>) -> bool {
    slot.state == PodState::OldUnready && !slot.ready()
}
