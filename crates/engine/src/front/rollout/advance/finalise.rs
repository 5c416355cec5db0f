//! Ends a release and hands the workload back.
//!
//! Traffic leaves the Pods that are going to go. Then the BatchRelease hands the workload back and is
//! deleted. The mark is removed last; until then the webhook holds user changes.

use super::{change, release, traffic};
use crate::event::EventReason;
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{
    Action, Finalising, Phase, Policy, Reconcile, ReleasePhase, Stage, StepState,
};

/// Why the workload is handed back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FinaliseCause {
    /// All steps are done.
    Succeeded,
    /// It runs the stable revision again.
    RolledBack,
    /// `disabled: true`.
    Disabled,
    /// The Rollout is being deleted.
    Deleted,
}

/// Hands the workload back, one write at a time, and returns whether that is done. Progress is derived from
/// the cluster, not the status.
pub(super) fn hand_back(cx: &mut Reconcile<'_>, why: FinaliseCause) -> bool {
    let policy = if why == FinaliseCause::Deleted { Policy::Immediate } else { Policy::WaitResume };
    let freeze = why == FinaliseCause::Deleted && cx.world.settings.freeze_on_deletion;
    let resumed = cx.release().is_none_or(|release| {
        release.phase == Some(ReleasePhase::Completed)
            || release.deleting
            || cx.workload().is_none()
    });
    if traffic::before_hand_back(cx, why, resumed).is_some() {
        return false;
    }
    if let Some(release) = cx.release() {
        if resumed {
            at(cx, Finalising::ReleaseWorkloadControl);
            release::delete(cx, release);
            return false;
        }
        warn(cx, why, freeze);
        at(cx, Finalising::ResumeWorkload);
        if release.plan.partition.is_some() {
            cx.act(Action::Promote(policy));
        } else {
            cx.wait(Awaited::HandBack);
        }
        return false;
    }
    let end = matches!(why, FinaliseCause::Succeeded | FinaliseCause::RolledBack);
    if let Some(workload) = cx.managed_workload().filter(|it| it.marked || it.aborted || (it.held && !freeze))
        // A mark that another change has set already is not this release's.
        && !(end && change::changed(cx, workload))
    {
        warn(cx, why, freeze);
        at(cx, Finalising::ReleaseWorkloadControl);
        cx.act(Action::HandBack { freeze });
        return false;
    }
    at(cx, Finalising::End);
    true
}

/// Drops what the status still says of a step that was cut short. Its number stays, to show how far the
/// release came.
pub(super) fn close_step(cx: &mut Reconcile<'_>) {
    let over = matches!(cx.status.phase, Some(Phase::Healthy | Phase::Disabled));
    let stage = cx.stage();
    let Some(canary) = &mut cx.status.canary else { return };
    if over && canary.state != StepState::Completed {
        cx.cut_short = Some(canary.state);
        (canary.state, canary.next_step) = (StepState::Completed, -1);
        canary.message.clear();
    } else if stage == Stage::Cancelling {
        canary.message.clear();
    }
}

pub(super) fn at(cx: &mut Reconcile<'_>, step: Finalising) {
    if let Some(canary) = &mut cx.status.canary {
        canary.finalising = Some(step);
    }
}

/// Warns, at the first finalising step, that the workload's controller will continue a release that is ended
/// early.
fn warn(cx: &mut Reconcile<'_>, why: FinaliseCause, freeze: bool) {
    let step = cx.status.canary.as_ref().and_then(|canary| canary.finalising);
    if matches!(step, Some(Finalising::ResumeWorkload | Finalising::ReleaseWorkloadControl)) {
        return;
    }
    let Some(workload) = cx.workload().filter(|workload| workload.old > 0) else { return };
    let (old, replicas, name) = (workload.old, workload.replicas, &cx.world.rollout.workload);
    let text = match why {
        FinaliseCause::Succeeded | FinaliseCause::RolledBack => return,
        _ if freeze && !workload.in_rollback => format!(
            "{old} of {replicas} Pods of {name} run the old revision and stay there: it is left held"
        ),
        FinaliseCause::Disabled | FinaliseCause::Deleted => format!(
            "{old} of {replicas} Pods of {name} run the old revision: its own controller updates them from \
             now on, without steps"
        ),
    };
    cx.notify(EventReason::WorkloadReleased, true, text);
}
