//! Keeps the cache of one namespace current.

use std::sync::Arc;

use cluster::watch::{WatchUpdate, watch};
use futures::future::join5;
use kube::Client;
use objects::cached::CachedPod;
use objects::source::{Source, Watched};
use release::live::{LiveObject, NamespaceCache, ObjectIndex, ObjectKind};
use tokio::sync::watch::Receiver;

use super::rollouts::Feed;
use super::source::{WatchedObject, seen, source};
use super::{FleetChanges, FleetState, POISONED, jitter};

pub(super) struct NamespaceWatcher {
    pub fleet: Arc<FleetState>,
    pub cluster: String,
    pub namespace: String,
    pub client: Client,
}

impl NamespaceWatcher {
    /// The watches start over whenever the cluster's probe finds them `stale`.
    pub(super) async fn run(self, mut stale: Receiver<()>, mut wants_pods: Receiver<bool>) {
        loop {
            let objects = join5(
                self.watch_objects(ObjectKind::StatefulsetRollout, |it| {
                    &mut it.statefulset_rollouts
                }),
                self.watch_objects(ObjectKind::Rollout, |it| &mut it.rollouts),
                self.watch_objects(ObjectKind::StatefulSet, |it| &mut it.statefulsets),
                self.watch_objects(ObjectKind::Deployment, |it| &mut it.deployments),
                self.watch_objects(ObjectKind::PodDisruptionBudget, |it| &mut it.budgets),
            );
            tokio::select! {
                biased;
                Ok(()) = stale.changed() => {}
                _ = objects => return,
                () = self.watch_pods(&mut wants_pods) => return,
            }
        }
    }

    async fn watch_objects<T: LiveObject + Clone + Send + 'static>(
        &self,
        kind: ObjectKind,
        index: fn(&mut NamespaceCache) -> &mut ObjectIndex<T>,
    ) {
        let (source, scope) = (source(kind), Some(self.namespace.clone()));
        self.watch(source, |update: WatchUpdate<WatchedObject<T>>, cache, changes| {
            if let Some(feed) = Feed::of(kind) {
                let seen = seen(&update);
                self.fleet.feed_rollouts(&self.cluster, &scope, feed, seen);
            }
            let now = self.fleet.clock.now().into();
            let entry = |WatchedObject::<T> { mut object, .. }, known: &ObjectIndex<T>| {
                let name = object.metadata().name.to_string();
                object.follow(known.as_ref().and_then(|it| it.get(&name)).map(Arc::as_ref), now);
                (name, Arc::new(object))
            };
            if let WatchUpdate::Applied(it) | WatchUpdate::Deleted(it) = &update
                && let Some(id) = &it.object.metadata().release
                && let Some((service, stage)) = it.object.metadata().owner()
            {
                changes.releases.insert(id.to_string(), (service.to_owned(), stage.to_owned()));
            }
            changes.objects |= !matches!(update, WatchUpdate::Broken { .. });
            match update {
                WatchUpdate::All(objects, _) => {
                    let known = index(cache).take();
                    *index(cache) = Some(objects.into_iter().map(|it| entry(it, &known)).collect());
                    cache.errors.remove(source.title);
                }
                WatchUpdate::Applied(object) => {
                    let (name, object) = entry(object, index(cache));
                    index(cache).get_or_insert_default().insert(name, object);
                }
                WatchUpdate::Deleted(WatchedObject { object, .. }) => {
                    index(cache).get_or_insert_default().remove(&*object.metadata().name);
                }
                WatchUpdate::Broken { why, .. } => {
                    cache.errors.insert(source.title, why);
                }
                WatchUpdate::Open => {
                    cache.errors.remove(source.title);
                }
                WatchUpdate::Served(_) => {}
            }
        })
        .await;
    }

    /// Pods only add detail, so a failure to watch them doesn't make the cluster silent.
    async fn watch_pods(&self, wanted: &mut Receiver<bool>) {
        loop {
            self.update(|cache, _| cache.pods = None);
            if wanted.wait_for(|wanted| *wanted).await.is_err() {
                return;
            }
            tokio::select! {
                biased;
                _ = wanted.wait_for(|wanted| !wanted) => {}
                () = self.watch(CachedPod::SOURCE, update_pods) => {}
            }
        }
    }

    async fn watch<K: Watched>(
        &self,
        source: Source,
        apply: impl Fn(WatchUpdate<K>, &mut NamespaceCache, &mut FleetChanges),
    ) {
        let jitter = jitter(&self.cluster);
        let on_update = move |update| self.update(|cache, changes| apply(update, cache, changes));
        let watch =
            watch(self.client.clone(), source, Some(self.namespace.clone()), jitter, on_update);
        let span = tracing::warn_span!("watch", cluster = self.cluster, namespace = self.namespace);
        tracing::Instrument::instrument(watch, span).await;
    }

    fn update(&self, change: impl FnOnce(&mut NamespaceCache, &mut FleetChanges)) {
        let mut caches = self.fleet.caches.write().expect(POISONED);
        let cache = caches.get_mut(&self.cluster).and_then(|it| it.namespace_mut(&self.namespace));
        if let Some(cache) = cache {
            change(cache, &mut self.fleet.changes.lock().expect(POISONED));
        }
    }
}

fn update_pods(
    update: WatchUpdate<CachedPod>,
    cache: &mut NamespaceCache,
    changes: &mut FleetChanges,
) {
    let (pods, deleted) = match update {
        WatchUpdate::All(pods, _) => {
            cache.pods = None;
            (pods, false)
        }
        WatchUpdate::Applied(pod) => (vec![pod], false),
        WatchUpdate::Deleted(pod) => (vec![pod], true),
        WatchUpdate::Served(_) | WatchUpdate::Broken { .. } | WatchUpdate::Open => return,
    };
    let index = cache.pods.get_or_insert_default();
    for cached in pods {
        let Some(workload) = workload_of(&cached) else { continue };
        let pods = Arc::make_mut(index.entry(workload.clone()).or_default());
        match deleted {
            true => pods.remove(&cached.pod.name),
            false => pods.insert(cached.pod.name.clone(), cached.pod),
        };
        changes.pods_of.insert(workload);
    }
}

/// The StatefulSet or Deployment that a Pod belongs to.
fn workload_of(pod: &CachedPod) -> Option<String> {
    let owner = pod.owner.as_ref()?;
    match owner.kind.as_str() {
        "StatefulSet" => Some(owner.name.clone()),
        "ReplicaSet" => Some(owner.name.rsplit_once('-')?.0.to_owned()),
        _ => None,
    }
}
