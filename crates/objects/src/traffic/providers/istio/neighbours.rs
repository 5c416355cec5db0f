//! Objects that Sluice does not write, but that Istio applies to the same requests. What is sure to send requests
//! astray is refused, and the rest is warned of.

use std::collections::BTreeMap;

use engine::reason::Reason;
use serde_json::{Value, json};

use super::mesh::{Mesh, name};
use crate::cached::hosts::Hosts;
use crate::traffic::istio::destination_rule::Policy;
use crate::traffic::istio::{VirtualService, merging, namespace};
use crate::traffic::items;
use crate::traffic::review::{Review, Surroundings};

/// How the mesh's root namespace ends, unless the mesh configuration, which Sluice does not read, names another.
const ROOT_NAMESPACE: &str = "istio-system";

/// The message, and whether the harm is certain.
type Conflict = (String, bool);

impl Mesh<'_> {
    /// One finding of each sort, a certain one if there is any.
    pub(super) fn review_neighbours(&self, around: &Surroundings<'_>, review: &mut Review) {
        if around.neighbours.is_empty() {
            return;
        }
        for all in [self.captures(around), self.foreign_policies(around)] {
            match all.into_iter().min_by_key(|(_, is_certain)| !is_certain) {
                Some((words, true)) => review.refusals.push(words),
                found => review.warn(Reason::SharedHost, found.map(|(words, _)| words)),
            }
        }
    }

    fn captures(&self, around: &Surroundings<'_>) -> Vec<Conflict> {
        let (matches, mut all) = (self.router.owner.matches_from(around.step), Vec::new());
        let routes = Vec::from_iter(self.routes().map(|(_, it)| self.read(it).own));
        for root in routes.iter().filter(|_| !matches.is_empty()) {
            let hosts = Hosts::of(&root["spec"]);
            for other in &around.neighbours {
                if title(other) == title(root) || !hosts.catches_for(&Hosts::of(&other["spec"])) {
                    continue;
                }
                let other = VirtualService::read(other, None).own;
                if merging::captures(root, &routes, &other, &self.sides, &matches) {
                    let is_certain = merging::is_first(root, &other).is_some();
                    let (own, other) = (name(root), title(&other));
                    let would = if is_certain { "would" } else { "may" };
                    let words = format!(
                        "VirtualService {own} has a catch-all rule and shares its host with \
                         VirtualService {other}, whose requests {would} reach the new Pods if they \
                         fit a step's matches; add a path to the matches, use a share instead, or \
                         repeat the other's rules in {own}"
                    );
                    all.push((words, is_certain));
                }
            }
        }
        all
    }

    /// A client takes the rules of the first namespace that has any: its own, the Service's, or the root.
    fn foreign_policies(&self, around: &Surroundings<'_>) -> Vec<Conflict> {
        let mut by_namespace: BTreeMap<&str, Vec<&Value>> = BTreeMap::new();
        for rule in &around.neighbours {
            by_namespace.entry(namespace(rule)).or_default().push(rule);
        }
        by_namespace.retain(|it, _| !it.is_empty() && *it != self.sides.namespace);
        let (policies, mut all) = (self.policies(), Vec::new());
        for (_, route) in self.routes() {
            let subsets = self.routed_subsets(route);
            for (&there, rules) in &by_namespace {
                let own = policies.iter().find(|it| is_exported(it.oldest, there));
                let applies = |rule: &&Value| {
                    if there.ends_with(ROOT_NAMESPACE) && is_exported(rule, &self.sides.namespace) {
                        return !policies.iter().any(|it| it.covers(route));
                    }
                    is_exported(rule, there) && is_exported(route, there)
                };
                let rules = Vec::from_iter(rules.iter().copied().filter(applies));
                for policy in &self.closest(&rules, &self.sides.stable) {
                    // Clients that lack a subset already do not use the route.
                    for subset in subsets.iter().filter(|it| policy.settings(it).is_some()) {
                        all.extend(match &self.sides.canary {
                            Some(canary) => {
                                misses(policy, subset, canary, &self.closest(&rules, canary), own)
                            }
                            None => Some(self.hides_subsets(policy.oldest)),
                        });
                    }
                }
            }
        }
        all
    }

    /// Of one namespace's rules, those that Istio picks for a Service.
    fn closest<'a>(&self, rules: &[&'a Value], service: &str) -> Vec<Policy<'a>> {
        let rank = |it: &&Value| Hosts::of(&it["spec"]).closeness(&self.sides.namespace, service);
        let Some(best) = rules.iter().filter_map(rank).max() else { return Vec::new() };
        Policy::all(rules.iter().copied().filter(|it| rank(it) == Some(best)).collect())
    }

    fn hides_subsets(&self, rule: &Value) -> Conflict {
        let remedy =
            self.router.owner.rollout().map_or("", |_| ", or remove disableGenerateCanaryService");
        let words = format!(
            "DestinationRule {} would hide the release's subsets of Service {} from its clients, whose \
             requests would then fail; keep that host's rules only in the Service's namespace{remedy}",
            title(rule),
            self.sides.stable
        );
        // A wildcard does not show that its namespace has any client.
        let mut gateways =
            self.routes().flat_map(|(_, it)| merging::gateways(it, &it["spec"]["gateways"]));
        (words, !has_wildcard(rule) || gateways.any(|(there, _)| there == namespace(rule)))
    }
}

