//! The routing of one Service during a reconcile.

use jiff::Timestamp;

use super::{Member, NewPods, Service, ServiceRoute, World};
use crate::reason::Reason;
use crate::traffic::{CanaryPods, Routes, Split, TrafficProblem};

pub(super) struct Route<'a> {
    service: &'a Service,
    stored: Option<&'a ServiceRoute>,
    pub(super) routes: Routes<'a>,
    rollout: Option<&'a str>,
}

impl<'a> Route<'a> {
    pub(super) fn new(world: &'a World, service: &'a Service, now: Timestamp) -> Self {
        let stored = world.status.routes.get(&service.name);
        let record = stored.map(|it| it.traffic.clone());
        let routes = Routes::new(service.spec.as_ref(), record, service.network.as_ref(), now);
        Self { service, stored, routes, rollout: stored.and_then(|it| it.rollout.as_deref()) }
    }

    /// Sends the strategy's requests to a member's new Pods, or else to the Service's ordinary ones: they still
    /// need their header changes for the members further on.
    pub(super) fn follow(&mut self, members: &'a [Member], is_wanted: bool) {
        let Some(network) = &self.service.network else { return };
        if !self.selects_revision() && self.routes.is_settled() {
            self.rollout = None;
        }
        // The next member's turn comes once the proxies have left the Pods of the last.
        let target = members
            .iter()
            .filter(|it| self.rollout.is_none_or(|name| name == it.name) && self.reaches(it))
            .find_map(|it| Some((it.name.as_str(), it.offer()?)));
        let may_send = match self.routes.record() {
            None => self.routes.is_known() && self.problem().is_none(),
            Some(_) => network.refusal.is_none(),
        };
        match (self.split().filter(|_| is_wanted && may_send), target) {
            (Some(split), Some((name, revision))) => {
                self.rollout = Some(name);
                self.routes.send(split, CanaryPods::Revision(revision.to_owned()));
            }
            (Some(split), None) if !self.service.scripted => {
                self.routes.send(split, CanaryPods::All);
            }
            _ => self.routes.stop_sending(),
        }
    }

    /// The next entry of `status.routes`.
    pub(super) fn status(&self) -> Option<(String, ServiceRoute)> {
        let (rollout, traffic) = (self.rollout.map(str::to_owned), self.routes.record()?.clone());
        Some((self.service.name.clone(), ServiceRoute { rollout, traffic }))
    }

    pub(super) fn needs_write(&self) -> bool {
        self.routes.has_drifted()
            || self.stored.is_none_or(|it| it.traffic.routing != self.routes.routing())
    }

    /// Whether the spec names other objects than those that were changed.
    pub(super) fn is_outdated(&self) -> bool {
        let asked = self.service.spec.as_ref().map(|it| &it.entries);
        self.stored.is_some_and(|it| Some(&it.traffic.entries) != asked)
    }

    pub(super) fn problem(&self) -> Option<&'a TrafficProblem> {
        let network = self.service.network.as_ref()?;
        network.problem.as_ref().or(network.refusal.as_ref())
    }

    /// Whether the member's new Pods may still get requests. After a restore, nobody knows whose they are.
    pub(super) fn holds(&self, member: &Member) -> bool {
        match self.rollout {
            Some(name) => name == member.name,
            None if self.service.network.is_none() => self.stored.is_none() && member.finalizer,
            None => !self.routes.is_settled() && self.problem().is_none(),
        }
    }

    /// Whether the proxies do for this member what the strategy says.
    pub(super) fn serves(&self, member: &Member) -> bool {
        let is_open = self.routes.routing().split == self.split() && self.routes.is_settled();
        match self.service.backends.contains_key(&member.name) && self.split().is_some() {
            true => is_open && self.selects_revision() && self.holds(member),
            false => is_open || (self.service.scripted && self.rollout.is_none()),
        }
    }

    /// What the objects say, and why a member gets nothing.
    pub(super) fn notes(&self, members: &[Member]) -> Vec<String> {
        let Service { name, network: Some(network), backends, .. } = self.service else {
            return Vec::new();
        };
        let mut notes = Vec::new();
        let target = self.rollout.filter(|_| self.selects_revision());
        let is_missing =
            self.problem().is_some_and(|it| it.reason == Reason::TrafficTargetNotFound);
        let is_written = !self.needs_write() && !is_missing;
        if let Some(split) = self.routes.routing().split.filter(|_| is_written) {
            let which = split.weight.map_or("matching".to_owned(), |it| format!("{it}% of the"));
            let pods = target.map_or("its ordinary Pods".to_owned(), |it| {
                let also = match backends.get(it) {
                    Some(NewPods::AlsoByService) => ", which the Service selects too",
                    _ => "",
                };
                format!("the new Pods of Rollout {it}{also}")
            });
            let doubt = if network.unverified { " (unverified)" } else { "" };
            notes.push(format!("{which} requests for Service {name} go to {pods}{doubt}"));
        } else if self.service.scripted && target.is_none() && members.iter().any(|it| it.asks) {
            notes.push(format!("the script for Service {name} waits for new Pods behind it"));
        }
        let behind = members.iter().filter(|it| backends.contains_key(&it.name));
        for member in behind.filter(|it| it.offer().is_some() && self.split().is_some()) {
            let rollout = &member.name;
            if !self.reaches(member) {
                notes.push(format!(
                    "Service {name} selects no new Pod of Rollout {rollout}: keep its selector's \
                     labels out of patchPodTemplateMetadata"
                ));
            } else if let Some(other) = target.filter(|it| it != rollout) {
                notes.push(format!("Rollout {rollout} gets them when the release of {other} ends"));
            }
        }
        notes.extend(network.unconfirmed.clone().filter(|_| !self.routes.is_settled()));
        notes.extend(network.warnings.iter().map(|it| it.message.clone()));
        notes
    }

    fn reaches(&self, member: &Member) -> bool {
        self.service.backends.get(&member.name).is_some_and(|it| *it != NewPods::Unreachable)
    }

    fn selects_revision(&self) -> bool {
        matches!(self.routes.routing().canary, Some(CanaryPods::Revision(_)))
    }

    fn split(&self) -> Option<Split> {
        *self.service.spec.as_ref()?.steps.first()?
    }
}
