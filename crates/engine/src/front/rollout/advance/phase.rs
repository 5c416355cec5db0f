//! The phases, and the checks that precede all of them.

use super::{
    abort, change, check, finalise, progress, protection, recreated, rejected, release, restore,
    traffic, withheld,
};
use crate::analysis::Verdict;
use crate::deadline::Deadline;
use crate::explain::{Explain, Explanation};
use crate::front::Style;
use crate::front::rollout::cause::{Obstacle, Progress};
use crate::front::rollout::{
    Action, Canary, ConditionKind, Flow, Phase, Reconcile, StepState, WorkloadSummary,
};
use crate::reason::Reason;
use crate::remedy::Remedy;
use crate::world::ObjectName;

/// The message while there is no workload.
const NOT_FOUND: &str = "Workload Not Found";
pub(crate) const HEALTHY: &str = "rollout is healthy";

/// Where the Rollout goes from here.
pub(super) fn next(cx: &mut Reconcile<'_>) -> Flow {
    let rollout = &cx.world.rollout;
    let seen = cx.seen_workload();
    if let Some(workload) = seen {
        refresh(cx, workload);
    }
    let was_missing = cx.status.condition(ConditionKind::WorkloadFound).is_some();
    if cx.workload().is_some() {
        cx.status.remove_condition(ConditionKind::WorkloadFound);
    }
    if let Some(copy) = cx.world.release.as_ref().filter(|_| cx.world.evidence.copied_release) {
        // Its canary Deployment goes with it.
        if rollout.style == Style::Canary
            && (rollout.traffic.is_some() || cx.world.shared.is_some())
        {
            let unread = cx.routes.is_unread().then_some(Flow::Rest);
            if let Some(flow) = unread.or_else(|| traffic::withdraw(cx)) {
                return flow;
            }
        }
        // Before anything else: once the workload is handed back, the copy would pass for a user's own.
        return release::delete(cx, copy);
    }
    if let Some(flow) = rejected::withdraw(cx) {
        return flow;
    }
    if rollout.deleted {
        return terminate(cx);
    }
    if !rollout.finalizer {
        // The finalizer comes first, because everything after it needs cleanup.
        return cx.act(Action::AddFinalizer);
    }
    let phase = cx.status.phase.unwrap_or(Phase::Initial);
    cx.status.phase = Some(phase);
    if phase == Phase::Disabling {
        return disable(cx);
    }
    if rollout.disabled {
        let engaged = phase == Phase::Progressing || engaged(cx);
        return match (engaged, phase) {
            (true, _) => cx.enter(Phase::Disabling, "Disabling rollout, release resources"),
            (false, Phase::Disabled) => Flow::Rest,
            (false, _) => cx.enter(Phase::Disabled, "Rollout is disabled"),
        };
    }
    if withheld::holds(cx) {
        return Flow::Rest;
    }
    if let Some(obstacle) = obstacle(cx) {
        cx.declare(ConditionKind::Blocked, true, &obstacle);
        return Flow::Rest;
    }
    let blocked = cx.status.obstacle().is_some();
    if blocked {
        cx.status.remove_condition(ConditionKind::Blocked);
    }
    let Some(workload) = cx.workload() else { return missing(cx, phase) };
    if blocked || was_missing {
        // The problem that replaced the message is gone.
        cx.status.message = cx.progress_message().unwrap_or(HEALTHY).to_owned();
    }
    if protection::label_first(cx, workload, phase) {
        return cx.act(Action::Label);
    }
    if seen.is_none() {
        // A workload whose partition changes every second is rarely fully observed, but must still be
        // stoppable.
        let checks_hold = check::open(cx).is_some_and(|it| it.verdict <= Verdict::Inconclusive);
        let stop = (rollout.paused || checks_hold) && cx.is_in_steps();
        return if stop { release::pause(cx) } else { Flow::Rest };
    }
    if let Some(flow) = abort::follow(cx, workload) {
        return flow;
    }
    match phase {
        Phase::Initial => cx.enter(Phase::Healthy, HEALTHY),
        Phase::Disabled => {
            // Changes made while the Rollout was disabled were unmanaged.
            change::adopt_template(cx, workload);
            cx.enter(Phase::Healthy, HEALTHY)
        }
        Phase::Healthy => healthy(cx, workload),
        Phase::Progressing if protection::replaced_unheld(cx, workload) => {
            protection::hold_late(cx, workload)
        }
        Phase::Progressing => {
            recreated::follow(cx, workload).unwrap_or_else(|| progress::next(cx, workload))
        }
        Phase::Terminating | Phase::Disabling => Flow::Rest,
    }
}

/// A problem that the user must fix first.
fn obstacle(cx: &Reconcile<'_>) -> Option<Explanation<Obstacle>> {
    let rollout = &cx.world.rollout;
    if let Some(what) = &rollout.not_served {
        return Some(cx.explain(Obstacle::NotServed { error: what.clone() }));
    }
    if let Err(why) = &rollout.steps {
        return Some(cx.explain(Obstacle::InvalidPlan { error: why.clone() }));
    }
    if let Some(rival) = &rollout.rival {
        let cause =
            Obstacle::WorkloadTaken { rival: rival.clone(), workload: rollout.workload.clone() };
        return Some(cx.explain(cause).with_remedy());
    }
    let workload = cx.workload()?;
    if let Some(why) = &workload.unsupported {
        return Some(cx.explain(Obstacle::UnsupportedWorkload { error: why.clone() }));
    }
    // Add the label first: it enables the webhook, which rejects such a change.
    if workload.recreates && workload.labelled {
        let cause = Obstacle::Recreates { workload: rollout.workload.clone() };
        return Some(cx.explain(cause).remedy(Remedy::UseRollingUpdate));
    }
    let foreign = cx.world.release.as_ref().is_some_and(|release| !release.ours);
    (foreign && workload.marked).then(|| {
        let release = ObjectName::new("BatchRelease", &rollout.namespace, &rollout.name);
        Obstacle::ReleaseTaken.about(release).with_remedy()
    })
}

