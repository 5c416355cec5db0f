//! In a release with checks, one cluster's failure also stops the Pods that are moving elsewhere.

use crate::decide::advance::{has_reached, is_failing};
use crate::decide::pods_at;
use crate::model::{Moment, ReasonCode, StateReason};
use crate::record::{ClusterReport, ReleaseRecord, TargetRecord};

/// Pauses those clusters, and lets them go on once the one that failed has got through after all.
pub(in crate::decide) fn stop_others(release: &mut ReleaseRecord) {
    let holds = failing(release).is_some();
    for target in release.targets.iter_mut().filter(|it| it.outcome.is_none()) {
        let changes = if holds { moves_pods(target) } else { target.setup.checks.paused };
        if changes {
            (target.paused, target.setup.checks.paused) = (holds, holds);
            if target.observed.report == ClusterReport::Paused {
                target.observed.report = ClusterReport::Moving;
            }
            target.request_write();
        }
    }
}

/// Why the target is paused, if no person has asked for that.
pub(in crate::decide) fn stopped(
    release: &ReleaseRecord,
    target: &TargetRecord,
    now: Moment,
) -> Option<StateReason> {
    let cluster = &failing(release).filter(|_| target.setup.checks.paused)?.cluster;
    let message = format!("{cluster} failed, so no more Pods move in {}.", target.cluster);
    let label = format!("waits, {cluster} failed");
    let reason = StateReason::new(ReasonCode::StoppedByFailure, label, now, message);
    Some(reason.with_remedy(format!("It goes on once {cluster} has got through, or roll back.")))
}

fn failing(release: &ReleaseRecord) -> Option<&TargetRecord> {
    release.unfinished().find(|it| it.setup.checks.applies && is_failing(it))
}

/// A cluster whose Pods have all moved is left to finish its checks: a pause would stop its looks.
fn moves_pods(target: &TargetRecord) -> bool {
    let observed = &target.observed;
    let is_under_way = !target.attempts.is_empty() && !has_reached(target) && !is_failing(target);
    is_under_way
        && !(target.paused || target.rolling_back || target.has_no_phases())
        && observed.foreign.is_none()
        && observed.updated < pods_at(target.percent(), observed.replicas)
}
