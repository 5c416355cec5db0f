//! Which of the namespace's VirtualServices and DestinationRules belong to a Service, and what they should be.

use engine::traffic::Routing;
use resources::rollout::traffic::kinds::{DESTINATION_RULE, NetworkKind, VIRTUAL_SERVICE};
use serde_json::{Value, json};

use crate::traffic::istio::destination_rule::Policy;
use crate::traffic::istio::{self, Release, Sides, VirtualService, kruise};
use crate::traffic::{Part, Router, generated, text};

pub(super) struct Mesh<'a> {
    pub(super) router: &'a Router<'a>,
    pub(super) sides: Sides,
}

pub(super) fn name(object: &Value) -> &str {
    text(&object["metadata"]["name"])
}

impl<'a> Mesh<'a> {
    pub(super) fn of(router: &'a Router<'a>) -> Self {
        let sides = Sides {
            namespace: router.owner.metadata().namespace.clone().unwrap_or_default(),
            stable: router.targets.service.clone(),
            canary: router.targets.canary_service(),
        };
        Self { router, sides }
    }

    pub(super) fn by_subsets(&self) -> bool {
        self.sides.canary.is_none()
    }

    /// The entries of `customNetworkRefs`.
    pub(super) fn named(&self, kind: &NetworkKind) -> impl Iterator<Item = Part> {
        let all = Part::references(self.router.targets);
        all.filter(move |part| matches!(part, Part::Custom(it, _) if *it == kind))
    }

    /// Whether a VirtualService is named, or the delegate of one that is. Istio allows one level.
    fn is_reached(&self, route: &Value) -> bool {
        let mut roots = self.named(&VIRTUAL_SERVICE).filter_map(|it| self.router.get(it));
        roots.any(|it| name(it) == name(route) || !istio::parents(it, name(route)).is_empty())
    }

    /// The VirtualServices that get the share.
    pub(super) fn routes(&self) -> impl Iterator<Item = (Part, &'a Value)> {
        self.router.of_kind(&VIRTUAL_SERVICE).filter(|(_, it)| self.is_reached(it))
    }

    /// Those that are not named, and those that have stopped being delegates in mid-release.
    pub(super) fn delegates(&self) -> impl Iterator<Item = Part> {
        let was_reached = |route: &Value| {
            istio::release(route, &self.sides.stable)
                .is_some_and(|it| it.parents.keys().any(|root| self.is_named(root)))
        };
        let all = self.router.of_kind(&VIRTUAL_SERVICE);
        all.filter(|(part, _)| !matches!(part, Part::Custom(..)))
            .filter(move |(_, it)| self.is_reached(it) || was_reached(it))
            .map(|(part, _)| part)
    }

    fn is_named(&self, route: &str) -> bool {
        self.named(&VIRTUAL_SERVICE).any(|it| self.router.name(it).as_deref() == Some(route))
    }

    /// Who else is routing this Service in the VirtualService.
    pub(super) fn rival(&self, live: &Value) -> Option<String> {
        Some(istio::release(live, &self.sides.stable)?.owner)
            .filter(|it| *it != self.router.owner.id())
    }

    /// Whether its canary destinations, if any, come from this release and not from the user or a rival.
    pub(super) fn has_routed(&self, live: &Value) -> bool {
        match istio::release(live, &self.sides.stable) {
            Some(release) => release.owner == self.router.owner.id(),
            None => {
                self.by_subsets()
                    || self.router.ours(Part::canary(self.router.targets)).is_some()
                    || kruise::without_routes(live, &self.sides) != *live
            }
        }
    }

    pub(super) fn read(&self, live: &Value) -> VirtualService {
        VirtualService::read(live, self.has_routed(live).then_some(&self.sides))
    }

