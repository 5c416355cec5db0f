//! Services, Ingresses, HTTPRoutes and each [`Lookup`]. A kind is watched only while a Rollout needs it.
//!
//! The caches are ready without them, so a missing CRD or permission holds only the Rollouts that ask.
//!
//! RBAC: `list` and `watch` on `services`, `ingresses` and `httproutes`.

mod follow;

use std::collections::BTreeMap;

use engine::traffic::{Targets, TrafficStatus};
use objects::cached::network::CachedNetworkObject;
use objects::cached::{CachedBudget, CachedPod};
use objects::key::Key;
use objects::source::Source;
use objects::subject::{Front, Subject};
use objects::traffic::{Lookup, Part, is_revision_label};
use resources::rollout::Rollout;
use resources::rollout::traffic::kinds::NetworkKind;
use serde_json::Value;

use crate::cache::Trigger;
use crate::cache::table::Row;
use crate::cache::table::{RowChange, Table};
use crate::cache::triggers::Woken;
use crate::watch::WatchUpdate;
use crate::watch::on_demand::OnDemand;

const KINDS: usize = NetworkKind::COUNT + Lookup::ALL.len();

/// The objects, and the Rollouts that need them.
#[derive(Default)]
pub(crate) struct Networks {
    kinds: [Followed; KINDS],
    needs: BTreeMap<Key, Need>,
}

/// One kind.
#[derive(Default)]
struct Followed {
    table: Table<CachedNetworkObject>,
    forbidden: bool,
    /// The time for the first list of a look-up is over.
    overdue: bool,
    watch: OnDemand<CachedNetworkObject>,
}

/// The objects of one Rollout.
#[derive(Clone, PartialEq)]
struct Need {
    targets: Targets,
    /// Whether its status has a routing or a share, which depend on the ready Pods.
    counts_pods: bool,
}

/// What is known of a kind.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    Loading,
    /// A look-up that is no longer waited for.
    Failing,
    Forbidden,
    /// Its CRD is missing or too old.
    NotInstalled,
    Listed,
}

impl Followed {
    fn access(&self) -> Access {
        match self.table.served() {
            _ if self.forbidden => Access::Forbidden,
            _ if !self.table.listed() && self.overdue => Access::Failing,
            _ if !self.table.listed() => Access::Loading,
            None => Access::NotInstalled,
            Some(_) => Access::Listed,
        }
    }
}

impl Need {
    fn of(rollout: &Rollout) -> Option<Self> {
        match rollout.status.as_ref().and_then(|status| status.traffic.as_ref()) {
            Some(stored) => {
                Some(Self { targets: TrafficStatus::from(stored).targets, counts_pods: true })
            }
            None => {
                let asked = resources::rollout::traffic::read(rollout).ok()??;
                let counts_pods =
                    rollout.status.as_ref().is_some_and(|it| it.traffic_share.is_some());
                Some(Self { targets: asked.targets, counts_pods })
            }
        }
    }

    fn reads(&self, kind: usize) -> bool {
        self.names(kind).next().is_some()
            || Lookup::all(&self.targets).any(|it| it.kind_index() == kind)
    }

    fn names(&self, kind: usize) -> impl Iterator<Item = String> {
        let parts = Part::all(&self.targets);
        parts.filter(move |(part, _)| part.kind_index() == kind).map(|(_, name)| name)
    }
}

impl Networks {
    /// Notes what a Rollout needs. `rollout` is `None` if it is gone or unreadable.
    pub(crate) fn note(&mut self, key: &Key, rollout: Option<&Rollout>, woken: &mut Woken) {
        let new = rollout.and_then(Need::of);
        let old = match &new {
            Some(new) => self.needs.insert(key.clone(), new.clone()),
            None => self.needs.remove(key),
        };
        if old == new {
            return;
        }
        // Others may be waiting for its Service.
        for (other, need) in self.in_namespace(&key.namespace) {
            if old.iter().chain(&new).any(|it| it.targets.service == need.targets.service) {
                wake(other, woken);
            }
        }
        for (index, kind) in self.kinds.iter().enumerate() {
            let now = self.needs.values().any(|need| need.reads(index));
            kind.watch.set_needed(now);
        }
    }

    pub(crate) fn access(&self, part: Part) -> Access {
        self.kinds[part.kind_index()].access()
    }

    pub(crate) fn get(&self, part: Part, key: &Key) -> Option<&CachedNetworkObject> {
        self.kinds[part.kind_index()].table.get(key)
    }

    pub(crate) fn lookup_access(&self, lookup: Lookup) -> Access {
        self.kinds[lookup.kind_index()].access()
    }

