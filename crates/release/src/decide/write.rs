//! What the writer of a target does, given the objects that it has just read.

use bedrock::ServiceKind;

use super::foreign;
use crate::live::{AnyRollout, WorkloadObjects};
use crate::model::{ReasonCode, ReleaseOutcome};
use crate::record::{Attempt, FoundWorkload, ReleaseRecord, TargetRecord};

#[derive(Clone, Debug, PartialEq)]
pub enum NextWrite<'a> {
    /// The target stops, and so has the cluster, or it is not the target's to stop.
    Nothing,
    /// Pause the rollout, and decide again. A stop goes first and alone, so that nothing holds it up.
    Pause,
    /// Leave this mark of a stop on the object with the template, and decide again. A write that is
    /// still under way then fails, and a restored database learns of the stop.
    Fence(String),
    /// The workload is not the target's to replace.
    Refuse(ReasonCode, Box<FoundWorkload>),
    /// This other cluster shows that the database has lost requests.
    Doubt(String),
    /// The objects have the attempt's spec. Write its percentage and pause.
    Progress(&'a Attempt),
    /// Write the attempt's spec, with this number of Pods in place of the stored one.
    Spec(&'a Attempt, Option<u32>),
}

pub fn next<'a>(
    release: &ReleaseRecord,
    target: &'a TargetRecord,
    live: WorkloadObjects<'_>,
) -> NextWrite<'a> {
    // Only the removal of its check is left.
    if target.outcome.is_some_and(|it| it != ReleaseOutcome::Cancelled) {
        return NextWrite::Nothing;
    }
    let objection = foreign::objection(&release.id, target, live);
    let metadata = live.source().map(|it| it.metadata);
    let has_spec =
        |attempt: &Attempt| metadata.is_some_and(|it| it.has_identity(&attempt.identity));
    let current = target.attempt().filter(|_| target.outcome.is_none());
    if let Some(attempt) = current.filter(|_| !target.paused) {
        if let (None, Some((cluster, _))) = (objection, foreign::doubts(release, target).next()) {
            return NextWrite::Doubt(cluster.to_owned());
        }
        return match objection {
            Some(code) => NextWrite::Refuse(code, Box::new(foreign::found_workload(live))),
            None if has_spec(attempt) => NextWrite::Progress(attempt),
            None => NextWrite::Spec(attempt, replicas(target, live)),
        };
    }
    let is_ours = metadata.and_then(|it| it.release.as_deref()) == Some(&release.id);
    let may_pause = match objection {
        None => is_ours || target.setup.inherits_rollout,
        // `pause` is the brake, whatever has been changed. `cancel` leaves the change to its author.
        Some(_) => is_ours && current.is_some(),
    };
    let fence = foreign::fence(&release.id, target);
    // A StatefulSet that is not adopted yet is not the server's to write to.
    let holder =
        metadata.filter(|_| live.kind == ServiceKind::Deployment || live.rollout.is_some());
    if may_pause && live.rollout.is_some_and(|it| !it.common().paused) {
        NextWrite::Pause
    } else if objection.is_some() {
        NextWrite::Nothing
    } else if holder.is_some_and(|it| it.fence.as_deref() != Some(&fence)) {
        NextWrite::Fence(fence)
    } else {
        current.filter(|it| has_spec(it)).map_or(NextWrite::Nothing, NextWrite::Progress)
    }
}

/// Only the launch sets the number of Pods, and only a rollback that said so takes that back. Any
/// other write keeps the number that it finds, which somebody may have raised in an incident.
fn replicas(target: &TargetRecord, live: WorkloadObjects<'_>) -> Option<u32> {
    let found = match live.rollout {
        // The operator has not passed a new number on yet.
        Some(AnyRollout::StatefulsetRollout(it)) if !it.common.metadata.is_current => {
            it.set.replicas
        }
        _ => None,
    };
    let found = found.or(live.replicas()).unwrap_or(target.observed.replicas);
    let identity = live.source().and_then(|it| it.metadata.identity.as_deref());
    let has_launched = target.observed.receipt.is_some()
        || target.attempts.iter().any(|it| Some(&*it.identity) == identity);
    match target.setup.earlier_replicas {
        Some(earlier) if target.setup.scales_back && target.setup.replicas == Some(found) => {
            Some(earlier)
        }
        _ => (has_launched || target.rolling_back).then_some(found),
    }
}
