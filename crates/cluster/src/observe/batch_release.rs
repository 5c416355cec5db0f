//! Builds the `World` of a `BatchRelease` from the caches.

use std::collections::BTreeMap;
use std::sync::Arc;

use engine::front::batch_release::{
    Canaries, Control, Phase, PodMarks, Target, TargetWorkload, World,
};
use engine::front::rollout::ConditionKind;
use engine::history::ReleaseHistory;
use engine::reason::Reason;
use engine::world::{Outcome, Pod, Settings, Uid};
use jiff::SignedDuration;
use objects::cached::meta::Meta;
use objects::cached::{CachedPod, CachedReplicaSet};
use objects::json::annotation;
use objects::key::Key;
use objects::subject::WorkloadKey;
use objects::workload::canary::copy;
use objects::workload::{Ownership, Snapshot, hand_back, own_availability, replica_sets};
use resources::rollout::RolloutStatus;
use resources::rollout::names::{CONTROL_INFO, IN_PROGRESSING};
use resources::rollout::{self, BatchRelease};
use resources::statefulset_rollout::OWNER_ANNOTATION;
use serde_json::{Value, json};

use super::rollout::marks::is_restored_copy;
use crate::cache::pending::PendingWrites;
use crate::cache::placement::{PlacementBasis, engine_rules};
use crate::cache::resource::Resource;
use crate::cache::{Caches, Stores};

/// The progress deadline in seconds, for workloads that don't set one.
const DEADLINE: u32 = 600;
/// The value that Kubernetes uses for "no deadline".
const NO_DEADLINE: u32 = i32::MAX as u32;

/// An observed BatchRelease: the engine's input, and the data needed to act on its decision.
#[derive(Clone, Debug)]
pub struct Observed {
    /// The release.
    pub key: Key,
    /// Its UID.
    pub uid: Uid,
    /// The precondition for the next write: the cached version, or that of our last write if it is
    /// newer.
    pub resource_version: String,
    /// The release, with the status that goes with `resource_version`.
    pub release: Arc<BatchRelease>,
    /// The cached metadata, used to detect a change while an action runs.
    pub meta: Meta,
    /// Whether the Rollout that wrote it is paused, or has just jumped back.
    pub paused_by_rollout: bool,
    /// Whether the gate `MinReadySecondsStrategy` applies: it is on, and a Rollout owns the release.
    pub min_ready_gate: bool,
    /// The workload, if it exists.
    pub workload: Option<LiveWorkload>,
    /// The canary Deployments of the world.
    pub canaries: Vec<Meta>,
    /// Their ReplicaSets, and the world's orphan.
    pub canary_sets: Vec<CachedReplicaSet>,
    /// What the order of its Pods rests on.
    pub basis: PlacementBasis,
    /// The engine's input.
    pub world: World,
}

/// The workload as observed.
#[derive(Clone, Debug)]
pub struct LiveWorkload {
    /// Kind and key.
    pub workload: WorkloadKey,
    /// Its API path.
    pub path: String,
    /// Its resourceVersion.
    pub resource_version: String,
    /// The cached metadata and spec.
    pub object: Value,
    /// The ReplicaSets of a Deployment, by name.
    pub sets: BTreeMap<String, CachedReplicaSet>,
    /// Names of its ControllerRevisions.
    pub revisions: Vec<String>,
}

/// The operator settings that affect a release.
#[derive(Clone, Copy, Debug)]
pub struct BatchReleaseSettings<'a> {
    /// The engine's settings.
    pub settings: &'a Settings,
    /// The gate `KeepWorkloadPausedOnRolloutDeletion`.
    pub keep_paused: bool,
    /// The gate `MinReadySecondsStrategy`.
    pub min_ready_gate: bool,
}

