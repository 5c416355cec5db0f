//! When the number of a Rollout's steps may change.

use crate::front::rollout::{Stage, World};

/// Whether a release is going through the steps, so that their number has to stay.
///
/// A tool that applies a workload and its Rollout together must get through. By the time it reaches the Rollout,
/// the workload is rolling back, which needs no steps, or has a new template, which starts at the first.
pub fn are_in_use(world: &World) -> bool {
    let (Some(canary), Some(workload)) = (&world.status.canary, &world.workload) else {
        return false;
    };
    Stage::stored(&world.status).is_in_steps()
        && workload.is_at(&canary.canary_revision)
        && !workload.in_rollback
}
