//! The front of `StatefulsetRollout`: one target, by percent.
//!
//! A decision goes through the same questions in the same order: whose is the StatefulSet, does it
//! stand as asked, has its controller seen it, is what was asked for reached, given up, paused, and
//! else: which move comes next.

mod world;
mod status;
mod decision;
pub mod limits;
mod begin;
mod spec;
mod advance;
mod clock;
mod describe;
mod history;
mod report;
pub mod manual_edit;
pub mod notice;
pub mod plan;

pub use decision::Decision;
pub use status::{Condition, ConditionKind, Phase, Status};
pub use world::{Build, Rollout, VersionLeak, World};

use jiff::Timestamp;

use crate::account::Account;
use crate::action::Action;
use crate::budget::{self, Hold};
use crate::mover::{MoveContext, Mover};
use crate::reason::Reason;
use crate::world::Claim;
use report::conditions;

use advance::{advance, still_lost};
use begin::begin;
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
    match begin(world, now) {
        Some(renewed) => step(&renewed, now),
        None => step(world, now),
    }
}

/// Where a rollout stands after one look.
struct Assessment {
    phase: Phase,
    hold: Hold,
    action: Option<Action>,
}

impl Assessment {
    fn new(phase: Phase, hold: Hold) -> Self {
        Self { phase, hold, action: None }
    }

    fn act(hold: Hold, action: Action) -> Self {
        Self { phase: Phase::InProgress, hold, action: Some(action) }
    }
}

fn step(world: &World, now: Timestamp) -> Decision {
    let inputs = world.workload.as_ref().map(|workload| inputs(world, workload));
    let account = inputs.as_ref().map(|inputs| Account::take(inputs, now));
    let context = inputs.as_ref().zip(account.as_ref());
    let context = context.map(|(inputs, account)| MoveContext { inputs, account, now });
    let mut status = world.status.clone();
    describe_world(&mut status, world, account.as_ref(), now);
    let mut assessment = stand(world, &status, context.as_ref(), now);
    if let Some(hold) = tried_again(world, &assessment) {
        assessment.hold = hold;
    }
    run_clock(&mut status, account.as_ref(), &assessment, now);
    if let Some(given_up) = deadline(world, &status, context.as_ref(), &assessment, now) {
        assessment = given_up;
    }
    let mut early = too_early(world, now).filter(|_| assessment.action.is_some());
    let busy = budget::busy(&world.outcome, now).filter(|_| assessment.action.is_some());
    if let Some((until, hold)) = busy {
        early = Some(until);
        if !assessment.phase.is_final() {
            assessment.hold = hold;
        }
    }
    if early.is_some() {
        assessment.action = None;
    }
    announce(&mut status, world, assessment.action.as_ref(), now);
    status.paused = assessment.phase == Phase::Paused;
    let given_up = assessment.phase == Phase::Failed;
    status.deleted = given_up && assessment.hold.reason == Reason::StatefulSetDeleted;
    status.phase = Some(assessment.phase);
    status.reason.clone_from(&assessment.hold.message);
    status.reason_code = Some(assessment.hold.reason);
    history::record(&mut status, world);
    status.conditions = conditions(world, &status, &assessment.hold, now);
    let wake = wake(world, &status, account.as_ref(), &assessment, early, now);
    status.reconcile_after = wake;
    status.last_updated = Some(now);
    Decision { status, action: assessment.action, wake }
}

fn stand(
    world: &World,
    status: &Status,
    context: Option<&MoveContext<'_>>,
    now: Timestamp,
) -> Assessment {
    let rollout = &world.rollout;
    let before = world.status.phase.unwrap_or(Phase::Pending);
    if before == Phase::Failed {
        let reason = world.status.reason_code.unwrap_or(Reason::ProgressDeadlineExceeded);
        let mut assessment =
            Assessment::new(before, Hold::new(reason, world.status.reason.clone()));
        assessment.action = given_up(world, context);
        return assessment;
    }
    if let Some(owner) = world.other_owner() {
        let message = format!(
            "StatefulSet {}/{} belongs to {owner}; delete that one, or name another StatefulSet",
            rollout.namespace, rollout.workload_name
        );
        let phase = if before.is_final() { before } else { Phase::Pending };
        return Assessment::new(phase, Hold::new(Reason::OwnedByAnother, message));
    }
    if let Some(message) = world.taken() {
        let phase = if before.is_final() { before } else { Phase::Pending };
        return Assessment::new(phase, Hold::new(Reason::OwnedByAnother, message));
    }
    if let Some(refused) = apply_refused(world).filter(|refused| refused.invalid) {
        let message = format!(
            "the API server refuses StatefulSet {}/{}: {}; correct spec.statefulset",
            rollout.namespace, rollout.workload_name, refused.message
        );
        return Assessment::new(Phase::Failed, Hold::new(Reason::InvalidStatefulSet, message));
    }
    let (Some(workload), Some(context)) = (&world.workload, context) else {
        return absent(world, now);
    };
    if workload.terminating {
        let message =
            format!("StatefulSet {}/{} is being deleted", rollout.namespace, rollout.workload_name);
        return Assessment::new(Phase::InProgress, Hold::new(Reason::StatefulSetDeleted, message));
    }
    let ours = applied(world).is_none_or(|applied| workload.generation >= applied.generation);
    let behind = !(ours || caught_up(world, now));
    // The partition that stands goes along with an apply: one that is about to change is not known.
    let known = !behind || rollout.version_leak != VersionLeak::Prevent;
    if let Some(assessment) = apply(world, context).filter(|_| known) {
        return still_lost(world, assessment);
    }
    if behind || workload.observed_generation < workload.generation {
        let message = format!(
            "waiting for the StatefulSet controller to see generation {} of StatefulSet {}/{}",
            workload.generation, rollout.namespace, rollout.workload_name
        );
        let hold = Hold::new(Reason::WaitingForController, message);
        return still_lost(world, Assessment::new(Phase::InProgress, hold));
    }
    advance(world, context, status, before)
}

/// What is given up is not gone on with by the StatefulSet controller either.
fn given_up(world: &World, context: Option<&MoveContext<'_>>) -> Option<Action> {
    let (workload, context) = (world.workload.as_ref()?, context?);
    let ours = workload.claim == Claim::Ours && !workload.terminating;
    let known = workload.observed_generation >= workload.generation;
    Mover::of(context.inputs).freeze(context).filter(|_| ours && known)
}
