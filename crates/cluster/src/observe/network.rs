//! What the caches show of one entry's Services and routes, whoever owns the entry.

use engine::reason::Reason;
use engine::traffic::{Network, Routing, Split, TrafficProblem};
use objects::traffic::review::{Review, Surroundings};
use objects::traffic::{Lookup, Router};

use crate::cache::Stores;
use crate::cache::network::Access;

/// The network without its Pods. `routing` is what is recorded.
pub(super) fn read(
    stores: &Stores,
    router: &Router<'_>,
    routing: &Routing,
    steps: &[Option<Split>],
    review: Review,
) -> Network {
    let (networks, targets) = (&stores.networks, router.targets);
    let Review { mut misfit, mut refusals, mut warnings, mut unverified } = review;
    for lookup in Lookup::all(targets) {
        let access = networks.lookup_access(lookup);
        if matches!(access, Access::Forbidden | Access::Failing) {
            warnings.push(lookup.unread(access == Access::Forbidden));
        }
    }
    // A refusal would take the share back, so one typo in a script would move the requests of every team.
    match router.script_problem(steps) {
        broken if routing.split.is_some() => misfit = misfit.or(broken),
        broken => refusals.extend(broken),
    }
    let stale = router.stale_status();
    unverified |= stale.is_some() || !router.is_served();
    warnings.extend(stale);
    let problem = networks.unserved(targets).or_else(|| router.problem(steps));
    Network {
        in_sync: router.writes(routing).is_empty(),
        found: router.found(),
        problem: problem.or_else(|| misfit.map(cannot_route)),
        unconfirmed: router.unconfirmed(),
        refusal: refusals.into_iter().next().map(cannot_route),
        looking_up: Lookup::all(targets).any(|it| networks.lookup_access(it) == Access::Loading),
        unverified,
        warnings,
        route_generations: router.route_generations(),
        script_changes: router.script_changes(),
        ..Network::default()
    }
}

/// What the look-ups have found for a review.
pub(super) fn looked_up<'a>(
    stores: &Stores,
    namespace: &str,
    router: &Router<'_>,
) -> Surroundings<'a> {
    let look_up = |lookup| stores.networks.look_up(lookup, namespace);
    Surroundings {
        classes: look_up(Lookup::IngressClasses),
        policies: look_up(Lookup::TlsPolicies).unwrap_or_default(),
        neighbours: stores.networks.neighbours(namespace, router.targets),
        ..Surroundings::default()
    }
}

/// The network of objects that may not be read.
pub(super) fn forbidden(problem: TrafficProblem, is_recorded: bool) -> Network {
    Network { in_sync: !is_recorded, problem: Some(problem), blind: true, ..Network::default() }
}

/// The network of a Service that somebody else routes.
pub(super) fn taken(message: String) -> Network {
    let problem = Some(cannot_route(message));
    Network { in_sync: true, problem, taken: true, blind: true, ..Network::default() }
}

pub(super) fn cannot_route(message: String) -> TrafficProblem {
    TrafficProblem { reason: Reason::CannotRoute, message }
}