/// Observes a BatchRelease. `None` if it is missing or unreadable, or the caches have not synced.
///
/// `outcome` and `unseen` track our own recent actions; entries that the caches now show are
/// removed.
pub fn observe(
    caches: &Caches,
    key: &Key,
    release_settings: BatchReleaseSettings<'_>,
    mut outcome: Outcome,
    unseen: &mut PendingWrites,
) -> Option<Observed> {
    caches.prune_pending(unseen);
    let stores = caches.lock();
    if !stores.waiting_for().is_empty() {
        return None;
    }
    let seen = stores.releases.get(key)?;
    let mut release = Arc::clone(seen.object.as_ref().ok()?);
    let mut resource_version = seen.meta.resource_version.clone();
    if let Some(written) = stores.written.releases.newer_than(&seen.meta) {
        resource_version.clone_from(&written.resource_version);
        Arc::make_mut(&mut release).status = Some(written.status.clone());
    }
    let history = stores.status_of_owner(seen).map(|it| (&it.history).into()).unwrap_or_default();
    let found = seen.workload.as_ref().map(|workload| find(&stores, seen, workload, &history));
    let (target, live, (pods, engine_pods)) = match found {
        None => (Target::Unsupported, None, Default::default()),
        Some(None) => (Target::Missing, None, Default::default()),
        Some(Some(Found { live, body, pods, engine_pods })) => {
            (Target::Found(Box::new(body)), Some(live), (pods, engine_pods))
        }
    };
    let labels = live.as_ref().map(|live| &live.object["spec"]["template"]["metadata"]["labels"]);
    let budgets = stores.budgets.in_namespace(&key.namespace);
    let budgets: Vec<_> =
        budgets.filter(|budget| labels.is_some_and(|labels| budget.selects(labels))).collect();
    outcome.forget_gone(pods.iter().map(|seen| &seen.pod));
    let marked = pods.iter().filter(|seen| seen.marks != PodMarks::default());
    let deadline = progress_deadline(stores.owner_of(seen), live.as_ref().map(|live| &live.object));
    let mut asked = rollout::engine_release(&release, deadline);
    if let Some(workload) = &seen.workload {
        workload.kind.word().clone_into(&mut asked.kind);
    }
    // Honour the Rollout's pause even before it is copied to the BatchRelease.
    let paused_by_rollout = stores.is_paused_by_rollout(seen);
    asked.paused |= paused_by_rollout;
    if let Some(probation) = stores.owner_of(seen).and_then(rollout::engine::rollout::probation) {
        asked.probation = probation;
    }
    let status = release.status.as_ref().map(rollout::engine_release_status).unwrap_or_default();
    let rules = stores.rules_of(&seen.subject());
    let finished = status.phase == Some(Phase::Completed);
    let (mut placement, basis) =
        stores.place(&seen.subject(), rules, &pods, &budgets, &status.domains, finished);
    placement.last_updated = stores.status_of_owner(seen).and_then(|it| it.last_domain.clone());
    let canaries = canaries(&stores, seen);
    let copied = live.as_ref().filter(|_| asked.style == engine::front::Style::Canary);
    let orphan =
        copied.and_then(|live| stores.canary_orphan(seen.workload.as_ref()?, &live.object));
    let patch = release.spec.release_plan.patch_pod_template_metadata.as_ref();
    let world = World {
        canaries: Canaries {
            all: canaries.iter().map(|it| it.facts(copied.map(|live| &live.object))).collect(),
            orphan: orphan.map(|set| set.meta.name.clone()),
            unselected_by: live
                .as_ref()
                .zip(patch)
                .and_then(|(live, patch)| copy::unselected_by(&live.object, patch)),
        },
        release: asked,
        status,
        target,
        revisions: live.as_ref().map(|live| live.revisions.clone()).unwrap_or_default(),
        marks: marked.map(|seen| (seen.pod.uid.clone(), seen.marks.clone())).collect(),
        costs: pods.iter().filter_map(|seen| Some((seen.pod.uid.clone(), seen.cost?))).collect(),
        budgets: budgets.iter().map(|seen| seen.budget.clone()).collect(),
        pods: engine_pods,
        outcome,
        unseen: !unseen.is_empty(),
        keep_paused: release_settings.keep_paused,
        inherited_replicas: stores
            .status_of_owner(seen)
            .and_then(|status| status.inherited_replicas?.try_into().ok()),
        rules: engine_rules(rules),
        placement,
        history,
        aborted: seen.meta.owner.is_some()
            && live.as_ref().is_some_and(|live| hand_back::is_aborted(&live.object)),
        cancelled: stores.stage_of_owner(seen) == Some(Reason::Cancelling),
        awaited: matches!(
            stores.stage_of_owner(seen),
            Some(Reason::Cancelling | Reason::Finalising)
        ),
        routed: stores.status_of_owner(seen).is_some_and(RolloutStatus::has_canary_service),
        canary_serves: stores
            .status_of_owner(seen)
            .is_some_and(|it| it.has_canary_service() && it.is_finalising()),
        settings: *release_settings.settings,
    };
    Some(Observed {
        key: key.clone(),
        uid: Uid(seen.meta.uid.clone()),
        resource_version,
        release,
        meta: seen.meta.clone(),
        paused_by_rollout,
        min_ready_gate: release_settings.min_ready_gate && stores.owner_of(seen).is_some(),
        workload: live,
        canaries: canaries.iter().map(|canary| canary.seen.meta.clone()).collect(),
        canary_sets: canaries
            .iter()
            .flat_map(|it| it.sets.iter().copied())
            .chain(orphan)
            .cloned()
            .collect(),
        basis,
        world,
    })
}