/// Whether the clients of `policy` reach the canary Service without it. They follow the rules `beside` it for that
/// Service, or else the copy of the Service's `own`.
fn misses(
    policy: &Policy<'_>,
    subset: &str,
    canary: &str,
    beside: &[Policy<'_>],
    own: Option<&Policy<'_>>,
) -> Option<Conflict> {
    // The user's rule for the canary Service may differ on purpose.
    let is_twin = |it: &Policy<'_>| !has_wildcard(it.oldest) || it.oldest == policy.oldest;
    if beside.iter().any(|it| is_twin(it) && it.settings(subset).is_some()) {
        return None;
    }
    let old = policy.settings(subset)?;
    let new = beside.first().or(own).and_then(|it| it.settings(subset));
    let (lack, is_certain) = match new.unwrap_or([&Value::Null; 2]) {
        _ if new.is_none() && !subset.is_empty() => (format!("subset {subset}"), true),
        new if new == old || old.iter().all(|it| it.is_null()) => return None,
        new if tls(old).is_empty() || tls(old) == tls(new) => ("traffic policy".to_owned(), false),
        _ => ("TLS settings".to_owned(), true),
    };
    let words = format!(
        "DestinationRule {} is in another namespace, so its {lack} would miss the new Pods; copy it \
         there with {canary} in its host, or move it to the Service's namespace",
        title(policy.oldest)
    );
    Some((words, is_certain))
}

/// Each with its port.
fn tls(policies: [&Value; 2]) -> Vec<Value> {
    let all =
        policies.into_iter().flat_map(|it| items(&it["portLevelSettings"]).iter().chain([it]));
    all.filter_map(|it| it.get("tls").map(|tls| json!([it["port"], tls]))).collect()
}

fn has_wildcard(rule: &Value) -> bool {
    rule["spec"]["host"].as_str().is_some_and(|it| it.starts_with('*'))
}

/// Whether clients in this namespace see a VirtualService or DestinationRule.
fn is_exported(object: &Value, to: &str) -> bool {
    let (all, is_home) = (items(&object["spec"]["exportTo"]), namespace(object) == to);
    if object["spec"]["workloadSelector"].is_object() {
        return is_home;
    }
    all.is_empty() || all.iter().any(|it| it == "*" || it == to || (it == "." && is_home))
}

fn title(object: &Value) -> String {
    format!("{}/{}", namespace(object), name(object)).trim_start_matches('/').to_owned()
}
