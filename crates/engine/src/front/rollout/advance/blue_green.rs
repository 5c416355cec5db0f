//! Blue-green holds a third version: there is no room for it beside two full sets of Pods.
//!
//! The release stays at its step, with its revisions, until the template is rolled back or returns.

use super::change;
use crate::front::Style;
use crate::front::rollout::cause::Progress;
use crate::front::rollout::{Flow, Reconcile, Stage};
use crate::reason::Reason;

/// Holds a new template; `None` if the release can start over.
pub(super) fn hold_third_version(cx: &mut Reconcile<'_>) -> Option<Flow> {
    let generation = cx.workload().filter(|_| has_begun(cx))?.generation;
    cx.status.canary.as_mut()?.observed_workload_generation = generation;
    cx.set_progress(Progress::ThirdVersion);
    Some(Flow::Rest)
}

/// The condition `Blocked` of a held third version.
pub(crate) fn block(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    let workload = cx.workload().filter(|it| change::changed(cx, it) && !it.in_rollback)?;
    let ends = cx.world.rollout.deleted || cx.world.rollout.disabled;
    let released = &cx.status.canary.as_ref()?.canary_revision;
    (has_begun(cx) && cx.stage() == Stage::Rolling && !ends).then(|| {
        let text = format!(
            "{} is now at revision {}, which gets no Pods during the release of {released}: roll back and \
             apply it again, or return to the template of the release",
            cx.world.rollout.workload, workload.update_revision
        );
        (Reason::ThirdVersionHeld, text)
    })
}

/// Whether this is a blue-green release that may have Pods of its own.
fn has_begun(cx: &Reconcile<'_>) -> bool {
    cx.world.rollout.style == Style::BlueGreen
        && (cx.release().is_some() || cx.world.evidence.running.len() > 1)
}
