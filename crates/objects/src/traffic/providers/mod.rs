//! The ways to send a share of the requests to the canary Service.

mod gateway;
mod ingress;
mod istio;
mod script;

use engine::traffic::{Routing, Split, Targets, TrafficProblem};
use resources::rollout::traffic::kinds::NetworkKind;
use serde_json::Value;

use super::review::{Review, Surroundings};
use super::{Lookup, Part, Router, Share};

/// In the order of their writes.
pub(super) const PROVIDERS: &[&dyn Provider] =
    &[&ingress::Ingress, &gateway::Gateway, &istio::Istio, &script::Scripted];

/// Those that have objects among these targets.
pub(super) fn of(targets: &Targets) -> impl Iterator<Item = &'static dyn Provider> {
    PROVIDERS.iter().copied().filter(|it| !it.objects(targets).is_empty())
}

/// Reads and rewrites one kind of route. It is asked only about Rollouts for which it has objects.
pub(super) trait Provider: Send + Sync {
    /// Its objects whose names follow from these targets.
    fn objects(&self, targets: &Targets) -> Vec<Part>;

    /// The kinds of which it also reads each [`Part::Related`] and [`Part::Generated`].
    fn listed(&self) -> &'static [&'static NetworkKind] {
        &[]
    }

    /// The objects that it may write, in the order of the writes.
    fn parts(&self, router: &Router<'_>) -> Vec<Part> {
        self.objects(router.targets)
    }

    /// One of them as it is without a release; `None` if it should not exist.
    fn restored(&self, router: &Router<'_>, part: Part) -> Option<Value>;

    /// One of them with what must be in place before a share opens, and until it has closed.
    fn prepared(&self, router: &Router<'_>, part: Part, _routing: &Routing) -> Option<Value> {
        self.restored(router, part)
    }

    /// One of them with the share; `None` leaves it prepared.
    fn routed(&self, router: &Router<'_>, part: Part, share: &Share) -> Option<Value>;

    /// The share that one of them says now.
    fn found(&self, router: &Router<'_>, part: Part) -> Option<Split>;

    /// Corrects the pin and the canary's Pods, where its objects select Pods too.
    fn selected(&self, _router: &Router<'_>, _found: &mut Routing) {}

    /// The object that cannot route `steps`, and the words that follow its name: cause and remedy.
    fn obstacle(&self, router: &Router<'_>, steps: &[Option<Split>]) -> Option<(Part, String)>;

    /// What it needs to know besides its objects.
    fn lookups(&self, _targets: &Targets) -> &'static [Lookup] {
        &[]
    }

    /// Adds why a share that can be written would not work, or may hurt.
    fn review(&self, _router: &Router<'_>, _around: &Surroundings<'_>, _review: &mut Review) {}

    /// What the proxy has yet to confirm. Without confirmations, only the grace period protects requests.
    fn unconfirmed(&self, _router: &Router<'_>) -> Option<String> {
        None
    }

    /// The warning that the proxy no longer confirms anything.
    fn stale_status(&self, _router: &Router<'_>) -> Option<TrafficProblem> {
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
