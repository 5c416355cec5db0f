//! What the next look at a rollout needs, and what its runs do, from the caches.

use std::collections::BTreeMap;
use std::sync::Arc;

use engine::analysis::{CheckResult, Spec, Step, Variables};
use engine::checks::{CheckRecord, CheckStatus, Intent, Run, Watch};
use engine::world::{self, Uid};
use jiff::Timestamp;
use objects::cached::CachedReplicaSet;
use objects::cached::meta::Meta;
use objects::key::Key;
use objects::subject::{Front, Subject, WorkloadKey};
use objects::workload::Snapshot;
use serde_json::Value;

use crate::cache::{Caches, Stores};

/// A rollout whose status asks for looks.
#[derive(Clone, Debug, PartialEq)]
pub struct Wanted {
    /// The rollout's UID.
    pub uid: Uid,
    /// Its workload.
    pub workload: WorkloadKey,
    /// What the looks are for.
    pub watch: Watch,
    /// Its RolloutCheck, or what is wrong with that.
    pub spec: Result<Arc<Spec>, String>,
    /// Identifies that spec.
    pub spec_hash: Option<String>,
    /// The stored results that a look shows.
    pub runs: Vec<CheckResult>,
}

/// The release that a rollout's checks are about.
pub struct CheckedRelease {
    /// The rollout's UID.
    pub uid: Uid,
    /// Its place in the release.
    pub watch: Watch,
    /// Its RolloutCheck, if that is valid.
    pub spec: Option<Arc<Spec>>,
    /// The workload's `spec`; `None` if it is gone.
    pub workload: Option<Value>,
    key: Key,
    version: String,
    cluster: String,
}

impl CheckedRelease {
    /// The values for queries and hooks.
    pub fn variables(&self) -> Variables<'_> {
        Variables {
            namespace: &self.key.namespace,
            name: &self.key.name,
            revision: &self.watch.revision,
            pod_revision: &self.watch.pod_revision,
            version: &self.version,
            step: self.watch.step,
            cluster: &self.cluster,
            cluster_label: None,
        }
    }
}

/// By the name of a check: the times of its recorded looks, and whether its number was above zero. For a `url`
/// that is a breach.
pub type Calls = BTreeMap<String, Vec<(Timestamp, bool)>>;

/// The calls that a status has recorded.
pub fn calls(status: &CheckStatus) -> Calls {
    let calls = |check: &CheckRecord| {
        let looks = check.looks.iter().filter_map(|it| Some((it.at, it.updated?.get() > 0.0)));
        (check.result.name.clone(), looks.collect())
    };
    status.checks.iter().map(calls).collect()
}

impl Caches {
    /// `None` if the rollout wants no looks, or the RolloutChecks have yet to be listed. This copies little, so
    /// it can follow every reconcile.
    pub fn wanted_looks(&self, subject: &Subject) -> Option<Wanted> {
        let stores = self.lock();
        let (uid, workload, status) = stores.check_status(subject)?;
        let watch = status.wanted()?.clone();
        let (checks, key) = (&stores.rollout_checks, Key::new(&subject.key.namespace, &watch.name));
        let (spec, spec_hash) = (checks.spec(&key)?, checks.hash(&key));
        let (uid, workload, runs) = (Uid::from(uid), workload.clone(), status.run_results());
        Some(Wanted { uid, workload, watch, spec, spec_hash, runs })
    }

    /// The runs that a task has yet to bring to their end. This too can follow every reconcile.
    pub fn open_runs(&self, subject: &Subject) -> Vec<(Run, Intent)> {
        self.lock().check_status(subject).map(|(.., status)| status.open_runs()).unwrap_or_default()
    }

