//! Once the StatefulSet matches the spec, decides whether the rollout is done, paused or due for a move.

use super::cause::PhaseCause;
use super::report::completed;
use super::rollback::percent;
use super::{Assessment, Phase, Status, VersionLeak, World, check, scaled_down, turn};
use crate::account::{Account, Slot};
use crate::action::PodAction;
use crate::budget;
use crate::discovery;
use crate::explain::{Explanation, Hold, PodProblem};
use crate::health_check::HealthCheck;
use crate::mover::{Move, MoveContext, Mover, partition};
use crate::reason::Reason;
use crate::remedy::{Pacing, Remedy};
use crate::world::Workload;

/// With the StatefulSet matching the spec, decides between done, paused and the next move.
pub(super) fn advance(
    world: &World,
    context: &MoveContext<'_>,
    status: &Status,
    before: Phase,
) -> Assessment {
    let MoveContext { inputs, account, .. } = *context;
    let (rollout, workload) = (&world.rollout, inputs.facts.workload);
    let mover = Mover::of(inputs);
    if let Some(assessment) = check::failed(world, context) {
        return assessment;
    }
    if let Some(why) = stopped_by_leak(world, workload, account, status) {
        return frozen(mover, context, why);
    }
    if let Some(assessment) = scaled_down::hold(world, status, context) {
        return assessment;
    }
    if before == Phase::Done && account.has_moved_all() && !check::holds_step(world) {
        // The phase is final, but whoever decides about the remaining Pods must learn of crashes.
        let restarts = restarts(context).filter(|_| account.old() > 0);
        let why = restarts.map_or_else(|| completed(account, percent(world)), Into::into);
        let mut assessment = Assessment::new(Phase::Done, why);
        assessment.action = partition::settle(inputs, account);
        return assessment;
    }
    if is_reached(account) {
        if let Some(action) = partition::settle(inputs, account) {
            let cause = PhaseCause::Settling { revision: workload.update_revision.clone() };
            return Assessment::act(world.explain(cause), action);
        }
        // Health that service discovery cannot confirm does not count.
        if let Some(why) = discovery::hold(inputs).filter(|_| account.moved() > 0) {
            return Assessment::new(Phase::InProgress, why.into());
        }
        if !check::holds_step(world) {
            return Assessment::new(Phase::Done, completed(account, percent(world)));
        }
    }
    let (updated, replicas, target) = (account.moved(), account.replicas(), account.target);
    if rollout.pause_requested {
        return frozen(
            mover,
            context,
            world.explain(PhaseCause::Paused { updated, replicas, target }),
        );
    }
    if let Some(assessment) = check::hold(world, context) {
        return assessment;
    }
    if let Some(why) = refusal(context, mover).or_else(|| turn::gather(world, status, context)) {
        return Assessment {
            phase: Phase::InProgress,
            why: why.into(),
            action: mover.freeze(context),
        };
    }
    // The pace matters only while Pods are left to update.
    let pacing =
        budget::allowance(inputs, account, context.now).pacing.filter(|_| account.left() > 0);
    let next = mover.advance(context);
    // If no new Pod could pass, no Pod is replaced, ready or not. Raising the partition is still safe.
    if !matches!(next, Move::Act(PodAction::SetStrategy { .. }))
        && let Some(why) = discovery::hold(inputs)
        && why.reason() != Reason::ServiceVanished
    {
        return Assessment::new(Phase::InProgress, why.into());
    }
    let held = match next {
        Move::Act(action) => {
            return Assessment::act(world.explain(acting(context, &action, pacing)), action);
        }
        Move::Wait(held) => held,
        Move::Rest => budget::waiting(account),
    };
    // A crash loop keeps one reason, whether its Pod is down or ready at this moment.
    let crash_loop = restarts(context)
        .filter(|it| it.reason().blocks() && held.reason() == Reason::WaitingForPods);
    let held = crash_loop.unwrap_or(held);
    let failing = held.reason().blocks() || held.cause.pod().is_some_and(PodProblem::is_error);
    let remedy = held
        .remedy
        .or(pacing.filter(|_| !failing && !held.reason().is_of_group()).map(Remedy::Pace));
    Assessment::new(Phase::InProgress, held.remedy(remedy).into())
}

