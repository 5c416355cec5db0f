//! Computes how many ready Pods may be disrupted now, and which limit prevents more.

use jiff::Timestamp;

use crate::account::{Account, Slot};
use crate::discovery;
use crate::explain::{Cause, Explain, Hold, StrandedPods};
use crate::inputs::{Facts, Inputs};
use crate::quantity::IntOrPercent;
use crate::remedy::{Pacing, Remedy};
use crate::traits::ReplacementOrder;
use crate::world::{
    Budget, BudgetLimit, ObjectName, Outcome, Pod, PodManagement, PodPhase, PodState,
};

/// How many ready Pods may be disrupted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Allowance {
    /// How many may go now.
    pub pods: u32,
    /// Why not more; `None` where the budget has room to spare.
    pub hold: Option<Hold>,
    /// Why Pods are updated one at a time, if they are.
    pub pacing: Option<Pacing>,
}

impl Allowance {
    fn none(hold: Hold) -> Self {
        Self { pods: 0, hold: Some(hold), pacing: None }
    }
}

/// The allowance left by budgets, Pods in flight and the set's ordering.
pub fn allowance(inputs: &Inputs<'_>, account: &Account<'_>, now: Timestamp) -> Allowance {
    let (facts, limits) = (&inputs.facts, &inputs.limits);
    let busy = busy(facts.outcome, now).map(|(_, cause)| cause.about(facts.object()));
    if let Some(hold) = busy.or_else(|| discovery::hold(inputs)) {
        return Allowance::none(hold);
    }
    let group = facts.placement.group.as_ref();
    if let Some(hold) =
        group.and_then(|it| it.hold(facts.object(), inputs.recorded.rolling_back, now))
    {
        // Its own Pods keep their deadline.
        return Allowance::none(if account.awaited() > 0 { waiting(account) } else { hold });
    }
    let mut room = match facts.budgets {
        [] => without_budget(inputs, account),
        [budget] => under_budget(facts, budget, account),
        several => Allowance::none(ambiguous(facts, several)),
    };
    if let Some(most) = limits.most {
        at_most(&mut room, most, inputs, account);
    }
    if let Some(most) = limits.max_unavailable {
        at_most_down(&mut room, most, account);
    }
    if room.pods > 0
        && let Some(hold) = broken_update(inputs, account)
    {
        return Allowance { pods: 0, hold: Some(hold), pacing: room.pacing };
    }
    if facts.workload.management == PodManagement::OrderedReady {
        let blocked = if account.awaited() + account.stranded() > 0 {
            Some(waiting(account))
        } else {
            lower(account)
        };
        if room.pods > 0 && blocked.is_some() {
            room.hold = blocked;
            room.pods = 0;
        }
        room.pods = room.pods.min(1);
        room.pacing = Some(Pacing::OrderedReady);
    }
    room
}

/// Under OrderedReady a Pod comes back only when all lower ones are ready: a ready one had better stay.
fn lower(account: &Account<'_>) -> Option<Hold> {
    let slot = account.slots.iter().find(|slot| slot.state == PodState::OldUnready)?;
    Some(lower_pod(account, slot))
}

pub(crate) fn lower_pod(account: &Account<'_>, slot: &Slot<'_>) -> Hold {
    let pod = ObjectName::new("Pod", &account.workload.namespace, &slot.name);
    let (awaited, replicas) = (account.awaited(), account.replicas());
    Cause::LowerPod { awaited, replicas, pod: slot.problem() }
        .about(pod)
        .since(slot.pod.and_then(|pod| pod.unready_since))
        .remedy((!slot.ready()).then_some(Remedy::FixPod))
}

/// The hold for a backoff that the API server requested. No write is made until it ends.
pub(crate) fn busy(outcome: &Outcome, now: Timestamp) -> Option<(Timestamp, Cause)> {
    let until = outcome.hold_until.filter(|until| *until > now)?;
    Some((until, Cause::ApiServerBusy { until }))
}

/// Pods of the new revision that are in trouble are the reason to stop, not to go on: a Pod that is not
/// ready at the old revision may recover, at the new one it would not.
pub(crate) fn broken_update(inputs: &Inputs<'_>, account: &Account<'_>) -> Option<Hold> {
    let broken =
        account.slots.iter().filter(|slot| slot.state == PodState::Broken && !slot.stranded);
    let tolerated = usize::try_from(inputs.limits.tolerated).unwrap_or(usize::MAX);
    (broken.count() > tolerated).then(|| waiting(account))
}

