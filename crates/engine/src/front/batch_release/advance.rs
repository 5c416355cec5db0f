//! Progressing: batch after batch, as far as `batchPartition` allows.

use jiff::Timestamp;

use super::begin::restart;
use super::count::{Count, restarts, unready, worst};
use super::decision::Action;
use super::labels::labels;
use super::limits::{last_batch, target};
use super::mover::{BatchMover, Next};
use super::progress::{Course, Progress, Remark};
use super::status::{BatchState, Status};
use super::take;
use super::world::{Body, ExtraStatus, Mechanism, World};

/// The next write of the batch, or what it waits for.
pub(super) fn advance(
    world: &World,
    status: &mut Status,
    body: &Body,
    count: Count,
    now: Timestamp,
) -> Progress {
    let seen = status.clone();
    let wanted = target(&world.release, &seen, body, seen.current_batch);
    let mover = BatchMover::new(world, &seen, body, wanted, now);
    if let Some(action) = take::missing(body, mover.account(), false) {
        let message = format!(
            "{} {} was let go by somebody else, and is taken over again",
            world.release.kind, world.release.workload_name
        );
        begun(status);
        return Progress::act(Remark::on("TakingOver", message), action);
    }
    if world.release.paused {
        return paused(status, &mover, count, wanted);
    }
    if body.stopped {
        return stopped(world, status, &mover, count, wanted);
    }
    let restarts = restarts(world, body, now);
    // No more Pods get a version that keeps crashing. A surplus is still the mover's to deal with.
    let next = if restarts.is_some() && count.updated <= wanted {
        mover.freeze().map_or(Next::Rest, |(remark, action)| Next::Act(remark, action))
    } else {
        mover.advance()
    };
    let held = match next {
        Next::Act(remark, action) => {
            begun(status);
            return Progress::act(remark, action);
        }
        Next::Wait(remark) => Some(remark),
        Next::Rest => None,
    };
    let labels = labels(world, &seen, body);
    if !labels.missing.is_empty() {
        begun(status);
        let message = format!("labelling {} Pods with their batch", labels.missing.len());
        let action = Action::Label { pods: labels.missing };
        return Progress::act(Remark::on("Labelling", message), action);
    }
    let batch = format!("batch {} of {}", seen.current_batch + 1, world.release.batches.len());
    let unready = unready(world, &seen, body, count, labels.carried)
        .map(|why| waiting(&batch, &why, held, mover.worst().or_else(|| worst(world, body, now))));
    if let Some(remark) = restarts.map(Remark::from).or(unready) {
        let state = if mover.moved() < wanted || count.updated < wanted {
            BatchState::Upgrading
        } else {
            BatchState::Verifying
        };
        status.batch_state = Some(state);
        status.batch_ready_time = None;
        return Progress::new(remark);
    }
    if let Some(counts) = unpublished(body, count, wanted) {
        let remark = Remark::on("Labelling", "writing the batch's counts to the Deployment");
        return Progress::act(remark, Action::Publish(counts));
    }
    ready(world, status, &batch, now)
}

/// The counts to publish before the batch is reported ready. That takes one write for each batch, and a second
/// only if the batch was ready before its last Pods were.
fn unpublished(body: &Body, count: Count, expected: u32) -> Option<ExtraStatus> {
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

fn paused(status: &mut Status, mover: &BatchMover<'_>, count: Count, wanted: u32) -> Progress {
    let message =
        format!("the Rollout is paused; {} of {wanted} Pods run the new revision", count.updated);
    let remark = Remark::held("Paused", message);
    if count.updated < wanted {
        begun(status);
    }
    let mut progress = Progress::new(remark);
    progress.action = mover.freeze().map(|(_, action)| action);
    progress
}

/// Its own controller stands still because somebody told it to, and it is not for a release to know better.
fn stopped(
    world: &World,
    status: &mut Status,
    mover: &BatchMover<'_>,
    count: Count,
    wanted: u32,
) -> Progress {
    let message = format!(
        "{} {} was paused in mid-release (`paused: true` in its updateStrategy), and stands still until that \
         is taken back; {} of {wanted} Pods run the new revision",
        world.release.kind, world.release.workload_name, count.updated
    );
    if count.updated < wanted {
        begun(status);
    }
    let mut progress = Progress::new(Remark::held("WorkloadPaused", message));
    progress.action = mover.freeze().map(|(_, action)| action);
    progress
}

fn waiting(batch: &str, why: &str, held: Option<Remark>, pod: Option<String>) -> Remark {
    let pod = pod.map(|pod| format!("; {pod}")).unwrap_or_default();
    match held {
        // What waits for Pods waits for this one; what somebody else holds does not.
        Some(held) => {
            let unsaid =
                held.course == Course::On && !held.message.contains(pod.trim_start_matches("; "));
            let pod = if unsaid { pod.as_str() } else { "" };
            Remark { message: format!("{batch}: {why}; {}{pod}", held.message), ..held }
        }
        None => Remark::on("WaitingForPods", format!("{batch}: {why}{pod}")),
    }
}

/// The batch is as wanted: the next one, if it is allowed.
fn ready(world: &World, status: &mut Status, batch: &str, now: Timestamp) -> Progress {
    let release = &world.release;
    let allowed = release.batch_partition.unwrap_or(0).min(last_batch(release));
    let was = status.batch_state == Some(BatchState::Ready);
    if was && allowed > status.current_batch {
        let next = status.current_batch + 1;
        restart(status, next);
        let message = format!("batch {} of {} begins", next + 1, release.batches.len());
        return Progress { again: true, ..Progress::new(Remark::on("NextBatch", message)) };
    }
    status.batch_state = Some(BatchState::Ready);
    status.batch_ready_time.get_or_insert(now);
    let again = allowed > status.current_batch;
    let remark = if again {
        Remark::on("BatchReady", format!("{batch} is ready"))
    } else {
        Remark::rest("BatchReady", format!("{batch} is ready, and none after it is allowed yet"))
    };
    Progress { again, ..Progress::new(remark) }
}
