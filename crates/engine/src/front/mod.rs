//! Fronts: one per served resource. Each decides a rollout's current target and reports in that resource's
//! terms.

pub mod rollout;
pub mod statefulset_rollout;
pub mod batch_release;

/// An Event about a batched release.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// The CamelCase reason.
    pub reason: String,
    /// Whether the Event is a warning.
    pub warning: bool,
    /// A sentence.
    pub text: String,
}
