//! Fronts: one per served resource. Each decides a rollout's current target and reports in that resource's
//! terms.
//!
//! When a syncer applies a [rejected revision](crate::rejection) again:
//!
//! | resource | what happens |
//! | --- | --- |
//! | Rollout | `admit::rejected` stores it under the kind's plain hold, without a BatchRelease, or keeps the stable template. The front reports it, and puts the stable template back when the hold would fail or end. |
//! | StatefulsetRollout | `repeat` recognizes it, and the observer substitutes the stable template. The front sees an ordinary rollback, which `held` reports as failed. |

pub mod rollout;
pub mod statefulset_rollout;
pub mod batch_release;
pub mod traffic_routing;

/// Where the new Pods of a release come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Style {
    /// They replace the workload's old Pods, batch by batch.
    #[default]
    Partition,
    /// A second Deployment runs them, until the user's own is updated at the end.
    Canary,
    /// The workload runs them beside all its old Pods, which go at the end.
    BlueGreen,
}
