//! What a Rollout and its [TrafficRouting](crate::front::traffic_routing) tell each other.

use crate::front::traffic_routing;
use crate::traffic::TrafficProblem;

/// `status.sharedRouting`. It exists while a release takes part in a TrafficRouting.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// The TrafficRouting.
    pub name: String,
    /// The revision label of the new Pods, once they should get requests.
    pub revision: Option<String>,
    /// Whether the release waits to be let go.
    pub leaving: bool,
    /// Whether a route may lead to the new Pods.
    pub routed: bool,
    /// What the TrafficRouting says of its routes.
    pub notes: Vec<String>,
}

/// The TrafficRouting of a Rollout: that in its status, or else the one that it names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shared {
    /// Its name.
    pub name: String,
    /// Whether the Rollout still names it.
    pub is_named: bool,
    /// What is known of it.
    pub state: SharedState,
}

/// What is known of a TrafficRouting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SharedState {
    /// It has not been read yet.
    Loading,
    /// It may exist, and may have routes.
    Unreadable(TrafficProblem),
    /// It does not exist.
    Missing(TrafficProblem),
    /// It exists.
    Found {
        /// Its status.
        status: traffic_routing::Status,
        /// Whether it has the Rollout's finalizer.
        finalizer: bool,
    },
}
