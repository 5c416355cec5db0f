//! Which Pods the two sides reach, by the subsets that the routes name.

use engine::traffic::{CanaryPods, Routing};
use resources::rollout::traffic::kinds::DESTINATION_RULE;
use serde_json::Value;

use super::Mesh;
use crate::traffic::istio::destination_rule::{canary_pods, selected};
use crate::traffic::istio::{self, kruise, subset};

/// The pin of routes that name a subset which does not exist. No Pod has it, so their requests count as failing.
const NO_REVISION: &str = "missing-subset";

impl Mesh<'_> {
    /// Corrects what the Services say.
    pub(super) fn read_subsets(&self, found: &mut Routing) {
        let (router, sides, places) = (self.router, &self.sides, self.places());
        let routes = self.routes().filter(|(_, it)| self.has_routed(it));
        let rules = Vec::from_iter(routes.flat_map(|(_, it)| istio::rules(it)));
        let defined = self.rules_of(sides.canary.as_ref().unwrap_or(&sides.stable));
        if self.by_subsets() {
            let generated = Vec::from_iter(places.iter().filter_map(|it| router.live(*it)));
            let mut named = self.named(&DESTINATION_RULE).filter_map(|it| router.get(it));
            let is_from_kruise = named.any(|it| kruise::without_subset(it) != *it);
            found.canary = canary_pods(&generated).or(is_from_kruise.then_some(CanaryPods::All));
            // Without a VirtualService, a script does the routing.
            if self.routes().next().is_some() {
                found.pin = self.pin(&rules, &defined);
            }
        }
        let serving = rules.iter().flat_map(|it| istio::serving(it));
        let named =
            serving.filter(|it| sides.is_canary(it)).map(subset).filter(|it| !it.is_empty());
        for pods in named.map(|name| selected(&defined, name)) {
            if pods.is_none() || (self.by_subsets() && found.canary.is_some()) {
                found.canary = pods;
            }
        }
        // A rollback waits only for what exists, and the API server may refuse this rule.
        let is_preparing = found.split.is_none() && router.owner.recorded(&sides.stable).is_some();
        if is_preparing && places.iter().any(|it| router.get(*it).is_none()) {
            found.canary = None;
        }
    }

    /// The revision to which all of the user's destinations are held.
    fn pin(&self, rules: &[&Value], defined: &[&Value]) -> Option<String> {
        let sides = &self.sides;
        let mut serving = rules.iter().flat_map(|it| istio::serving(it));
        let is_open = serving.any(|it| sides.is_stable(it) && !sides.is_pinned(it));
        let all = rules.iter().flat_map(|it| istio::destinations(it));
        let pods = all.filter(|it| sides.is_pinned(it)).map(|it| selected(defined, subset(it)));
        let Some(pods) = pods.collect::<Option<Vec<_>>>() else {
            return Some(NO_REVISION.to_owned());
        };
        match pods.first() {
            Some(CanaryPods::Revision(pin)) if !is_open && pods.iter().all(|it| *it == pods[0]) => {
                Some(pin.clone())
            }
            _ => None,
        }
    }
}
