//! Ends the release of a workload that was deleted and created again.
//!
//! Its UID would not tell, because a restore changes that too. But a restored workload still has the release's
//! mark, and one that is created over its orphans has the stable revision. Both go on at their step.

use super::{change, check};
use crate::checks::CheckStatus;
use crate::event::EventReason;
use crate::front::rollout::cause::{Awaited, Progress};
use crate::front::rollout::{Flow, Reconcile, Stage, StepState, WorkloadSummary};

/// `None` if there is still something to release.
pub(super) fn follow(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    let canary = cx.status.canary.as_ref().filter(|it| it.state != StepState::Completed)?;
    if workload.marked || !(cx.is_in_steps() || cx.stage() == Stage::Initializing) {
        return None;
    }
    let changed = change::changed(cx, workload);
    if changed && workload.is_at(&canary.stable_revision) {
        return Some(change::rolled_back(cx, workload));
    }
    // A version that has failed its checks must not become the stable one unnoticed.
    let has_failed = !changed && check::open(cx).is_some_and(CheckStatus::has_failed);
    if !cx.world.evidence.stable_is_gone || has_failed {
        return None;
    }
    let WorkloadSummary { updated, replicas, .. } = *workload;
    // Without any Pod, it may yet adopt the old ones.
    if updated == 0 && replicas > 0 {
        return Some(cx.wait(Awaited::RemainingPods { updated, replicas }));
    }
    let text = format!(
        "{} was replaced in mid-release and has lost the stable revision: all its Pods run its template, so \
         the remaining steps are skipped; to go back, apply the earlier manifest",
        cx.world.rollout.workload
    );
    cx.notify(EventReason::ChangeNotHeld, true, text);
    change::adopt_template(cx, workload);
    cx.status.canary.as_mut()?.pod_template_hash.clone_from(&workload.pod_template_hash);
    Some(cx.go_on(Progress::Finalising))
}