/// The Pods that use up a limit on Pods in flight. Unready old ones do where Sluice can replace them first.
fn in_flight(inputs: &Inputs<'_>, account: &Account<'_>) -> u32 {
    let chooses = inputs.chooses_pods();
    account.count(|slot| slot.awaited() || slot.stranded || (chooses && !slot.ready()))
}

/// The in-flight limit, minus the Pods in flight.
fn without_budget(inputs: &Inputs<'_>, account: &Account<'_>) -> Allowance {
    let limits = &inputs.limits;
    let by_default = limits.unbudgeted == 1 && limits.max_unavailable.is_none();
    let pacing = by_default.then_some(Pacing::NoBudget);
    match limits.unbudgeted.saturating_sub(in_flight(inputs, account)) {
        0 => Allowance { pods: 0, hold: Some(waiting(account)), pacing },
        pods => Allowance { pods, hold: None, pacing },
    }
}

/// The workload's own limit, beside what a disruption budget says.
fn at_most(room: &mut Allowance, most: u32, inputs: &Inputs<'_>, account: &Account<'_>) {
    let most = most.saturating_sub(in_flight(inputs, account));
    if room.pods > 0 && most == 0 {
        room.hold = Some(waiting(account));
    }
    room.pods = room.pods.min(most);
}

/// The rollout's own limit. Like a disruption budget, it counts old Pods that are down as well.
fn at_most_down(room: &mut Allowance, most: u32, account: &Account<'_>) {
    let down = account.count(Slot::down);
    if room.pods > 0 && down >= most {
        let old = account.slots.iter().filter(|slot| slot.state == PodState::OldUnready);
        room.hold = Some(match old.min_by_key(|slot| slot.ready()) {
            Some(slot) if account.awaited() + account.stranded() == 0 => {
                Cause::LimitReached { most, down, pod: slot.problem() }
                    .about(account.workload.clone())
                    .since(slot.pod.and_then(|pod| pod.unready_since))
                    .with_remedy()
            }
            _ => waiting(account),
        });
    }
    room.pods = room.pods.min(most.saturating_sub(down));
}

fn under_budget(facts: &Facts<'_>, budget: &Budget, account: &Account<'_>) -> Allowance {
    if let Some(hold) = unusable(facts, budget) {
        return Allowance::none(hold);
    }
    let own = by_our_own_count(budget, facts.workload.replicas, account);
    // The budget may not have been charged yet for an eviction whose Pod still stands.
    let uncharged = account.count(|slot| slot.state == PodState::Evicting && slot.ready());
    let pods = budget.allowed.saturating_sub(uncharged).min(own).saturating_sub(soaking(account));
    let hold = (pods == 0).then(|| {
        if account.awaited() + account.stranded() > 0 {
            waiting(account)
        } else if let Some(stranded) = StrandedPods::new(&facts.placement.lost_under_budget) {
            stranded.hold(facts.object(), Remedy::FixNodesOrWidenBudget)
        } else {
            let since = account.slots.iter().filter_map(|slot| slot.pod?.unready_since).max();
            exhausted(facts.traits.name, budget, account).about(object(facts, budget)).since(since)
        }
    });
    Allowance { pods, hold, pacing: None }
}

/// Pods that the budget counts as healthy and we do not yet: ready, but not for minReadySeconds or
/// not in service discovery. They use up room of their own.
fn soaking(account: &Account<'_>) -> u32 {
    let soaking = account
        .slots
        .iter()
        .filter(|slot| slot.ready() && matches!(slot.state, PodState::Starting | PodState::Broken));
    u32::try_from(soaking.count()).unwrap_or(u32::MAX)
}

/// The budget's status may be older than our own evictions; the Pods and what was accepted are not.
/// Pods of other workloads under the same budget are taken to be healthy, so this is an upper bound.
fn by_our_own_count(budget: &Budget, replicas: u32, account: &Account<'_>) -> u32 {
    let Some(others) = budget.expected.checked_sub(replicas) else { return u32::MAX };
    let healthy =
        account.slots.iter().filter(|slot| slot.ready() && slot.state != PodState::Evicting);
    let healthy = u32::try_from(healthy.count()).unwrap_or(u32::MAX).saturating_add(others);
    healthy.saturating_sub(budget.desired_healthy)
}

fn object(facts: &Facts<'_>, budget: &Budget) -> ObjectName {
    ObjectName::new("PodDisruptionBudget", facts.namespace, &budget.name)
}

