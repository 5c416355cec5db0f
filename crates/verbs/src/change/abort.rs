//! `abort`: back to the stable revision at once, also while paused or while the operator is down.

use std::time::Duration;

use cluster::act::autoscaler;
use engine::front::statefulset_rollout::Phase;
use engine::history::{NoUndo, ReleaseHistory};
use objects::Front;
use objects::workload::{lowered_min_ready, raised_sets};
use resources::rollout::names::ROLLBACK_IN_BATCH;
use serde_json::Value;
use view::Summary;
use view::plan::plan;
use view::state::RolloutState;
use view::workload::is_marked;

use super::rollback::{in_batches, moves, no_stable, no_workload};
use super::{Edit, checks, rejection, traffic};
use crate::diagnosis::delete_unready;
use crate::facts::StatefulsetRolloutFacts;
use crate::facts::any::unsupported;
use crate::facts::revision::{Revision, describe};
use crate::facts::rollout::{RolloutFacts, workload_title};
use crate::facts::workload::WorkloadFacts;
use crate::find::FoundRollout;
use crate::read::decoded;
use crate::{RefusalReason, Session, VerbError, group, patch};

const ALREADY: &str = "is already rolling back to the stable revision";

/// The edit, and whether routes were restored in the place of one.
pub(super) async fn decide(
    session: &Session,
    found: &FoundRollout,
    operator_down: bool,
) -> Result<(Edit, bool), VerbError> {
    let raw = found.raw.clone();
    let (mut edit, only_routes) = match found.front {
        Front::StatefulsetRollout => {
            let facts = StatefulsetRolloutFacts::fetch(session, raw).await?;
            (of_statefulset_rollout(found, &facts)?, false)
        }
        Front::Rollout => {
            let facts = RolloutFacts::fetch(session, raw).await?;
            let only_routes = facts.workload.is_none() && traffic::is_routed(found, &facts.rollout);
            let edit = match only_routes {
                true => without_workload(found, &facts, operator_down)?,
                false => of_rollout(found, &facts, operator_down)?,
            };
            prepare(session, found, &facts, operator_down).await?;
            (edit, only_routes)
        }
        Front::BatchRelease | Front::TrafficRouting => return unsupported(found),
    };
    // No abort fails over a status that cannot be read.
    if let Ok(Some(check)) = checks::current(found) {
        edit.message += &checks::running_job(found, &check);
    }
    Ok((edit, only_routes))
}

/// A pin that outlasts its workload would keep all requests from one that is created again.
fn without_workload(
    found: &FoundRollout,
    facts: &RolloutFacts,
    operator_down: bool,
) -> Result<Edit, VerbError> {
    let missing = format!("cannot roll back: {} does not exist", workload_title(&facts.rollout));
    if operator_down {
        return Ok(Edit::none(format!(
            "{missing}. The operator does not answer, so the Services and routes are restored; Pods \
             that are left get requests whatever their version"
        )));
    }
    let message = format!(
        "{missing}. The operator restores the Services and routes once no Pod is behind them, or when \
         you set spec.disabled. If it has just stopped, abort again when its Lease has expired"
    );
    found.refuse(RefusalReason::NoWorkload, &message)
}

/// What comes before the write of an abort.
pub(super) async fn prepare(
    session: &Session,
    found: &FoundRollout,
    facts: &RolloutFacts,
    operator_down: bool,
) -> Result<(), VerbError> {
    if !operator_down {
        return Ok(());
    }
    super::shared_routing::leave(session, found, &facts.rollout).await?;
    traffic::withdraw(session, found, facts).await?;
    if let Some(workload) = &facts.workload {
        // An abort must not fail because its user may not patch ReplicaSets.
        let lowering = lower_superseded(session, workload);
        let _ = tokio::time::timeout(Duration::from_secs(5), lowering).await;
    }
    Ok(())
}

/// What comes after that write. Returns what to add to the message.
pub(super) async fn finish(session: &Session, found: &FoundRollout, operator_down: bool) -> String {
    if !operator_down || found.front != Front::Rollout {
        return String::new();
    }
    let message = super::canary::remove(session, found).await;
    let message = message + &traffic::clean_up(session, found).await;
    message + &free_autoscalers(session, found).await
}

