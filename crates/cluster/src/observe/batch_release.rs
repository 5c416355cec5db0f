//! Puts the world of a `BatchRelease` together from the caches.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::batches::names::{CONTROL_INFO, IN_PROGRESSING};
use api::batches::{self, BatchRelease};
use api::bedrock::OWNER_ANNOTATION;
use engine::front::batch_release::{Body, Control, Marks, Target, World};
use engine::world::{Outcome, Settings, Uid};
use jiff::SignedDuration;
use serde_json::Value;

use crate::caches::{Caches, Stores};
use crate::key::Key;
use crate::seen::meta::Meta;
use crate::seen::{PodSeen, ReplicaSetSeen, Resource};
use crate::subject::Workload;
use crate::unseen::Unseen;
use crate::workload::{Ownership, Snapshot, annotation, hand_back, replica_sets};

/// How long a batch may take without progress where its workload does not say.
const DEADLINE: u32 = 600;
/// What stands for no deadline at all, by Kubernetes.
const NO_DEADLINE: u32 = i32::MAX as u32;

/// A release with everything that a decision looks at, and what it takes to carry one out.
#[derive(Clone, Debug)]
pub struct Observed {
    /// The release.
    pub key: Key,
    /// Its UID.
    pub uid: Uid,
    /// The version that the status is written under: the last that the watch showed, or that of our own
    /// last write if that is newer.
    pub resource_version: String,
    /// The release, with the status that goes with `resource_version`.
    pub release: Arc<BatchRelease>,
    /// Its metadata as the watch showed it: whether it still asks for the same is told by it.
    pub meta: Meta,
    /// Whether the Rollout that wrote it is paused.
    pub paused_by_rollout: bool,
    /// What it names, if that is there.
    pub workload: Option<Live>,
    /// What a decision looks at.
    pub world: World,
}

/// A workload as it was looked at.
#[derive(Clone, Debug)]
pub struct Live {
    /// Which one.
    pub workload: Workload,
    /// Where it is written.
    pub path: String,
    /// Its resourceVersion.
    pub resource_version: String,
    /// Metadata and spec as far as they are held.
    pub object: Value,
    /// The ReplicaSets of a Deployment, by name.
    pub sets: BTreeMap<String, ReplicaSetSeen>,
    /// Names of its ControllerRevisions.
    pub revisions: Vec<String>,
}

/// How the operator is set, as far as a release is concerned.
#[derive(Clone, Copy, Debug)]
pub struct Terms<'a> {
    /// How the operator is set.
    pub settings: &'a Settings,
    /// The gate `KeepWorkloadPausedOnRolloutDeletion`.
    pub keep_paused: bool,
}

/// Looks at a release. `None` when there is none, when it cannot be read, and as long as the caches are not
/// ready.
///
/// `outcome` and `unseen` are what this process knows of its own actions; what the caches have shown since
/// is taken out of both.
pub fn observe(
    caches: &Caches,
    key: &Key,
    terms: Terms<'_>,
    mut outcome: Outcome,
    unseen: &mut Unseen,
) -> Option<Observed> {
    caches.forget_seen(unseen);
    let stores = caches.lock();
    if !stores.waiting_for().is_empty() {
        return None;
    }
    let seen = stores.releases.get(key)?;
    let mut release = Arc::clone(seen.object.as_ref().ok()?);
    let mut resource_version = seen.meta.resource_version.clone();
    if let Some(written) = stores.written.releases.over(&seen.meta) {
        resource_version.clone_from(&written.resource_version);
        Arc::make_mut(&mut release).status = Some(written.status.clone());
    }
    let found = seen.workload.as_ref().map(|workload| find(&stores, seen, workload));
    let (target, live, pods) = match found {
        None => (Target::Unsupported, None, Vec::new()),
        Some(None) => (Target::Missing, None, Vec::new()),
        Some(Some(Found { live, body, pods })) => (Target::Found(Box::new(body)), Some(live), pods),
    };
    let labels = live.as_ref().map(|live| &live.object["spec"]["template"]["metadata"]["labels"]);
    let budgets = stores.budgets.in_namespace(&key.namespace);
    let budgets = budgets.filter(|budget| labels.is_some_and(|labels| budget.selects(labels)));
    outcome
        .accepted
        .retain(|uid| pods.iter().any(|seen| seen.pod.uid == *uid && seen.pod.deletion.is_none()));
    let marked = pods.iter().filter(|seen| seen.marks != Marks::default());
    let deadline = deadline(live.as_ref().map(|live| &live.object["spec"]));
    let mut asked = batches::engine_release(&release, deadline);
    if let Some(workload) = &seen.workload {
        workload.kind.word().clone_into(&mut asked.kind);
    }
    // It will be told so; until then nothing may move either.
    let paused_by_rollout = stores.is_paused_by_rollout(seen);
    asked.paused |= paused_by_rollout;
    if let Some(probation) = stores.owner_of(seen).and_then(batches::engine::rollout::probation) {
        asked.probation = probation;
    }
    let world = World {
        release: asked,
        status: release.status.as_ref().map(batches::engine_release_status).unwrap_or_default(),
        target,
        revisions: live.as_ref().map(|live| live.revisions.clone()).unwrap_or_default(),
        marks: marked.map(|seen| (seen.pod.uid.clone(), seen.marks.clone())).collect(),
        costs: pods.iter().filter_map(|seen| Some((seen.pod.uid.clone(), seen.cost?))).collect(),
        budgets: budgets.map(|seen| seen.budget.clone()).collect(),
        pods: pods.into_iter().map(|seen| seen.pod.clone()).collect(),
        outcome,
        unseen: !unseen.is_empty(),
        keep_paused: terms.keep_paused,
        aborted: seen.meta.owner.is_some()
            && live.as_ref().is_some_and(|live| hand_back::is_aborted(&live.object)),
        settings: *terms.settings,
    };
    Some(Observed {
        key: key.clone(),
        uid: Uid(seen.meta.uid.clone()),
        resource_version,
        release,
        meta: seen.meta.clone(),
        paused_by_rollout,
        workload: live,
        world,
    })
}

