//! Ends a release that `sluice abort` rolled back while the operator was down.
//!
//! The command has handed the workload back already. Without this module the missing marks would look like
//! an accident, and the old template would be held and released as a new change.

use super::change;
use crate::front::rollout::{Action, Flow, Phase, Reconcile, Stage, WorkloadSummary};

/// Cancels the aborted release; `None` if there is nothing to do about an abort.
pub(super) fn follow(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    if !workload.aborted {
        return None;
    }
    if cx.status.phase != Some(Phase::Progressing) {
        // The release never began: only the annotation is left to remove.
        return Some(cx.act(Action::HandBack { freeze: false }));
    }
    let before = cx.status.canary.as_ref().map(|canary| canary.stable_revision.as_str());
    let mut stable = before.into_iter().chain(cx.status.history.stable());
    // Any other template is a new change and is held, whatever the annotation says.
    let rolled_back = stable.any(|revision| workload.is_at(revision));
    (rolled_back && cx.stage() != Stage::Cancelling).then(|| change::rolled_back(cx, workload))
}
