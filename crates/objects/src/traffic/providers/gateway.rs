//! Routes by the user's HTTPRoute.

use engine::traffic::{Split, Targets};
use serde_json::Value;

use super::Provider;
use crate::traffic::{Part, Router, Share, canary_name, gateway};

pub(super) struct Gateway;

impl Provider for Gateway {
    fn objects(&self, targets: &Targets) -> Vec<Part> {
        targets.http_route.iter().map(|_| Part::HttpRoute).collect()
    }

    fn restored(&self, router: &Router<'_>, part: Part) -> Option<Value> {
        let (route, service) = (router.get(part)?, &router.targets.service);
        Some(if has_routed(router, route) {
            gateway::restored(route, service)
        } else {
            route.clone()
        })
    }

    fn routed(&self, router: &Router<'_>, part: Part, share: &Share) -> Option<Value> {
        let own = self.restored(router, part)?;
        let with = |share: &Share| gateway::routed(&own, &router.targets.service, share).ok();
        // If an edit has left no room for the header changes, the weight stays: the stable Pods may be too few for all.
        with(share).or_else(|| with(&router.share(Split::share(share.weight?))))
    }

    fn found(&self, router: &Router<'_>, part: Part) -> Option<Split> {
        let route = router.get(part).filter(|route| has_routed(router, route))?;
        gateway::split(route, &router.targets.service)
    }

    fn obstacle(&self, router: &Router<'_>, steps: &[Option<Split>]) -> Option<(Part, String)> {
        let name = &router.targets.service;
        if self.names_canary(router) {
            let why = format!("names Service {} itself; remove that backend", canary_name(name));
            return Some((Part::HttpRoute, why));
        }
        let route = gateway::restored(router.get(Part::HttpRoute)?, name);
        let refusal = |split: Split| gateway::routed(&route, name, &router.share(split)).err();
        let of_step = |(split, step): (&Option<Split>, u32)| {
            Some(format!("cannot route step {step}: it {}", refusal((*split)?)?))
        };
        // Every ending uses a plain share.
        let why = refusal(Split::CLOSED).or_else(|| steps.iter().zip(1..).find_map(of_step))?;
        Some((Part::HttpRoute, why))
    }

    fn unconfirmed(&self, router: &Router<'_>) -> Option<String> {
        router.unconfirmed_by_gateway()
    }

    fn is_accepted(&self, router: &Router<'_>) -> bool {
        router.is_accepted_by_gateway()
    }

    fn names_canary(&self, router: &Router<'_>) -> bool {
        let route = router.get(Part::HttpRoute).filter(|route| !has_routed(router, route));
        route.is_some_and(|route| gateway::names_canary(route, &router.targets.service))
    }
}

/// Whether the route's canary backends, if any, come from a release and not from the user.
fn has_routed(router: &Router<'_>, route: &Value) -> bool {
    gateway::is_recorded(route, &router.targets.service)
        || router.ours(Part::CanaryService).is_some()
}
