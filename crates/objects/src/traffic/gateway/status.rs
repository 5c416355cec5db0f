//! What the Gateways say about an HTTPRoute.
//!
//! Controllers leave entries in a route's status when they are replaced, or when a parent is edited. Those
//! never confirm anything again.

use engine::reason::Reason;
use engine::traffic::TrafficProblem;
use serde_json::Value;

use super::{Sides, backends, rules};
use crate::traffic::{Part, Router, items, text};

impl Router<'_> {
    /// `metadata.generation` of the HTTPRoute.
    pub fn route_generation(&self) -> Option<i64> {
        self.get(Part::HttpRoute)?["metadata"]["generation"].as_i64()
    }

    /// What a Gateway has yet to confirm. Faults that the route has without the canary Service hold nothing up,
    /// and neither does a Gateway whose status is missing or stale.
    pub(crate) fn unconfirmed_by_gateway(&self) -> Option<String> {
        let route = self.get(Part::HttpRoute)?;
        let (sides, name) =
            (Sides::of(route, &self.targets.service), text(&route["metadata"]["name"]));
        newest_entries(route).filter(|entry| !self.is_stale(entry)).find_map(|entry| {
            let gateway = title(entry);
            if is_behind(entry, self.route_generation()) {
                return Some(format!(
                    "{gateway} has not seen the latest change of HTTPRoute {name}"
                ));
            }
            let refusal =
                items(&entry["conditions"]).iter().find(|it| refuses_canary(it, route, &sides))?;
            let (reason, message) = (text(&refusal["reason"]), text(&refusal["message"]));
            Some(format!("{gateway} reports {reason} for HTTPRoute {name}: {message}"))
        })
    }

    /// Whether a Gateway has accepted the HTTPRoute.
    pub(crate) fn is_accepted_by_gateway(&self) -> bool {
        let accepts = |entry: &Value| {
            items(&entry["conditions"])
                .iter()
                .any(|it| it["type"] == "Accepted" && it["status"] == "True")
        };
        self.get(Part::HttpRoute).is_some_and(|route| newest_entries(route).any(accepts))
    }

    /// The warning for a parent that has only stale entries.
    pub fn stale_status(&self) -> Option<TrafficProblem> {
        let route = self.get(Part::HttpRoute)?;
        let gateway = title(newest_entries(route).find(|entry| self.is_stale(entry))?);
        let message = format!(
            "{gateway} has stopped confirming changes of HTTPRoute {}, so only the grace period is waited \
             for; check its controller, or remove that parent",
            text(&route["metadata"]["name"])
        );
        Some(TrafficProblem { reason: Reason::StaleRouteStatus, message })
    }

    /// Whether the entry was behind before the release changed the route.
    fn is_stale(&self, entry: &Value) -> bool {
        let first =
            self.rollout.status.as_ref().and_then(|it| it.traffic.as_ref()?.route_generation);
        // A route that is created again counts from 1.
        is_behind(entry, first.min(self.route_generation()))
    }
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
