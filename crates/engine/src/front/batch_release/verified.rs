//! No Pods is not "all Pods good": a batch that scaling has left without Pods is ready only if the last Pods
//! that the release had came up.

use super::count::Count;
use super::progress::Remark;
use super::status::Status;
use super::world::{TargetWorkload, World};
use crate::explain::Cause;
use crate::quantity::IntOrPercent;

/// Forgets the verified batch when another one gets Pods, or when updated Pods are down. Pods that are merely
/// missing change nothing: the caches may show a scale-down in the Pods before they show it in the workload.
pub(super) fn doubt(status: &mut Status, count: Count, target: u32) {
    let another = status.verified_batch != Some(status.current_batch);
    if target > 0 && (another || count.available < count.updated) {
        status.verified_batch = None;
    }
}

/// Records a batch that lacks nothing; or says why it is not ready all the same.
pub(super) fn confirm(
    world: &World,
    status: &mut Status,
    body: &TargetWorkload,
    target: u32,
) -> Option<Remark> {
    if target > 0 {
        status.verified_batch = Some(status.current_batch);
    }
    // The stable revision has nothing to prove.
    let stable = status.stable(body) == Some(&body.workload.update_revision);
    // Nor has a plan that only sends superseded Pods back.
    let reverts = world.release.batches.iter().all(|it| *it == IntOrPercent::Int(0));
    (status.verified_batch.is_none() && !stable && !reverts).then(|| {
        let cause = Cause::TooFewReplicas { replicas: body.workload.replicas };
        world.explain(cause).with_remedy().into()
    })
}