/// The hold for annotations that cannot be followed, while Pods are left to update.
pub(super) fn refusal(context: &MoveContext<'_>, mover: Mover) -> Option<Hold> {
    let MoveContext { inputs, account, .. } = *context;
    let due = (account.left() > 0 || opened(account)) && !inputs.recorded.rolling_back;
    let no_choice = (mover != Mover::Evict).then_some(Remedy::ReportLeaksOrRemoveOrder);
    inputs.facts.rules.refusal(inputs.facts.object(), no_choice).filter(|_| due)
}

/// The hold for updated Pods that restarted and have not stayed ready since.
fn restarts(context: &MoveContext<'_>) -> Option<Hold> {
    let MoveContext { inputs, account, now } = *context;
    let check = HealthCheck {
        namespace: inputs.facts.namespace,
        pods: account.slots.iter().filter_map(Slot::updated).collect(),
        min_ready: inputs.facts.workload.min_ready,
        failure_threshold: None,
        max_unavailable: None,
    };
    check.restarts(inputs.limits.probation, now)
}

/// Whether the target's Pods are updated and available, but for a tolerated number of stranded ones.
pub(super) fn is_reached(account: &Account<'_>) -> bool {
    account.has_moved_all()
        && account.awaited() == 0
        && account.good() + account.excused() >= account.target
}

pub(super) fn opened(account: &Account<'_>) -> bool {
    account.slots.iter().any(|slot| slot.open && slot.is_candidate())
}

fn frozen(mover: Mover, context: &MoveContext<'_>, why: Explanation<PhaseCause>) -> Assessment {
    Assessment { phase: Phase::Paused, why, action: mover.freeze(context) }
}

fn acting(context: &MoveContext<'_>, action: &PodAction, pacing: Option<Pacing>) -> PhaseCause {
    let MoveContext { inputs, account, .. } = *context;
    let (updated, replicas, target) = (account.moved(), account.replicas(), account.target);
    let (names, partition) = match *action {
        PodAction::SetStrategy { .. } => return PhaseCause::RaisingPartition { updated, target },
        PodAction::Open { partition, .. } => {
            let opened =
                account.slots.iter().rev().filter(|slot| slot.movable() && slot.index >= partition);
            (opened.map(|slot| slot.name.clone()).collect(), Some(partition))
        }
        _ => (action.victims().iter().map(|pod| pod.name.clone()).collect(), None),
    };
    let budget = match inputs.facts.budgets {
        [budget] => Some((budget.name.clone(), budget.limit, budget.allowed)),
        _ => None,
    };
    PhaseCause::Updating { names, partition, updated, replicas, target, budget, pacing }
}

/// Only the status records that the hold was lost. No reconcile may overwrite that reason, or the scale-up
/// that reveals the loss would end the pause.
pub(super) fn still_lost(world: &World, assessment: Assessment) -> Assessment {
    let rollout = &world.rollout;
    if rollout.version_leak != VersionLeak::Prevent
        || percent(world).is_all()
        || !lost_before(world)
    {
        return assessment;
    }
    let message = world.status.reason.clone();
    let why = world.explain(PhaseCause::Stored { reason: Reason::HoldLost, message });
    Assessment { phase: Phase::Paused, why, ..assessment }
}

fn lost_before(world: &World) -> bool {
    world.status.reason_code == Some(Reason::HoldLost)
}

/// A leak under `Pause`, or a partition that was lost under `Prevent`: both go on with a new
/// `rolloutIdentity` or another `versionLeak`.
fn stopped_by_leak(
    world: &World,
    workload: &Workload,
    account: &Account<'_>,
    status: &Status,
) -> Option<Explanation<PhaseCause>> {
    let rollout = &world.rollout;
    if percent(world).is_all() {
        return None;
    }
    let cause = match rollout.version_leak {
        VersionLeak::Pause if account.leaked() > 0 => {
            let leaked = account.slots.iter().filter(|slot| slot.leaked);
            Some(PhaseCause::Leaked { names: leaked.map(|slot| slot.name.clone()).collect() })
        }
        VersionLeak::Prevent => {
            let two = !status.stable_revision.is_empty()
                && status.stable_revision != workload.update_revision;
            (lost_before(world) || (two && workload.replicas == 0)).then(|| PhaseCause::HoldLost {
                stable: status.stable_revision.clone(),
                update: workload.update_revision.clone(),
            })
        }
        _ => None,
    };
    Some(world.explain(cause?).with_remedy())
}