/// The workload's canary Deployments, except those of another existing release.
fn canaries<'a>(stores: &'a Stores, seen: &Resource<BatchRelease>) -> Vec<copy::Canary<'a>> {
    let mut all = seen.workload.as_ref().map(|it| stores.canaries(it)).unwrap_or_default();
    all.retain(|canary| {
        let owner = canary.seen.meta.owner.as_ref().filter(|it| it.name != seen.meta.name);
        let other =
            owner.and_then(|it| stores.releases.get(&Key::new(&seen.meta.namespace, &it.name)));
        other.is_none()
    });
    all
}

/// A workload with its Pods.
struct Found<'a> {
    live: LiveWorkload,
    body: TargetWorkload,
    pods: Vec<&'a CachedPod>,
    engine_pods: Vec<Pod>,
}

fn find<'a>(
    stores: &'a Stores,
    seen: &Resource<BatchRelease>,
    workload: &WorkloadKey,
    history: &ReleaseHistory,
) -> Option<Found<'a>> {
    let snapshot = stores.snapshot(workload)?;
    let claimed = Ownership {
        control: control(stores, seen, &snapshot.object),
        in_progressing: annotation(&snapshot.object, IN_PROGRESSING).is_some(),
    };
    let mut body = workload.kind.adapter(&snapshot.object).reader.body(&snapshot, claimed);
    // A Rollout that has lost its stable revision does not guess, and neither does its BatchRelease.
    let lost = stores.status_of_owner(seen).is_some_and(|status| {
        status.conditions.iter().any(|it| it.type_ == ConditionKind::StableRevisionKnown.name())
    });
    let own = body.stable_revision.filter(|_| !lost);
    body.stable_revision = stable_of_rollout(stores, seen, &snapshot).or(own);
    let engine_pods = stores.engine_pods(&snapshot, &body.workload.update_revision, history);
    let by_name = |set: &&CachedReplicaSet| (set.meta.name.clone(), (*set).clone());
    let live = LiveWorkload {
        workload: workload.clone(),
        path: stores.path(workload),
        resource_version: snapshot.seen.meta.resource_version.clone(),
        sets: snapshot.sets.iter().map(by_name).collect(),
        revisions: snapshot.revisions.iter().map(|it| it.meta.name.clone()).collect(),
        object: snapshot.object,
    };
    Some(Found { live, body, pods: snapshot.pods, engine_pods })
}

