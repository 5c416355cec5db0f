//! Watches a namespace that is not a cluster's own only where and while something needs it.

use std::collections::BTreeMap;

use release::decide::namespace::NamespaceSet;
use release::live::NamespaceCache;
use release::model::Moment;

use super::{Fleet, POISONED};

#[derive(Default)]
pub(super) struct Demand {
    /// Where services have been launched, whatever the settings allow by now.
    launched: NamespaceSet,
    /// Where launches were planned, and until when their caches are kept.
    planned: BTreeMap<(String, String), Moment>,
}

impl Demand {
    fn namespaces(&self) -> NamespaceSet {
        self.launched.iter().chain(self.planned.keys()).cloned().collect()
    }
}

impl Fleet {
    /// Watches these namespaces in place of those of the last call.
    pub(crate) fn watch_launched(&self, namespaces: NamespaceSet) {
        self.shared.demand.lock().expect(POISONED).launched = namespaces;
        self.meet_demand();
    }

    /// Watches these namespaces for a while, and gives their caches a moment to fill.
    pub(crate) async fn watch_planned(&self, namespaces: NamespaceSet) {
        if namespaces.is_empty() {
            return;
        }
        let until = Moment::from(self.shared.clock.now()) + self.shared.timings.planned_watch;
        let planned = namespaces.iter().map(|it| (it.clone(), until));
        self.shared.demand.lock().expect(POISONED).planned.extend(planned);
        self.meet_demand();
        self.wait_until(|starting| starting.is_disjoint(&namespaces)).await;
    }

    /// Stops the watches of plans that nobody has launched.
    pub(crate) fn forget_old_plans(&self) {
        let now = Moment::from(self.shared.clock.now());
        let mut demand = self.shared.demand.lock().expect(POISONED);
        let expired = demand.planned.extract_if(.., |_, until| *until <= now).count();
        drop(demand);
        if expired > 0 {
            self.meet_demand();
        }
    }

    pub(super) fn meet_demand(&self) {
        let mut links = self.links.lock().expect(POISONED);
        let demand = self.shared.demand.lock().expect(POISONED);
        let (wanted, launched) = (demand.namespaces(), demand.launched.clone());
        drop(demand);
        let mut caches = self.shared.caches.write().expect(POISONED);
        for (name, cluster) in caches.iter_mut() {
            // A cache without its watches would go stale unnoticed.
            cluster.named.retain(|it, _| wanted.contains(&(name.clone(), it.clone())));
            if let Some(link) = links.get_mut(name) {
                link.namespaces.retain(|it, _| cluster.namespace(it).is_some());
            }
        }
        for (name, namespace) in wanted {
            if let Some((cluster, link)) = caches.get_mut(&name).zip(links.get_mut(&name))
                && cluster.namespace(&namespace).is_none()
            {
                let cache = NamespaceCache::new(&namespace, self.shared.clock.now().into());
                link.watch(&namespace);
                cluster.named.insert(namespace, cache);
            }
        }
        for (name, link) in links.iter() {
            self.shared.choose_scopes(name, link, &launched);
        }
    }
}
