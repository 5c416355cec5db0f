//! The state of a reconcile in progress.

use jiff::Timestamp;

use super::cause::{Awaited, Progress};
use super::proposals::{Priority, Proposals, Write};
use super::{
    Action, ConditionKind, Decision, OwnedRelease, Phase, Stage, Status, Step, StepState,
    WorkloadSummary, World,
};
use crate::Named;
use crate::explain::{Explain, Explanation, Hold};
use crate::notice::Notice;
use crate::reason::Reason;
use crate::traffic::Routes;
use crate::world::ObjectName;

/// Whether another state follows at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flow {
    Again,
    Rest,
}

/// What `read` builds, `advance` changes and `report` describes.
pub(crate) struct Reconcile<'a> {
    pub(super) world: &'a World,
    pub(super) now: Timestamp,
    /// The stage before this reconcile.
    pub(super) stored_stage: Stage,
    stage: Stage,
    /// The next status, but for `traffic`, which `routes` has.
    pub(super) status: Status,
    pub(super) routes: Routes<'a>,
    pub(super) proposals: Proposals,
    pub(super) notices: Vec<Notice>,
    wake: Option<Timestamp>,
    /// The progress being awaited, which should need no intervention.
    pub(super) waits: Option<Awaited>,
    /// Why the updated Pods hold the release.
    pub(super) unhealthy: Option<Hold>,
    /// Whether the reconcile got as far as a step that has checks.
    pub(super) checking: bool,
    /// The state in which the end of the release has cut its step short.
    pub(super) cut_short: Option<StepState>,
}

impl<'a> Reconcile<'a> {
    pub(super) fn new(world: &'a World, now: Timestamp) -> Self {
        let (mut status, stage) = (world.status.clone(), Stage::stored(&world.status));
        let (spec, network) = (world.rollout.traffic.as_ref(), world.network.as_ref());
        Self {
            world,
            now,
            stored_stage: stage,
            stage,
            routes: Routes::new(spec, status.traffic.take(), network, now),
            status,
            proposals: Proposals::default(),
            notices: Vec::new(),
            wake: None,
            waits: None,
            unhealthy: None,
            checking: false,
            cut_short: None,
        }
    }

    pub(super) fn into_decision(self) -> Decision {
        let (action, checkpoint, clear_skip) = match self.proposals.into_winner() {
            Some(Write::Action(action)) => (Some(action), None, false),
            Some(Write::Checkpoint(checkpoint)) => (None, Some(*checkpoint), false),
            Some(Write::ClearSkip) => (None, None, true),
            None => (None, None, false),
        };
        let status = Status { traffic: self.routes.record().cloned(), ..self.status };
        Decision { status, action, checkpoint, clear_skip, notices: self.notices, wake: self.wake }
    }

    pub(super) fn propose(&mut self, priority: Priority, action: Action) {
        self.proposals.add(priority, Write::Action(action));
    }

    /// Ends the transitions with the write that they need.
    pub(super) fn act(&mut self, action: Action) -> Flow {
        self.propose(Priority::Transition, action);
        Flow::Rest
    }

    /// Ends the transitions to wait for something that should need no intervention.
    pub(super) fn wait(&mut self, what: Awaited) -> Flow {
        self.waits = Some(what);
        Flow::Rest
    }

    /// Requeues at this time, unless an earlier requeue is set.
    pub(super) fn wake_at(&mut self, at: Option<Timestamp>) {
        self.wake = match (self.wake, at) {
            (Some(one), Some(other)) => Some(one.min(other)),
            (one, other) => one.or(other),
        };
    }

    pub(super) fn notify(&mut self, reason: impl Named, warning: bool, text: impl Into<String>) {
        self.notices.push(Notice::new(reason, warning, text));
    }

    /// Sends a warning, unless this reconcile has one of that reason already.
    pub(super) fn warn_once(&mut self, reason: Reason, text: impl Into<String>) {
        if self.notices.iter().all(|it| it.reason != reason.name()) {
            self.notify(reason, true, text);
        }
    }

