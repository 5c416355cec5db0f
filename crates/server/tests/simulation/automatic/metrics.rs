//! What a cluster's Prometheus has scraped.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use fakeservices::Sample;

use super::is_bad;
use crate::cluster::Cluster;

/// Each Pod's `errors`, by its name and the Unix time.
pub(super) struct Metrics(Arc<Mutex<BTreeMap<(String, i64), f64>>>);

impl Metrics {
    /// Also serves a `backlog`, which is good whatever runs.
    pub(super) fn serve(cluster: &Cluster) -> Self {
        let metrics = Self(Arc::default());
        let samples = Arc::clone(&metrics.0);
        cluster.prometheus.set("backlog", |_| Some(1.0));
        cluster.prometheus.set("errors", move |Sample { pod, at, .. }| {
            let recent = (pod.to_owned(), at - 1)..=(pod.to_owned(), at);
            samples.lock().unwrap().range(recent).next_back().map(|(_, value)| *value)
        });
        metrics
    }

    pub(super) fn scrape(&self, cluster: &Cluster) {
        let now = cluster.harness.clock.now().as_second();
        for (name, tag) in cluster.workload.named_pods() {
            self.0.lock().unwrap().insert((name, now), if is_bad(&tag) { 30.0 } else { 1.0 });
        }
    }
}
