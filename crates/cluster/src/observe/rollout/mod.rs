//! Builds the `World` of a `Rollout` from the caches.

pub(crate) mod marks;
pub(crate) mod network;
mod review;
mod shared;
mod stable;
mod coverage;
mod rejected;

pub use rejected::{RepeatContext, overtaken_rollback, repeat_context, stored_rejection};

use std::sync::Arc;

use engine::admit::workload::UpdateMode;
use engine::front::batch_release::{Original, is_held, original};
use engine::front::rollout as inner;
use engine::rollback::{OnFailure, old_pods_down};
use engine::world::{Strategy, Uid};
use objects::cached::meta::Meta;
use objects::cached::{CachedReplicaSet, CachedWorkload};
use objects::json::annotation;
use objects::key::Key;
use objects::kind::Kind;
use objects::subject::WorkloadKey;
use objects::traffic::script::Scripts;
use objects::workload::{
    Snapshot, WorkloadCounts, hand_back, held as is_still_held, is_blue_green, min_ready_pace,
    own_availability, raised_sets,
};
use resources::rollout::engine::rollout as convert;
use resources::rollout::names::{IN_PROGRESSING, ROLLOUT_ID, SKIP_STEPS, WORKLOAD_TYPE};
use resources::rollout::{BatchRelease, BatchReleaseSpec, Rollout};
use resources::statefulset_rollout::{OWNER_ANNOTATION, StatefulsetRollout};
use serde_json::Value;

use crate::cache::placement::engine_rules;
use crate::cache::readings::{Receipt, SlackReceipt};
use crate::cache::resource::Resource;
use crate::cache::{Caches, Stores};
use crate::observe::admission::leader;
use resources::notifications::Notifications;

/// An observed Rollout: the engine's input, and the data needed to act on its decision.
#[derive(Clone, Debug)]
pub struct Observed {
    /// The Rollout.
    pub key: Key,
    /// Its UID.
    pub uid: Uid,
    /// The precondition for the next write: the cached version, or that of our last write if it is
    /// newer.
    pub resource_version: String,
    /// What the next status write records of Slack.
    pub slack: Option<SlackReceipt>,
    /// The same of notifications.
    pub notifications: Option<Receipt<Notifications>>,
    /// The Rollout, with the status that goes with `resource_version`.
    pub rollout: Arc<Rollout>,
    /// The workload, if it exists and its kind is supported.
    pub live: Option<LiveWorkload>,
    /// resourceVersion of the BatchRelease of its name; empty when there is none.
    pub release_version: String,
    /// `patchPodTemplateMetadata` of that BatchRelease; null when there is none.
    pub release_pod_metadata: Value,
    /// The API path of the revision that `onFailure: RollBack` restores. Without one, the rollout holds.
    pub rollback_source: Option<String>,
    /// The routing scripts, with their results.
    pub scripts: Scripts,
    /// The engine's input.
    pub world: inner::World,
}

/// The workload as observed.
#[derive(Clone, Debug)]
pub struct LiveWorkload {
    /// Kind and key.
    pub workload: WorkloadKey,
    /// Its API path.
    pub path: String,
    /// UID.
    pub uid: String,
    /// The precondition for the next write.
    pub resource_version: String,
    /// The cached metadata and spec.
    pub object: Value,
    /// For StatefulSets, the partition that holds all Pods that are not updated yet.
    pub partition: u32,
    /// The user's original strategy, if the workload is still held.
    pub restore: Option<Original>,
    /// Under a raised `minReadySeconds`: a ReplicaSet whose count of available Pods is not to be trusted yet.
    pub miscounting: Option<CachedReplicaSet>,
}

