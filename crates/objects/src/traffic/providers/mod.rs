//! The ways to send a share of the requests to the canary Service.

mod gateway;
mod ingress;

use engine::traffic::{Split, Targets};
use serde_json::Value;

use super::{Part, Router, Share};

/// In the order of their writes.
pub(super) const PROVIDERS: &[&dyn Provider] = &[
    &ingress::Ingress,
    &gateway::Gateway,
    #[cfg(test)]
    &super::tests::provider::Mesh,
];

/// Reads and rewrites one kind of route. It is asked only about Rollouts for which it has objects.
pub(super) trait Provider: Send + Sync {
    /// The objects that it reads or writes for these targets.
    fn objects(&self, targets: &Targets) -> Vec<Part>;

    /// One of them as it is without a release; `None` if it should not exist.
    fn restored(&self, router: &Router<'_>, part: Part) -> Option<Value>;

    /// One of them with the share; `None` leaves it restored.
    fn routed(&self, router: &Router<'_>, part: Part, share: &Share) -> Option<Value>;

    /// The share that one of them says now.
    fn found(&self, router: &Router<'_>, part: Part) -> Option<Split>;

    /// The object that cannot route `steps`, and the words that follow its name: cause and remedy.
    fn obstacle(&self, router: &Router<'_>, steps: &[Option<Split>]) -> Option<(Part, String)>;

    /// What the proxy has yet to confirm. Without confirmations, only the grace period protects requests.
    fn unconfirmed(&self, _router: &Router<'_>) -> Option<String> {
        None
    }

    /// False if no proxy has accepted the route.
    fn is_accepted(&self, _router: &Router<'_>) -> bool {
        true
    }

    /// Whether the user's own route names the canary Service, which then must not be created.
    fn names_canary(&self, _router: &Router<'_>) -> bool {
        false
    }
}
