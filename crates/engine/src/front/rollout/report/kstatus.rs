//! The conditions `Reconciling` and `Stalled`, by which Helm, Flux and other users of kstatus wait.
//!
//! At most one is present. With neither, the Rollout reads as current. These tools may roll back on a timeout
//! or on `Stalled`, so a wait for a person, a timer or a check has neither, and trouble that may pass is
//! `Reconciling` until the deadline.

use crate::front::rollout::advance::{change, check, rejected, release};
use crate::front::rollout::{
    Action, Condition, ConditionKind, Phase, Reconcile, Status, StepState,
};
use crate::group::Group;
use crate::reason::Reason;

const KINDS: [ConditionKind; 2] = [ConditionKind::Reconciling, ConditionKind::Stalled];

/// Sets the one that applies, and removes the other.
pub(crate) fn report(cx: &mut Reconcile<'_>) {
    let verdict = verdict(cx);
    let before = KINDS.into_iter().find_map(|kind| cx.status.condition(kind)).cloned();
    // It comes last, because scripts read the first condition as `Progressing`.
    remove(&mut cx.status);
    let Some(Verdict { kind, reason, message }) = verdict else { return };
    cx.status.conditions.extend(before.filter(|it| it.kind == kind));
    cx.status.set_condition(kind, true, reason, message, cx.now);
}

/// Removes both. Another manager would keep them, and they would never change again.
pub(crate) fn remove(status: &mut Status) {
    status.conditions.retain(|it| !KINDS.contains(&it.kind));
}

struct Verdict {
    kind: ConditionKind,
    reason: Reason,
    message: String,
}

impl Verdict {
    fn reconciling(reason: Reason, message: &str) -> Self {
        Self { kind: ConditionKind::Reconciling, reason, message: message.to_owned() }
    }

    fn stalled(by: &Condition) -> Self {
        Self { kind: ConditionKind::Stalled, reason: by.reason, message: by.message.clone() }
    }
}

fn verdict(cx: &mut Reconcile<'_>) -> Option<Verdict> {
    let Some(phase) = cx.status.phase else {
        return Some(Verdict::reconciling(Reason::Initializing, "the Rollout is new"));
    };
    match phase {
        Phase::Disabled => return None,
        Phase::Disabling | Phase::Terminating => {
            let stuck = holding(&cx.status, ConditionKind::Stuck).map(Verdict::stalled);
            return stuck.or(Some(Verdict::reconciling(Reason::GivingBack, &cx.status.message)));
        }
        Phase::Initial | Phase::Healthy | Phase::Progressing => {}
    }
    if let Some(obstacle) = blocked(&cx.status).filter(|it| !it.reason.blocks()) {
        return Some(Verdict::stalled(obstacle));
    }
    if let Some(missing) = cx.status.condition(ConditionKind::WorkloadFound).cloned() {
        // Tools apply objects in any order, so the workload may be yet to come.
        let deadline = missing.since.checked_add(cx.world.rollout.progress_deadline).ok();
        if deadline.is_some_and(|at| at <= cx.now) {
            return Some(Verdict::stalled(&missing));
        }
        cx.wake_at(deadline);
        return Some(Verdict::reconciling(missing.reason, &missing.message));
    }
    if let Some(message) = rejected::message(cx) {
        return Some(Verdict {
            kind: ConditionKind::Stalled,
            reason: Reason::RevisionRejected,
            message,
        });
    }
    if phase == Phase::Initial || has_new_change(cx, phase) {
        let text = format!("a change of {} is being picked up", cx.world.rollout.workload);
        return Some(Verdict::reconciling(Reason::Initializing, &text));
    }
    if cx.workload().is_some_and(|workload| !workload.is_observed()) {
        // Every scaling leaves the workload unobserved for a moment, in which nothing new is known.
        let Condition { kind, reason, message, .. } =
            KINDS.into_iter().find_map(|kind| cx.status.condition(kind))?.clone();
        return Some(Verdict { kind, reason, message });
    }
    rolled_back(cx).or_else(|| releasing(cx).filter(|_| phase == Phase::Progressing))
}

/// Whether the workload has a change, or may have one, that the rest of the status does not describe yet.
/// The result of the last release must not pass for the result of that change.
fn has_new_change(cx: &Reconcile<'_>, phase: Phase) -> bool {
    let Some(workload) = cx.workload() else { return false };
    let held = phase == Phase::Healthy && (workload.marked || cx.action == Some(Action::Hold));
    let edited = cx.world.status.observed_generation != cx.world.rollout.generation;
    // An automatic rollback changes the template too, and is no new attempt.
    let replaced =
        change::changed(cx, workload) && cx.status.condition(ConditionKind::RolledBack).is_none();
    held || (!workload.is_observed() && (edited || replaced))
}

/// An automatic rollback is a failure until the Rollout is edited. A revert in Git starts no release, so it
/// would otherwise have no way to clear it.
fn rolled_back(cx: &Reconcile<'_>) -> Option<Verdict> {
    let (old, rollback) = (&cx.world.status, cx.status.condition(ConditionKind::RolledBack)?);
    let begins = old.condition(ConditionKind::RolledBack).is_none();
    let stands =
        old.condition(ConditionKind::Stalled).is_some_and(|it| it.reason == rollback.reason)
            && old.observed_generation == cx.world.rollout.generation;
    (begins || stands).then(|| Verdict::stalled(rollback))
}

fn releasing(cx: &Reconcile<'_>) -> Option<Verdict> {
    let status = &cx.status;
    let stage = status.condition(ConditionKind::Progressing)?;
    let block = blocked(status);
    if stage.reason == Reason::Paused || block.is_some_and(|it| it.reason == Reason::WorkloadPaused)
    {
        return None;
    }
    let lasting = block.filter(|it| it.reason.needs_person());
    if let Some(cause) = lasting.or(holding(status, ConditionKind::Stuck)) {
        return Some(Verdict::stalled(cause));
    }
    let paused = status.canary.as_ref().is_some_and(|canary| canary.state == StepState::StepPaused);
    let checked = check::open(cx).is_some_and(|check| check.watch.reached_at.is_some());
    let step_waits = stage.reason == Reason::InRolling && (paused || checked);
    // A step of a superseded release still waits while its BatchRelease is deleted.
    let superseded = cx.workload().is_some_and(|workload| change::changed(cx, workload));
    let group_waits = release::held_by(cx) == Some(Reason::WaitingForTurn)
        && cx.world.group.as_ref().is_some_and(Group::is_waiting);
    let at_rest = (group_waits || (step_waits && cx.waits.is_none())) && !superseded;
    (!at_rest).then(|| Verdict::reconciling(stage.reason, &status.message))
}

fn blocked(status: &Status) -> Option<&Condition> {
    holding(status, ConditionKind::Blocked)
}

fn holding(status: &Status, kind: ConditionKind) -> Option<&Condition> {
    status.condition(kind).filter(|it| it.holds)
}
