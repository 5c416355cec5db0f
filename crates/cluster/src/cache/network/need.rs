//! Which objects each Rollout needs, and so which kinds are watched.

use std::collections::BTreeSet;

use engine::traffic::Targets;
use objects::key::Key;
use objects::subject::{Front, Subject};
use objects::traffic::{Lookup, Part};
use resources::rollout::traffic::kinds::SERVICE;
use resources::rollout::{Rollout, traffic};

use super::access::reads;
use super::wake::wake;
use super::{KindKey, Networks};
use crate::cache::triggers::Woken;

/// The objects of one subject.
#[derive(Clone, PartialEq)]
pub(super) struct Need {
    pub(super) entries: Vec<Targets>,
    /// Whether its status has a routing or a share, which depend on the ready Pods.
    pub(super) counts_pods: bool,
    pub(super) kinds: BTreeSet<KindKey>,
    /// The stable and the canary Services.
    pub(super) services: BTreeSet<String>,
}

impl Need {
    fn new(entries: Vec<Targets>, counts_pods: bool) -> Self {
        let (mut kinds, mut services) = (BTreeSet::new(), BTreeSet::new());
        for targets in &entries {
            kinds.extend(reads(targets).map(|(kind, _)| KindKey::from(kind)));
            kinds.extend(Lookup::all(targets).map(KindKey::Lookup));
            let named =
                Part::all(targets).filter(|(it, _)| it.kind_name(targets) == SERVICE.name());
            services.extend(named.map(|(_, name)| name));
        }
        Self { entries, counts_pods, kinds, services }
    }
}

impl Networks {
    /// Notes what a Rollout needs. `rollout` is `None` if it is gone or unreadable.
    pub(crate) fn note(&mut self, key: &Key, rollout: Option<&Rollout>, woken: &mut Woken) {
        let recorded = rollout.and_then(traffic::recorded).map(|it| it.entries);
        let entries = recorded.or_else(|| Some(traffic::read(rollout?).ok()??.entries));
        let status = rollout.and_then(|it| it.status.as_ref());
        let counts_pods =
            status.is_some_and(|it| it.traffic.is_some() || it.traffic_share.is_some());
        let subject = Subject::new(Front::Rollout, key.clone());
        self.need(&subject, entries.unwrap_or_default(), counts_pods, woken);
    }

    /// Watches the objects of these entries for a subject, in place of those that it needed before.
    pub(crate) fn need(
        &mut self,
        subject: &Subject,
        entries: Vec<Targets>,
        counts_pods: bool,
        woken: &mut Woken,
    ) {
        let new = (!entries.is_empty()).then(|| Need::new(entries, counts_pods));
        let old = match &new {
            Some(new) => self.needs.insert(subject.clone(), new.clone()),
            None => self.needs.remove(subject),
        };
        if old == new {
            return;
        }
        // Others may be waiting for its Service.
        for (other, need) in self.in_namespace(&subject.key.namespace) {
            if old.iter().chain(&new).any(|it| !it.services.is_disjoint(&need.services)) {
                wake(other, woken);
            }
        }
        self.wanted.send_if_modified(|wanted| {
            let before = wanted.clone();
            wanted.extend(new.into_iter().flat_map(|it| it.kinds));
            for kind in old.iter().flat_map(|it| &it.kinds) {
                if !self.needs.values().any(|need| need.kinds.contains(kind)) {
                    wanted.remove(kind);
                }
            }
            *wanted != before
        });
    }

    /// What a subject routes through.
    pub(crate) fn entries(&self, subject: &Subject) -> &[Targets] {
        self.needs.get(subject).map_or(&[], |it| &it.entries)
    }

    /// The other Rollouts in the namespace that name this Service.
    pub(crate) fn sharing<'a>(
        &'a self,
        rollout: &'a Key,
        service: &'a str,
    ) -> impl Iterator<Item = &'a Key> {
        self.in_namespace(&rollout.namespace)
            .filter(move |(other, _)| other.front == Front::Rollout && other.key != *rollout)
            .filter(move |(_, need)| need.entries.iter().any(|it| it.service == service))
            .map(|(other, _)| &other.key)
    }

    pub(super) fn in_namespace<'a>(
        &'a self,
        namespace: &'a str,
    ) -> impl Iterator<Item = (&'a Subject, &'a Need)> {
        [Front::Rollout, Front::TrafficRouting].into_iter().flat_map(move |front| {
            let from = self.needs.range(Subject::new(front, Key::new(namespace, ""))..);
            from.take_while(move |(it, _)| it.front == front && it.key.namespace == namespace)
        })
    }
}
