//! Routes by the user's HTTPRoute and GRPCRoute.

use engine::traffic::{Split, Targets, TrafficProblem};
use resources::rollout::traffic::read;
use serde_json::Value;

use super::Provider;
use crate::traffic::gateway::{self, Sides};
use crate::traffic::review::{Review, Surroundings, tls};
use crate::traffic::{Lookup, Part, Router, Share};

pub(super) struct Gateway;

impl Provider for Gateway {
    fn objects(&self, targets: &Targets) -> Vec<Part> {
        Part::GATEWAY_ROUTES.into_iter().filter(|it| it.name(targets).is_some()).collect()
    }

    fn restored(&self, router: &Router<'_>, part: Part) -> Option<Value> {
        let route = router.get(part)?;
        Some(if has_routed(router, route) {
            gateway::restored(route, &Sides::of(route, part, router.targets))
        } else {
            route.clone()
        })
    }

    fn routed(&self, router: &Router<'_>, part: Part, share: &Share) -> Option<Value> {
        let own = self.restored(router, part)?;
        let sides = Sides::of(&own, part, router.targets);
        let with = |share: &Share| gateway::routed(&own, &sides, share).ok();
        // If an edit has left no room for the header changes, the weight stays: the stable Pods may be too few for all.
        with(share).or_else(|| with(&router.share(Split::share(share.weight?))))
    }

    fn found(&self, router: &Router<'_>, part: Part) -> Option<Split> {
        let route = router.get(part).filter(|route| has_routed(router, route))?;
        gateway::split(route, &Sides::of(route, part, router.targets))
    }

    fn obstacle(&self, router: &Router<'_>, steps: &[Option<Split>]) -> Option<(Part, String)> {
        let of_route = |(part, route)| Some((part, obstacle(router, part, route, steps)?));
        router.gateway_routes().find_map(of_route)
    }

    fn lookups(&self, _targets: &Targets) -> &'static [Lookup] {
        &[Lookup::TlsPolicies]
    }

    fn review(&self, router: &Router<'_>, around: &Surroundings<'_>, review: &mut Review) {
        review.refusals.extend(tls::uncovered(router, &around.policies));
    }

    fn unconfirmed(&self, router: &Router<'_>) -> Option<String> {
        router.unconfirmed_by_gateway()
    }

    fn stale_status(&self, router: &Router<'_>) -> Option<TrafficProblem> {
        router.stale_gateway_status()
    }

    fn is_accepted(&self, router: &Router<'_>) -> bool {
        router.is_accepted_by_gateway()
    }

    fn names_canary(&self, router: &Router<'_>) -> bool {
        router.gateway_routes().any(|(part, route)| names_canary(router, part, route))
    }
}

fn obstacle(
    router: &Router<'_>,
    part: Part,
    route: &Value,
    steps: &[Option<Split>],
) -> Option<String> {
    let sides = |targets: &Targets| Sides::of(route, part, targets);
    let (own, earlier) = (sides(router.targets), earlier_entries(router, part));
    if names_canary(router, part, route) {
        return Some(format!("names Service {} itself; remove that backend", own.canary));
    }
    let restored = gateway::restored(route, &own);
    let restored = earlier.iter().fold(restored, |route, it| gateway::restored(&route, &sides(it)));
    let refusal = |split: Split| {
        let share = router.share(split);
        let beside = |route: Value, other: &Targets| {
            gateway::routed(&route, &sides(other), &share).map_err(|_| {
                format!(
                    "has no room for the canaries of both Service {} and {}; give each rules of its \
                     own, or a route of its own",
                    other.service, router.targets.service
                )
            })
        };
        let alone = gateway::routed(&restored, &own, &share);
        alone.and_then(|route| earlier.iter().try_fold(route, beside)).err()
    };
    let of_step = |(split, step): (&Option<Split>, u32)| {
        Some(format!("cannot route step {step}: it {}", refusal((*split)?)?))
    };
    // Every ending uses a plain share.
    refusal(Split::CLOSED).or_else(|| steps.iter().zip(1..).find_map(of_step))
}

/// The Rollout's entries before this one that name the same route. Each step changes it for all of them.
fn earlier_entries(router: &Router<'_>, part: Part) -> Vec<Targets> {
    let spec = router.owner.rollout().and_then(|it| read(it).ok()?);
    let sharing = spec.into_iter().flat_map(|it| it.entries);
    sharing
        .filter(|it| part.name(it) == router.name(part))
        .take_while(|it| it.service != router.targets.service)
        .collect()
}

fn names_canary(router: &Router<'_>, part: Part, route: &Value) -> bool {
    !has_routed(router, route)
        && gateway::names_canary(route, &Sides::of(route, part, router.targets))
}

/// Whether the route's canary backends, if any, come from a release and not from the user.
fn has_routed(router: &Router<'_>, route: &Value) -> bool {
    gateway::is_recorded(route, &router.targets.service)
        || router.ours(Part::canary(router.targets)).is_some()
}
