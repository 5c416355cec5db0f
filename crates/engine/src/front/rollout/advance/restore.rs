//! Takes up a release after the Rollout has lost its status, as in a restore from a backup.
//!
//! The [`Checkpoint`] says where the release stood. Without one the workload may still name its stable
//! revision. If it doesn't either, no Pod moves until a user names the target.

use super::{change, check, progress, release};
use crate::checkpoint::{Checkpoint, UnfinishedRelease};
use crate::event::EventReason;
use crate::front::rollout::cause::{NoStable, Progress};
use crate::front::rollout::{
    Canary, ConditionKind, Flow, Phase, Reconcile, Stage, WorkloadSummary,
};
use crate::reason::Reason;
use crate::remedy::Remedy;

/// Restores the status of a Rollout that sees its workload for the first time; `None` if it goes on as a new
/// one would.
pub(super) fn resume(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    if cx.status.canary.is_some() || !cx.status.history.is_empty() {
        return None;
    }
    let evidence = &cx.world.evidence;
    let fits = |it: &&Checkpoint| it.fits(|it| workload.is_at(it), |it| evidence.has_pods(it));
    let checkpoint = evidence.checkpoint.as_ref().filter(fits).cloned().unwrap_or_default();
    cx.status.history = checkpoint.history;
    if !workload.marked {
        return None;
    }
    if let Some(unfinished) = checkpoint.release.filter(|it| !it.stable.is_empty()) {
        let text = format!("the release goes on at step {} after a restore", unfinished.step);
        cx.notify(EventReason::Restored, false, text);
        go_on(cx, workload, unfinished);
        cx.status.check = check::recall(cx);
    } else if cx.status.history.stable().is_none() {
        if !evidence.ambiguous {
            return None;
        }
        let unfinished = UnfinishedRelease {
            revision: workload.update_revision.clone(),
            stable: String::new(),
            step: 1,
            initial_replicas: workload.replicas,
        };
        go_on(cx, workload, unfinished);
        record_doubt(cx, NoStable::Unknown, Some(Remedy::NameTarget));
    }
    // The workload was read without knowing the stable revision.
    cx.wake_at(Some(cx.now));
    Some(Flow::Rest)
}

fn go_on(cx: &mut Reconcile<'_>, workload: &WorkloadSummary, unfinished: UnfinishedRelease) {
    let UnfinishedRelease { revision, stable, step, initial_replicas } = unfinished;
    let forwards = WorkloadSummary { in_rollback: false, ..workload.clone() };
    cx.status.inherited_replicas = Some(initial_replicas);
    cx.status.canary = Some(Canary {
        observed_rollout_id: forwards.id(&revision),
        stable_revision: stable,
        canary_revision: revision,
        current_step: step,
        next_step: cx.after(step),
        last_update: Some(cx.now),
        ..progress::first_step(cx, workload)
    });
    cx.status.phase = Some(Phase::Progressing);
    cx.set_progress(Progress::Rolling);
}

fn record_doubt(cx: &mut Reconcile<'_>, cause: NoStable, remedy: Option<Remedy>) {
    let why = cx.explain(cause).remedy(remedy);
    let kind = ConditionKind::StableRevisionKnown;
    cx.status.set_condition(kind, false, why.reason(), why.to_string(), cx.now);
}

/// Why no Pod may move, while nobody has named the target.
pub(crate) fn unknown(cx: &Reconcile<'_>) -> Option<(Reason, String)> {
    let condition = cx.status.condition(ConditionKind::StableRevisionKnown)?;
    (condition.reason == Reason::StableRevisionUnknown)
        .then(|| (condition.reason, condition.message.clone()))
}

/// Keeps every Pod where it is until the template is the revision that `sluice undo --to-revision` has written
/// into the status; `None` if the stable revision is not in doubt.
pub(super) fn await_target(cx: &mut Reconcile<'_>, workload: &WorkloadSummary) -> Option<Flow> {
    unknown(cx)?;
    if workload.is_at(&cx.status.canary.as_ref()?.stable_revision) {
        return Some(change::rolled_back(cx, workload));
    }
    Some(release::hold(cx, workload))
}

/// A new template is a target too. Its release has no way back, since no revision is known to be good.
pub(super) fn accept_template(cx: &mut Reconcile<'_>) {
    if unknown(cx).is_some() {
        record_doubt(cx, NoStable::NoWayBack, None);
    }
}

/// Removes the condition `StableRevisionKnown` when its release ends.
pub(super) fn forget_doubt(cx: &mut Reconcile<'_>) {
    if cx.status.phase != Some(Phase::Progressing) || cx.stage() == Stage::Cancelling {
        cx.status.remove_condition(ConditionKind::StableRevisionKnown);
    }
}

/// The checkpoint to write, if the stored one is behind the status.
pub(super) fn checkpoint(cx: &Reconcile<'_>) -> Option<Checkpoint> {
    let workload = cx.workload().filter(|it| it.is_observed() && !cx.world.rollout.deleted)?;
    let canary = cx.status.canary.as_ref()?;
    let initial_replicas = cx.release().and_then(|it| it.baseline).map(|it| it.replicas);
    let release = (cx.status.phase == Some(Phase::Progressing)).then(|| UnfinishedRelease {
        revision: canary.canary_revision.clone(),
        stable: canary.stable_revision.clone(),
        // A rollback at once needs no approval.
        step: if cx.stage() == Stage::Cancelling { cx.step_count() } else { canary.current_step },
        initial_replicas: initial_replicas
            .or(cx.status.inherited_replicas)
            .unwrap_or(workload.replicas),
    });
    let stored = cx.world.evidence.checkpoint.as_ref();
    let follows_rejection = release.is_some() && check::follows_rejection(cx);
    let checkpoint = Checkpoint::of(&cx.status.history, cx.status.check.as_ref(), stored);
    Checkpoint { release, follows_rejection, ..checkpoint }.unless(stored)
}
