//! Reports the Pods that a Deployment under the MinReadySeconds strategy starts while its Rollout is paused.

use crate::event::EventReason;
use crate::explain::pods;
use crate::front::rollout::{Reconcile, WorkloadSummary};

/// Counts them as long as there is no BatchRelease to do so.
pub(super) fn count(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) {
    let started = workload.updated;
    if !workload.surges || started == 0 || cx.release().is_some() {
        return;
    }
    let Some(canary) = &mut cx.status.canary else { return };
    let is_new = canary.canary_replicas == 0;
    let ready = workload.updated_pods.pods.iter().filter(|pod| pod.ready_since.is_some()).count();
    let why = format!(
        "the MinReadySeconds strategy cannot hold the surge of {}; the other Pods wait until the Rollout is resumed",
        cx.world.rollout.workload
    );
    canary.canary_replicas = started;
    canary.canary_ready_replicas = u32::try_from(ready).unwrap_or(u32::MAX);
    canary.message = format!("{} started on the new revision: {why}", pods(started));
    if is_new {
        cx.notify(
            EventReason::SurgeStarted,
            true,
            format!("Pods are starting on the new revision: {why}"),
        );
    }
}
