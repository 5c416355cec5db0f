//! What the Gateways say about a route.
//!
//! Controllers leave entries in a route's status when they are replaced, or when a parent is edited. Those
//! never confirm anything again.

use engine::reason::Reason;
use engine::traffic::{GatewayRoute, Generations, TrafficProblem};
use resources::rollout::traffic::TrafficStatus;
use serde_json::Value;

use super::{Sides, backends, rules};
use crate::traffic::{Part, Router, items, text};

impl Router<'_> {
    /// The HTTPRoute and the GRPCRoute, where they exist.
    pub(in crate::traffic) fn gateway_routes(&self) -> impl Iterator<Item = (Part, &Value)> {
        Part::GATEWAY_ROUTES.into_iter().filter_map(|part| Some((part, self.get(part)?)))
    }

    /// `metadata.generation` of each of Gateway API's routes.
    pub fn route_generations(&self) -> Generations {
        let of_route = |(part, route)| Some((key(part, route), generation(route)?));
        self.gateway_routes().filter_map(of_route).collect()
    }

    /// What a Gateway has yet to confirm. Faults that the route has without the canary Service hold nothing up,
    /// and neither does a Gateway whose status is missing or stale.
    pub(crate) fn unconfirmed_by_gateway(&self) -> Option<String> {
        self.status_entries(false).find_map(|(part, route, entry)| {
            let (gateway, name) = (title(entry), self.title(part));
            if is_behind(entry, generation(route)) {
                return Some(format!("{gateway} has not seen the latest change of {name}"));
            }
            let sides = Sides::of(route, part, self.targets);
            let refusal =
                items(&entry["conditions"]).iter().find(|it| refuses_canary(it, route, &sides))?;
            let (reason, message) = (text(&refusal["reason"]), text(&refusal["message"]));
            Some(format!("{gateway} reports {reason} for {name}: {message}"))
        })
    }

    /// Whether each route has a Gateway that has accepted it.
    pub(crate) fn is_accepted_by_gateway(&self) -> bool {
        let accepts = |entry: &Value| {
            items(&entry["conditions"])
                .iter()
                .any(|it| it["type"] == "Accepted" && it["status"] == "True")
        };
        self.gateway_routes().all(|(_, route)| newest_entries(route).any(accepts))
    }

    /// The warning for a parent that has only stale entries.
    pub(in crate::traffic) fn stale_gateway_status(&self) -> Option<TrafficProblem> {
        let (part, _, entry) = self.status_entries(true).next()?;
        let message = format!(
            "{} has stopped confirming changes of {}, so only the grace period is waited for; check its \
             controller, or remove that parent",
            title(entry),
            self.title(part)
        );
        Some(TrafficProblem { reason: Reason::StaleRouteStatus, message })
    }

    /// The entries that are `stale`, or are not, each after its route. A stale one was behind before the release
    /// changed the route.
    fn status_entries(&self, stale: bool) -> impl Iterator<Item = (Part, &Value, &Value)> {
        let recorded = self.owner.recorded(&self.targets.service);
        let before = recorded.map(TrafficStatus::route_generations).unwrap_or_default();
        self.gateway_routes().flat_map(move |(part, route)| {
            // A route that is created again counts from 1.
            let first = before.get(&key(part, route)).copied().min(generation(route));
            let entries = newest_entries(route).filter(move |it| is_behind(it, first) == stale);
            entries.map(move |entry| (part, route, entry))
        })
    }
}

fn key(part: Part, route: &Value) -> GatewayRoute {
    let name = text(&route["metadata"]["name"]).to_owned();
    if part == Part::GrpcRoute { GatewayRoute::Grpc(name) } else { GatewayRoute::Http(name) }
}

fn generation(route: &Value) -> Option<i64> {
    route["metadata"]["generation"].as_i64()
}

/// One entry for each parent that the route names, and that has any.
fn newest_entries(route: &Value) -> impl Iterator<Item = &Value> {
    let namespace = text(&route["metadata"]["namespace"]);
    items(&route["spec"]["parentRefs"]).iter().filter_map(move |parent| {
        let entries = items(&route["status"]["parents"]).iter();
        entries.filter(|it| is_about(&it["parentRef"], parent, namespace)).max_by_key(|it| seen(it))
    })
}

/// Some controllers leave the listener out of an entry, and others fill it in.
fn is_about(entry: &Value, parent: &Value, namespace: &str) -> bool {
    let same = |key: &str, default: &str| {
        entry[key].as_str().unwrap_or(default) == parent[key].as_str().unwrap_or(default)
    };
    let fits =
        |key: &str| entry[key].is_null() || parent[key].is_null() || entry[key] == parent[key];
    same("name", "")
        && same("namespace", namespace)
        && same("kind", "Gateway")
        && fits("sectionName")
        && fits("port")
}

/// The latest generation that the entry describes.
fn seen(entry: &Value) -> Option<i64> {
    items(&entry["conditions"]).iter().filter_map(|it| it["observedGeneration"].as_i64()).max()
}

fn is_behind(entry: &Value, generation: Option<i64>) -> bool {
    seen(entry).zip(generation).is_some_and(|(seen, generation)| seen < generation)
}

fn title(entry: &Value) -> String {
    let parent = &entry["parentRef"];
    format!("{} {}", parent["kind"].as_str().unwrap_or("Gateway"), text(&parent["name"]))
}

fn refuses_canary(condition: &Value, route: &Value, sides: &Sides) -> bool {
    let all = || rules(route).iter().flat_map(backends);
    let has_others = all().any(|it| !sides.is_canary(it) && !sides.is_stable(it));
    let refuses = match (text(&condition["type"]), text(&condition["status"])) {
        ("ResolvedRefs", "False") => {
            text(&condition["message"]).contains(&sides.canary)
                || (condition["reason"] == "BackendNotFound" && !has_others)
        }
        ("Accepted", "False") => {
            matches!(text(&condition["reason"]), "UnsupportedValue" | "IncompatibleFilters")
        }
        _ => false,
    };
    refuses && all().any(|it| sides.is_canary(it))
}
