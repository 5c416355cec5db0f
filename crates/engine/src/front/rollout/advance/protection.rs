//! Keeps changes held when the webhook misses them.
//!
//! The API server only calls the webhook for labelled workloads. Another writer can remove that label, and an
//! operator may run without a webhook. Holding a change therefore never waits for the label.

use crate::event::EventReason;
use crate::front::rollout::{Action, Flow, Phase, Reconcile, WorkloadSummary};

/// Whether the label has to be written before anything else happens.
pub(super) fn label_first(cx: &Reconcile<'_>, workload: &WorkloadSummary, phase: Phase) -> bool {
    // `Healthy` promises that changes are held. But if the label never stays, the Rollout still has to record
    // the current revision, or it could not detect the next change.
    let starting = matches!(phase, Phase::Initial | Phase::Disabled) && !cx.world.label_contested;
    // A late hold could stop a Recreate at zero Pods. Only the webhook can refuse that change.
    !workload.labelled && (starting || workload.recreates)
}

/// Whether a write replaced the template during a release and removed the hold with it.
pub(super) fn replaced_unheld(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    let another = cx.status.canary.as_ref().is_some_and(|canary| {
        !workload.is_at(&canary.canary_revision) && !workload.is_at(&canary.stable_revision)
    });
    another && !workload.marked && workload.old > 0
}

/// Holds a change that the workload's own controller has started to roll out.
pub(super) fn hold_late(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Flow {
    // The workload's status lags behind its controller, so zero does not mean that no Pod was created.
    let reach = match workload.updated {
        0 => "some Pods may be starting with it".to_owned(),
        updated => format!("at least {updated} of {} Pods run it already", workload.replicas),
    };
    let text = format!(
        "a change of {} was not held when it was written: {reach}; the rest are held from now on",
        cx.world.rollout.workload
    );
    cx.notify(EventReason::ChangeNotHeld, true, text);
    cx.act(Action::Hold)
}

/// Reports a change that reached every Pod before the operator saw it.
pub(super) fn warn_of_skipped_steps(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) {
    let rollout = &cx.world.rollout;
    let text = format!(
        "a change of {} was not held and skipped all steps: none of its {} Pods runs the previous version; \
         to find the revision to go back to: sluice history rollout/{} -n {}",
        rollout.workload, workload.replicas, rollout.name, rollout.namespace
    );
    cx.notify(EventReason::ChangeNotHeld, true, text);
}
