//! The conditions `Reconciling` and `Stalled`, by which Helm, Flux and other users of kstatus wait.
//!
//! At most one is present. With neither, the Rollout reads as current. These tools may roll back on a timeout
//! or on `Stalled`, so a wait for a person, a timer or a check has neither, and trouble that may pass is
//! `Reconciling` until the deadline.

use super::{Report, rejection};
use crate::front::rollout::advance::{change, check, phase, release};
use crate::front::rollout::{
    Action, Condition, ConditionKind, Phase, Reconcile, Stage, Status, StepState,
};
use crate::group::Group;
use crate::reason::Reason;

const KINDS: [ConditionKind; 2] = [ConditionKind::Reconciling, ConditionKind::Stalled];

/// Sets the one that applies, and removes the other.
pub(super) fn report(cx: &mut Report<'_>) {
    let Some(Verdict { kind, reason, message }) = verdict(cx) else { return remove(cx) };
    for other in KINDS.into_iter().filter(|it| *it != kind) {
        cx.remove_condition(other);
    }
    cx.set_condition(kind, true, reason, message);
    cx.put_last(kind);
}

/// Removes both. Another manager would keep them, and they would never change again.
pub(super) fn remove(cx: &mut Report<'_>) {
    for kind in KINDS {
        cx.remove_condition(kind);
    }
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

fn verdict(cx: &Reconcile<'_>) -> Option<Verdict> {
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
    if let Some(obstacle) = cx.status.obstacle() {
        return Some(Verdict::stalled(obstacle));
    }
    if let Some(missing) = cx.status.condition(ConditionKind::WorkloadFound) {
        if phase::workload_deadline(cx).has_passed(cx.now) {
            return Some(Verdict::stalled(missing));
        }
        return Some(Verdict::reconciling(missing.reason, &missing.message));
    }
    if let Some(message) = rejection::message(cx) {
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
    let held = phase == Phase::Healthy
        && (workload.marked || cx.proposals.transition() == Some(&Action::Hold));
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
    let reason = status.condition(ConditionKind::Progressing)?.reason;
    let block = blocked(status);
    if cx.stage() == Stage::Paused || block.is_some_and(|it| it.reason == Reason::WorkloadPaused) {
        return None;
    }
    let lasting = block.filter(|it| it.reason.needs_person());
    if let Some(cause) = lasting.or(holding(status, ConditionKind::Stuck)) {
        return Some(Verdict::stalled(cause));
    }
    let paused = status.canary.as_ref().is_some_and(|canary| canary.state == StepState::StepPaused);
    let checked = check::open(cx).is_some_and(|check| check.watch.reached_at.is_some());
    let step_waits = cx.stage() == Stage::Rolling && (paused || checked);
    // A step of a superseded release still waits while its BatchRelease is deleted.
    let superseded = cx.workload().is_some_and(|workload| change::changed(cx, workload));
    let group_waits = release::held_by(cx) == Some(Reason::WaitingForTurn)
        && cx.world.group.as_ref().is_some_and(Group::is_waiting);
    let at_rest = (group_waits || (step_waits && cx.waits.is_none())) && !superseded;
    (!at_rest).then(|| Verdict::reconciling(reason, &status.message))
}

fn blocked(status: &Status) -> Option<&Condition> {
    holding(status, ConditionKind::Blocked)
}

fn holding(status: &Status, kind: ConditionKind) -> Option<&Condition> {
    status.condition(kind).filter(|it| it.holds)
}