/// Not before the write: until then, the webhook of a replica on standby keeps them held.
async fn free_autoscalers(session: &Session, found: &FoundRollout) -> String {
    let rollout = decoded(&found.raw, "rollout").ok().filter(|_| !session.is_dry_run);
    let Some(rollout) = rollout else { return String::new() };
    match autoscaler::give_back(session.client(), &rollout).await {
        Err(error) if !error.is_gone() => {
            format!(". Any autoscaler stays held until the operator is back: {error}")
        }
        _ => String::new(),
    }
}

/// Does what the operator does before it hands a Deployment back under a raised `minReadySeconds`, so that
/// broken Pods are removed before ready ones.
async fn lower_superseded(session: &Session, workload: &WorkloadFacts) -> Result<(), VerbError> {
    for set in raised_sets(&workload.raw, &Vec::from_iter(&workload.sets)) {
        let (path, title) = (set.path(), format!("replicaset {}", set.meta.key()));
        let mut live = session.merge(&path, &lowered_min_ready(&workload.raw), &title).await?;
        while live["status"]["observedGeneration"] != live["metadata"]["generation"] {
            tokio::time::sleep(Duration::from_millis(100)).await;
            live = session.get(&path, &title).await?;
        }
    }
    Ok(())
}

pub(super) fn of_statefulset_rollout(
    found: &FoundRollout,
    facts: &StatefulsetRolloutFacts,
) -> Result<Edit, VerbError> {
    let Some(workload) = &facts.workload else { return no_workload(found) };
    let Some(to) = facts.stable() else { return no_stable(found, workload) };
    // A rollback that is paused still has to be told to go on.
    let stands_still = facts.rollout.is_paused() && moves(workload, to).0 > 0;
    if let Some(held) = facts.held().filter(|_| !stands_still) {
        return Ok(Edit::none(rejection::holding(found, &held)));
    }
    if facts.current() == Some(to) {
        // A release may have ended without its stranded Pods.
        let stranded = found
            .stranded()
            .filter(|_| Summary::of_statefulset_rollout(&facts.rollout).phase == Phase::Done);
        let is_left = |pod| stranded.as_ref().is_some_and(|it| it.includes(pod, workload.read_at));
        if workload.pods.iter().all(|pod| pod.revision == to.hash || is_left(pod)) {
            return no_release(
                found,
                &facts.history(),
                Some(to),
                "every Pod runs the stable revision",
            );
        }
        if facts.asks_all_for(to) && !facts.rollout.is_paused() {
            return Ok(Edit::none(ALREADY));
        }
    }
    let rejects = rejection::of_statefulset_rollout(facts);
    let (paused, mut message) =
        (facts.rollout.spec.pause_requested(), going_back(found, workload, to, rejects.is_some()));
    if paused {
        message.push_str(&format!(
            ". It stays paused for the next version, until:\n  {}",
            found.command("resume")
        ));
    }
    Ok(Edit::by(patch::restore(found, workload, to, paused, rejects.as_ref()), message))
}