    /// Enters a phase.
    pub(super) fn enter(&mut self, phase: Phase, message: &str) -> Flow {
        self.status.phase = Some(phase);
        message.clone_into(&mut self.status.message);
        Flow::Again
    }

    /// Moves to another stage, which is reconciled at once.
    pub(super) fn go_on(&mut self, progress: Progress) -> Flow {
        self.set_progress(progress);
        Flow::Again
    }

    pub(super) fn stage(&self) -> Stage {
        self.stage
    }

    /// Whether a release is at one of its steps, and the Rollout goes on with it.
    pub(super) fn is_in_steps(&self) -> bool {
        self.status.phase == Some(Phase::Progressing) && self.stage.is_in_steps()
    }

    /// What the release that is under way is doing, in words.
    pub(super) fn progress_message(&self) -> Option<&str> {
        let condition = self.status.condition(ConditionKind::Progressing)?;
        (self.status.phase == Some(Phase::Progressing)).then_some(&condition.message)
    }

    pub(super) fn is_stuck(&self) -> bool {
        self.status.condition(ConditionKind::Stuck).is_some_and(|it| it.holds)
    }

    /// The only way to another stage, so that the condition `Progressing` always stores it.
    pub(super) fn set_progress(&mut self, progress: Progress) {
        self.stage = Stage::of(progress.reason());
        self.declare(
            ConditionKind::Progressing,
            self.stage.is_under_way(),
            &self.explain(progress),
        );
    }

    /// Sets a condition, and `status.message` with it.
    pub(super) fn declare(
        &mut self,
        kind: ConditionKind,
        holds: bool,
        why: &Explanation<impl Explain>,
    ) {
        self.status.message = why.to_string();
        self.status.set_condition(kind, holds, why.reason(), self.status.message.clone(), self.now);
    }

    /// Attaches the Rollout to a cause.
    pub(super) fn explain<C: Explain>(&self, cause: C) -> Explanation<C> {
        cause.about(self.object())
    }

    pub(super) fn object(&self) -> ObjectName {
        ObjectName::new("Rollout", &self.world.rollout.namespace, &self.world.rollout.name)
    }

    pub(super) fn workload(&self) -> Option<&'a WorkloadSummary> {
        self.world.workload.as_ref()
    }

    /// The workload, if its revisions and counts are current.
    pub(super) fn seen_workload(&self) -> Option<&'a WorkloadSummary> {
        self.workload().filter(|it| it.is_observed() && !it.update_revision.is_empty())
    }

    /// The workload, unless another Rollout manages it and so owns its mark.
    pub(super) fn managed_workload(&self) -> Option<&'a WorkloadSummary> {
        self.workload().filter(|_| self.world.rollout.rival.is_none())
    }

    /// The BatchRelease, if it is this Rollout's.
    pub(super) fn release(&self) -> Option<&'a OwnedRelease> {
        self.world.release.as_ref().filter(|release| release.ours)
    }

    /// Whether a rollback goes through the steps. With routing it never does.
    pub(super) fn rolls_back_in_batches(&self, workload: &WorkloadSummary) -> bool {
        let rollout = &self.world.rollout;
        let is_routed = rollout.traffic.is_some() || self.world.shared.is_some();
        rollout.rollback_in_batch && !is_routed && workload.rolls_back_in_batches
    }

    /// The steps; empty if they are invalid, which is checked earlier.
    pub(super) fn steps(&self) -> &'a [Step] {
        self.world.rollout.steps.as_deref().unwrap_or_default()
    }

    /// The step of this index, from 1.
    pub(super) fn step(&self, index: u32) -> Option<Step> {
        self.steps().get(usize::try_from(index.checked_sub(1)?).ok()?).copied()
    }

    pub(super) fn step_count(&self) -> u32 {
        u32::try_from(self.steps().len()).unwrap_or(u32::MAX)
    }

    /// The step after this one, -1 for none.
    pub(super) fn after(&self, step: u32) -> i64 {
        if step < self.step_count() { i64::from(step) + 1 } else { -1 }
    }
}
