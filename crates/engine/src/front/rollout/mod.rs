//! The front of `Rollout`: the steps of a release, and user commands between them.
//!
//! This front moves no Pods. It writes the target into a `BatchRelease`, whose front moves them. One
//! reconcile advances until it must wait for a write, Pods, a timer or a user, and records that state in the
//! status. Every state is derived from the cluster, so a release resumes where it was after a crash.

mod world;
mod workload;
mod coverage;
mod status;
mod decision;
mod cause;
mod batch_message;
mod advance;
mod report;

pub use crate::front::batch_release::{BatchState, Change, Phase as ReleasePhase};
pub use crate::reason::Reason;
pub use advance::health::probation;
pub use coverage::{ACCEPT_LOST_NODES, LostNodes, NodeCoverage};
pub use decision::{Action, Decision};
pub use status::{Canary, Condition, ConditionKind, Finalising, Phase, Status, StepState};
pub use workload::{UpdatedPods, WorkloadSummary};
pub use world::{
    Evidence, OwnedRelease, Pause, Policy, Rejected, ReleasePlan, RolloutInput, RolloutSettings,
    Step, World,
};

use jiff::Timestamp;

use crate::explain::{Explain, Explanation, Hold};
use crate::group::Group;
use crate::notice::Notice;
use crate::world::ObjectName;
use advance::{
    check, finalise, history, lost_nodes, phase, protection, rejected, restore, rollback, stranded,
    stuck, traffic, transitions,
};
use cause::{Awaited, Progress};
use report::{blocked, details, kstatus, notice};

/// Decides about one Rollout.
pub fn decide(world: &World, now: Timestamp) -> Decision {
    let mut cx = Reconcile::new(world, now);
    if let Some(manager) = &world.other_manager {
        phase::stand_aside(&mut cx, manager);
        if let Some(check) = &mut cx.status.check {
            check.set_paused(true, now);
        }
        kstatus::remove(&mut cx.status);
        notice::add_notices(&mut cx);
        return Decision {
            status: cx.status,
            action: None,
            checkpoint: None,
            clear_skip: false,
            notices: cx.notices,
            wake: None,
        };
    }
    cx.status.observed_generation = world.rollout.generation;
    check::read(&mut cx);
    traffic::read(&mut cx);
    transitions::follow(&mut cx, phase::next);
    history::record(&mut cx);
    restore::note(&mut cx);
    check::note(&mut cx);
    stuck::note(&mut cx);
    rollback::decide(&mut cx);
    traffic::write(&mut cx);
    traffic::report(&mut cx);
    rejected::note(&mut cx);
    blocked::note(&mut cx);
    stranded::note(&mut cx);
    lost_nodes::record(&mut cx);
    cx.status.group = world.group.as_ref().map(Group::status);
    cx.status.domain = cx.release().and_then(|release| release.domain.clone());
    if let Some(last) = cx.release().and_then(|release| release.last_domain.clone()) {
        cx.status.last_domain = Some(last);
    }
    protection::report(&mut cx);
    protection::restore_label(&mut cx);
    phase::upkeep(&mut cx);
    notice::add_notices(&mut cx);
    finalise::close_step(&mut cx.status);
    kstatus::report(&mut cx);
    cx.status.details.0 = details::of(&cx);
    let checkpoint = restore::checkpoint(&cx).filter(|_| cx.action.is_none());
    let inherited = check::open(&cx).is_some_and(|check| check.inherited_skip.is_some());
    Decision {
        clear_skip: inherited && cx.action.is_none() && checkpoint.is_none(),
        status: cx.status,
        action: cx.action,
        checkpoint,
        notices: cx.notices,
        wake: cx.wake,
    }
}

/// Whether another state follows at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flow {
    Again,
    Rest,
}

/// The state of a reconcile in progress.
pub(crate) struct Reconcile<'a> {
    world: &'a World,
    now: Timestamp,
    status: Status,
    action: Option<Action>,
    notices: Vec<Notice>,
    wake: Option<Timestamp>,
    /// The progress being awaited, which should need no intervention.
    waits: Option<Awaited>,
    /// Why the health gate is closed.
    unhealthy: Option<Hold>,
    /// Whether the reconcile got as far as a step that has checks.
    checking: bool,
}

impl<'a> Reconcile<'a> {
    fn new(world: &'a World, now: Timestamp) -> Self {
        Self {
            world,
            now,
            status: world.status.clone(),
            action: None,
            notices: Vec::new(),
            wake: None,
            waits: None,
            unhealthy: None,
            checking: false,
        }
    }

