//! Keeps the [`ReleaseHistory`](crate::history::ReleaseHistory) of a Rollout.

use super::lost_nodes;
use crate::front::rollout::{ConditionKind, Phase, Reconcile, Status, World};

/// Records the revision of the template. It has finished when its release succeeded, or when every Pod runs
/// it outside a release.
pub(super) fn record(cx: &mut Reconcile<'_>) {
    let Some(workload) = cx.workload().filter(|workload| workload.is_observed()) else { return };
    if cx.world.stored_rejected().is_some() {
        return;
    }
    let succeeded =
        |status: &Status| status.condition(ConditionKind::Succeeded).is_some_and(|it| it.holds);
    let (had_succeeded, has_succeeded) = (succeeded(&cx.world.status), succeeded(&cx.status));
    let releasing = cx.status.phase == Some(Phase::Progressing);
    let parked = lost_nodes::is_parked(cx);
    let World { status: before, evidence, .. } = cx.world;
    let Status { canary: Some(canary), history, .. } = &mut cx.status else { return };
    // A release that another operator began has no record.
    let foreign = before.canary.is_some() && history.is_empty();
    // Nor has one that began before the Rollout saw the old Pods ready.
    let came_up = releasing
        && history.stable().is_none()
        && evidence.pods_of(&canary.stable_revision).is_some_and(|(_, ready)| ready);
    if came_up || (foreign && (releasing || has_succeeded)) {
        history.record(&canary.stable_revision, true);
    }
    // By now the template may be that of the next release.
    if has_succeeded && !had_succeeded && !parked {
        history.record(&canary.pod_template_hash, true);
    }
    // A Deployment's template has no hash until its ReplicaSet exists.
    let revision = match workload.own_hash.as_ref().unwrap_or(&workload.pod_template_hash).as_str()
    {
        "" => &workload.update_revision,
        hash => hash,
    };
    let finished = !releasing && !workload.marked && workload.promoted() && workload.mostly_ready;
    history.record(revision, finished);
}
