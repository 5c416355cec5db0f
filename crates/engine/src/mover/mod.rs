//! Movers choose the next safe write towards a rollout's target.
//!
//! Movers do not depend on fronts. Each provides the update strategy for applying a new template (`hold`),
//! the write that stops a rollout in place (`freeze`), and the next write (`advance`).
//!
//! A BatchRelease picks its mover from the `Mechanism` that the workload's adapter reports. The movers of a
//! Deployment see its ReplicaSets or canary Deployments instead of single Pods.
//!
//! | kind | mover | held by | paced by |
//! | --- | --- | --- | --- |
//! | StatefulSet | `partition` | a partition above the old Pods | its budget and `sluice.dev/max-unavailable`; without either, its controller, one Pod at a time |
//! | DaemonSet | `evict` | switching to `OnDelete` | its budget and `maxUnavailable` |
//! | CloneSet, Advanced StatefulSet, Advanced DaemonSet | `slices` | a partition that covers all Pods | its budget, then its controller's `maxUnavailable` and `maxSurge` |
//! | any of these under `OnDelete` | `evict` | not evicting | its budget |
//! | Deployment | `replica_sets` | `paused` and `Recreate` | `maxSurge` and `maxUnavailable` |
//! | Deployment, with the feature gate `MinReadySecondsStrategy` | `window` | a `minReadySeconds` that no Pod reaches | its controller, within a `maxUnavailable` that follows the batch |
//! | Deployment or CloneSet, blue-green | `surge` | the same `minReadySeconds`, with `maxUnavailable: 0` | its controller, within a `maxSurge` that follows the batch |
//! | Deployment, in the canary style | `canary` | `paused` | nothing: a second Deployment runs the whole batch beside the old Pods |
//!
//! Only `evict` chooses its Pods, so only it follows the annotations for domains and leaders. With any other
//! mover they block the release, except in a rollback. `unready` decides, for every mover of single Pods, which
//! unready ones may go. `revert`, `replica_sets` and `window` also send surplus Pods back to the stable revision.

pub mod evict;
pub mod partition;
pub mod slices;
pub mod revert;
pub mod canary;
pub mod replica_sets;
pub mod surge;
pub mod window;
mod unready;
mod drain;
pub(crate) mod refusal;

use jiff::{SignedDuration, Timestamp};

use self::unready::{Unready, UnreadyPods, is_unready};
use crate::account::{Account, Slot};
use crate::action::{PodAction, Victim};
use crate::budget::{self, Allowance};
use crate::explain::{Cause, Explain, Hold};
use crate::inputs::{Facts, Inputs, Placement};
use crate::reason::Reason;
use crate::traits::{PartitionScope, ReplacementMode};
use crate::world::{Outcome, Pod, Settings, Strategy};
use crate::{health, stranded};

/// A mover's decision.
#[derive(Clone, Debug, PartialEq)]
pub enum Move {
    /// The next write.
    Act(PodAction),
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
        match inputs.facts.traits.replaced {
            _ if inputs.chooses_pods() => Self::Evict,
            ReplacementMode::OneByOne => Self::Partition,
            ReplacementMode::Together => Self::Slices,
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
    pub fn freeze(self, context: &MoveContext<'_>) -> Option<PodAction> {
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
    /// Evicts failing Pods of other revisions unless they would come back unchanged: a StatefulSet
    /// controller would block on them. A budget's refusal may be permanent and is not waited for; other
    /// refusals are retried.
    pub fn broken(&self) -> Move {
        let held = &self.inputs.facts.workload.current_revision;
        let changes = |slot: &Slot<'_>| {
            slot.returns_updated || slot.pod.is_some_and(|pod| pod.revision != *held)
        };
        let pods = self.account.slots.iter().rev().filter(|slot| is_unready(slot) && changes(slot));
        let pods = pods.filter_map(|slot| slot.pod).filter(|pod| pod.trouble.is_some());
        let (mut unready, mut paced) = (UnreadyPods::new(self), None);
        let pods = pods.filter(|pod| match unready.judge(pod) {
            Unready::Held(hold) if hold.reason() == Reason::WaitingForPods => {
                paced.get_or_insert(hold);
                false
            }
            verdict => matches!(verdict, Unready::Evict),
        });
        let pods: Vec<Victim> = pods.map(victim).collect();
        let budget = |hold: &Hold| {
            matches!(hold.reason(), Reason::BudgetExhausted | Reason::AmbiguousBudget)
        };
        match self.refusal() {
            _ if pods.is_empty() => paced.map_or(Move::Rest, Move::Wait),
            Some(hold) if budget(&hold) => Move::Rest,
            Some(hold) => Move::Wait(hold),
            None => Move::Act(PodAction::Evict { pods }),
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
}

/// The times at which a mover's waits end without an event.
pub(crate) fn timers<'a>(
    pods: &'a [Pod],
    update: &'a str,
    placement: &Placement,
    outcome: &Outcome,
    settings: &Settings,
) -> impl Iterator<Item = Timestamp> + use<'a> {
    let old = pods.iter().filter(move |pod| pod.revision != update);
    old.filter_map(health::lastingly_down_at)
        .chain(pods.iter().filter_map(stranded::lasting_at))
        .chain(drain::ends(placement, pods))
        .chain(refusal::ends(outcome, settings))
}

pub(crate) fn victim(pod: &Pod) -> Victim {
    Victim {
        name: pod.name.clone(),
        uid: pod.uid.clone(),
        resource_version: pod.resource_version.clone(),
    }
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
        return Move::Act(PodAction::Open { partition, percent: None, pods: evict });
    }
    if !evict.is_empty() {
        return Move::Act(PodAction::Evict { pods: evict });
    }
    if !delete.is_empty() {
        return Move::Act(PodAction::Delete { pods: delete });
    }
    let waits = account.awaited() + account.stranded() > 0;
    match hold {
        // Pods of ours that do not come up use up the budget themselves, and so do stranded ones.
        Some(hold) if hold.reason() == Reason::UnhealthyPodsHoldBudget && waits => {
            Move::Wait(budget::waiting(account))
        }
        Some(hold) => Move::Wait(hold),
        None if waits => Move::Wait(budget::waiting(account)),
        None => Move::Rest,
    }
}