    /// `None` if the rollout is gone, or has never had checks.
    pub fn checked_release(&self, subject: &Subject) -> Option<CheckedRelease> {
        let cluster = self.cluster_name(subject).unwrap_or_default();
        let stores = self.lock();
        let (uid, key, CheckStatus { watch, .. }) = stores.check_status(subject)?;
        let workload = stores.snapshot(key).map(|mut it| it.object["spec"].take());
        let spec = stores.rollout_checks.spec(&Key::new(&subject.key.namespace, &watch.name));
        Some(CheckedRelease {
            uid: Uid::from(uid),
            watch,
            spec: spec.and_then(Result::ok),
            key: key.key.clone(),
            version: workload
                .as_ref()
                .map(|it| resources::checks::version(&it["template"]))
                .unwrap_or_default(),
            workload,
            cluster,
        })
    }

    /// The step with its Pods as they are now, and whether the workload lacks any. `None` if the status has moved on.
    pub fn watched_step(&self, subject: &Subject, watch: &Watch) -> Option<(Step, bool)> {
        let stores = self.lock();
        let (_, workload, status) =
            stores.check_status(subject).filter(|it| it.2.watch == *watch)?;
        let workload = stores.snapshot(workload);
        let seen = || workload.iter().flat_map(|it| &it.pods);
        let pods = Vec::from_iter(seen().map(|it| stores.on_its_node(&it.pod)));
        let step = status.step(pods.iter().zip(seen().map(|it| it.serving_since())));
        Some((step, workload.as_ref().is_none_or(|it| is_short(it, &pods))))
    }

    /// Nobody can be asked what a URL answered earlier, so that comes from the status.
    pub fn earlier_calls(&self, subject: &Subject) -> Calls {
        self.lock().check_status(subject).map(|(_, _, status)| calls(&status)).unwrap_or_default()
    }
}

fn is_short(workload: &Snapshot<'_>, pods: &[world::Pod]) -> bool {
    let daemons = u64::from(workload.seen.status.desired_number_scheduled);
    let replicas = workload.spec()["replicas"].as_u64().unwrap_or(daemons);
    let sets = workload.sets.iter().copied().chain(workload.canary_set());
    lacks_pods(replicas, sets, pods)
}

/// Whether a workload's controller has Pods to create. With a surge, ReplicaSets want more than their Deployment.
pub fn lacks_pods<'a>(
    replicas: u64,
    sets: impl IntoIterator<Item = &'a CachedReplicaSet>,
    pods: impl IntoIterator<Item = &'a world::Pod>,
) -> bool {
    let of_sets = sets.into_iter().map(|set| u64::from(set.size)).sum();
    // A Pod on a dead Node may never finish terminating.
    let staying = pods.into_iter().filter(|pod| pod.deletion.is_none() || pod.is_lost()).count();
    u64::try_from(staying).is_ok_and(|staying| staying < replicas.max(of_sets))
}

impl Stores {
    /// Notes the RolloutCheck that a rollout names, or that binds it all the same. `meta` is `None` if it is gone.
    pub(crate) fn note_rollout_check(&mut self, subject: &Subject, meta: Option<&Meta>) {
        let named = meta.and_then(|meta| resources::checks::named(&meta.annotations));
        let name = named.map(str::to_owned).or_else(|| {
            let (.., status) = self.check_status(subject)?;
            status.is_binding().then_some(status.watch.name)
        });
        self.rollout_checks.note(subject, name.as_deref());
    }

    /// A rollout's UID, workload and `status.check`, including our last write.
    fn check_status(&self, subject: &Subject) -> Option<(&str, &WorkloadKey, CheckStatus)> {
        let (meta, workload, check) = match subject.front {
            Front::StatefulsetRollout => {
                let seen = self.statefulset_rollouts.get(&subject.key)?;
                (&seen.meta, &seen.workload, &self.latest_status(seen)?.check)
            }
            Front::Rollout => {
                let seen = self.rollouts.get(&subject.key)?;
                let written = self.written.rollouts.newer_than(&seen.meta).map(|it| &it.status);
                let status = written.or(seen.object.as_ref().ok()?.status.as_ref())?;
                (&seen.meta, &seen.workload, &status.check)
            }
            Front::BatchRelease | Front::TrafficRouting => return None,
        };
        Some((&meta.uid, workload.as_ref()?, check.as_ref()?.to_engine()))
    }
}