    fn act(&mut self, action: Action) -> Flow {
        self.action = Some(action);
        Flow::Rest
    }

    /// Ends the reconcile to wait for something that should need no intervention.
    fn wait(&mut self, what: Awaited) -> Flow {
        self.waits = Some(what);
        Flow::Rest
    }

    /// Requeues at this time, unless an earlier requeue is set.
    fn wake_at(&mut self, at: Option<Timestamp>) {
        self.wake = match (self.wake, at) {
            (Some(one), Some(other)) => Some(one.min(other)),
            (one, other) => one.or(other),
        };
    }

    fn notify(&mut self, reason: &str, warning: bool, text: impl Into<String>) {
        let (reason, text) = (reason.to_owned(), text.into());
        self.notices.push(Notice { reason, warning, text });
    }

    /// Sends a warning, unless this reconcile has one of that reason already.
    fn warn_once(&mut self, reason: Reason, text: impl Into<String>) {
        if self.notices.iter().all(|it| it.reason != reason.name()) {
            self.notify(reason.name(), true, text);
        }
    }

    /// Enters a phase.
    fn enter(&mut self, phase: Phase, message: &str) -> Flow {
        self.status.phase = Some(phase);
        message.clone_into(&mut self.status.message);
        Flow::Again
    }

    /// Moves to another stage, which is reconciled at once.
    fn go_on(&mut self, stage: Progress) -> Flow {
        self.set_progress(stage);
        Flow::Again
    }

    /// How far the release is: the reason of the condition `Progressing`.
    fn stage(&self) -> Option<Reason> {
        self.status.condition(ConditionKind::Progressing).map(|it| it.reason)
    }

    fn is_stuck(&self) -> bool {
        self.status.condition(ConditionKind::Stuck).is_some_and(|it| it.holds)
    }

    fn set_progress(&mut self, stage: Progress) {
        let in_progress = stage.reason() != Reason::Completed;
        self.report(ConditionKind::Progressing, in_progress, &self.explain(stage));
    }

    /// Sets a condition, and `status.message` with it.
    fn report(&mut self, kind: ConditionKind, holds: bool, why: &Explanation<impl Explain>) {
        self.status.message = why.to_string();
        self.status.set_condition(kind, holds, why.reason(), self.status.message.clone(), self.now);
    }

    /// Attaches the Rollout to a cause.
    fn explain<C: Explain>(&self, cause: C) -> Explanation<C> {
        cause.about(self.object())
    }

    fn object(&self) -> ObjectName {
        ObjectName::new("Rollout", &self.world.rollout.namespace, &self.world.rollout.name)
    }

    fn workload(&self) -> Option<&'a WorkloadSummary> {
        self.world.workload.as_ref()
    }

    /// The workload, if its revisions and counts are current.
    fn seen_workload(&self) -> Option<&'a WorkloadSummary> {
        self.workload().filter(|it| it.is_observed() && !it.update_revision.is_empty())
    }

    /// The workload, unless another Rollout manages it and so owns its mark.
    fn managed_workload(&self) -> Option<&'a WorkloadSummary> {
        self.workload().filter(|_| self.world.rollout.rival.is_none())
    }

    /// The BatchRelease, if it is this Rollout's.
    fn release(&self) -> Option<&'a OwnedRelease> {
        self.world.release.as_ref().filter(|release| release.ours)
    }

    /// Whether a rollback goes through the steps. With routing it never does.
    fn rolls_back_in_batches(&self, workload: &WorkloadSummary) -> bool {
        let rollout = &self.world.rollout;
        rollout.rollback_in_batch && rollout.traffic.is_none() && workload.rolls_back_in_batches
    }

    /// The steps; empty if they are invalid, which is checked earlier.
    fn steps(&self) -> &'a [Step] {
        self.world.rollout.steps.as_deref().unwrap_or_default()
    }

    /// The step of this index, from 1.
    fn step(&self, index: u32) -> Option<Step> {
        self.steps().get(usize::try_from(index.checked_sub(1)?).ok()?).copied()
    }

    fn step_count(&self) -> u32 {
        u32::try_from(self.steps().len()).unwrap_or(u32::MAX)
    }

    /// The step after this one, -1 for none.
    fn after(&self, step: u32) -> i64 {
        if step < self.step_count() { i64::from(step) + 1 } else { -1 }
    }
}
