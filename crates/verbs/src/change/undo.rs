//! `undo`: restores the template of a revision that finished.

use engine::history::{NoUndo, ReleaseHistory};
use engine::rejection::Rejection;
use objects::Front;
use resources::version::{PodVersion, pod_version};
use serde::Serialize;
use view::state::RolloutState;

use super::rollback::{choices, in_batches, moves, no_stable, no_workload, suggest_abort};
use super::{rejection, retry_conflicts};
use crate::error::Missing;
use crate::facts::StatefulsetRolloutFacts;
use crate::facts::any::unsupported;
use crate::facts::revision::{Revision, describe};
use crate::facts::rollout::RolloutFacts;
use crate::facts::workload::WorkloadFacts;
use crate::find::{FoundRollout, find};
use crate::name::RolloutName;
use crate::operator::operator_silence;
use crate::patch::{self, PatchRequest};
use crate::{RefusalReason, Session, VerbError};

/// The arguments of [`undo`].
#[derive(Clone, Copy, Debug, Default)]
pub struct UndoOptions {
    /// The revision to go to; by default [`ReleaseHistory::undo`] chooses.
    pub to_revision: Option<i64>,
    /// Write nothing.
    pub dry_run: bool,
}

/// The result of [`undo`].
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct UndoResult {
    pub kind: &'static str,
    pub namespace: String,
    pub name: String,
    pub action: &'static str,
    pub dry_run: bool,
    pub from_version: String,
    pub to_revision: i64,
    pub to_version: String,
    pub to_image: String,
    /// How the Pods get there: `at 100%`, `at once`, `through the steps`.
    pub how: &'static str,
    /// The number of Pods to replace.
    pub moves: usize,
    /// The generation of the patched object.
    pub generation: i64,
    /// The result as a sentence.
    pub message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

/// The target of a rollback, and its patches.
pub(super) struct UndoPlan<'a> {
    pub workload: &'a WorkloadFacts,
    pub to: &'a Revision,
    from: PodVersion,
    rejects: bool,
    pub how: &'static str,
    pub writes: Vec<PatchRequest>,
    pub warning: Option<String>,
}

/// Rolls a rollout back.
pub async fn undo(
    session: &Session,
    name: &RolloutName,
    options: UndoOptions,
) -> Result<UndoResult, VerbError> {
    retry_conflicts(|| attempt(session, name, options)).await
}

async fn attempt(
    session: &Session,
    name: &RolloutName,
    options: UndoOptions,
) -> Result<UndoResult, VerbError> {
    let found = find(session, name).await?;
    match found.front {
        Front::StatefulsetRollout => {
            let facts = StatefulsetRolloutFacts::fetch(session, found.raw.clone()).await?;
            send(
                session,
                &found,
                options,
                of_statefulset_rollout(&found, &facts, options.to_revision)?,
            )
            .await
        }
        Front::Rollout => {
            let facts = RolloutFacts::fetch(session, found.raw.clone()).await?;
            send(session, &found, options, of_rollout(&found, &facts, options.to_revision)?).await
        }
        Front::BatchRelease | Front::TrafficRouting => unsupported(&found),
    }
}

/// The revision to go to: the `wanted` one, or else the one that the history allows.
fn target<'a>(
    found: &FoundRollout,
    workload: &'a WorkloadFacts,
    history: &ReleaseHistory,
    current: Option<&Revision>,
    wanted: Option<i64>,
) -> Result<&'a Revision, VerbError> {
    let choices = choices(found, workload);
    if let Some(number) = wanted {
        let missing = || Missing::Revision { rollout: found.title(), number, choices }.into();
        return workload.revisions.iter().find(|one| one.number == number).ok_or_else(missing);
    }
    match history.undo(|name| current.is_some_and(|current| current.is_called(name))) {
        Ok(name) => workload.revision(name).map_or_else(|| no_stable(found, workload), Ok),
        Err(NoUndo::NoneFinished) => no_stable(found, workload),
        Err(NoUndo::RolledBack) => {
            let to = current.map(describe).unwrap_or_default();
            let message = match current.map(|current| moves(workload, current)) {
                Some((left @ 1.., all)) => format!(
                    "is already rolling back to {to}, with {left} of {all} Pods to go. To see \
                     what it waits for:\n  {}\n{choices}",
                    found.command("get")
                ),
                _ => format!(
                    "was already rolled back to {to}, so there is nothing to undo. {choices}"
                ),
            };
            found.refuse(RefusalReason::AlreadyRolledBack, &message)
        }
    }
}

/// While a revision is held, there is no release to undo, and only `retry` goes to that revision.
fn refuse_held(
    found: &FoundRollout,
    workload: &WorkloadFacts,
    held: Option<Rejection>,
    wanted: Option<i64>,
) -> Result<(), VerbError> {
    let number = |it: &Rejection| {
        crate::facts::workload::rejected_revision(it, workload).map(|it| it.number)
    };
    rejection::refuse(found, held.filter(|it| wanted.is_none() || wanted == number(it)))
}