/// A workload with its Pods.
struct Found<'a> {
    live: Live,
    body: Body,
    pods: Vec<&'a PodSeen>,
}

fn find<'a>(
    stores: &'a Stores,
    seen: &Resource<BatchRelease>,
    workload: &Workload,
) -> Option<Found<'a>> {
    let snapshot = Snapshot::of(stores, workload)?;
    let claimed = Ownership {
        control: control(stores, seen, &snapshot.object),
        in_progressing: annotation(&snapshot.object, IN_PROGRESSING).is_some(),
    };
    let mut body = workload.kind.adapter(&snapshot.object).reader.body(&snapshot, claimed);
    body.stable_revision = stable_of_rollout(stores, seen, &snapshot).or(body.stable_revision);
    let by_name = |set: &&ReplicaSetSeen| (set.meta.name.clone(), (*set).clone());
    let live = Live {
        workload: workload.clone(),
        path: stores.path(workload),
        resource_version: snapshot.seen.meta.resource_version.clone(),
        sets: snapshot.sets.iter().map(by_name).collect(),
        revisions: snapshot.revisions.iter().map(|it| it.meta.name.clone()).collect(),
        object: snapshot.object,
    };
    Some(Found { live, body, pods: snapshot.pods })
}

/// The stable revision according to the Rollout, as the Pods are labelled with it. Under OnDelete the
/// workload alone cannot tell it from a superseded one.
fn stable_of_rollout(
    stores: &Stores,
    release: &Resource<BatchRelease>,
    snapshot: &Snapshot<'_>,
) -> Option<String> {
    let status = stores.owner_of(release)?.status.as_ref()?;
    let stable = &status.canary_status.as_ref()?.stable_revision;
    // A Rollout names the revisions of a CloneSet by their hash alone.
    let same = |label: &&str| label == stable || label.rsplit('-').next() == Some(stable);
    snapshot.ran().find(same).map(str::to_owned)
}

/// Whose release the workload is; that of a release that is no more counts for nothing.
fn control(stores: &Stores, seen: &Resource<BatchRelease>, object: &Value) -> Control {
    let namespace = &seen.meta.namespace;
    let info = annotation(object, CONTROL_INFO).unwrap_or_default();
    let info: Value = serde_json::from_str(info).unwrap_or_default();
    let uid = info["uid"].as_str().unwrap_or_default();
    if uid == seen.meta.uid {
        return Control::Ours;
    }
    let others = stores.releases.in_namespace(namespace).filter(|_| !uid.is_empty());
    // One of our own name is the one before us, whose end the watch has not told yet.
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

/// A Deployment's `progressDeadlineSeconds`, where it means something.
fn deadline(spec: Option<&Value>) -> SignedDuration {
    let own = spec.and_then(|spec| spec["progressDeadlineSeconds"].as_u64());
    let own = own.and_then(|seconds| u32::try_from(seconds).ok());
    let own = own.filter(|seconds| (1..NO_DEADLINE).contains(seconds));
    SignedDuration::from_secs(own.unwrap_or(DEADLINE).into())
}

impl Live {
    /// The new ReplicaSet at this size; the `nth` of the names that may be free.
    pub(crate) fn new_set(&self, size: u32, nth: u32) -> Value {
        let sets: Vec<&ReplicaSetSeen> = self.sets.values().collect();
        replica_sets::build(&self.object, &sets, size, nth)
    }
}
