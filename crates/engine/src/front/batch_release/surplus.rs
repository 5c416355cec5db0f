//! Pods that no batch asked for: too many on the update revision, or some on a superseded one.
//!
//! They are always reported, and go back to the stable revision where the kind can create old Pods. The
//! batch does not wait for that, or a broken stable revision could hold up its own fix. A Deployment's Pods
//! go back as part of sizing its ReplicaSets.

use jiff::Timestamp;

use super::decision::{Action, Label, Mark, SURPLUS_REVISION};
use super::limits::{approved, revert_to, target};
use super::min_ready::with_surge;
use super::mover::BatchMover;
use super::progress::Progress;
use super::scaling::ceiling;
use super::status::Status;
use super::world::{TargetWorkload, World};
use crate::action::PodAction;
use crate::explain::{Hold, pods};
use crate::mover::{self, Move, MoveContext};
use crate::reason::Reason;

/// Pods beyond the current batch.
#[derive(Clone, Debug)]
pub(super) struct Surplus {
    /// The current batch, from 1.
    batch: u32,
    target: u32,
    /// Whether the target is lower than the plan's, because the Pods do not come up.
    held_back: bool,
    /// Pods on the update revision beyond the target.
    updated: u32,
    superseded: u32,
    outlook: Outlook,
}

/// What will happen to them.
#[derive(Clone, Debug)]
enum Outlook {
    Reverting,
    Blocked(Hold),
    Paused,
    /// An earlier approval covers them.
    Approved,
    /// The workload's controller only creates Pods from the newest template.
    NoOldPods,
    NoStableRevision,
    /// The Deployment controller would remove any stable Pod that is added.
    WindowTooNarrow,
    /// They belong to the paused Deployment itself, or to a canary Deployment that is going.
    BesideCanary,
}

/// Reports the surplus, and adds the next write against it if the batch has none of its own.
pub(super) fn revert(
    world: &World,
    status: &Status,
    body: &TargetWorkload,
    mut progress: Progress,
    now: Timestamp,
) -> Progress {
    let ceiling = ceiling(world, status, body, now).unwrap_or(u32::MAX);
    let planned = target(&world.release, status, body, status.current_batch);
    let (target, held_back) = (planned.min(ceiling), ceiling < planned);
    let approved = approved(&world.release, status, body).min(ceiling);
    let stable = revert_to(status, body);
    let (mut updated, mut superseded) = (status.updated, 0);
    for pod in world.pods.iter().filter(|pod| pod.deletion.is_none()) {
        if pod.revision == SURPLUS_REVISION {
            updated += 1;
        } else if stable.is_some_and(|it| pod.revision != it) && !body.is_at(&pod.revision) {
            superseded += 1;
        }
    }
    let paused = world.release.paused || body.stopped;
    let mover = BatchMover::new(world, status, body, target, now);
    let stand_ins = mover.account().map_or(0, |(_, account)| account.stand_ins);
    let (mut outlook, action) = match (stable, mover) {
        (Some(stable), BatchMover::Pods(inputs, account, _)) => {
            let context = MoveContext { inputs: &inputs, account: &account, now };
            by_eviction(world, &context, stable, approved, paused)
        }
        (Some(_), BatchMover::Sizes(deployment, _)) if deployment.stable.is_some() => {
            (if paused { Outlook::Paused } else { Outlook::Reverting }, None)
        }
        (Some(_), BatchMover::Window(window, _)) if window.sizes.stable.is_some() => {
            let outlook = match (paused, superseded > 0 && window.is_too_narrow_to_revert()) {
                (true, _) => Outlook::Paused,
                (false, true) => Outlook::WindowTooNarrow,
                (false, false) => Outlook::Reverting,
            };
            (outlook, None)
        }
        (Some(_), BatchMover::Surge(surge, _)) => match (superseded, surge.stable) {
            (1.., _) => (Outlook::Approved, None),
            (0, Some(_)) => (Outlook::Reverting, None),
            (0, None) => (Outlook::NoOldPods, None),
        },
        (Some(_), BatchMover::Canary(sizes, _)) => (
            if sizes.shrink().is_some() { Outlook::Reverting } else { Outlook::BesideCanary },
            None,
        ),
        _ => (Outlook::NoStableRevision, None),
    };
    let (target, approved) = (with_surge(body, target) + stand_ins, with_surge(body, approved));
    progress.again |= action.is_some() && controller_may_overwrite(world, now);
    if progress.action.is_none() && !progress.again {
        progress.action = action;
    }
    if updated <= approved && superseded == 0 {
        outlook = Outlook::Approved;
    }
    let (batch, updated) = (status.current_batch + 1, updated.saturating_sub(target));
    let surplus = Surplus { batch, target, held_back, updated, superseded, outlook };
    progress.surplus = (updated > 0 || superseded > 0).then_some(surplus);
    progress
}

