//! Progressing: batch after batch, as far as `batchPartition` allows.

use jiff::Timestamp;

use super::begin::restart;
use super::cause::{ReleaseCause, Shortfall};
use super::count::{Count, restarts, unready, worst};
use super::decision::Action;
use super::labels::{due_at, labels};
use super::limits::{last_batch, target};
use super::min_ready::{degraded, with_surge};
use super::mover::{BatchMove, BatchMover};
use super::progress::{Progress, Remark};
use super::status::{BatchState, Status};
use super::world::{ExtraStatus, Mechanism, TargetWorkload, World};
use super::{canary, nodes, rules, take, verified};
use crate::explain::{Hold, PodProblem};
use crate::world::Labelling;

/// The next write of the batch, or what it waits for.
pub(super) fn advance(
    world: &World,
    status: &mut Status,
    body: &TargetWorkload,
    count: Count,
    now: Timestamp,
) -> Progress {
    let seen = status.clone();
    let wanted = target(&world.release, &seen, body, seen.current_batch);
    let mover = BatchMover::new(world, &seen, body, wanted, now);
    verified::doubt(status, count, wanted);
    if let Some(action) = take::missing(body, mover.account(), false) {
        begun(status);
        return Progress::act(world.explain(ReleaseCause::TakingOverAgain), action);
    }
    if let Some(remark) = degraded(world, body).or_else(|| canary::refusal(world, body)) {
        begun(status);
        return Progress {
            action: mover.freeze().map(|(_, action)| action),
            ..Progress::new(remark)
        };
    }
    // A scale-down has left no room for an updated Pod.
    if world.routed && wanted == 0 && count.updated > 0 {
        return Progress::new(world.explain(ReleaseCause::Routed));
    }
    if world.release.paused || body.stopped {
        return paused(world, status, &mover, count.updated, wanted);
    }
    let restarts = restarts(world, body, now);
    let refusal = rules::refusal(world, &seen, body, &mover)
        .or_else(|| rules::turn(world, &seen, body, &mover, now))
        .filter(|_| count.updated < wanted);
    // No more Pods get a version that keeps crashing. A surplus is still the mover's to deal with.
    let stops = restarts.is_some() || refusal.is_some();
    let next = if stops && count.updated <= with_surge(body, wanted) {
        mover.contain()
    } else {
        mover.advance()
    };
    let held = match next {
        BatchMove::Act(remark, action) => {
            begun(status);
            return Progress::act(remark, action);
        }
        BatchMove::Wait(hold) => Some(hold),
        BatchMove::Rest => None,
    };
    let account = mover.account().map(|(_, account)| account);
    let stranded = || account.is_none().then(|| nodes::hold(world, body, now))?;
    let held = refusal.or_else(stranded).or(held);
    let labels = labels(world, &seen, body);
    let postponed = due_at(world, &labels.missing).filter(|at| *at > now && count.updated < wanted);
    if !labels.missing.is_empty() && postponed.is_none() {
        let Labelling { running, refused } = &world.outcome.labelling;
        if !running {
            begun(status);
            let remark = world.explain(ReleaseCause::Labelling { count: labels.missing.len() });
            return Progress::act(remark, Action::Label { pods: labels.missing });
        }
        if let Some((_, error)) = refused {
            return Progress::new(
                world.explain(ReleaseCause::WriteRefused { error: error.clone() }),
            );
        }
    }

    let unready = unready(world, &seen, body, count, account, labels.carried).map(|why| {
        let held = held.filter(|it| {
            !(matches!(why, Shortfall::Labelled { .. }) && it.reason().stops_deadline())
        });
        waiting(world, why, held, mover.worst().or_else(|| worst(world, body, now)))
    });
    let unready = restarts.map(Remark::from).or(unready);
    if let Some(remark) = unready.or_else(|| verified::confirm(world, status, body, wanted)) {
        let state = if mover.moved() < wanted || count.updated < wanted {
            BatchState::Upgrading
        } else {
            BatchState::Verifying
        };
        status.batch_state = Some(state);
        status.batch_ready_time = None;
        return Progress { labels_due: postponed, ..Progress::new(remark) };
    }
    if let Some(counts) = unpublished(body, count, wanted) {
        let remark = world.explain(ReleaseCause::Publishing);
        return Progress::act(remark, Action::Publish(counts));
    }
    ready(world, status, now)
}

/// The counts to publish before the batch is reported ready. That takes one write for each batch, and a second
/// only if the batch was ready before its last Pods were.
fn unpublished(body: &TargetWorkload, count: Count, expected: u32) -> Option<ExtraStatus> {
    let Mechanism::Deployment(deployment) = &body.mechanism else { return None };
    let current = deployment.extra_status.is_some_and(|published| {
        published.expected == expected && (published.ready >= expected || count.ready < expected)
    });
    (!current).then_some(ExtraStatus { ready: count.ready, expected })
}

/// The batch has work to do.
fn begun(status: &mut Status) {
    status.batch_state = Some(BatchState::Upgrading);
    status.batch_ready_time = None;
}

/// A user paused the Rollout or the workload itself.
fn paused(
    world: &World,
    status: &mut Status,
    mover: &BatchMover<'_>,
    updated: u32,
    target: u32,
) -> Progress {
    let remark = if world.release.paused {
        world.explain(ReleaseCause::Paused { updated, target })
    } else {
        world.explain(ReleaseCause::WorkloadPaused { updated, target }).with_remedy()
    };
    if updated < target {
        begun(status);
    }
    Progress { action: mover.freeze().map(|(_, action)| action), ..Progress::new(remark) }
}

fn waiting(
    world: &World,
    lacks: Shortfall,
    hold: Option<Hold>,
    pod: Option<Box<PodProblem>>,
) -> Remark {
    let pending = |held, pod| ReleaseCause::BatchPending { lacks, held, pod };
    let since = pod.as_ref().and_then(|pod| pod.since());
    let Some(hold) = hold else { return world.explain(pending(None, pod)).since(since) };
    // Name the Pod once, and only if the batch is waiting for Pods.
    let pod = pod.filter(|pod| !hold.reason().blocks() && hold.cause.pod() != Some(pod));
    let since = if pod.is_some() { since } else { hold.since };
    hold.map(|cause| pending(Some(Box::new(cause)), pod)).since(since)
}

/// The batch is ready: starts the next one if allowed.
fn ready(world: &World, status: &mut Status, now: Timestamp) -> Progress {
    let release = &world.release;
    let allowed = release.batch_partition.unwrap_or(0).min(last_batch(release));
    let (batch, of) = (status.current_batch + 1, release.batches.len());
    let was = status.batch_state == Some(BatchState::Ready);
    if was && allowed > status.current_batch {
        let next = status.current_batch + 1;
        restart(status, next);
        let remark = world.explain(ReleaseCause::NextBatch { batch: batch + 1, of });
        return Progress { again: true, ..Progress::new(remark) };
    }
    status.batch_state = Some(BatchState::Ready);
    status.batch_ready_time.get_or_insert(now);
    let again = allowed > status.current_batch;
    let remark = world.explain(ReleaseCause::BatchReady { batch, of, last_allowed: !again });
    Progress { again, ..Progress::new(remark) }
}