/// The workload may come back: what is known of its release is kept.
fn missing(cx: &mut Reconcile<'_>, phase: Phase) -> Flow {
    if phase != Phase::Progressing {
        cx.status.phase = Some(Phase::Initial);
    }
    NOT_FOUND.clone_into(&mut cx.status.message);
    cx.status.set_condition(
        ConditionKind::WorkloadFound,
        false,
        Reason::WorkloadNotFound,
        NOT_FOUND,
        cx.now,
    );
    Flow::Rest
}

/// How long a missing workload may be yet to come, since tools apply objects in any order.
pub(crate) fn workload_deadline(cx: &Reconcile<'_>) -> Deadline {
    let missing = cx.status.condition(ConditionKind::WorkloadFound);
    Deadline::new(cx.world.rollout.progress_deadline, missing.map(|it| it.since))
}

/// Requeues for the moment at which a missing workload is reported as a failure.
pub(super) fn wake_when_overdue(cx: &mut Reconcile<'_>) {
    let active =
        matches!(cx.status.phase, Some(Phase::Initial | Phase::Healthy | Phase::Progressing));
    if active && cx.status.obstacle().is_none() {
        cx.wake_at(workload_deadline(cx).due_at().filter(|at| *at > cx.now));
    }
}

/// Generation and id may change while the revision stays. A rollback keeps its id to the end, even with
/// nothing left to roll back, because a new id would repeat its batches.
fn refresh(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) {
    let under_way = cx.status.phase == Some(Phase::Progressing);
    let Some(canary) = &mut cx.status.canary else { return };
    if !workload.is_at(&canary.canary_revision) {
        return;
    }
    canary.observed_workload_generation = workload.generation;
    let back =
        WorkloadSummary { in_rollback: true, ..workload.clone() }.id(&canary.canary_revision);
    if !(under_way && canary.observed_rollout_id == back) {
        canary.observed_rollout_id = workload.id(&canary.canary_revision);
    }
}

fn healthy(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    if let Some(flow) = restore::resume(cx, workload) {
        return flow;
    }
    if cx.world.stored_rejected().is_some() {
        return Flow::Rest;
    }
    if workload.marked {
        cx.status.inherited_replicas = None;
        cx.status.remove_condition(ConditionKind::Succeeded);
        cx.status.phase = Some(Phase::Progressing);
        return cx.go_on(Progress::Initializing);
    }
    let Some(canary) = &cx.status.canary else {
        let last = cx.step_count();
        "workload deployment is completed".clone_into(&mut cx.status.message);
        cx.status.canary = Some(Canary {
            observed_workload_generation: workload.generation,
            observed_rollout_id: workload.id(&workload.update_revision),
            rollout_hash: cx.world.rollout.hash.clone(),
            stable_revision: workload.stable_revision.clone(),
            pod_template_hash: workload.pod_template_hash.clone(),
            canary_revision: workload.update_revision.clone(),
            current_step: last,
            next_step: -1,
            state: StepState::Completed,
            ..Canary::default()
        });
        return Flow::Rest;
    };
    if workload.is_at(&canary.canary_revision) {
        return Flow::Rest;
    }
    // A change that no webhook saw: the label came later, the webhook was down, or the workload was created
    // again over its Pods.
    if workload.replicas > 0 {
        if workload.old > 0 {
            return protection::hold_late(cx, workload);
        }
        // A new workload may not have adopted the old Pods yet.
        if workload.generation == 1 && !workload.promoted() {
            return Flow::Rest;
        }
        // At the same generation the revision only has another name, as after a migration.
        if workload.generation > canary.observed_workload_generation {
            protection::warn_of_skipped_steps(cx, workload);
        }
    }
    change::adopt_template(cx, workload);
    Flow::Rest
}

/// Whether anything of a release is still there.
fn engaged(cx: &Reconcile<'_>) -> bool {
    cx.release().is_some() || cx.managed_workload().is_some_and(|it| it.marked || it.held)
}

fn disable(cx: &mut Reconcile<'_>) -> Flow {
    if !finalise::hand_back(cx, finalise::FinaliseCause::Disabled) {
        return Flow::Rest;
    }
    if cx.stage().is_under_way() {
        cx.set_progress(Progress::Disabled);
    }
    cx.enter(Phase::Disabled, "Rollout is disabled")
}

fn terminate(cx: &mut Reconcile<'_>) -> Flow {
    if !cx.world.rollout.finalizer {
        return Flow::Rest;
    }
    cx.status.phase = Some(Phase::Terminating);
    let message = "Rollout is in terminating";
    message.clone_into(&mut cx.status.message);
    let done = finalise::hand_back(cx, finalise::FinaliseCause::Deleted);
    let reason = if done { Reason::Completed } else { Reason::InTerminating };
    cx.status.set_condition(ConditionKind::Terminating, !done, reason, message, cx.now);
    if done { cx.act(Action::RemoveFinalizer) } else { Flow::Rest }
}
