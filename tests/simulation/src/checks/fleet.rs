//! The truth behind the fake Prometheus: which image each Pod ran when, and what has been asked.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use fakeservices::{FakePrometheus, Sample};
use simcluster::object::Object;

use crate::pods::{image, is_ready};

/// Shared with the fake's metrics.
#[derive(Clone, Default)]
pub(super) struct Fleet(Arc<Mutex<Truth>>);

/// Times are Unix seconds.
#[derive(Default)]
pub(super) struct Truth {
    /// For each name, the images and since when they ran.
    images: BTreeMap<String, Vec<(i64, String)>>,
    /// Whether the answers get lost.
    pub(super) outage: bool,
    /// While this is set, bad versions look good, also in the past.
    pub(super) recovered: bool,
    /// The latest sample time in an answer that was not lost.
    pub(super) answered_until: i64,
}

impl Fleet {
    /// Serves `cpu` and `memory`: 1, or 3 for an image that is bad at it.
    pub(super) fn serve(prometheus: &FakePrometheus) -> Self {
        let fleet = Self::default();
        for (metric, bad) in [("cpu", &["slow", "restarting"][..]), ("memory", &["fat"])] {
            let fleet = fleet.clone();
            prometheus.set(metric, move |sample| fleet.truth().value(sample, bad));
        }
        fleet
    }

    pub(super) fn truth(&self) -> MutexGuard<'_, Truth> {
        self.0.lock().expect("no holder panics")
    }
}

impl Truth {
    pub(super) fn scrape(&mut self, pods: &[Object], now: i64) {
        for pod in pods.iter().filter(|pod| is_ready(pod)) {
            let name = pod["metadata"]["name"].as_str().unwrap_or_default();
            let images = self.images.entry(name.to_owned()).or_default();
            if images.last().is_none_or(|(_, last)| last != image(&pod["spec"])) {
                images.push((now, image(&pod["spec"]).to_owned()));
            }
        }
    }

    fn value(&mut self, Sample { pod, at, .. }: Sample<'_>, bad: &[&str]) -> Option<f64> {
        if !self.outage {
            self.answered_until = self.answered_until.max(at);
        }
        let (_, image) = self.images.get(pod)?.iter().rfind(|(since, _)| *since <= at)?;
        Some(if bad.iter().any(|it| image.contains(it)) && !self.recovered { 3.0 } else { 1.0 })
    }
}
