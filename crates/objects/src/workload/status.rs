//! What is read of kinds that are held by a partition and whose status names their revisions.

use std::collections::BTreeMap;

use engine::front::batch_release::{Mechanism, TargetWorkload};
use engine::world::{Pod, Workload};

use super::partition::ByPartition;
use super::{ABOVE_ALL, Ownership, Patcher, Snapshot, WorkloadCounts, number};

/// Revisions, as the Pods are labelled with them.
pub(super) struct StatusRevisions {
    /// That of the template.
    pub(super) update: String,
    /// That of the status, before it.
    pub(super) current: String,
}

impl StatusRevisions {
    /// As the status has them.
    pub(super) fn of(snapshot: &Snapshot<'_>) -> Self {
        let status = &snapshot.seen.status;
        Self { update: status.update_revision.clone(), current: status.current_revision.clone() }
    }
}

/// What a decision about its release looks at.
pub(super) fn body(
    by: &ByPartition,
    snapshot: &Snapshot<'_>,
    workload: Workload,
    named: &StatusRevisions,
    mechanism: Mechanism,
    claimed: Ownership,
) -> TargetWorkload {
    let stable = stable(by, snapshot, named, None);
    TargetWorkload {
        workload,
        // A status of the original names it by its ControllerRevision, which is what its Pods carry.
        aliases: Vec::new(),
        stable_revision: Some(stable).filter(|it| !it.is_empty()),
        control: claimed.control,
        in_progressing: claimed.in_progressing,
        max_unavailable: by.max_unavailable(&snapshot.object),
        stopped: by.stopped(&snapshot.object),
        corrupt_annotation: by.corrupt_annotation(&snapshot.object),
        mechanism,
    }
}

/// What a Rollout reads of it; `keeps` is the partition that keeps what has not moved.
pub(super) fn read(
    by: &ByPartition,
    snapshot: &Snapshot<'_>,
    named: StatusRevisions,
    stable_before: Option<&str>,
    keeps: u32,
) -> WorkloadCounts {
    let status = &snapshot.seen.status;
    let stands = if by.rolls(&snapshot.object) { by.partition(&snapshot.object) } else { 0 };
    WorkloadCounts {
        replicas: number(&snapshot.spec()["replicas"], 1),
        updated: status.updated_replicas,
        old: status.replicas.saturating_sub(status.updated_replicas),
        stable: stable(by, snapshot, &named, stable_before),
        stable_is_guessed: !by.rolls(&snapshot.object) || named.current == named.update,
        hash: named.update.clone(),
        own_hash: None,
        partition: keeps.max(stands),
        update: named.update,
    }
}

/// What it ran before. Under OnDelete the status never says so: then as it was when the release began, else
/// what most of the Pods run that have not moved.
fn stable(
    by: &ByPartition,
    snapshot: &Snapshot<'_>,
    named: &StatusRevisions,
    before: Option<&str>,
) -> String {
    if by.rolls(&snapshot.object) {
        // The controller also advances `currentRevision` in the middle of a release, once every Pod is
        // updated. The release keeps the one it began with.
        return before.unwrap_or(&named.current).to_owned();
    }
    before.map_or_else(|| most(snapshot.ran(), &named.update), str::to_owned)
}

/// The revision of most Pods that are not at the update revision; that one where there are none.
fn most<'a>(ran: impl Iterator<Item = &'a str>, update: &str) -> String {
    let mut counts: BTreeMap<&str, u32> = BTreeMap::new();
    for revision in ran.filter(|it| *it != update && !it.is_empty()) {
        *counts.entry(revision).or_default() += 1;
    }
    let most = counts.into_iter().max_by_key(|(_, count)| *count);
    most.map_or(update, |(revision, _)| revision).to_owned()
}

/// The partition of ordinals that holds what has not moved, and nothing else; above all before anything has.
/// `above` is the partition that holds an ordinal and all below.
pub(super) fn above_unmoved(
    snapshot: &Snapshot<'_>,
    update: &str,
    above: impl Fn(u32) -> u32,
) -> u32 {
    if all_unmoved(snapshot, update) {
        return ABOVE_ALL;
    }
    unmoved(snapshot, update).map(|pod| above(pod.ordinal)).max().unwrap_or(0)
}

/// The same as a number of Pods.
pub(super) fn as_many_as_unmoved(snapshot: &Snapshot<'_>, update: &str) -> u32 {
    if all_unmoved(snapshot, update) {
        return ABOVE_ALL;
    }
    u32::try_from(unmoved(snapshot, update).count()).unwrap_or(ABOVE_ALL)
}

fn unmoved<'a>(snapshot: &'a Snapshot<'_>, update: &'a str) -> impl Iterator<Item = &'a Pod> {
    let pods = snapshot.pods.iter().map(|seen| &seen.pod);
    pods.filter(move |pod| pod.revision != update && pod.deletion.is_none())
}

fn all_unmoved(snapshot: &Snapshot<'_>, update: &str) -> bool {
    unmoved(snapshot, update).count() == snapshot.pods.len()
}
