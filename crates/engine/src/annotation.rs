//! The annotations by which a rollout asks for a pace and an order.

/// How many Pods of a StatefulSet may be down at once: a number or a percentage.
pub const MAX_UNAVAILABLE: &str = "sluice.dev/max-unavailable";

/// The label of a Pod or its Node whose values are updated one after another.
pub const UPDATE_BY: &str = "sluice.dev/update-by";

/// A label selector for the Pods that go last.
pub const UPDATE_LAST: &str = "sluice.dev/update-last";

/// The name under which rollouts of a namespace take turns.
pub const GROUP: &str = "sluice.dev/group";
