//! What keeps the objects from routing a Rollout's steps, found before the first of them.

use engine::reason::Reason;
use engine::traffic::{Split, TrafficProblem};

use super::{Part, Router, canary_name, gateway, ingress, service};

impl Router<'_> {
    /// The first thing in the way of `steps`, which has the split of each step that is routed.
    pub fn problem(&self, steps: &[Option<Split>]) -> Option<TrafficProblem> {
        let mut named = Part::all(self.targets).filter(|(part, _)| !part.is_generated());
        if let Some((part, name)) = named.find(|(part, _)| self.get(*part).is_none()) {
            let limits = match part {
                Part::HttpRoute => " (GRPCRoutes and routes in other namespaces are not served)",
                _ => "",
            };
            let message = format!(
                "{} {name} does not exist; create it, or abort any release and correct \
                 trafficRoutings{limits}",
                part.kind()
            );
            return Some(TrafficProblem { reason: Reason::TrafficTargetNotFound, message });
        }
        let (part, why) = self.obstacle(steps)?;
        let message = format!("{} {} {why}", part.kind(), part.name(self.targets)?);
        Some(TrafficProblem { reason: Reason::CannotRoute, message })
    }

    fn obstacle(&self, steps: &[Option<Split>]) -> Option<(Part, String)> {
        let name = &self.targets.service;
        if let Some(why) = service::unusable(self.get(Part::Service)?) {
            return Some((Part::Service, why.to_owned()));
        }
        let needed =
            [Part::CanaryService, self.ingress_place().unwrap_or(Part::SecondCanaryIngress)];
        if let Some(part) = needed.into_iter().find(|part| self.is_taken(*part)) {
            let why = "is not this Rollout's, which needs the name; rename or delete it, or let \
                       the release that has created it end";
            return Some((part, why.to_owned()));
        }
        let route = self.get(Part::HttpRoute);
        if route.is_some_and(|it| gateway::names_canary(it, name) && !self.has_routed(it)) {
            let why = format!("names Service {} itself; remove that backend", canary_name(name));
            return Some((Part::HttpRoute, why));
        }
        if self.get(Part::Ingress).is_some_and(|it| !ingress::leads_to(it, name)) {
            let why = format!("has no path that leads to Service {name}; add one");
            return Some((Part::Ingress, why));
        }
        if self.get(Part::Ingress).is_some_and(ingress::is_canary) {
            let why =
                "is a canary itself, and cannot have one; name the main Ingress in trafficRoutings";
            return Some((Part::Ingress, why.to_owned()));
        }
        if let Some(part) = self.rival_ingress() {
            let why = format!(
                "is not this Rollout's, and is already the canary of a path to Service {name}; \
                 delete it, or let the release that has created it end"
            );
            return Some((part, why));
        }
        let route = gateway::restored(route?, name);
        let refusal = |split: Split| gateway::routed(&route, name, &self.share(split)).err();
        let of_step = |(split, step): (&Option<Split>, u32)| {
            Some(format!("cannot route step {step}: it {}", refusal((*split)?)?))
        };
        // Every ending uses a plain share.
        let why = refusal(Split::CLOSED).or_else(|| steps.iter().zip(1..).find_map(of_step))?;
        Some((Part::HttpRoute, why))
    }
}
