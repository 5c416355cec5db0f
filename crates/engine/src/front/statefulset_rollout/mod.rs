//! The front of `StatefulsetRollout`: one target, by percent.
//!
//! Each decision checks, in order: who manages the StatefulSet, whether it matches the spec, whether its
//! controller has observed it, and whether the rollout has reached its target, given up or paused. Otherwise
//! it picks the next move.

mod world;
mod status;
mod decision;
mod cause;
pub mod limits;
mod begin;
mod spec;
mod advance;
mod check;
mod turn;
mod clock;
mod describe;
mod history;
mod restore;
mod scaled_down;
mod rollback;
mod held;
mod report;
mod ungated;
mod kstatus;
pub mod manual_edit;
pub mod notice;
pub mod plan;
pub mod repeat;

pub use decision::Decision;
pub use status::{Condition, ConditionKind, Phase, Status};
pub use world::{Build, Rollback, StatefulsetRolloutInput, VersionLeak, World};

use jiff::Timestamp;

use crate::account::Account;
use crate::action::PodAction;
use crate::budget;
use crate::checks::CheckStatus;
use crate::explain::Explanation;
use crate::inputs::DomainRecord;
use crate::mover::{MoveContext, Mover, refusal};
use crate::reason::Reason;
use crate::world::Claim;
use report::conditions;

use advance::{advance, still_lost};
use begin::begin;
use cause::PhaseCause;
use clock::{deadline, run_clock, too_early, wake};
use describe::{announce, describe_world};
use limits::inputs;
use spec::{absent, applied, apply, apply_refused, caught_up, tried_again};

/// Decides about one rollout.
pub fn decide(world: &World, now: Timestamp) -> Decision {
    let expired =
        world.settings.discovery_max_age.and_then(|age| world.discovery.expired(age, now));
    let expired = expired.map(|discovery| World { discovery, ..world.clone() });
    let world = expired.as_ref().unwrap_or(world);
    let judged = held::prepare(world);
    let world = judged.as_ref().unwrap_or(world);
    let stored = &world.status;
    let renewed = begin(world, now);
    let world = renewed.as_ref().unwrap_or(world);
    let checked = check::prepare(world, stored, now);
    let world = checked.as_ref().unwrap_or(world);
    let mut decision = step(world, now);
    if let Some(world) = rollback::retargeted(world, &decision.status) {
        decision = step(&world, now);
    }
    if check::is_next_step_due(world, &decision.status, stored) {
        decision.wake = Some(now);
    }
    decision
}

/// The state of a rollout after one reconcile.
struct Assessment {
    phase: Phase,
    why: Explanation<PhaseCause>,
    action: Option<PodAction>,
}

impl Assessment {
    fn new(phase: Phase, why: Explanation<PhaseCause>) -> Self {
        Self { phase, why, action: None }
    }

    fn act(why: Explanation<PhaseCause>, action: PodAction) -> Self {
        Self { phase: Phase::InProgress, why, action: Some(action) }
    }
}

fn step(world: &World, now: Timestamp) -> Decision {
    let inputs = world.workload.as_ref().map(|workload| inputs(world, workload));
    let account = inputs.as_ref().map(|inputs| Account::new(inputs, now));
    let context = inputs.as_ref().zip(account.as_ref());
    let context = context.map(|(inputs, account)| MoveContext { inputs, account, now });
    let mut status = world.status.clone();
    restore::recall(&mut status, world, now);
    describe_world(&mut status, world, account.as_ref(), now);
    let mut assessment = assess(world, &status, context.as_ref(), now);
    if let Some(why) = tried_again(world, &assessment).or_else(|| refused(world, &assessment)) {
        assessment.why = why;
    }
    run_clock(world, &mut status, context.as_ref(), &assessment, now);
    if let Some(given_up) = deadline(world, &status, context.as_ref(), &assessment, now) {
        assessment = given_up;
    }
    let mut early = assessment.action.as_ref().and_then(|action| too_early(world, action, now));
    let busy = budget::busy(&world.outcome, now).filter(|_| assessment.action.is_some());
    if let Some((until, cause)) = busy {
        early = Some(until);
        if !assessment.phase.is_final() {
            assessment.why = world.explain(cause).into();
        }
    }
    if early.is_some() {
        assessment.action = None;
    }
    let victims = assessment.action.as_ref().map(PodAction::victims).unwrap_or_default();
    status.domains =
        context.map(|it| DomainRecord::after(it.inputs, it.account, victims)).unwrap_or_default();
    turn::record(&mut status, world, !victims.is_empty());
    announce(&mut status, world, assessment.action.as_ref(), now);
    status.paused = assessment.phase == Phase::Paused;
    let given_up = assessment.phase == Phase::Failed;
    status.deleted = given_up && assessment.why.reason() == Reason::StatefulSetDeleted;
    status.phase = Some(assessment.phase);
    status.reason = assessment.why.to_string();
    status.details = report::details(world, &assessment.why, now);
    status.reason_code = Some(assessment.why.reason());
    history::record(&mut status, world, account.as_ref());
    let roll_back =
        rollback::is_due(world, &status) && assessment.action.is_none() && early.is_none();
    let rolled_back = rollback::follow(world, &mut status, now);
    held::report(&mut status);
    status.conditions = conditions(world, &status, status.reason_code.unwrap_or(Reason::None), now);
    status.conditions.extend(rolled_back);
    status.conditions.extend(kstatus::condition(world, &status, now));
    let stale_at = check::note(&mut status, world, now);
    let wake = wake(world, &status, account.as_ref(), &assessment, early, now);
    let wake = wake.into_iter().chain(stale_at).min();
    status.reconcile_after = wake;
    status.last_updated = Some(now);
    // Each of the five writes the rollout at the version that was read.
    let store_rejection = !roll_back && world.repeat.is_behind(&status.rejected);
    let checkpoint = restore::checkpoint(world, &status).filter(|_| !roll_back && !store_rejection);
    let is_free = !roll_back && !store_rejection && checkpoint.is_none();
    let clear_rollback = is_free && rollback::is_superseded(world);
    let inherited = status.check.as_ref().is_some_and(|check| check.inherited_skip.is_some());
    let clear_skip = inherited && is_free && !clear_rollback;
    let action = assessment.action;
    Decision {
        status,
        action,
        roll_back,
        store_rejection,
        checkpoint,
        clear_rollback,
        clear_skip,
        wake,
    }
}

