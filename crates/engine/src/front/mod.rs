//! Fronts: one per served resource. Each decides a rollout's current target and reports in that resource's
//! terms.

pub mod rollout;
pub mod statefulset_rollout;
pub mod batch_release;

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
