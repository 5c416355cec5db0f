//! Which Rollouts a change concerns.

use engine::traffic::Targets;
use objects::cached::network::CachedNetworkObject;
use objects::cached::{CachedBudget, CachedPod};
use objects::key::Key;
use objects::subject::Subject;
use objects::traffic::{Listing, Part, is_revision_label};
use resources::rollout::traffic::kinds::{DESTINATION_RULE, SERVICE, VIRTUAL_SERVICE};

use super::{KindKey, Networks};
use crate::cache::Trigger;
use crate::cache::table::RowChange;
use crate::cache::triggers::Woken;

impl Networks {
    /// Wakes the routed Rollouts beside a budget whose spec has changed.
    pub(crate) fn wake_for_budget(&self, change: &RowChange<CachedBudget>, woken: &mut Woken) {
        let [old, new] = [&change.old, &change.new]
            .map(|it| it.as_ref().map(|it| (&it.selector, it.budget.limit)));
        if old != new {
            self.in_namespace(&change.key.namespace).for_each(|(it, _)| wake(it, woken));
        }
    }

    /// Wakes the Rollouts whose Service gains or loses this Pod. In a release, its readiness counts too.
    pub(crate) fn wake_for_pod(&self, change: &RowChange<CachedPod>, woken: &mut Woken) {
        let both = [&change.old, &change.new];
        let [old, new] = both.map(|pod| pod.as_ref().map(|it| &it.labels));
        let [served, serves] = both.map(|pod| pod.as_ref().is_some_and(|it| it.is_serving()));
        if old == new && served == serves {
            return;
        }
        let Some(services) = self.kinds.get(&SERVICE.name().into()) else { return };
        let namespace = change.key.namespace.as_str();
        let selects = |found: &CachedNetworkObject| {
            let own = || found.selector.iter().filter(|(key, _)| !is_revision_label(key));
            old.iter().chain(&new).any(|pod| own().all(|(key, value)| pod.get(key) == Some(value)))
        };
        for (subject, need) in self.in_namespace(namespace) {
            let mut found =
                need.services.iter().filter_map(|it| services.table.get(&Key::new(namespace, it)));
            if (need.counts_pods || old != new) && found.any(selects) {
                wake(subject, woken);
            }
        }
    }

    /// Wakes all who need a kind.
    pub(super) fn wake_readers(&self, kind: &KindKey, woken: &mut Woken) {
        let readers = self.needs.iter().filter(|(_, need)| need.kinds.contains(kind));
        readers.for_each(|(subject, _)| wake(subject, woken));
    }

    /// Wakes those who need one object.
    pub(super) fn wake_for_object(
        &self,
        kind: &KindKey,
        change: &RowChange<CachedNetworkObject>,
        woken: &mut Woken,
    ) {
        if let KindKey::Lookup(lookup) = kind {
            for (subject, _) in self.needs.iter().filter(|(_, need)| need.kinds.contains(kind)) {
                let place = lookup.namespace(Some(&subject.key.namespace));
                if place.is_none_or(|it| it == change.key.namespace) {
                    wake(subject, woken);
                }
            }
            return;
        }
        let is_read = |targets: &Targets| {
            let is_named = |(part, name): (Part, String)| {
                name == change.key.name && *kind == part.kind_name(targets).into()
            };
            let is_listed = |listing: Listing<'_>| {
                *kind == listing.kind.name().into()
                    && change.old.iter().chain(&change.new).any(|it| listing.concerns(it.text()))
            };
            Part::all(targets).any(is_named) || Listing::all(targets).any(is_listed)
        };
        for (subject, need) in self.in_namespace(&change.key.namespace) {
            if need.kinds.contains(kind) && need.entries.iter().any(is_read) {
                wake(subject, woken);
            }
        }
        if [&VIRTUAL_SERVICE, &DESTINATION_RULE].iter().all(|it| *kind != it.name().into()) {
            return;
        }
        for (subject, need) in self.needs.iter().filter(|(_, need)| need.kinds.contains(kind)) {
            for targets in &need.entries {
                let is_neighbour = self.neighbour_filter(&subject.key.namespace, targets);
                if change.old.iter().chain(&change.new).any(|it| is_neighbour(it)) {
                    wake(subject, woken);
                }
            }
        }
    }
}

pub(super) fn wake(subject: &Subject, woken: &mut Woken) {
    woken.entry(subject.clone()).or_insert(Trigger::Event);
}