/// The stable revision according to the Rollout, as the Pods are labelled with it. Under OnDelete, or
/// after all Pods were updated, the workload alone cannot tell it from a superseded one.
fn stable_of_rollout(
    stores: &Stores,
    release: &Resource<BatchRelease>,
    snapshot: &Snapshot<'_>,
) -> Option<String> {
    let stable = &stores.status_of_owner(release)?.release()?.stable_revision;
    // A Rollout names the revisions of a CloneSet by their hash alone.
    let same = |label: &&str| label == stable || label.rsplit('-').next() == Some(stable);
    // Without a stable Pod, go by the revisions of kinds whose status names them.
    let named = !snapshot.seen.status.current_revision.is_empty();
    let names = snapshot.revisions.iter().filter(|_| named).map(|it| it.meta.name.as_str());
    snapshot.ran().chain(names).find(same).map(str::to_owned)
}

/// Which resource controls the workload. A claim by a deleted one is ignored.
fn control(stores: &Stores, seen: &Resource<BatchRelease>, object: &Value) -> Control {
    let namespace = &seen.meta.namespace;
    let info = annotation(object, CONTROL_INFO).unwrap_or_default();
    let info: Value = serde_json::from_str(info).unwrap_or_default();
    let uid = info["uid"].as_str().unwrap_or_default();
    if uid == seen.meta.uid {
        return Control::Ours;
    }
    if is_restored_copy(&seen.meta, object) {
        return Control::Original;
    }
    let others = stores.releases.in_namespace(namespace).filter(|_| !uid.is_empty());
    // One with our name is our predecessor, whose deletion the watch has not shown yet.
    let mut others = others.filter(|other| other.meta.name != seen.meta.name);
    if let Some(other) = others.find(|other| other.meta.uid == uid) {
        return Control::Other { owner: format!("BatchRelease/{}", other.meta.name) };
    }
    let owner = annotation(object, OWNER_ANNOTATION).unwrap_or_default();
    let mut rollouts = stores.statefulset_rollouts.in_namespace(namespace);
    let rollout = rollouts.find(|rollout| !owner.is_empty() && rollout.meta.uid == owner);
    match rollout {
        Some(rollout) => {
            Control::Other { owner: format!("StatefulsetRollout/{}", rollout.meta.name) }
        }
        None => Control::Free,
    }
}

/// A Deployment's `progressDeadlineSeconds` if it sets a real deadline, else the default.
fn deadline(object: Option<&Value>) -> SignedDuration {
    let own = object.and_then(|object| object["spec"]["progressDeadlineSeconds"].as_u64());
    let own = own.and_then(|seconds| u32::try_from(seconds).ok());
    let own = object.and_then(own_availability).map(|pace| pace.deadline).or(own);
    let own = own.filter(|seconds| (1..NO_DEADLINE).contains(seconds));
    SignedDuration::from_secs(own.unwrap_or(DEADLINE).into())
}

/// The deadline that a Rollout and its BatchRelease share: the Rollout's own, or else the workload's.
pub fn progress_deadline(
    rollout: Option<&rollout::Rollout>,
    workload: Option<&Value>,
) -> SignedDuration {
    let own = rollout.and_then(rollout::engine::rollout::progress_deadline);
    own.unwrap_or_else(|| deadline(workload))
}

impl Observed {
    /// Whether the workload has been scaled since. Every size of the decision is then wrong.
    pub fn is_rescaled(&self, caches: &Caches) -> bool {
        let Some(live) = &self.workload else { return false };
        caches.lock().workload(&live.workload).is_some_and(|now| {
            now.meta.resource_version != live.resource_version
                && now.live()["spec"]["replicas"] != live.object["spec"]["replicas"]
        })
    }

    /// The owner reference to the release, which is also the value of control-info.
    pub(crate) fn reference(&self) -> Value {
        json!({
            "apiVersion": "rollouts.kruise.io/v1beta1", "kind": "BatchRelease",
            "name": self.key.name, "uid": self.uid.0,
            "controller": true, "blockOwnerDeletion": true,
        })
    }
}

impl LiveWorkload {
    /// Builds the new ReplicaSet with this size and its `nth` candidate name.
    pub(crate) fn new_set(&self, size: u32, nth: u32) -> Value {
        let sets: Vec<&CachedReplicaSet> = self.sets.values().collect();
        replica_sets::build(&self.object, &sets, size, nth)
    }
}
