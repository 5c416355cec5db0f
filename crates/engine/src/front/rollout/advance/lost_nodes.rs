//! A DaemonSet's template that no longer fits Nodes that the stable one runs on.
//!
//! Its controller deletes their Pods at once, even under `OnDelete`, so no step can hold that change. It fails
//! the release, unless somebody has said that it is meant.

use jiff::SignedDuration;

use super::release;
use crate::front::rollout::cause::{Narrowed, Progress};
use crate::front::rollout::{ConditionKind, Flow, NodeCoverage, Phase, Reconcile, WorkloadSummary};
use crate::reason::Reason;

/// How long `onFailure` leaves for an acceptance, unless the deadline is shorter. The Pods are gone meanwhile.
const TIME_TO_ACCEPT: SignedDuration = SignedDuration::from_secs(60);

/// Stops the release at a loss, or ends one that parks the DaemonSet on purpose.
pub(super) fn hold(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    if is_parked(cx) {
        return Some(cx.go_on(Progress::Finalising));
    }
    block(cx)?;
    Some(release::hold(cx, workload))
}

/// Whether the template fits no Node, on purpose. Such a revision has proved nothing.
pub(super) fn is_parked(cx: &Reconcile<'_>) -> bool {
    let NodeCoverage { lost, accepted, .. } = &cx.world.coverage;
    lost.is_some() && *accepted && cx.workload().is_some_and(|it| it.replicas == 0)
}

/// The reason and message of the condition `Blocked`.
pub(crate) fn block(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    let NodeCoverage { lost, accepted, .. } = &cx.world.coverage;
    let lost = lost.clone().filter(|_| !accepted && cx.status.phase == Some(Phase::Progressing))?;
    let workload = cx.world.rollout.workload.clone();
    let why = cx.explain(Narrowed::LostNodes { workload, lost }).with_remedy();
    Some((why.reason(), why.to_string()))
}

/// The loss in words, once it is due for `onFailure`.
pub(super) fn failure(cx: &mut Reconcile<'_>) -> Option<String> {
    let (reason, _) = block(cx)?;
    let blocked = cx.status.condition(ConditionKind::Blocked).filter(|it| it.reason == reason);
    let patience = TIME_TO_ACCEPT.min(cx.world.rollout.progress_deadline);
    let due = blocked.map_or(cx.now, |it| it.since).checked_add(patience).ok()?;
    if due > cx.now {
        cx.wake_at(Some(due));
        return None;
    }
    let (workload, lost) = (cx.world.rollout.workload.clone(), cx.world.coverage.lost.clone()?);
    Some(cx.explain(Narrowed::LostNodes { workload, lost }).to_string())
}

/// Remembers the number of Nodes between releases, where nothing else would tell of a loss.
pub(super) fn record(cx: &mut Reconcile<'_>) {
    let at_rest = cx.status.phase == Some(Phase::Healthy) && cx.proposals.are_only_housekeeping();
    if let Some(workload) = cx.seen_workload().filter(|it| at_rest && !it.marked) {
        cx.status.stable_nodes = cx.world.coverage.by_count.then_some(workload.replicas);
    }
}
