//! RolloutChecks, watched only while a rollout names one.
//!
//! The caches are ready without them, so a missing CRD or permission holds only the rollouts that ask.
//!
//! RBAC: `list` and `watch` on `rolloutchecks`.

use std::collections::BTreeMap;
use std::sync::Arc;

use engine::analysis::Spec;
use futures::future::BoxFuture;
use kube::Client;
use objects::cached::check::CachedCheck;
use objects::key::Key;
use objects::subject::{Front, Subject};

use crate::cache::Caches;
use crate::cache::table::Row;
use crate::cache::table::Table;
use crate::watch::WatchUpdate;
use crate::watch::on_demand::{OnDemand, WatchReport, WatchRequest};

/// The RolloutChecks, and who names them.
#[derive(Default)]
pub(crate) struct RolloutChecks {
    table: Table<CachedCheck>,
    /// Whether the first list was refused.
    forbidden: bool,
    named_by: BTreeMap<Subject, Key>,
    watch: OnDemand<CachedCheck>,
}

impl RolloutChecks {
    /// Notes which RolloutCheck a subject needs.
    pub(crate) fn note(&mut self, subject: &Subject, name: Option<&str>) {
        match name {
            Some(name) => {
                self.named_by.insert(subject.clone(), Key::new(&subject.key.namespace, name))
            }
            None => self.named_by.remove(subject),
        };
        let now = !self.named_by.is_empty();
        self.watch.set_needed(now);
    }

    /// The checks of this name, or why there are none and what to do. `None` until that is known.
    pub(crate) fn spec(&self, key: &Key) -> Option<Result<Arc<Spec>, String>> {
        let problem = match self.table.get(key).map(|it| &it.spec) {
            Some(Ok(spec)) => return Some(Ok(Arc::clone(spec))),
            Some(Err(why)) => format!("is invalid: {why}"),
            None if self.forbidden => {
                "cannot be read; let the operator list and watch rolloutchecks.sluice.dev"
                    .to_owned()
            }
            None if !self.table.listed() => return None,
            None if self.table.served().is_none() => {
                "cannot exist, because its CRD is missing; apply the output of `sluice crds`"
                    .to_owned()
            }
            None => {
                "does not exist; create it, or correct the annotation sluice.dev/check".to_owned()
            }
        };
        Some(Err(format!("RolloutCheck {key} {problem}")))
    }

    /// The RolloutCheck that a subject needs.
    pub(crate) fn needed_by(&self, subject: &Subject) -> Option<&Key> {
        self.named_by.get(subject)
    }

    /// Identifies the spec of this name, if there is one.
    pub(crate) fn hash(&self, key: &Key) -> Option<String> {
        self.table.get(key).map(|it| it.hash.clone())
    }

    /// Stores an update, and returns the subjects for which it changes anything.
    fn update(&mut self, update: WatchUpdate<CachedCheck>) -> Vec<Subject> {
        let before: Vec<_> = self.named_by.values().map(|key| self.spec(key)).collect();
        self.forbidden |= matches!(update, WatchUpdate::Broken { forbidden: true, .. });
        self.table.apply(update);
        self.forbidden &= !self.table.listed();
        let named = self.named_by.iter().zip(before);
        let changed = named.filter(|((_, key), before)| self.spec(key) != *before);
        changed.map(|((subject, _), _)| subject.clone()).collect()
    }
}

impl Caches {
    /// The cluster's name in a rollout's annotation.
    pub(crate) fn cluster_name(&self, subject: &Subject) -> Option<String> {
        let stores = self.lock();
        let meta = match subject.front {
            Front::StatefulsetRollout => &stores.statefulset_rollouts.get(&subject.key)?.meta,
            Front::Rollout => &stores.rollouts.get(&subject.key)?.meta,
            Front::BatchRelease | Front::TrafficRouting => return None,
        };
        meta.annotations.get(resources::checks::CLUSTER_ANNOTATION).cloned()
    }

    /// Watches the RolloutChecks whenever a rollout has the annotation. Runs until dropped.
    pub fn watch_checks(
        self: &Arc<Self>,
        client: &Client,
        namespace: Option<&str>,
        seed: u64,
    ) -> BoxFuture<'static, ()> {
        let caches = Arc::clone(self);
        let store = move |report| match report {
            WatchReport::Update(update) => {
                let woken = caches.lock().rollout_checks.update(update);
                for subject in &woken {
                    caches.wake(subject);
                }
            }
            WatchReport::Overdue => {}
            WatchReport::Stopped => {
                let checks = &mut caches.lock().rollout_checks;
                (checks.table, checks.forbidden) = Default::default();
            }
        };
        let request = WatchRequest::new(client, CachedCheck::SOURCE, namespace, seed);
        self.lock().rollout_checks.watch.run(request, Box::new(store))
    }
}

impl Row for CachedCheck {
    fn key(&self) -> Key {
        self.key.clone()
    }

    fn is_equivalent(&self, other: &Self) -> bool {
        self.hash == other.hash
    }
}