    /// What a look-up finds for the Rollouts of a namespace; `None` if that is not known.
    pub(crate) fn look_up(&self, lookup: Lookup, namespace: &str) -> Option<Vec<Value>> {
        let table = &self.kinds[lookup.kind_index()].table;
        let found = table.in_namespace(lookup.namespace(Some(namespace)).unwrap_or_default());
        table.listed().then(|| found.map(CachedNetworkObject::tree).collect())
    }

    /// The objects of a Rollout.
    pub(crate) fn targets(&self, rollout: &Key) -> Option<&Targets> {
        self.needs.get(rollout).map(|need| &need.targets)
    }

    /// The other Rollouts in the namespace that name this Service.
    pub(crate) fn sharing<'a>(
        &'a self,
        rollout: &'a Key,
        service: &'a str,
    ) -> impl Iterator<Item = &'a Key> {
        let all = self.in_namespace(&rollout.namespace);
        all.filter(move |(key, need)| *key != rollout && need.targets.service == service)
            .map(|(key, _)| key)
    }

    /// Whether a write to the kind with this title needs no more waiting: it is shown, or never will be.
    pub(crate) fn shows(&self, title: &str, version: &str) -> bool {
        self.kinds.iter().zip(NetworkKind::all().map(Source::from)).any(|(kind, source)| {
            source.title == title && (kind.access() != Access::Listed || kind.table.shows(version))
        })
    }

    /// Wakes the routed Rollouts beside a budget whose spec has changed.
    pub(crate) fn wake_for_budget(&self, change: &RowChange<CachedBudget>, woken: &mut Woken) {
        let [old, new] = [&change.old, &change.new]
            .map(|it| it.as_ref().map(|it| (&it.selector, it.budget.limit)));
        if old != new {
            self.in_namespace(&change.key.namespace).for_each(|(key, _)| wake(key, woken));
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
        let namespace = change.key.namespace.as_str();
        let services = Part::Service.kind_index();
        for (key, need) in
            self.in_namespace(namespace).filter(|(_, it)| it.counts_pods || old != new)
        {
            let names = need.names(services);
            let mut found =
                names.filter_map(|name| self.get(Part::Service, &Key::new(namespace, name)));
            let selects = |found: &CachedNetworkObject| {
                let own = || found.selector.iter().filter(|(key, _)| !is_revision_label(key));
                old.iter()
                    .chain(&new)
                    .any(|pod| own().all(|(key, value)| pod.get(key) == Some(value)))
            };
            if found.any(selects) {
                wake(key, woken);
            }
        }
    }

    fn in_namespace<'a>(&'a self, namespace: &'a str) -> impl Iterator<Item = (&'a Key, &'a Need)> {
        let from = self.needs.range(Key::new(namespace, "")..);
        from.take_while(move |(key, _)| key.namespace == namespace)
    }

    /// The Rollouts that need a kind.
    fn readers(&self, index: usize) -> Woken {
        let mut woken = Woken::new();
        let readers = self.needs.iter().filter(|(_, need)| need.reads(index));
        readers.for_each(|(key, _)| wake(key, &mut woken));
        woken
    }

    /// Ends the wait for a look-up's first list, and returns the Rollouts that were still waiting.
    fn stop_waiting(&mut self, index: usize) -> Woken {
        self.kinds[index].overdue = true;
        if self.kinds[index].access() == Access::Failing {
            self.readers(index)
        } else {
            Woken::new()
        }
    }

    /// Stores an update, and returns the Rollouts that it concerns.
    fn update(&mut self, index: usize, update: WatchUpdate<CachedNetworkObject>) -> Woken {
        let kind = &mut self.kinds[index];
        let before = kind.access();
        let mut changes = Vec::new();
        if matches!(update, WatchUpdate::Broken { forbidden: true, .. }) {
            (kind.table, kind.forbidden) = (Table::default(), true);
        } else {
            changes = kind.table.apply(update);
            kind.forbidden &= !kind.table.listed();
        }
        let lookup = Lookup::at(index);
        let concerns_all = lookup.is_some_and(|it| it != Lookup::TlsPolicies);
        if kind.access() != before || (concerns_all && !changes.is_empty()) {
            return self.readers(index);
        }
        let mut woken = Woken::new();
        for RowChange { key: changed, .. } in &changes {
            for (key, need) in self.in_namespace(&changed.namespace) {
                let looks_up = lookup.is_some() && need.reads(index);
                if looks_up || need.names(index).any(|name| name == changed.name) {
                    wake(key, &mut woken);
                }
            }
        }
        woken
    }
}

fn wake(rollout: &Key, woken: &mut Woken) {
    woken.entry(Subject::new(Front::Rollout, rollout.clone())).or_insert(Trigger::Event);
}

impl Row for CachedNetworkObject {
    fn key(&self) -> Key {
        self.key.clone()
    }

    fn is_equivalent(&self, other: &Self) -> bool {
        self.resource_version == other.resource_version
    }
}
