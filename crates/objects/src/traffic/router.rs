//! The writes that make a Rollout's Services and routes say a routing, and what they say now.

use engine::traffic::{Routing, Split, Targets, TrafficProblem, TrafficStatus};
use serde_json::Value;

use super::providers::{self, Provider};
use super::script::{self, Scripts};
use super::service::Selector;
use super::{Objects, Owner, Part, Share, generated, preview, service};
use crate::workload::difference;

/// A Rollout or TrafficRouting, and the objects that carry its traffic.
#[derive(Clone, Copy)]
pub struct Router<'a> {
    /// It owns what is created, and its steps have the matches.
    pub owner: Owner<'a>,
    /// The names of the user's objects.
    pub targets: &'a Targets,
    /// The objects as they were read.
    pub objects: &'a Objects,
    /// The team's scripts, with their results. Restoring needs none.
    pub scripts: &'a Scripts,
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
        let has_services = self.targets.canary_service().is_some();
        let canary = self.canary_service(routing).filter(|_| has_services);
        let has_canary = if has_services { canary.is_some() } else { routing.canary.is_some() };
        let possible = Routing { split: routing.split.filter(|_| has_canary), ..routing.clone() };
        let share = possible.split.map(|split| self.share(split));
        let pinned = match has_services {
            true => self.stable_service(routing),
            false => self.get(Part::Service).cloned(),
        };
        let canary_first = canary.is_some();
        let canary = canary.or_else(|| self.restored_preview());
        let mut wanted = vec![(Part::canary(self.targets), canary), (Part::Service, pinned)];
        for (provider, part) in self.routes() {
            let with_share = share.as_ref().and_then(|it| provider.routed(self, part, it));
            wanted.push((part, with_share.or_else(|| provider.prepared(self, part, &possible))));
        }
        // What a provider has generated goes after the routes that name it.
        wanted.sort_by_key(|(part, it)| matches!(part, Part::Generated(..)) && it.is_none());
        script::copies::keep_in_service(self, &mut wanted);
        if !canary_first {
            wanted.rotate_left(1);
        }
        wanted.into_iter().filter_map(|(part, wanted)| self.write(part, wanted)).collect()
    }

    /// What the objects say. Of routes that disagree, the one with the larger share counts.
    pub fn found(&self) -> Routing {
        if let Some(switched) = self.switched() {
            return switched;
        }
        let splits = self.routes().filter_map(|(provider, part)| provider.found(self, part));
        let mut found = Routing {
            pin: self.get(Part::Service).and_then(service::pin),
            canary: self.live(Part::canary(self.targets)).map(service::canary_pods),
            split: splits.max_by_key(|it| (it.percent(), it.rules_of)),
        };
        if self.targets.canary_service().is_none() {
            // No Service tells, and only a script's author knows how it tells the Pods apart.
            let recorded = self.owner.recorded(&self.targets.service).map(TrafficStatus::from);
            found = Routing { split: found.split, ..recorded.unwrap_or_default().routing };
        }
        self.providers().for_each(|it| it.selected(self, &mut found));
        found
    }

    /// What a proxy has yet to confirm.
    pub fn unconfirmed(&self) -> Option<String> {
        self.providers().find_map(|it| it.unconfirmed(self))
    }

    /// The warning that a proxy no longer reports on its route.
    pub fn stale_status(&self) -> Option<TrafficProblem> {
        self.providers().find_map(|it| it.stale_status(self))
    }

    /// False if a route is missing, or no proxy has accepted it.
    pub fn is_served(&self) -> bool {
        self.routes().all(|(_, part)| part.is_generated() || self.get(part).is_some())
            && self.providers().all(|it| it.is_accepted(self))
    }

    pub(super) fn providers(&self) -> impl Iterator<Item = &'static dyn Provider> {
        providers::of(self.targets)
    }

    fn routes(&self) -> impl Iterator<Item = (&'static dyn Provider, Part)> {
        self.providers().flat_map(|it| it.parts(self).into_iter().map(move |part| (it, part)))
    }

    /// The label that tells the revisions of the workload's Pods apart.
    pub fn label(&self) -> &'static str {
        self.owner.label()
    }

    /// What the stable Service selects, apart from the revision.
    pub fn selector(&self) -> Option<Selector> {
        self.get(Part::Service).map(service::selector).filter(|it| !it.is_empty())
    }

    /// The same for the canary Service, which goes on serving if the stable one is deleted.
    pub fn canary_selector(&self) -> Option<Selector> {
        // Without a route, live requests never pass through the preview Service.
        if let Some(preview) = self.get(Part::PreviewService).filter(|_| self.targets.has_routes())
        {
            return Some(service::selector(preview)).filter(|it| !it.is_empty());
        }
        let source = self.get(Part::Service).or_else(|| self.live(Part::canary(self.targets)))?;
        Some(service::canary_selector(source, &self.owner.canary_labels()))
            .filter(|it| !it.is_empty())
    }

    pub(super) fn get(&self, part: Part) -> Option<&Value> {
        self.objects.get(&part)
    }

    pub(super) fn ours(&self, part: Part) -> Option<&Value> {
        self.get(part).filter(|it| match part {
            Part::PreviewService => preview::borrower(it).is_some_and(|it| it == self.owner.id()),
            _ => generated::is_ours(it, self.owner),
        })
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
        let rules = split.rules_of.and_then(|step| self.owner.rules(step));
        let step = split.rules_of.filter(|_| rules.is_some());
        Share { weight: split.weight, step, rules: rules.unwrap_or_default() }
    }

    fn canary_service(&self, routing: &Routing) -> Option<Value> {
        let pods = routing.canary.as_ref().filter(|_| !self.is_taken(Part::CanaryService))?;
        if self.providers().any(|it| it.names_canary(self)) {
            return None;
        }
        if Part::canary(self.targets) == Part::PreviewService {
            return self.borrowed_preview(pods);
        }
        let existing = self.ours(Part::CanaryService);
        let Some(stable) = self.get(Part::Service).filter(|it| service::unusable(it).is_none())
        else {
            // It may be all that still serves.
            return existing.cloned();
        };
        let patched = self.owner.canary_labels();
        let mut canary = service::canary(stable, existing, self.label(), pods, &patched);
        generated::copy_metadata(&mut canary, stable, Part::Service);
        generated::own(&mut canary, self.owner, stable, "v1", "Service");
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
        Some(Write { part, name: self.name(part)?, change })
    }
}