    /// A VirtualService with this routing in place of the one it has.
    pub(super) fn with_routing(&self, live: &Value, routing: &Routing) -> VirtualService {
        let mut route = self.read(live);
        if self.rival(live).is_some() {
            return route;
        }
        let mut parents = route.releases.remove(&self.sides.stable).unwrap_or_default().parents;
        let pinned = self.by_subsets() && routing.pin.is_some();
        let lacks_subsets = self.by_subsets() && self.places().is_empty();
        let leads_there = istio::rules(&route.own).any(|it| self.sides.is_served_by(it));
        if (pinned || routing.split.is_some())
            && leads_there
            && !lacks_subsets
            && self.is_reached(live)
        {
            // Another entry of the Rollout may reach it through a root that this one does not read.
            for (_, root) in self.router.of_kind(&VIRTUAL_SERVICE) {
                parents.insert(name(root).to_owned(), istio::parents(root, name(live)));
            }
            parents.retain(|_, rules| !rules.is_empty());
            let share = routing.split.map(|it| self.router.share(it)).unwrap_or_default();
            let release = Release {
                owner: self.router.owner.id(),
                canary_service: self.sides.canary.clone(),
                pinned,
                weight: share.weight,
                step: share.step,
                matches: share.rules.matches,
                header_changes: share.rules.header_changes,
                parents,
                failure: None,
            };
            route.releases.insert(self.sides.stable.clone(), release);
        }
        route
    }

    /// The DestinationRules of a Service. One with a wildcard covers the canary Service by itself.
    pub(super) fn rules_of(&self, service: &str) -> Vec<&'a Value> {
        let all = self.router.of_kind(&DESTINATION_RULE).map(|(_, it)| it);
        all.filter(|it| self.sides.is_host(&it["spec"]["host"], service)).collect()
    }

    pub(super) fn policies(&self) -> Vec<Policy<'a>> {
        let mut rules = self.rules_of(&self.sides.stable);
        rules.retain(|it| generated::owner_id(it).is_none());
        Policy::all(rules)
    }

    /// The generated DestinationRules, and then free names until each policy has one.
    pub(super) fn places(&self) -> Vec<Part> {
        let (router, all) = (self.router, || self.router.of_kind(&DESTINATION_RULE));
        let is_ours = |part: &Part| part.is_generated() && router.ours(*part).is_some();
        let taken = || all().map(|(part, _)| part).chain(self.named(&DESTINATION_RULE));
        let is_free = |part: &Part| taken().all(|it| router.name(it) != router.name(*part));
        let mut places = Vec::from_iter(all().map(|(part, _)| part).filter(is_ours));
        let free = (0..).map(|number| Part::Generated(&DESTINATION_RULE, number)).filter(is_free);
        places.extend(free.take(self.policies().len().saturating_sub(places.len())));
        places.sort();
        places
    }

    /// The DestinationRule at one of the [places](Self::places).
    pub(super) fn generated(&self, part: Part, routing: &Routing) -> Option<Value> {
        let is_needed = routing.canary.is_some() || (self.by_subsets() && routing.pin.is_some());
        let at = self.places().iter().position(|it| *it == part).filter(|_| is_needed)?;
        let (policies, existing) = (self.policies(), self.router.ours(part).cloned());
        let Some(policy) = policies.get(at) else {
            // The user's rule is gone, but the routes still name these subsets.
            return existing.filter(|_| policies.is_empty() && self.by_subsets());
        };
        let NetworkKind { api_version, kind, .. } = DESTINATION_RULE;
        let mut rule =
            existing.unwrap_or_else(|| generated::beside(policy.oldest, api_version, kind));
        rule["metadata"]["name"] = json!(self.router.name(part));
        rule["spec"] = policy.generated(&self.sides, self.router.label(), routing);
        // `istio.io/rev` says which control plane reads it.
        generated::copy_metadata(&mut rule, policy.oldest, part);
        generated::own(&mut rule, self.router.owner, policy.oldest, api_version, kind);
        Some(rule)
    }
}