/// Observes a Rollout. `None` if it is missing or unreadable, or the caches have not synced.
pub fn observe(caches: &Caches, key: &Key, settings: &inner::RolloutSettings) -> Option<Observed> {
    let stores = caches.lock();
    if !stores.waiting_for().is_empty() {
        return None;
    }
    let seen = stores.rollouts.get(key)?;
    let mut rollout = Arc::clone(seen.object.as_ref().ok()?);
    let mut resource_version = seen.meta.resource_version.clone();
    if let Some(written) = stores.written.rollouts.newer_than(&seen.meta) {
        resource_version.clone_from(&written.resource_version);
        Arc::make_mut(&mut rollout).status = Some(written.status.clone());
    }
    let mut status =
        rollout.status.as_ref().map(convert::engine_rollout_status).unwrap_or_default();
    status.traffic = resources::rollout::traffic::recorded(&rollout);
    let release = stores.releases.get(key);
    let (workload, live, mut evidence) = workload(&stores, seen, &rollout, &status);
    evidence.checkpoint = resources::checkpoint::read(&rollout.metadata);
    evidence.copied_release = release.zip(live.as_ref()).is_some_and(|(release, live)| {
        release.workload == seen.workload && marks::is_restored_copy(&release.meta, &live.object)
    });
    let mark = live.as_ref().and_then(|live| annotation(&live.object, IN_PROGRESSING));
    let mut asked = convert::engine_rollout(&rollout, rival(&stores, seen, mark));
    if let Some(workload) = &seen.workload {
        asked.workload = format!("{} {}", workload.kind.word(), workload.key.name);
    }
    asked.progress_deadline = super::batch_release::progress_deadline(
        Some(&rollout),
        live.as_ref().map(|live| &live.object),
    );
    let mut world = inner::World {
        rollout: asked,
        status,
        workload,
        release: release.map(|release| read_release(&stores, release, &rollout)),
        other_manager: None,
        label_contested: false,
        rejected: None,
        network: None,
        shared: shared::read(&stores, seen),
        group: stores.group(&seen.subject()),
        coverage: inner::NodeCoverage::default(),
        evidence,
        checks: stores.checks(&seen.subject(), &rollout.metadata),
        settings: *settings,
    };
    world.coverage = coverage::read(&stores, seen, &world).unwrap_or_default();
    world.network = network::observe(&stores, seen, &rollout, &world);
    world.rejected = live.as_ref().and_then(|live| rejected::read(&stores, seen, live, &world));
    let policy = world.stored_rejected().map_or(world.rollout.on_failure, |_| OnFailure::RollBack);
    let rollback_source = crate::observe::restorable::revision_path(
        &stores,
        seen.workload.as_ref(),
        policy,
        &world.status.history,
    );
    if rollback_source.is_none() {
        world.rollout.on_failure = OnFailure::Hold;
    }
    Some(Observed {
        scripts: world
            .network
            .as_ref()
            .map(|_| stores.scripts(&seen.subject()))
            .unwrap_or_default(),
        rollback_source,
        key: key.clone(),
        slack: stores.slack_receipt(&seen.meta.uid),
        notifications: stores.notifications_receipt(&seen.meta.uid),
        uid: Uid(seen.meta.uid.clone()),
        resource_version,
        rollout,
        live,
        release_version: release.map(|it| it.meta.resource_version.clone()).unwrap_or_default(),
        release_pod_metadata: release
            .and_then(|it| {
                it.object.as_ref().ok()?.spec.release_plan.patch_pod_template_metadata.clone()
            })
            .unwrap_or_default(),
        world,
    })
}

/// The Rollout that manages the workload, if it is not this one.
fn rival(stores: &Stores, seen: &Resource<Rollout>, mark: Option<&str>) -> Option<String> {
    let leader = leader(stores, seen.workload.as_ref()?, mark)?;
    (leader.meta.uid != seen.meta.uid).then(|| leader.meta.key().to_string())
}

/// An unreadable BatchRelease is treated as existing but unowned.
fn read_release(
    stores: &Stores,
    seen: &Resource<BatchRelease>,
    rollout: &Rollout,
) -> inner::OwnedRelease {
    let mut release = seen.object.as_ref().map_or_else(
        |_| {
            let mut nobodys = BatchRelease::new(&seen.meta.name, BatchReleaseSpec::default());
            nobodys.metadata.uid = Some(seen.meta.uid.clone());
            Arc::new(nobodys)
        },
        Arc::clone,
    );
    if let Some(written) = stores.written.releases.newer_than(&seen.meta) {
        Arc::make_mut(&mut release).status = Some(written.status.clone());
    }
    convert::written_release(&release, rollout)
}

