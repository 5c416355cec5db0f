//! What the caches say about the rejected revision of a Rollout's workload, for the loop and the webhook.

use engine::admit::workload::UpdateMode;
use engine::front::rollout::{ConditionKind, Phase, Rejected, Status, World};
use engine::reason::Reason;
use engine::rejection::{Rejection, is_failure};
use engine::rollback::OnFailure;
use jiff::Timestamp;
use objects::json::annotation;
use objects::kind::Kind;
use objects::rollback::{self, rejected};
use objects::subject::WorkloadKey;
use objects::template::{fingerprint, template_differs};
use objects::workload::{Snapshot, held, marked};
use resources::rejection::{Record, holds_every_repeat};
use resources::rollout::Rollout;
use resources::rollout::engine::rollout::{engine_rollout, engine_rollout_status};
use resources::rollout::names::IN_PROGRESSING;
use serde_json::{Value, json};

use super::LiveWorkload;
use crate::cache::resource::Resource;
use crate::cache::{Caches, Stores};
use crate::observe::admission::leader;

/// The rejection that the workload records, if this Rollout manages it.
pub(super) fn read(
    stores: &Stores,
    seen: &Resource<Rollout>,
    live: &LiveWorkload,
    world: &World,
) -> Option<Rejected> {
    let LiveWorkload { workload, object, .. } = live;
    let record = rejected::in_force(object).filter(|_| world.rollout.rival.is_none())?;
    let (rollout, status) = (seen.object.as_ref().ok()?, &stores.workload(workload)?.status);
    // Below a partition, Pods come from `currentRevision`. A restore makes that the template's.
    let is_current = world.workload.as_ref()?.is_observed()
        && !status.current_revision.is_empty()
        && status.current_revision == status.update_revision;
    Some(Rejected {
        rejection: (&record.rejected).into(),
        stored: rejected::is_stored(&record, object),
        exposed: is_current || !has_lasting_hold(workload.kind, object),
        can_restore: can_restore(stores, workload, &world.status),
        change_id: rollout.spec.change_id.clone(),
        change_id_synced: seen.change_id_synced || holds_every_repeat(&rollout.metadata),
    })
}

/// What the webhook needs to know about a repeat of the rejected template.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RepeatContext {
    /// Whether the Rollout takes every writer for a syncer.
    pub holds_every_repeat: bool,
    /// Whether a hold would keep the template from all Pods, also from those that are yet to be created.
    pub can_be_held: bool,
}

/// The context of an update from `old` to `new`; `None` if no Rollout names the workload.
pub fn repeat_context(
    caches: &Caches,
    workload: &WorkloadKey,
    old: &Value,
    new: &Value,
) -> Option<RepeatContext> {
    let stores = caches.lock();
    let rollout =
        leader(&stores, workload, annotation(old, IN_PROGRESSING))?.object.as_ref().ok()?;
    let status = rollout.status.as_ref().map(engine_rollout_status).unwrap_or_default();
    let can_be_held = status.phase == Some(Phase::Healthy)
        && [old, new].iter().all(|it| has_lasting_hold(workload.kind, it))
        && stores.snapshot(workload).is_some_and(|it| is_rolled_back(&it, old))
        && can_restore(&stores, workload, &status);
    Some(RepeatContext { holds_every_repeat: holds_every_repeat(&rollout.metadata), can_be_held })
}

/// The record on a Rollout's workload that has the rejected template.
pub fn stored_rejection(caches: &Caches, workload: &WorkloadKey) -> Option<Record> {
    let stores = caches.lock();
    leader(&stores, workload, None)?;
    let object = stores.workload(workload)?.live();
    rejected::in_force(&object).filter(|it| rejected::is_stored(it, &object))
}

/// The annotation that `onFailure` would have written, if this update takes a failed release back before it.
pub fn overtaken_rollback(
    caches: &Caches,
    workload: &WorkloadKey,
    [old, new]: [&Value; 2],
    now: Timestamp,
) -> Option<(String, Value)> {
    let (mark, stores) = (annotation(old, IN_PROGRESSING)?, caches.lock());
    let rollout = leader(&stores, workload, Some(mark))?.object.as_ref().ok()?;
    let status = engine_rollout_status(rollout.status.as_ref()?);
    let failure = status.condition(ConditionKind::Stalled).filter(|it| is_failure(it.reason))?;
    let [old, new] = [old, new].map(|it| &it["spec"]["template"]);
    let overtakes = engine_rollout(rollout, None).on_failure == OnFailure::RollBack
        && status.condition(ConditionKind::Progressing)?.reason == Reason::InRolling
        && has_template(&stores.snapshot(workload)?, status.history.stable()?, new);
    let rejection = Rejection::new(&status.canary.as_ref()?.canary_revision, &failure.message, now);
    rejected::entry(overtakes.then_some(&rejection), old, new)
}

/// Whether the workload's `revision` has this template.
fn has_template(snapshot: &Snapshot<'_>, revision: &str, template: &Value) -> bool {
    // Kruise stores its revisions with an empty `resources`.
    let mut filled = template.clone();
    for list in ["/spec/containers", "/spec/initContainers"] {
        let containers = filled.pointer_mut(list).and_then(Value::as_array_mut);
        for container in containers.into_iter().flatten().filter_map(Value::as_object_mut) {
            container.entry("resources").or_insert(json!({}));
        }
    }
    let spellings = [template, &filled].map(fingerprint);
    let sets = snapshot.sets.iter().map(|it| (&it.meta.name, it.hash(), &it.template));
    let revisions = snapshot.revisions.iter().map(|it| (&it.meta.name, it.hash(), &it.template));
    sets.chain(revisions).any(|(name, hash, template)| {
        rollback::is_called(name, hash, revision) && spellings.contains(template)
    })
}

/// Whether a hold also covers Pods that are lost or added. Without replicas every controller forgets which
/// revision ran, and without a history it deletes that revision too. A restored CloneSet adopts no Pod, and
/// creates them all from its template.
fn has_lasting_hold(kind: Kind, object: &Value) -> bool {
    matches!(kind, Kind::Deployment | Kind::StatefulSet | Kind::AdvancedStatefulSet)
        && kind.update_type(object) == UpdateMode::Rolling
        && kind.replicas(object, object) > 0
        && object["spec"]["revisionHistoryLimit"] != 0
}

/// Whether `stored` is handed back, and both its Pods and its controller are at its template.
fn is_rolled_back(snapshot: &Snapshot<'_>, stored: &Value) -> bool {
    let Snapshot { kind, seen, object, .. } = snapshot;
    let counts = kind.adapter(object).reader.read(snapshot, None);
    !(marked(stored) || held(*kind, stored) || template_differs(object, stored))
        && seen.status.observed_generation >= seen.meta.generation
        && seen.status.current_revision == seen.status.update_revision
        && counts.old == 0
        && counts.updated > 0
}

fn can_restore(stores: &Stores, workload: &WorkloadKey, status: &Status) -> bool {
    crate::observe::restorable::revision_path(
        stores,
        Some(workload),
        OnFailure::RollBack,
        &status.history,
    )
    .is_some()
}
