//! Notices when a cluster stops answering, and when its watches should start over.

use std::sync::Arc;

use kube::Client;
use release::live::{ClusterCache, ObjectKind};
use release::model::Moment;
use tokio::sync::watch::Sender;

use super::source::source;
use super::{FleetChanges, FleetState, POISONED};

const PROBE: &str = "discovery";

pub(super) struct ClusterWatcher {
    pub fleet: Arc<FleetState>,
    pub name: String,
    pub client: Client,
}

impl ClusterWatcher {
    pub(super) async fn run(self, stale: Sender<()>) {
        loop {
            self.probe_until_stale().await;
            stale.send_replace(());
        }
    }

    /// A quiet watch looks like a dead one, so this asks. Returns when the watches should start
    /// over: after an outage, or when the CRDs have come or gone.
    async fn probe_until_stale(&self) {
        let silent_after = self.fleet.timings.silent_after;
        let mut previous = None;
        loop {
            let answer = self.probe().await;
            let now = Moment::from(self.fleet.clock.now());
            self.fleet.note_probe(&self.name, &answer, now);
            self.update(|cluster, changes| {
                if let Ok(installed) = answer {
                    cluster.lacks_crds = !installed;
                }
                for cache in cluster.namespaces_mut() {
                    match &answer {
                        Ok(_) => cache.errors.remove(PROBE),
                        Err(error) => cache.errors.insert(PROBE, error.clone()),
                    };
                    if cache.answers() {
                        cache.last_answer = now;
                    }
                    let silent = now.since(cache.last_answer) >= silent_after;
                    changes.objects |= std::mem::replace(&mut cache.silent, silent) != silent;
                }
            });
            let installed = answer.ok();
            if previous.replace(installed).is_some_and(|old| old != installed)
                && installed.is_some()
            {
                return;
            }
            tokio::time::sleep(silent_after / 6).await;
        }
    }

    /// Whether Sluice's resources are installed.
    async fn probe(&self) -> Result<bool, String> {
        let path = source(ObjectKind::StatefulsetRollout).served[0];
        let request = http::Request::get(path).body(Vec::new()).expect("a constant path");
        match tokio::time::timeout(cluster::TIME_OUT, self.client.request_text(request)).await {
            Ok(Ok(_)) => Ok(true),
            Ok(Err(kube::Error::Api(status))) if status.code == 404 => Ok(false),
            Ok(Err(kube::Error::Api(status))) => Err(status.message.clone()),
            Ok(Err(kube::Error::Service(error))) => Err(cluster::chain(&*error)),
            Ok(Err(error)) => Err(cluster::chain(&error)),
            Err(_) => Err(format!("no answer within {} s", cluster::TIME_OUT.as_secs())),
        }
    }

    fn update(&self, change: impl FnOnce(&mut ClusterCache, &mut FleetChanges)) {
        if let Some(cache) = self.fleet.caches.write().expect(POISONED).get_mut(&self.name) {
            change(cache, &mut self.fleet.changes.lock().expect(POISONED));
        }
    }
}