fn assess(
    world: &World,
    status: &Status,
    context: Option<&MoveContext<'_>>,
    now: Timestamp,
) -> Assessment {
    let rollout = &world.rollout;
    let before = world.status.phase.unwrap_or(Phase::Pending);
    // A retry or an override ends a failure without a change of the spec.
    let cleared = world.status.reason_code == Some(Reason::CheckFailed)
        && !world.status.check.as_ref().is_some_and(CheckStatus::has_failed);
    if before == Phase::Failed && !cleared {
        let reason = world.status.reason_code.unwrap_or(Reason::ProgressDeadlineExceeded);
        let stored = PhaseCause::Stored { reason, message: world.status.reason.clone() };
        let mut assessment = Assessment::new(before, world.explain(stored));
        assessment.action = given_up(world, context);
        return assessment;
    }
    if let Some(conflict) = world.conflict() {
        let phase = if before.is_final() { before } else { Phase::Pending };
        return Assessment::new(phase, conflict);
    }
    if let Some(assessment) = held::without_stable(world, context) {
        return assessment;
    }
    if let Some(refused) = apply_refused(world).filter(|refused| refused.invalid) {
        let why = world.explain(PhaseCause::Invalid { error: refused.message.clone() });
        return Assessment::new(Phase::Failed, why.with_remedy());
    }
    let (Some(workload), Some(context)) = (&world.workload, context) else {
        return absent(world, now);
    };
    if workload.terminating {
        return Assessment::new(Phase::InProgress, world.explain(PhaseCause::Deleting));
    }
    if let Some(assessment) = restore::unknown(world, status, context) {
        return assessment;
    }
    let ours = applied(world).is_none_or(|applied| workload.generation >= applied.generation);
    let behind = !(ours || caught_up(world, now));
    // An apply carries the current partition, which is unknown while it is about to change.
    let known = !behind || rollout.version_leak != VersionLeak::Prevent;
    if let Some(assessment) = apply(world, context).filter(|_| known) {
        return still_lost(world, assessment);
    }
    if behind || workload.observed_generation < workload.generation {
        let why = world.explain(PhaseCause::NotObserved { generation: workload.generation });
        return still_lost(world, Assessment::new(Phase::InProgress, why));
    }
    restore::hold_stable(world, status, context)
        .unwrap_or_else(|| advance(world, context, status, before))
}

/// Keeps the StatefulSet controller from continuing a failed rollout.
fn given_up(world: &World, context: Option<&MoveContext<'_>>) -> Option<PodAction> {
    let (workload, context) = (world.workload.as_ref()?, context?);
    let ours = workload.claim == Claim::Ours && !workload.terminating;
    let known = workload.observed_generation >= workload.generation;
    Mover::of(context.inputs).freeze(context).filter(|_| ours && known)
}

/// The refusal of the eviction that is being tried again.
fn refused(world: &World, assessment: &Assessment) -> Option<Explanation<PhaseCause>> {
    let evicts = assessment.action.as_ref().is_some_and(|it| !it.victims().is_empty());
    let reason = Reason::EvictionRefused;
    if evicts && world.outcome.acted_at.is_none() && world.status.reason_code == Some(reason) {
        // After a restart only the status knows of it.
        return Some(
            world.explain(PhaseCause::Stored { reason, message: world.status.reason.clone() }),
        );
    }
    let hold = refusal::retried(&world.outcome, &world.rollout.namespace, &world.pods, evicts);
    hold.filter(|_| assessment.phase == Phase::InProgress).map(Into::into)
}