pub(super) fn of_statefulset_rollout<'a>(
    found: &FoundRollout,
    facts: &'a StatefulsetRolloutFacts,
    wanted: Option<i64>,
) -> Result<UndoPlan<'a>, VerbError> {
    let Some(workload) = &facts.workload else { return no_workload(found) };
    refuse_held(found, workload, facts.held(), wanted)?;
    // The stable template at 0% leaves Pods on the rejected version: finish that rollback.
    let unfinished = facts.stable().filter(|stable| {
        facts.current() == Some(stable)
            && !facts.asks_all_for(stable)
            && moves(workload, stable).0 > 0
    });
    let wanted = wanted.or(unfinished.map(|stable| stable.number));
    let to = target(found, workload, &facts.history(), facts.current(), wanted)?;
    let spec = &facts.rollout.spec;
    let asked = spec.statefulset.template();
    if facts.asks_all_for(to) {
        return found.refuse(
            RefusalReason::WrongState,
            &format!(
                "asks for revision {} at 100% already, so there is nothing to undo",
                to.number
            ),
        );
    }
    let rejects = rejection::of_statefulset_rollout(facts).filter(|_| facts.stable() == Some(to));
    Ok(UndoPlan {
        workload,
        to,
        from: pod_version(asked.unwrap_or_default()),
        rejects: rejects.is_some(),
        how: "at 100%",
        writes: vec![patch::restore(found, workload, to, false, rejects.as_ref())],
        warning: spec
            .pause_requested()
            .then(|| {
                format!(
                    "it is paused and replaces no Pod until you resume it:\n  {}",
                    found.command("resume")
                )
            })
            .or_else(|| rejection::sync_advice(found, workload, rejects.is_some())),
    })
}

pub(super) fn of_rollout<'a>(
    found: &FoundRollout,
    facts: &'a RolloutFacts,
    wanted: Option<i64>,
) -> Result<UndoPlan<'a>, VerbError> {
    let Some(workload) = &facts.workload else { return no_workload(found) };
    refuse_held(found, workload, facts.held(), wanted)?;
    let current = workload.revision_of(workload.template());
    let to = target(found, workload, &facts.history(), current, wanted)?;
    let from = pod_version(workload.template());
    if facts.awaits_target() {
        // The status first: without it the template would begin a release through the steps.
        let mut writes = vec![patch::stable_revision(found, to.short_hash(workload.kind))];
        writes.extend(
            (current != Some(to)).then(|| patch::template(workload, &to.template, false, None)),
        );
        return Ok(UndoPlan {
            workload,
            to,
            from,
            rejects: false,
            how: "at once",
            writes,
            warning: None,
        });
    }
    if current == Some(to) {
        return found.refuse(
            RefusalReason::WrongState,
            &format!(
                "has nothing to undo: {} asks for revision {} already",
                workload.title(),
                to.number
            ),
        );
    }
    let state = RolloutState::of(&facts.rollout, Some(&workload.raw));
    let in_batches = in_batches(found, workload);
    let back = facts.before_release() == Some(to) || facts.stable() == Some(to);
    let at_once = state.is_in_progress() && back && !in_batches;
    let rejects = rejection::of_rollout(facts).filter(|_| state.is_in_progress() && back);

    let (how, warning) = match &state {
        RolloutState::Disabled => (
            "at once",
            Some(
                "the Rollout is disabled: the workload's own controller moves the Pods".to_owned(),
            ),
        ),
        _ if at_once => ("at once", None),
        RolloutState::Paused(_) => (
            "through the steps",
            Some(format!(
                "it is paused and replaces no Pod until you resume it:\n  {}",
                found.command("resume")
            )),
        ),
        _ if in_batches && state.is_in_progress() => (
            "through the steps",
            Some(format!(
                "the annotation rollback-in-batch is set. To roll back at once:\n  {}",
                found.command("abort")
            )),
        ),
        _ => ("through the steps", None),
    };
    Ok(UndoPlan {
        workload,
        to,
        from,
        rejects: rejects.is_some(),
        how,
        writes: vec![patch::template(workload, &to.template, false, rejects.as_ref())],
        warning: warning.or_else(|| rejection::sync_advice(found, workload, rejects.is_some())),
    })
}

async fn send(
    session: &Session,
    found: &FoundRollout,
    options: UndoOptions,
    back: UndoPlan<'_>,
) -> Result<UndoResult, VerbError> {
    let mut generation = found.raw["metadata"]["generation"].as_i64().unwrap_or(0);
    for write in back.writes.iter().filter(|_| !options.dry_run) {
        let written = write.send(session).await.map_err(|error| suggest_abort(found, error))?;
        generation = written["metadata"]["generation"].as_i64().unwrap_or(0);
    }
    let verb = if options.dry_run { "would roll back" } else { "rolls back" };
    let (title, from, to, how) = (found.title(), &back.from.image, back.to, back.how);
    let hold = if back.rejects { format!(". {}", rejection::REJECTS) } else { String::new() };
    let (moving, all) = moves(back.workload, back.to);
    let silence = operator_silence(session, &found.namespace).await;
    Ok(UndoResult {
        message: format!(
            "{title} {verb} from {from} to {} (revision {}) {how}; {moving} of {all} Pods are replaced{hold}",
            to.image, to.number
        ),
        kind: found.front.kind(),
        namespace: found.namespace.clone(),
        name: found.name.clone(),
        action: "undo",
        dry_run: options.dry_run,
        from_version: back.from.version,
        to_revision: back.to.number,
        to_version: back.to.version.clone(),
        to_image: back.to.image.clone(),
        how: back.how,
        moves: moving,
        generation,
        warning: silence.map(|it| it.text(session.now())).or(back.warning),
    })
}
