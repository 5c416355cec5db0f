//! How a gateway joins the VirtualServices of one host: the oldest first, and then all catch-all rules moved to the
//! end. The copy of such a rule has conditions, so it is not moved.

use resources::rollout::traffic::RequestMatch;
use serde_json::Value;

use super::condition::Condition;
use super::copies::intersection;
use super::{HTTP, Parent, Sides, namespace};
use crate::cached::hosts::is_catch_all;
use crate::traffic::{items, text};

/// Among `gateways`, it stands for all sidecars.
pub(in crate::traffic) const MESH: &str = "mesh";

/// Namespace and name.
type Gateway<'a> = (&'a str, &'a str);

/// Those in a list of this VirtualService.
pub(in crate::traffic) fn gateways<'a>(route: &'a Value, list: &'a Value) -> Vec<Gateway<'a>> {
    let resolve = |written: &'a str| match (written.split_once('/'), written.split_once('.')) {
        (Some((".", name)), _) => (namespace(route), name),
        (Some(both), _) => both,
        (None, Some((name, domain))) => (domain.split('.').next().unwrap_or(domain), name),
        (None, None) => (namespace(route), written),
    };
    items(list).iter().map(text).filter(|it| *it != MESH).map(resolve).collect()
}

/// Whether the rules of `route` come before the other's. Files have no age, and `exportTo` goes before it.
pub(in crate::traffic) fn is_first(route: &Value, other: &Value) -> Option<bool> {
    let [own, others] = [route, other]
        .map(|it| ["creationTimestamp", "name", "namespace"].map(|key| text(&it["metadata"][key])));
    let is_known = !own[0].is_empty() && !others[0].is_empty();
    (is_known && route["spec"]["exportTo"] == other["spec"]["exportTo"]).then(|| own < others)
}

/// Whether a copy for these matches may take a request from `other`. `routes` has the delegates of `root`.
pub(in crate::traffic) fn captures(
    root: &Value,
    routes: &[Value],
    other: &Value,
    sides: &Sides,
    matches: &[RequestMatch],
) -> bool {
    let is_first = is_first(root, other);
    let [own, others] = [root, other].map(|it| gateways(it, &it["spec"]["gateways"]));
    own.into_iter().filter(|it| others.contains(it)).any(|gateway| {
        let own = reachable(root, routes, gateway);
        let Some(((last, rule), earlier)) = own.split_last() else { return false };
        let is_taken = |(entry, rule): &(&Value, &Value)| {
            // Of two catch-all rules, the first gets the requests. A delegate may have any rules.
            let is_passed = is_first != Some(is_catch_all(entry))
                || (is_first == Some(true) && rule["delegate"].is_object());
            is_passed
                && !earlier.iter().any(|(own, _)| covers(own, entry))
                && matches.iter().any(|it| intersection(entry, &Value::Null, it) != Ok(None))
        };
        is_catch_all(last)
            && sides.is_served_by(rule)
            && reachable(other, &[], gateway).iter().any(is_taken)
    })
}

/// The matches at a gateway, each with its rule, up to the first catch-all. If that delegates to one of
/// `delegates`, its matches stand in.
fn reachable<'a>(
    route: &'a Value,
    delegates: &'a [Value],
    gateway: Gateway<'_>,
) -> Vec<(&'a Value, &'a Value)> {
    static ROOT: Parent =
        Parent { matches: Vec::new(), rewrite: Value::Null, headers: Value::Null };
    let mut all = Vec::new();
    for rule in items(&route["spec"][HTTP]) {
        let delegate =
            delegates.iter().find(|it| it["metadata"]["name"] == rule["delegate"]["name"]);
        for (entry, _) in ROOT.pairs(rule) {
            let only = &entry["gateways"];
            if !items(only).is_empty() && !gateways(route, only).contains(&gateway) {
                continue;
            }
            match delegate.filter(|_| is_catch_all(entry)) {
                Some(delegate) => all.extend(reachable(delegate, &[], gateway)),
                None => all.push((entry, rule)),
            }
            if all.last().is_some_and(|(it, _)| is_catch_all(it)) {
                return all;
            }
        }
    }
    all
}

/// Whether it is certain that `own` fits every request that `other` fits.
fn covers(own: &Value, other: &Value) -> bool {
    own.as_object().into_iter().flatten().all(|(key, wanted)| match key.as_str() {
        "name" | "gateways" => true,
        "uri" => {
            let both = Condition::read(&other[key]).zip(Condition::read(wanted));
            own["ignoreUriCase"] == other["ignoreUriCase"]
                && both.is_some_and(|(other, own)| other.implies(own, false))
        }
        _ => other[key] == *wanted,
    })
}
