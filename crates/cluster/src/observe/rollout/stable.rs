//! Reads a Rollout's workload with the right stable revision.
//!
//! A workload that was restored or created again over its Pods calls its template the current revision, so the
//! Rollout's own record comes first.

use std::collections::BTreeMap;

use engine::front::rollout::{ConditionKind, Evidence, Phase, Status, StepState};
use objects::rollback::is_called;
use objects::workload::{Reader, Snapshot, WorkloadCounts};

use super::marks;

/// The counts of the workload, and what its Pods and marks tell.
pub(super) fn read(
    reader: &dyn Reader,
    snapshot: &Snapshot<'_>,
    status: &Status,
) -> (WorkloadCounts, Evidence) {
    let recorded = of_release(status);
    let mut counted = reader.read(snapshot, recorded);
    let mut evidence = Evidence { running: running(snapshot), ..Evidence::default() };
    let sole = evidence.running.keys().next();
    let sole = sole.filter(|_| counted.updated == 0 && evidence.running.len() == 1);
    evidence.ambiguous = marks::controlled(&snapshot.object)
        && counted.stable_is_guessed
        && counted.old > 0
        && sole.is_none();
    evidence.stable_is_gone = counted.old == 0 && recorded.is_some_and(|it| is_gone(snapshot, it));
    // A StatefulSet does not finish an update while a Pod is stranded.
    let outdated = status.history.is_outdated(&counted.stable);
    if status.condition(ConditionKind::StableRevisionKnown).is_some() {
        counted.stable = recorded.unwrap_or_default().to_owned();
    } else if recorded.is_none() && (counted.stable_is_guessed || outdated) {
        let finished = status.history.stable().and_then(|it| evidence.pods_of(it));
        let first_sight = sole.filter(|_| status.history.stable().is_none()).map(String::as_str);
        // A template that selects other Nodes may have cost the stable revision all its Pods.
        let displaced = status.history.stable().filter(|it| {
            let [stable, update] = [*it, &counted.update].map(|it| snapshot.scheduling(it));
            snapshot.kind.is_on_nodes()
                && stable.zip(update).is_some_and(|(old, new)| new.reselects(old))
        });
        if let Some(label) = finished.map(|(label, _)| label).or(displaced).or(first_sight) {
            counted = reader.read(snapshot, Some(label));
        }
    }
    (counted, evidence)
}

/// The stable revision of the current release. For some kinds only our status records it.
fn of_release(status: &Status) -> Option<&str> {
    let canary = status.canary.as_ref()?;
    let under_way = status.phase == Some(Phase::Progressing)
        && canary.finalising.is_none()
        && canary.state != StepState::Completed;
    Some(canary.stable_revision.as_str()).filter(|stable| under_way && !stable.is_empty())
}

/// The workload's status has to agree, because its watch may be ahead of the one that shows an adoption.
fn is_gone(snapshot: &Snapshot<'_>, revision: &str) -> bool {
    let sets = snapshot.sets.iter().map(|it| (&it.meta.name, it.hash()));
    let revisions = snapshot.revisions.iter().map(|it| (&it.meta.name, it.hash()));
    let status = &snapshot.seen.status;
    status.replicas <= status.updated_replicas
        && !sets.chain(revisions).any(|(name, hash)| is_called(name, hash, revision))
}

/// The revisions of the Pods that are not terminating, and whether most of each are ready.
fn running(snapshot: &Snapshot<'_>) -> BTreeMap<String, bool> {
    let mut balance: BTreeMap<&str, i64> = BTreeMap::new();
    for pod in snapshot.pods.iter().map(|seen| &seen.pod).filter(|pod| pod.deletion.is_none()) {
        *balance.entry(&pod.revision).or_default() +=
            if pod.ready_since.is_some() { 1 } else { -1 };
    }
    balance.into_iter().map(|(revision, balance)| (revision.to_owned(), balance > 0)).collect()
}
