//! What the Gateways say about an HTTPRoute.

use serde_json::Value;

use super::{Sides, backends, rules};
use crate::traffic::{items, text};

/// What a Gateway has yet to confirm. Faults that the route has without the canary Service hold nothing up, and
/// neither does a Gateway that has never written a status.
pub(in crate::traffic) fn unconfirmed(route: &Value, service: &str) -> Option<String> {
    let sides = Sides::of(route, service);
    let name = text(&route["metadata"]["name"]);
    let generation = route["metadata"]["generation"].as_i64();
    let all = || rules(route).iter().flat_map(backends);
    let is_routed = all().any(|it| sides.is_canary(it));
    let has_others = all().any(|it| !sides.is_canary(it) && !sides.is_stable(it));
    let is_ours = |condition: &Value| match (text(&condition["type"]), text(&condition["status"])) {
        ("ResolvedRefs", "False") => {
            text(&condition["message"]).contains(&sides.canary)
                || (condition["reason"] == "BackendNotFound" && !has_others)
        }
        ("Accepted", "False") => {
            matches!(text(&condition["reason"]), "UnsupportedValue" | "IncompatibleFilters")
        }
        _ => false,
    };
    // A controller may leave the status of a parent that the route no longer names.
    let named = |parent: &&Value| {
        let place = |it: &Value| {
            let namespace = it["namespace"].as_str().unwrap_or(&sides.namespace).to_owned();
            (namespace, it["name"].clone())
        };
        items(&route["spec"]["parentRefs"])
            .iter()
            .any(|it| place(it) == place(&parent["parentRef"]))
    };
    items(&route["status"]["parents"]).iter().filter(named).find_map(|parent| {
        let reference = &parent["parentRef"];
        let kind = reference["kind"].as_str().unwrap_or("Gateway");
        let gateway = format!("{kind} {}", text(&reference["name"]));
        let conditions = items(&parent["conditions"]);
        let seen = conditions.iter().filter_map(|it| it["observedGeneration"].as_i64()).max();
        if seen.is_some() && seen < generation {
            return Some(format!("{gateway} has not seen the latest change of HTTPRoute {name}"));
        }
        let refusal = conditions.iter().find(|it| is_routed && is_ours(it))?;
        let (reason, message) = (text(&refusal["reason"]), text(&refusal["message"]));
        Some(format!("{gateway} reports {reason} for HTTPRoute {name}: {message}"))
    })
}