fn workload(
    stores: &Stores,
    seen: &Resource<Rollout>,
    rollout: &Rollout,
    status: &inner::Status,
) -> (Option<inner::WorkloadSummary>, Option<LiveWorkload>, inner::Evidence) {
    let named = &rollout.spec.workload_ref;
    let Some(workload) = &seen.workload else {
        let text = format!(
            "{} of {} is not supported by this version: Deployments, StatefulSets and DaemonSets of apps, and \
             CloneSets, StatefulSets and DaemonSets of apps.kruise.io are",
            named.kind, named.api_version
        );
        return (Some(nothing(text)), None, inner::Evidence::default());
    };
    let Some(snapshot) = stores.snapshot(workload) else {
        let facts = workload.kind.facts();
        let served = stores.workloads.of(workload.kind).served().is_some();
        let text = format!(
            "{} of {} is not served by this cluster: the Rollout continues once its CRD is installed",
            facts.name, facts.group
        );
        let placeholder = (!served && facts.source.definition.is_some()).then(|| nothing(text));
        return (placeholder, None, inner::Evidence::default());
    };
    let reader = workload.kind.adapter(&snapshot.object).reader;
    let body = reader.body(&snapshot, hand_back::unclaimed(&snapshot.object));
    let (counted, evidence) = stable::read(reader, &snapshot, status);
    let releasing = status.phase == Some(inner::Phase::Progressing);
    let update = &body.workload.update_revision;
    let judged = releasing || status.condition(inner::ConditionKind::PodsStranded).is_some();
    let mut all =
        if judged { stores.engine_pods(&snapshot, update, &status.history) } else { Vec::new() };
    if judged && workload.kind == Kind::AdvancedDaemonSet && counted.old > 0 {
        // Its controller also waits for the Pods of dead Nodes that it no longer counts.
        let lost =
            snapshot.pods.iter().map(|it| stores.on_its_node(&it.pod)).filter(|pod| pod.is_lost());
        let uncounted: Vec<_> = lost.filter(|pod| all.iter().all(|it| it.uid != pod.uid)).collect();
        all.extend(uncounted);
    }
    let (pods, others): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|pod| pod.deletion.is_none() && pod.revision == *update);
    let budgets = stores.budgets.in_namespace(&seen.meta.namespace);
    let budgets = budgets.filter(|it| it.selects(snapshot.seen.spec.template_labels()));
    let budgets: Vec<_> = budgets.map(|it| it.budget.clone()).collect();
    let limit = engine_rules(Some(&seen.rules)).limit(body.workload.replicas);
    let updated_pods = inner::UpdatedPods {
        old_pods_down: old_pods_down(&others, update),
        pods,
        others,
        pace: engine::pace::pods(&budgets, limit),
        create_failure: snapshot.create_failure.clone(),
        old_pods_stop_by: engine::health::old_pods_stop_by(
            snapshot.pods.iter().map(|seen| &seen.pod),
            &body.workload.update_revision,
        ),
        min_ready: body.workload.min_ready,
        max_unavailable: body.max_unavailable,
    };
    let Snapshot { seen: stands, object, sets, .. } = snapshot;
    let unseen = sets.iter().copied().filter(|set| set.size > 0 && !set.is_observed());
    let miscounting = own_availability(&object)
        .and_then(|_| raised_sets(&object, &sets).into_iter().chain(unseen).next());
    let live = LiveWorkload {
        workload: workload.clone(),
        path: stores.path(workload),
        uid: stands.meta.uid.clone(),
        resource_version: stands.meta.resource_version.clone(),
        partition: counted.partition,
        restore: is_held(&body).then(|| original(&body)),
        miscounting: miscounting.cloned(),
        object,
    };
    (Some(made(stores, seen, status, stands, &live, counted, updated_pods)), Some(live), evidence)
}