pub(super) fn of_rollout(
    found: &FoundRollout,
    facts: &RolloutFacts,
    operator_down: bool,
) -> Result<Edit, VerbError> {
    let Some(workload) = &facts.workload else { return no_workload(found) };
    let state = RolloutState::of(&facts.rollout, Some(&workload.raw));
    // Without an operator the status is stale, and only the workload says whether it is held.
    let direct = operator_down && is_marked(&workload.raw);
    // Without the operator, a rollback that is under way would never finish.
    if let Some(held) = facts.held().filter(|_| !direct || state == RolloutState::Rejected) {
        return Ok(Edit::none(rejection::holding(found, &held)));
    }
    if !(direct || state.is_in_progress() || state == RolloutState::RollingBack) {
        let current = workload.revision_of(workload.template());
        return no_release(
            found,
            &facts.history(),
            current,
            &format!("it waits for {}", state.waits_for()),
        );
    }
    // Until the operator sees a held change, the status describes the release before it.
    let before = facts.before_release().filter(|_| state != RolloutState::Held);
    // A workload that has lost its revisions calls the template stable, and nothing would go back.
    let current = workload.revision_of(workload.template());
    let before = before.filter(|it| current != Some(it) || state == RolloutState::RollingBack);
    let Some(to) = facts.stable().or(before) else { return no_stable(found, workload) };
    let rejects = rejection::of_rollout(facts);
    let mut message = going_back(found, workload, to, rejects.is_some());
    if direct {
        let request = patch::abort(workload, &to.template, rejects.as_ref())?;
        message.push_str(&format!(
            ". The operator does not answer, so {} is handed back to its own controller{}",
            workload.title(),
            left_behind(found, workload, to, request.body())
        ));
        return Ok(Edit::by(request, message));
    }
    if current == Some(to) {
        // After a version that reached all Pods but never came up, the way back is a release with steps.
        let is_release = facts.before_release().is_some_and(|it| it != to);
        let last = plan(&facts.rollout).map_or(0, |plan| plan.steps.len());
        let last = i64::try_from(last).unwrap_or(i64::MAX);
        return Ok(match state {
            RolloutState::Updating(step)
            | RolloutState::Approval(step)
            | RolloutState::TimedPause(step, _)
                if is_release && step < last =>
            {
                Edit::by(patch::enter(found, last, true), message)
            }
            _ => Edit::none(ALREADY),
        });
    }
    let skip_steps = in_batches(found, workload);
    if skip_steps {
        message.push_str(&format!("; its annotation {ROLLBACK_IN_BATCH} does not apply"));
    }
    Ok(Edit::by(patch::template(workload, &to.template, skip_steps, rejects.as_ref()), message))
}

/// Advice on Pods that the workload's controller may not replace after `patch`.
fn left_behind(
    found: &FoundRollout,
    workload: &WorkloadFacts,
    to: &Revision,
    patch: &Value,
) -> String {
    let strategy = "/spec/updateStrategy/type";
    let strategy = patch.pointer(strategy).or(workload.raw.pointer(strategy));
    let on_delete = strategy.is_some_and(|it| it == "OnDelete");
    let mut aborted =
        workload.pods.iter().filter(|pod| pod.revision != to.hash && pod.deletion.is_none());
    let mut advice = String::new();
    if on_delete && aborted.any(|pod| pod.ready_since.is_some()) {
        advice.push_str(
            ". Under OnDelete, ready Pods keep the aborted version until the operator is \
             back or you delete them",
        );
    }
    if let Some(delete) = delete_unready(found, workload, to, on_delete) {
        advice.push_str(&format!(
            ". If that does not replace the unready Pods, delete them:\n  {delete}"
        ));
    }
    advice
}

fn going_back(
    found: &FoundRollout,
    workload: &WorkloadFacts,
    to: &Revision,
    rejects: bool,
) -> String {
    let (moving, all) = moves(workload, to);
    let turn = group::status(&found.raw).filter(|it| it.turn_of_another(&found.name).is_none());
    let then = turn.map_or(String::new(), |it| {
        format!(
            ". Later members of group {} with a pending change get the turn next, \
             so abort those that have the same version",
            it.name
        )
    });
    let sync = rejection::sync_advice(found, workload, true).filter(|_| rejects);
    let sync = sync.map(|it| format!("; {it}")).unwrap_or_default();
    format!(
        "goes back to {} at once; {moving} of {all} Pods are replaced{sync}{then}",
        describe(to)
    )
}

fn no_release(
    found: &FoundRollout,
    history: &ReleaseHistory,
    current: Option<&Revision>,
    why: &str,
) -> Result<Edit, VerbError> {
    let mut message = format!("has no release to abort: {why}");
    match (history.undo(|name| current.is_some_and(|it| it.is_called(name))), current) {
        (Ok(_), _) => {
            message.push_str(&format!(". To roll back the last one:\n  {}", found.command("undo")));
        }
        (Err(NoUndo::RolledBack), Some(current)) => {
            return Ok(Edit::none(format!("was already rolled back to {}", describe(current))));
        }
        (Err(_), _) => {}
    }
    found.refuse(RefusalReason::WrongState, &message)
}
