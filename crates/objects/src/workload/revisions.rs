//! What is read of kinds that have a Pod for each Node and are told by their ControllerRevisions, since their
//! status does not say what they ran before; that of a native DaemonSet not even what its template is called.

use engine::front::batch_release::{Mechanism, TargetWorkload};
use engine::quantity::IntOrPercent;
use engine::world::Strategy;
use resources::rollout::names::{CONTROL_INFO, DAEMONSET_REVISION, IN_PROGRESSING};
use serde_json::Value;

use super::{Ownership, Snapshot, WorkloadCounts, annotated, engine};
use crate::cached::CachedRevision;
use crate::json::annotation;
use crate::template::fingerprint;

/// The annotation in which the API server counts a DaemonSet's templates.
const TEMPLATE_GENERATION: &str = "deprecated.daemonset.template.generation";

/// What a decision about its release looks at.
pub(super) fn body(
    snapshot: &Snapshot<'_>,
    strategy: Strategy,
    max_unavailable: Option<IntOrPercent>,
    mechanism: Mechanism,
    claimed: Ownership,
    corrupt_annotation: Option<String>,
) -> TargetWorkload {
    let update = update(snapshot);
    let hash = update.as_deref().unwrap_or_default();
    let named = snapshot.revisions.iter().filter(|it| !hash.is_empty() && it.hash() == hash);
    let replicas = snapshot.seen.status.desired_number_scheduled;
    let mut workload = engine(snapshot, replicas, strategy, hash);
    if update.is_none() {
        // Its status speaks of a revision that the watch has not brought yet.
        workload.observed_generation = -1;
    }
    TargetWorkload {
        workload,
        aliases: named.map(|revision| revision.meta.name.clone()).collect(),
        stable_revision: stable(snapshot, hash),
        control: claimed.control,
        in_progressing: claimed.in_progressing,
        max_unavailable,
        stopped: false,
        corrupt_annotation,
        mechanism,
    }
}

/// What a Rollout reads of it.
pub(super) fn read(
    snapshot: &Snapshot<'_>,
    before: Option<&str>,
    partition: u32,
) -> WorkloadCounts {
    let status = &snapshot.seen.status;
    // Empty until the watch has brought it: nothing is decided until then.
    let update = update(snapshot).unwrap_or_default();
    let stable = before.map(str::to_owned).or_else(|| noted(&snapshot.object)).or_else(|| {
        let mut revisions = snapshot.revisions.clone();
        revisions.sort_by_key(|it| (it.revision, &it.meta.name));
        revisions.iter().find(|it| runs(snapshot, it)).map(|it| it.hash().to_owned())
    });
    let old = status.current_number_scheduled.saturating_sub(status.updated_number_scheduled);
    let old = old.max(mistaken_for_updated(snapshot, &update));
    WorkloadCounts {
        replicas: status.desired_number_scheduled,
        updated: status
            .updated_number_scheduled
            .min(status.current_number_scheduled.saturating_sub(old)),
        old,
        stable: stable.unwrap_or_else(|| update.clone()),
        stable_is_guessed: noted(&snapshot.object).is_none(),
        hash: update.clone(),
        own_hash: None,
        update,
        partition,
    }
}

/// A DaemonSet that was created again counts its templates from 1, and its controller takes any adopted Pod
/// with that number for an updated one.
fn mistaken_for_updated(snapshot: &Snapshot<'_>, update: &str) -> u32 {
    if annotation(&snapshot.object, TEMPLATE_GENERATION) != Some("1") {
        return 0;
    }
    let pods = snapshot.pods.iter().map(|seen| &seen.pod);
    let old = pods.filter(|pod| pod.revision != update && pod.deletion.is_none());
    u32::try_from(old.count()).unwrap_or(u32::MAX)
}

/// The revision of the template, as the Pods are labelled with it: as the status says, else told by what is
/// in it and not by its number alone, since a workload and its revisions come by different watches.
pub(super) fn update(snapshot: &Snapshot<'_>) -> Option<String> {
    let status = &snapshot.seen.status;
    let fields = [&status.update_revision, &status.daemon_set_hash];
    if let Some(said) = fields.into_iter().find(|hash| !hash.is_empty()) {
        return Some(said.clone());
    }
    let template = fingerprint(&snapshot.spec()["template"]);
    let of_it = snapshot.revisions.iter().filter(|revision| revision.template == template);
    let newest = of_it.max_by_key(|revision| (revision.revision, &revision.meta.name));
    newest.map(|revision| revision.hash().to_owned())
}

/// What it ran before: as a mark says, else the newest other revision that has Pods.
fn stable(snapshot: &Snapshot<'_>, update: &str) -> Option<String> {
    let marked = annotation(&snapshot.object, DAEMONSET_REVISION);
    let marked: Option<Value> = marked.and_then(|marked| serde_json::from_str(marked).ok());
    if let Some(marked) = marked.as_ref().and_then(|marked| marked["stable-revision"].as_str()) {
        let named = snapshot.revisions.iter().find(|revision| revision.meta.name == marked);
        return Some(named.map_or(marked, |revision| revision.hash()).to_owned());
    }
    let others = snapshot.revisions.iter().filter(|it| it.hash() != update && runs(snapshot, it));
    others.max_by_key(|revision| revision.revision).map(|revision| revision.hash().to_owned())
}

/// What another manager has written down; of a release before this one it says nothing.
fn noted(object: &Value) -> Option<String> {
    if !annotated(object, &[IN_PROGRESSING, CONTROL_INFO]) {
        return None;
    }
    let noted: Value = serde_json::from_str(annotation(object, DAEMONSET_REVISION)?).ok()?;
    noted["stable-revision"].as_str().filter(|it| !it.is_empty()).map(str::to_owned)
}

fn runs(snapshot: &Snapshot<'_>, revision: &CachedRevision) -> bool {
    snapshot.ran().any(|it| it == revision.hash())
}
