//! The writes that make a Rollout's Services and routes say a routing, and what they say now.

use api::batches::Rollout;
use api::batches::traffic::{canary_labels, read, rules};
use engine::traffic::{Routing, Split, Targets};
use serde_json::Value;

use super::service::Selector;
use super::{Objects, Part, Share, gateway, generated, ingress, service};
use crate::kind::Kind;
use crate::workload::difference;

/// A Rollout and the objects that carry its traffic.
#[derive(Clone, Copy)]
pub struct Router<'a> {
    /// It owns what is created, and its steps have the matches.
    pub rollout: &'a Rollout,
    /// The names of the user's objects.
    pub targets: &'a Targets,
    /// The objects as they were read.
    pub objects: &'a Objects,
}

/// One request.
#[derive(Clone, Debug, PartialEq)]
pub struct Write {
    /// The object's role.
    pub part: Part,
    /// Its name.
    pub name: String,
    /// What is done to it.
    pub change: Change,
}

/// What a [`Write`] does.
#[derive(Clone, Debug, PartialEq)]
pub enum Change {
    /// Creates this object.
    Create(Value),
    /// Sends this merge patch, which holds only for the version that was read.
    Patch(Value),
    /// Deletes the object.
    Delete,
}

impl Router<'_> {
    /// The writes that lead to `routing`, in an order in which no route names a missing Service. What cannot be
    /// done is left out, and its requests stay with the stable Service.
    pub fn writes(&self, routing: &Routing) -> Vec<Write> {
        let canary = self.canary_service(routing);
        let share = routing.split.filter(|_| canary.is_some()).map(|split| self.share(split));
        let stable = self.get(Part::Service);
        let pinned = stable.map(|it| service::pinned(it, self.label(), routing.pin.as_deref()));
        let canary_first = canary.is_some();
        let mut wanted = vec![
            (Part::CanaryService, canary),
            (Part::Service, pinned),
            (Part::CanaryIngress, self.canary_ingress(share.as_ref())),
            (Part::HttpRoute, self.http_route(share.as_ref())),
        ];
        if !canary_first {
            wanted.rotate_left(1);
        }
        wanted.into_iter().filter_map(|(part, wanted)| self.write(part, wanted)).collect()
    }

    /// What the objects say.
    pub fn found(&self) -> Routing {
        let by_route = self.get(Part::HttpRoute).filter(|route| self.has_routed(route));
        let by_route = by_route.and_then(|route| gateway::split(route, &self.targets.service));
        // Another controller's finalizer may keep what has been deleted.
        let live =
            |part| self.ours(part).filter(|it| it["metadata"]["deletionTimestamp"].is_null());
        let by_ingress = live(Part::CanaryIngress).zip(self.targets.ingress.as_ref());
        Routing {
            pin: self.get(Part::Service).and_then(service::pin),
            canary: live(Part::CanaryService).map(service::canary_pods),
            split: by_route.or(by_ingress.map(|(it, target)| ingress::split(it, target.class))),
        }
    }

    /// The label that tells the revisions of the workload's Pods apart.
    pub(crate) fn label(&self) -> &'static str {
        let named = &self.rollout.spec.workload_ref;
        let kind = Kind::of_version(&named.api_version, &named.kind);
        service::revision_label(kind.unwrap_or(Kind::Deployment))
    }

    /// What the stable and the canary Service select, apart from the revision.
    pub(crate) fn selectors(&self) -> Option<(Selector, Selector)> {
        let stable = self.get(Part::Service).filter(|it| !service::selector(it).is_empty())?;
        let patched = canary_labels(self.rollout);
        Some((service::selector(stable), service::canary_selector(stable, &patched)))
    }

    pub(super) fn get(&self, part: Part) -> Option<&Value> {
        self.objects.get(&part)
    }

    fn ours(&self, part: Part) -> Option<&Value> {
        self.get(part).filter(|it| generated::is_ours(it, self.rollout))
    }

    /// Whether somebody else's object has the name of one that Sluice creates.
    pub(super) fn is_taken(&self, part: Part) -> bool {
        self.get(part).is_some() && self.ours(part).is_none()
    }

    /// Whether the route's canary backends, if any, come from a release and not from the user.
    pub(super) fn has_routed(&self, route: &Value) -> bool {
        gateway::is_recorded(route, &self.targets.service)
            || self.ours(Part::CanaryService).is_some()
    }

    /// A spec that is refused has no rules, so providers see only those that they can express.
    pub(super) fn share(&self, split: Split) -> Share {
        let step = split.rules_of.filter(|_| read(self.rollout).is_ok());
        let rules = step.map(|step| rules(self.rollout, step)).unwrap_or_default();
        Share { weight: split.weight, step, rules }
    }

    fn canary_service(&self, routing: &Routing) -> Option<Value> {
        let pods = routing.canary.as_ref().filter(|_| !self.is_taken(Part::CanaryService))?;
        let route = self.get(Part::HttpRoute).filter(|route| !self.has_routed(route));
        if route.is_some_and(|route| gateway::names_canary(route, &self.targets.service)) {
            return None;
        }
        let existing = self.ours(Part::CanaryService);
        let Some(stable) = self.get(Part::Service).filter(|it| service::unusable(it).is_none())
        else {
            // It may be all that still serves.
            return existing.cloned();
        };
        let patched = canary_labels(self.rollout);
        let mut canary = service::canary(stable, existing, self.label(), pods, &patched);
        generated::own(&mut canary, self.rollout, stable, "v1", "Service");
        Some(canary)
    }

    fn canary_ingress(&self, share: Option<&Share>) -> Option<Value> {
        let (stable, target) = (self.get(Part::Ingress)?, self.targets.ingress.as_ref()?);
        let (existing, service) = (self.ours(Part::CanaryIngress), &self.targets.service);
        let mut canary = ingress::canary(stable, existing, service, target.class, share?)?;
        generated::own(&mut canary, self.rollout, stable, ingress::API_VERSION, "Ingress");
        Some(canary)
    }

    fn http_route(&self, share: Option<&Share>) -> Option<Value> {
        let (route, service) = (self.get(Part::HttpRoute)?, &self.targets.service);
        let own =
            if self.has_routed(route) { gateway::restored(route, service) } else { route.clone() };
        // If an edit has left no room for the header changes, the weight stays: the stable Pods may be too few for all.
        let plain = share.and_then(|it| it.weight).map(|it| self.share(Split::share(it)));
        let routed =
            share.into_iter().chain(&plain).find_map(|it| gateway::routed(&own, service, it).ok());
        Some(routed.unwrap_or(own))
    }

    fn write(&self, part: Part, wanted: Option<Value>) -> Option<Write> {
        if !part.is_borrowed() && self.is_taken(part) {
            return None;
        }
        let change = match (self.get(part), wanted) {
            (None, wanted) => Change::Create(wanted?),
            (Some(live), Some(wanted)) if *live != wanted => {
                let mut patch = difference(live, &wanted);
                for field in ["uid", "resourceVersion"] {
                    patch["metadata"][field] = live["metadata"][field].clone();
                }
                Change::Patch(patch)
            }
            (Some(live), None) if live["metadata"]["deletionTimestamp"].is_null() => Change::Delete,
            (Some(_), _) => return None,
        };
        Some(Write { part, name: part.name(self.targets)?, change })
    }
}
