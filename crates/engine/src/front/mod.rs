//! Fronts: one per served resource. Each decides a rollout's current target and reports in that resource's
//! terms.

pub mod rollout;
pub mod statefulset_rollout;
pub mod batch_release;

/// What is told of a release in batches, as an Event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// CamelCase word.
    pub reason: String,
    /// Whether a person ought to look.
    pub warning: bool,
    /// A sentence.
    pub text: String,
}