/// Whether to wait between relabelling a Pod, restoring the revision and evicting that Pod.
///
/// The StatefulSet controller answers the new label with a status write, and retries it on a conflict with
/// the `currentRevision` that it read before ours. Evicted then, the Pod would come back updated.
fn controller_may_overwrite(world: &World, now: Timestamp) -> bool {
    let recent = |at| now.duration_since(at) < crate::world::Settings::RECHECK;
    world.outcome.acted_at.is_some_and(recent)
        && world.pods.iter().any(|pod| pod.revision == SURPLUS_REVISION && pod.deletion.is_none())
}

fn by_eviction(
    world: &World,
    context: &MoveContext<'_>,
    stable: &str,
    approved: u32,
    paused: bool,
) -> (Outlook, Option<Action>) {
    if !mover::revert::is_possible(context.inputs) {
        return (Outlook::NoOldPods, None);
    }
    let next = if paused { Move::Rest } else { mover::revert::next(context, approved) };
    let (outlook, action) = match next {
        _ if paused => (Outlook::Paused, None),
        Move::Act(action) => (Outlook::Reverting, Some(action)),
        Move::Wait(hold) if hold.reason().blocks() => (Outlook::Blocked(hold), None),
        Move::Wait(_) | Move::Rest => (Outlook::Reverting, None),
    };
    if context.inputs.facts.workload.current_revision == stable {
        return (outlook, action.map(Action::Move));
    }
    // At some point every Pod was updated, perhaps because there was one or none, and the workload's
    // controller called the update finished. An evicted Pod would come back updated.
    let suffix = format!("-{stable}");
    let revision = world.revisions.iter().find(|name| *name == stable || name.ends_with(&suffix));
    let Some(revision) = revision.cloned() else { return (Outlook::NoStableRevision, None) };
    let action = match action {
        _ if context.account.old() > 0 => {
            Some(Action::Move(PodAction::RestoreRevision { revision }))
        }
        Some(PodAction::Evict { pods }) => {
            let first = pods.into_iter().take(1);
            let label =
                first.map(|pod| Label { name: pod.name, uid: pod.uid, mark: Mark::Surplus });
            Some(Action::Label { pods: label.collect() })
        }
        other => other.map(Action::Move),
    };
    (outlook, action)
}

impl Surplus {
    /// The reason of the condition `Surplus`.
    pub(super) fn reason(&self) -> Reason {
        if self.updated > 0 { Reason::MoreThanTheBatch } else { Reason::SupersededPods }
    }

    /// Whether Pods are still to go back, so that a ready batch has to be reconciled again.
    pub(super) fn is_pending(&self) -> bool {
        matches!(self.outlook, Outlook::Reverting | Outlook::Blocked(_))
    }
}

impl std::fmt::Display for Surplus {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { batch, target, held_back, updated, superseded, .. } = *self;
        if updated > 0 && held_back {
            let pods = pods(updated);
            write!(
                f,
                "{pods} more than the {target} that the new revision keeps while its Pods do not come up; "
            )?;
        } else if updated > 0 {
            let pods = pods(updated);
            write!(f, "{pods} more than the {target} of batch {batch} on the new revision; ")?;
        }
        if superseded > 0 {
            write!(f, "{} on a superseded revision; ", pods(superseded))?;
        }
        f.write_str(match &self.outlook {
            Outlook::Blocked(hold) => return write!(f, "cannot revert yet: {hold}"),
            Outlook::Reverting => "reverting to the stable revision",
            Outlook::Paused => "nothing is reverted until the release is resumed",
            Outlook::Approved => "not reverted: approved earlier, or updated before this release",
            Outlook::WindowTooNarrow => {
                "not reverted: this batch is too small to swap Pods under the MinReadySeconds strategy; go on \
                 or roll back"
            }
            Outlook::BesideCanary => {
                "not reverted: the canary style leaves the Deployment's own Pods alone; go on or roll back"
            }
            Outlook::NoOldPods => {
                "not reverted: this workload only creates Pods from its newest template; go on or roll back"
            }
            Outlook::NoStableRevision => {
                "not reverted: the stable revision is unknown or has left the revision history; go on or \
                 roll back"
            }
        })
    }
}
