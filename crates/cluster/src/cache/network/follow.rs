//! Feeds each kind from its watch.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::{BoxFuture, join_all};
use kube::Client;
use objects::cached::network::CachedNetworkObject;
use objects::traffic::Lookup;
use resources::rollout::traffic::kinds::NetworkKind;

use crate::cache::Caches;
use crate::watch::on_demand::{WatchReport, WatchRequest};

impl Caches {
    /// Watches Services, routes and what is looked up for them whenever a Rollout needs them. Runs until dropped.
    pub fn watch_networks(
        self: &Arc<Self>,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) -> BoxFuture<'static, ()> {
        let carriers =
            NetworkKind::all().map(|it| WatchRequest::new(client, it.into(), namespace, seed));
        let lookups = Lookup::ALL.map(|it| {
            WatchRequest::new(client, it.source(), it.namespace(namespace), seed).advisory()
        });
        let watches = carriers.chain(lookups).enumerate().map(|(index, request)| {
            let caches = Arc::clone(self);
            let store = move |report| caches.store_network(index, report);
            self.lock().networks.kinds[index].watch.run(request, Box::new(store))
        });
        join_all(watches).map(drop).boxed()
    }

    fn store_network(&self, index: usize, report: WatchReport<CachedNetworkObject>) {
        let woken = match report {
            WatchReport::Update(update) => self.lock().networks.update(index, update),
            WatchReport::Overdue => self.lock().networks.stop_waiting(index),
            WatchReport::Stopped => {
                let kind = &mut self.lock().networks.kinds[index];
                (kind.table, kind.forbidden, kind.overdue) = Default::default();
                return;
            }
        };
        woken.keys().for_each(|subject| self.wake(subject));
    }
}
