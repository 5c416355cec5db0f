//! Preparing: takes over the workload and records the revision being released.

use jiff::Timestamp;

use super::begin::restart;
use super::cause::ReleaseCause;
use super::count::Count;
use super::decision::Action;
use super::labels::no_need_update;
use super::mover::BatchMover;
use super::progress::Progress;
use super::status::{Phase, Status};
use super::take;
use super::world::{Mechanism, TargetWorkload, World};
use crate::remedy::Remedy;

/// Takes the workload over; `None` when that is done and the first batch may begin.
pub(super) fn prepare(
    world: &World,
    status: &mut Status,
    body: &TargetWorkload,
    now: Timestamp,
) -> Option<Progress> {
    // Taken over, a Deployment has the strategy Recreate, and must not be advised to resume.
    if body.stopped && !matches!(body.mechanism, Mechanism::Pods { .. }) {
        let remark = world.explain(ReleaseCause::PausedBefore).remedy(Remedy::ResumeDeployment);
        return Some(Progress::new(remark));
    }
    let mover = BatchMover::new(world, status, body, 0, now);
    if let Some(action) = take::missing(body, mover.account(), true) {
        return Some(Progress::act(world.explain(ReleaseCause::TakingOver), action));
    }
    let back = world.release.rollback_in_batches
        && status.stable(body) == Some(&body.workload.update_revision);
    if back {
        let pods = no_need_update(world, body);
        if !pods.is_empty() {
            let remark = world.explain(ReleaseCause::LabellingUpToDate { count: pods.len() });
            return Some(Progress::act(remark, Action::Label { pods }));
        }
    }
    status.no_need_update = back.then(|| Count::new(world, body, now).updated);
    status.phase = Some(Phase::Progressing);
    status.update_revision.clone_from(body.revision());
    status.stable_revision = status.stable(body).cloned().unwrap_or_default();
    status.baseline = None;
    status.verified_batch = None;
    restart(status, 0);
    None
}
