//! A version that comes while a superseded one still gets ordinary requests.
//!
//! A selector cannot name two revisions and leave out a third. So the new version gets no Pod until the stable
//! ones can do without the superseded ones.

use super::{plan, stable_pods, stable_revision};
use crate::front::rollout::advance::release;
use crate::front::rollout::cause::Awaited;
use crate::front::rollout::{Flow, Reconcile, WorkloadSummary};
use crate::label;
use crate::traffic::{CanaryPods, Routing, can_carry_all};

/// Keeps the step's first Pod from starting; `None` if it would get no ordinary request.
pub(super) fn hold(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> Option<Flow> {
    if !holds_pods(cx, workload, index) {
        return None;
    }
    if can_revert(cx, workload) {
        release::revert(cx, workload);
    }
    let ready = stable_pods(cx).stable;
    Some(cx.wait(Awaited::StablePods { ready, replicas: workload.replicas }))
}

/// Whether the first updated Pod would join superseded ones behind a Service that gets requests.
pub(super) fn holds_pods(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> bool {
    let Routing { pin, canary, split } = cx.routes.routing();
    let is_open = pin.is_none() || (canary == Some(CanaryPods::All) && split.is_some());
    let has_begun = workload.updated > 0 || release::allows(cx, index);
    is_open
        && !has_begun
        && plan::wanted(cx, workload, index).is_some()
        && stable_pods(cx).others > 0
}

/// Whether more stable Pods are needed, and on their way. A broken stable revision must not hold up its fix.
pub(super) fn awaits_stable_pods(
    cx: &Reconcile<'_>,
    workload: &WorkloadSummary,
    index: u32,
) -> bool {
    let (ready, revision) = (stable_pods(cx).stable, stable_revision(cx));
    let enough =
        can_carry_all(ready, workload.replicas) || ready >= plan::kept_pods(cx, workload, index);
    let pods = &workload.updated_pods;
    let mut stable =
        pods.others.iter().filter(|pod| label::is_of_revision(&pod.revision, revision));
    let fails =
        cx.is_stuck() || pods.create_failure.is_some() || stable.any(|pod| pod.trouble.is_some());
    holds_pods(cx, workload, index) && can_revert(cx, workload) && !enough && !fails
}

/// Whether superseded Pods go back to the stable revision by themselves.
pub(super) fn can_revert(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> bool {
    let baseline = cx.release().and_then(|it| it.baseline);
    plan::replaces_pods(cx) && workload.reverts && baseline.is_none_or(|it| it.reverts)
}
