//! TrafficRoutings. The caches are ready without them, so a missing CRD or permission holds only the Rollouts that
//! name one.
//!
//! RBAC: `list` and `watch` on `trafficroutings`.

use std::sync::Arc;

use futures::future::BoxFuture;
use kube::Client;
use objects::cached::meta::Meta;
use objects::key::Key;
use objects::source::Source;
use objects::subject::{Front, Subject, WorkloadKey};
use resources::rollout::traffic::{self, SharedRouting};
use resources::rollout::{Rollout, RolloutStatus};
use resources::traffic_routing::{TrafficRouting, TrafficRoutingStatus, finalizer_of};

use super::resource::{Resource, Served};
use super::table::{RowChange, Table};
use super::triggers::{Cached, Woken};
use super::written::{PendingStatuses, Statuses};
use super::{Caches, Stores, Trigger};
use crate::watch::WatchUpdate;
use crate::watch::on_demand::{OnDemand, WatchReport, WatchRequest};

/// The objects, and whether they can be read.
#[derive(Default)]
pub(crate) struct TrafficRoutings {
    pub(crate) table: Table<Resource<TrafficRouting>>,
    /// Whether the last list or watch was refused. The table is stale then.
    pub(crate) forbidden: bool,
    watch: OnDemand<Resource<TrafficRouting>>,
}

impl TrafficRoutings {
    /// Whether a write to the kind with this title is shown.
    pub(super) fn shows(&self, title: &str, version: &str) -> bool {
        title == TrafficRouting::SOURCE.title && self.table.shows(version)
    }
}

impl Caches {
    /// Watches the TrafficRoutings. Runs until dropped.
    pub fn watch_traffic_routings(
        self: &Arc<Self>,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) -> BoxFuture<'static, ()> {
        let caches = Arc::clone(self);
        let store = move |report| {
            if let WatchReport::Update(update) = report {
                caches.store_traffic_routings(update);
            }
        };
        let watch = &self.lock().traffic_routings.watch;
        // One that no Rollout names may still have routes to restore.
        watch.set_needed(true);
        let request = WatchRequest::new(client, TrafficRouting::SOURCE, namespace, seed);
        watch.run(request, Box::new(store))
    }

    fn store_traffic_routings(&self, update: WatchUpdate<Resource<TrafficRouting>>) {
        let forbidden = match update {
            WatchUpdate::Broken { forbidden: true, .. } => Some(true),
            WatchUpdate::All(..) => Some(false),
            _ => None,
        };
        self.apply((), update);
        let Some(forbidden) = forbidden else { return };
        self.change(|stores, woken| {
            if std::mem::replace(&mut stores.traffic_routings.forbidden, forbidden) && forbidden {
                return;
            }
            let naming = stores.rollouts.rows().filter(|it| stores.shared_name(it).is_some());
            let all = stores.traffic_routings.table.rows().map(Resource::subject);
            woken.extend(naming.map(Resource::subject).chain(all).map(|it| (it, Trigger::Event)));
        });
    }
}

impl Stores {
    /// A TrafficRouting, with a status write that its watch has not shown yet.
    pub(crate) fn traffic_routing(&self, key: &Key) -> Option<Arc<TrafficRouting>> {
        let seen = self.traffic_routings.table.get(key)?;
        let mut routing = Arc::clone(seen.object.as_ref().ok()?);
        if let Some(written) = self.written.traffic_routings.newer_than(&seen.meta) {
            let routing = Arc::make_mut(&mut routing);
            routing.metadata.resource_version = Some(written.resource_version.clone());
            routing.status = Some(written.status.clone());
        }
        Some(routing)
    }

    /// The first TrafficRouting that has changed the routes of this Service.
    pub(crate) fn shared_holder(&self, namespace: &str, service: &str) -> Option<String> {
        let mut all = self.traffic_routings.table.in_namespace(namespace).map(|it| it.meta.key());
        let holds =
            |key: &Key| self.traffic_routing(key).is_some_and(|it| it.recorded(service).is_some());
        all.find(holds).map(|it| it.name)
    }

    /// A Rollout's status, with a write that its watch has not shown yet.
    pub(crate) fn rollout_status<'a>(
        &'a self,
        seen: &'a Resource<Rollout>,
    ) -> Option<&'a RolloutStatus> {
        let written = self.written.rollouts.newer_than(&seen.meta).map(|it| &it.status);
        written.or(seen.object.as_ref().ok()?.status.as_ref())
    }

    pub(crate) fn membership<'a>(
        &'a self,
        seen: &'a Resource<Rollout>,
    ) -> Option<&'a SharedRouting> {
        self.rollout_status(seen)?.shared_routing.as_ref()
    }

    /// The TrafficRouting in a Rollout's status, or else the one that it names.
    pub(crate) fn shared_name(&self, seen: &Resource<Rollout>) -> Option<String> {
        let joined = self.membership(seen).map(|it| it.name.clone());
        joined.or_else(|| traffic::shared(seen.object.as_ref().ok()?))
    }

    /// Wakes the TrafficRoutings that this Rollout has joined, or that hold it.
    pub(super) fn wake_traffic_routings_of(&self, rollout: &Key, woken: &mut Woken) {
        for seen in self.traffic_routings.table.in_namespace(&rollout.namespace) {
            let joined = self.rollouts.get(rollout).and_then(|it| self.membership(it));
            if joined.is_some_and(|it| it.name == seen.meta.name)
                || seen.meta.finalizers.contains(&finalizer_of(&rollout.name))
            {
                woken.entry(seen.subject()).or_insert(Trigger::Event);
            }
        }
    }
}

impl Served for TrafficRouting {
    const FRONT: Front = Front::TrafficRouting;
    const SOURCE: Source = Source {
        may_be_forbidden: true,
        ..Source::of("trafficroutings", &["/apis/rollouts.kruise.io/v1alpha1"])
            .optional("trafficroutings.rollouts.kruise.io")
    };
    type Status = TrafficRoutingStatus;

    fn workload(&self, _: &Meta) -> Option<WorkloadKey> {
        None
    }

    fn set_status(&mut self, status: Self::Status) {
        self.status = Some(status);
    }

    fn written(all: &mut PendingStatuses) -> &mut Statuses<Self::Status> {
        &mut all.traffic_routings
    }
}

impl Cached for Resource<TrafficRouting> {
    type StoreKey = ();

    fn source((): ()) -> Source {
        TrafficRouting::SOURCE
    }

    fn table(stores: &Stores, (): ()) -> &Table<Self> {
        &stores.traffic_routings.table
    }

    fn table_mut(stores: &mut Stores, (): ()) -> &mut Table<Self> {
        &mut stores.traffic_routings.table
    }

    fn on_change(stores: &mut Stores, (): (), change: &RowChange<Self>, woken: &mut Woken) {
        let key = &change.key;
        let subject = Subject::new(Front::TrafficRouting, key.clone());
        stores.forget_written::<TrafficRouting>(key);
        // The list changes as a record goes, which wakes those who wait for its Service.
        let entries = stores.traffic_routing(key).map(|it| it.entries()).unwrap_or_default();
        stores.networks.need(&subject, entries, false, woken);
        woken.insert(subject, Trigger::Changed);
        for rollout in stores.rollouts.in_namespace(&key.namespace) {
            if stores.shared_name(rollout).is_some_and(|it| it == key.name) {
                woken.entry(rollout.subject()).or_insert(Trigger::Event);
            }
        }
    }

    fn listed(stores: &mut Stores) {
        stores.written.traffic_routings.clear();
    }
}
