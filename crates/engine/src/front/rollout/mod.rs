//! The front of `Rollout`: the steps of a release, and user commands between them.
//!
//! This front moves no Pods. It writes the target into a `BatchRelease`, whose front moves them. Every state
//! is derived from the cluster, so a release resumes where it was after a crash.
//!
//! [`decide`] has three parts:
//!
//! 1. `read` takes in the stored `Stage`, the latest look of the checks and what the routes say.
//! 2. `advance` moves the release on until it must wait for a write, Pods, a timer or a user. Its rules
//!    propose writes, and `proposals::Priority` picks one.
//! 3. `report` says why the release is where it is. It can only write conditions, messages and notices.

mod world;
mod workload;
mod coverage;
mod membership;
mod status;
mod decision;
mod cause;
mod batch_message;
mod stage;
mod proposals;
mod reconcile;
mod read;
mod advance;
mod report;

pub use crate::front::batch_release::{BatchState, Change, Phase as ReleasePhase};
pub use crate::reason::Reason;
pub use advance::health::probation;
pub use coverage::{ACCEPT_LOST_NODES, LostNodes, NodeCoverage};
pub use decision::{Action, Decision};
pub use membership::{Membership, Shared, SharedState};
pub(crate) use stage::Stage;
pub use status::{Canary, Condition, ConditionKind, Finalising, Phase, Status, StepState};
pub use workload::{UpdatedPods, WorkloadSummary};
pub use world::{
    Evidence, OwnedRelease, Pause, Policy, Rejected, ReleasePlan, RolloutInput, RolloutSettings,
    Step, World,
};

use jiff::Timestamp;

use proposals::{Priority, Write};
use reconcile::{Flow, Reconcile};

/// Decides about one Rollout.
pub fn decide(world: &World, now: Timestamp) -> Decision {
    if let Some(manager) = &world.other_manager {
        return stand_aside(world, manager, now);
    }
    let mut cx = read::read(world, now);
    advance::advance(&mut cx);
    report::report(cx.into())
}

/// Somebody else drives this Rollout, so all that changes is that its checks take no more looks.
fn stand_aside(world: &World, manager: &str, now: Timestamp) -> Decision {
    let mut cx = Reconcile::new(world, now);
    if let Some(check) = &mut cx.status.check {
        check.set_paused(true, now);
    }
    report::other_manager(cx.into(), manager)
}