/// Why the budget allows nothing, however healthy the Pods are.
fn unusable(facts: &Facts<'_>, budget: &Budget) -> Option<Hold> {
    let Budget { limit, expected, desired_healthy: needed, .. } = *budget;
    let widen = match limit {
        BudgetLimit::MinAvailable(_) => Remedy::LowerMinAvailable,
        BudgetLimit::MaxUnavailable(_) | BudgetLimit::Unset => Remedy::RaiseMaxUnavailable,
    };
    let (cause, remedy) = if let Some(error) = budget.sync_failed.clone() {
        // Every other limit needs the scale of the Pods' owners, and a DaemonSet has none.
        let absolute = matches!(limit, BudgetLimit::MinAvailable(IntOrPercent::Int(_)));
        (Cause::BudgetSyncFailed { error }, (!absolute).then_some(Remedy::UseAbsoluteMinAvailable))
    } else if !budget.observed {
        (Cause::BudgetNotObserved, None)
    } else if limit == BudgetLimit::Unset {
        (Cause::BudgetWithoutLimit, Some(widen))
    } else if expected > 0 && needed >= expected {
        (Cause::BudgetNeedsAll { limit, needed, expected }, Some(widen))
    } else {
        return None;
    };
    Some(cause.about(object(facts, budget)).remedy(remedy))
}

fn exhausted(kind: &'static str, budget: &Budget, account: &Account<'_>) -> Cause {
    let Budget { limit, current_healthy: healthy, desired_healthy: needed, .. } = *budget;
    let unready = account.slots.iter().filter(|slot| !slot.ready());
    let unready: Vec<String> = unready.map(|slot| slot.name.clone()).collect();
    if !unready.is_empty() {
        Cause::BudgetUsed { limit, healthy, needed, unready }
    } else if budget.expected > account.replicas() {
        Cause::BudgetUsedByOthers { limit, healthy, needed, kind }
    } else {
        // It covers only our Pods, and they are all ready: its status is out of date.
        Cause::BudgetLags { limit, replicas: account.replicas(), healthy, needed }
    }
}

fn ambiguous(facts: &Facts<'_>, several: &[Budget]) -> Hold {
    let names = several.iter().map(|budget| budget.name.clone()).collect();
    Cause::SeveralBudgets { names }.about(facts.object()).with_remedy()
}

/// The Pods that the rollout is waiting for.
pub(crate) fn waiting(account: &Account<'_>) -> Hold {
    if let Some(hold) = account.stranded_hold() {
        return hold;
    }
    if let Some(lower) = account.locked_out_by() {
        return lower_pod(account, lower);
    }
    let pod = account.problem();
    let since = pod.as_ref().and_then(|pod| pod.since());
    Cause::PodsPending { awaited: account.awaited(), replicas: account.replicas(), pod }
        .about(account.workload.clone())
        .since(since)
}

/// The hold while the workload's controller has yet to replace open Pods. An ordinal-based controller counts
/// every unready Pod as unavailable, and replaces none while those use up its `maxUnavailable`.
pub(crate) fn waiting_for_controller(
    inputs: &Inputs<'_>,
    account: &Account<'_>,
    opened: usize,
) -> Hold {
    if account.worst().is_some() || account.stranded() >= inputs.limits.unbudgeted {
        return waiting(account);
    }

    let unready = account.slots.iter().find(|slot| slot.movable() && !slot.open && !slot.ready());
    let unready = unready.filter(|_| inputs.facts.traits.first != ReplacementOrder::Unready);
    Cause::ControllersTurn { opened, unavailable: unready.map(Slot::problem) }
        .about(inputs.facts.object())
        .since(unready.and_then(|slot| slot.pod?.unready_since))
        .remedy(unready.map(|_| Remedy::FixPodOrRaiseMaxUnavailable))
}

/// Whether evicting an unready Pod would be allowed, by the rules of the Eviction API.
pub fn unready_may_go(inputs: &Inputs<'_>, pod: &Pod) -> Result<(), Hold> {
    if pod.phase != PodPhase::Running {
        return Ok(());
    }
    match inputs.facts.budgets {
        [] => Ok(()),
        [budget] => {
            let met =
                budget.desired_healthy > 0 && budget.current_healthy >= budget.desired_healthy;
            if budget.observed && (budget.always_allow_unhealthy || met || budget.allowed > 0) {
                return Ok(());
            }
            let cause = Cause::BudgetProtectsUnready {
                pod: pod.name.clone(),
                healthy: budget.current_healthy,
                needed: budget.desired_healthy,
            };
            Err(cause
                .about(object(&inputs.facts, budget))
                .since(pod.unready_since)
                .remedy(inputs.limits.remedies.unready))
        }
        several => Err(ambiguous(&inputs.facts, several)),
    }
}
