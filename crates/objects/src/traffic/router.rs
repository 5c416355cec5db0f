//! The writes that make a Rollout's Services and routes say a routing, and what they say now.

use engine::traffic::{Routing, Split, Targets};
use resources::rollout::Rollout;
use resources::rollout::traffic::{canary_labels, read, rules};
use serde_json::Value;

use super::providers::{PROVIDERS, Provider};
use super::service::Selector;
use super::{Objects, Part, Share, generated, service};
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
        let mut wanted = vec![(Part::CanaryService, canary), (Part::Service, pinned)];
        for (provider, part) in self.routes() {
            let with_share = share.as_ref().and_then(|it| provider.routed(self, part, it));
            wanted.push((part, with_share.or_else(|| provider.restored(self, part))));
        }
        if !canary_first {
            wanted.rotate_left(1);
        }
        wanted.into_iter().filter_map(|(part, wanted)| self.write(part, wanted)).collect()
    }

    /// What the objects say. Of routes that disagree, the one with the larger share counts.
    pub fn found(&self) -> Routing {
        let splits = self.routes().filter_map(|(provider, part)| provider.found(self, part));
        Routing {
            pin: self.get(Part::Service).and_then(service::pin),
            canary: self.live(Part::CanaryService).map(service::canary_pods),
            split: splits.max_by_key(|it| (it.percent(), it.rules_of)),
        }
    }

    /// What a proxy has yet to confirm.
    pub fn unconfirmed(&self) -> Option<String> {
        self.providers().find_map(|it| it.unconfirmed(self))
    }

    /// False if a route is missing, or no proxy has accepted it.
    pub fn is_served(&self) -> bool {
        self.routes().all(|(_, part)| part.is_generated() || self.get(part).is_some())
            && self.providers().all(|it| it.is_accepted(self))
    }

    pub(super) fn providers(&self) -> impl Iterator<Item = &'static dyn Provider> {
        PROVIDERS.iter().copied().filter(|it| !it.objects(self.targets).is_empty())
    }

    fn routes(&self) -> impl Iterator<Item = (&'static dyn Provider, Part)> {
        PROVIDERS
            .iter()
            .flat_map(|&it| it.objects(self.targets).into_iter().map(move |part| (it, part)))
    }

    /// The label that tells the revisions of the workload's Pods apart.
    pub fn label(&self) -> &'static str {
        let named = &self.rollout.spec.workload_ref;
        let kind = Kind::of_version(&named.api_version, &named.kind);
        service::revision_label(kind.unwrap_or(Kind::Deployment))
    }

    /// What the stable Service selects, apart from the revision.
    pub fn selector(&self) -> Option<Selector> {
        self.get(Part::Service).map(service::selector).filter(|it| !it.is_empty())
    }

    /// The same for the canary Service, which goes on serving if the stable one is deleted.
    pub fn canary_selector(&self) -> Option<Selector> {
        let source = self.get(Part::Service).or_else(|| self.live(Part::CanaryService))?;
        Some(service::canary_selector(source, &canary_labels(self.rollout)))
            .filter(|it| !it.is_empty())
    }

    pub(super) fn get(&self, part: Part) -> Option<&Value> {
        self.objects.get(&part)
    }

    pub(super) fn ours(&self, part: Part) -> Option<&Value> {
        self.get(part).filter(|it| generated::is_ours(it, self.rollout))
    }

    /// Another controller's finalizer may keep what has been deleted.
    pub(super) fn live(&self, part: Part) -> Option<&Value> {
        self.ours(part).filter(|it| it["metadata"]["deletionTimestamp"].is_null())
    }

    /// Whether somebody else's object has the name of one that Sluice creates.
    pub(super) fn is_taken(&self, part: Part) -> bool {
        self.get(part).is_some() && self.ours(part).is_none()
    }

    /// A spec that is refused has no rules, so providers see only those that they can express.
    pub(super) fn share(&self, split: Split) -> Share {
        let step = split.rules_of.filter(|_| read(self.rollout).is_ok());
        let rules = step.map(|step| rules(self.rollout, step)).unwrap_or_default();
        Share { weight: split.weight, step, rules }
    }

    fn canary_service(&self, routing: &Routing) -> Option<Value> {
        let pods = routing.canary.as_ref().filter(|_| !self.is_taken(Part::CanaryService))?;
        if self.providers().any(|it| it.names_canary(self)) {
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
        generated::copy_metadata(&mut canary, stable, Part::Service);
        generated::own(&mut canary, self.rollout, stable, "v1", "Service");
        Some(canary)
    }

    fn write(&self, part: Part, wanted: Option<Value>) -> Option<Write> {
        if part.is_generated() && self.is_taken(part) {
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
