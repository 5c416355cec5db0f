//! The input of a decision about a TrafficRouting.

use std::collections::BTreeMap;

use super::Status;
use crate::traffic::{Network, TrafficSpec};

/// The input of one decision.
#[derive(Clone, Debug)]
pub struct World {
    /// `metadata.generation`.
    pub generation: i64,
    /// Whether it is being deleted.
    pub deleted: bool,
    /// Whether it has its own finalizer.
    pub finalizer: bool,
    /// Whether it has the finalizer of a Rollout that does not exist.
    pub stale_finalizer: bool,
    /// Why the spec is refused.
    pub invalid: Option<String>,
    /// Its status, as read.
    pub status: Status,
    /// The Rollouts that ask for its routes, or that it still holds, by name.
    pub members: Vec<Member>,
    /// The Services of its spec and of its status.
    pub services: Vec<Service>,
}

/// A Rollout, as its TrafficRouting sees it.
#[derive(Clone, Debug)]
pub struct Member {
    /// Its name.
    pub name: String,
    /// Whether its release asks for the routes.
    pub asks: bool,
    /// Whether the TrafficRouting has its finalizer.
    pub finalizer: bool,
    /// Whether it was refused by an earlier version, and waits for a user to let its release go on.
    pub withheld: bool,
    /// The revision label of the new Pods that it offers, if one of them is ready.
    pub revision: Option<String>,
}

/// One Service, with the routes that lead to it.
#[derive(Clone, Debug)]
pub struct Service {
    /// Its name.
    pub name: String,
    /// Its entries, and the strategy as their only step; `None` if the spec no longer names it.
    pub spec: Option<TrafficSpec>,
    /// Its objects; `None` until they have been read.
    pub network: Option<Network>,
    /// Whether a script picks the new Pods, so that no others can take their place.
    pub scripted: bool,
    /// The members whose workload it selects.
    pub backends: BTreeMap<String, NewPods>,
}

/// How requests get to the ready Pods that a member offers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NewPods {
    /// There are none that a route could reach.
    Unreachable,
    /// Only through the route.
    ByRoute,
    /// The Service selects them too.
    AlsoByService,
}

impl Member {
    /// Pods get requests only while a finalizer makes their release wait for the routes to go.
    pub(super) fn offer(&self) -> Option<&str> {
        self.revision.as_deref().filter(|_| self.asks && self.finalizer)
    }
}