fn made(
    stores: &Stores,
    seen: &Resource<Rollout>,
    status: &inner::Status,
    stands: &CachedWorkload,
    live: &LiveWorkload,
    counted: WorkloadCounts,
    updated_pods: inner::UpdatedPods,
) -> inner::WorkloadSummary {
    let meta = &stands.meta;
    let WorkloadCounts { replicas, updated, old, .. } = counted;
    let kind = live.workload.kind;
    let marked = meta.annotations.contains_key(IN_PROGRESSING);
    let is_at = |revision: &str| {
        revision == counted.update || (!revision.is_empty() && revision == counted.hash)
    };
    // If no Pod was updated, only the release's recorded revision distinguishes a reverted change
    // from no change.
    let released = status.canary.as_ref().map(|canary| canary.canary_revision.as_str());
    let back = old > 0 || released.is_some_and(|revision| !is_at(revision));
    let id = |all: &std::collections::BTreeMap<String, String>| {
        all.get(ROLLOUT_ID).filter(|id| !id.is_empty()).cloned()
    };
    let ready = stands.status.ready_replicas.max(stands.status.number_ready);
    let stands_held = is_still_held(kind, &live.object);
    let recreates =
        kind.update_type(&live.object) == UpdateMode::Recreate && !marked && !stands_held;
    let on_delete = match live.restore {
        Some(own) => own == Original::Strategy(Strategy::OnDelete),
        None => kind.update_type(&live.object) == UpdateMode::OnDelete,
    };
    let surges = min_ready_pace(&live.object).is_some();
    inner::WorkloadSummary {
        unsupported: claimed(stores, seen, meta),
        recreates,
        on_delete,
        surges,
        reverts: !(on_delete
            || surges
            || matches!(kind, Kind::DaemonSet | Kind::AdvancedDaemonSet)),
        rolls_back_in_batches: kind.facts().rolls_back_in_batches
            && !is_blue_green(&live.object)
            && !meta.annotations.contains_key(SKIP_STEPS),
        generation: meta.generation,
        observed_generation: stands.status.observed_generation,
        replicas,
        updated,
        updated_pods,
        old,
        in_rollback: marked && back && !counted.stable.is_empty() && is_at(&counted.stable),
        stable_revision: counted.stable,
        update_revision: counted.update,
        pod_template_hash: counted.hash,
        own_hash: counted.own_hash,
        marked,
        aborted: hand_back::is_aborted(&live.object),
        mostly_ready: 2 * u64::from(ready) > u64::from(replicas),
        held: stands_held && !marks::of_another(stores, seen, &live.object),
        rollout_id: id(&meta.labels).or_else(|| id(&meta.annotations)),
        labelled: meta.labels.contains_key(WORKLOAD_TYPE),
    }
}

/// A placeholder for an unsupported workload, carrying only the reason.
fn nothing(unsupported: String) -> inner::WorkloadSummary {
    inner::WorkloadSummary {
        unsupported: Some(unsupported),
        recreates: false,
        on_delete: false,
        surges: false,
        reverts: false,
        rolls_back_in_batches: false,
        generation: 0,
        observed_generation: 0,
        replicas: 0,
        updated: 0,
        updated_pods: inner::UpdatedPods::default(),
        old: 0,
        stable_revision: String::new(),
        update_revision: String::new(),
        pod_template_hash: String::new(),
        own_hash: None,
        in_rollback: false,
        marked: false,
        aborted: false,
        mostly_ready: false,
        held: false,
        rollout_id: None,
        labelled: false,
    }
}

/// The message for a StatefulSet that a StatefulsetRollout already manages.
fn claimed(stores: &Stores, seen: &Resource<Rollout>, meta: &Meta) -> Option<String> {
    let owner = meta.annotations.get(OWNER_ANNOTATION)?;
    let mut living = stores.named_by::<StatefulsetRollout>(seen.workload.as_ref()?);
    let claimer = living.find(|it| it.meta.uid == *owner)?;
    let (set, name) = (&meta.name, &claimer.meta.name);
    Some(format!(
        "StatefulSet {set} is rolled out by StatefulsetRollout {name}: delete one of the two"
    ))
}
