//! Verbs as buttons: which apply to a rollout now, and taking one only if it is still what was shown.
//!
//! The token is compared with the very objects that the verb decides on, and its write carries their
//! resourceVersion. So nothing that was changed in between gets approved or rolled back unseen.

use engine::front::statefulset_rollout::Phase;
use engine::quantity::Percent;
use engine::reason::Reason;
use engine::remedy::Remedy;
use objects::Front;
use resources::progress::{RolloutProgress, StatefulsetRolloutProgress};
use view::state::{RolloutState, kept_after_rollback};
use view::warning::Warning;
use view::{Activity, RolloutAction, Summary, rejected};

use super::rollback::moves;
use super::{
    Edit, abort, approve, checks, pause, percent, resume, retry, retry_conflicts, traffic, undo,
};
use crate::facts::any::AnyFacts;
use crate::facts::revision::describe;
use crate::name::RolloutName;
use crate::patch::PatchRequest;
use crate::permission::Permission;
use crate::shown::ShownRollout;
use crate::{RefusalReason, Session, VerbError};

/// An action that applies now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    pub action: RolloutAction,
    /// For [`Press::seen`].
    pub seen: String,
    pub effect: Effect,
    /// For its writes.
    pub needs: Vec<Permission>,
}

/// What an action does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Effect {
    /// A sentence without its subject, which is the rollout.
    pub message: String,
    /// The versions for a rollback, otherwise where it stands.
    pub before: String,
    pub after: String,
}

/// An offer that somebody takes.
#[derive(Clone, Copy, Debug)]
pub struct Press<'a> {
    pub action: RolloutAction,
    pub seen: &'a str,
    /// For the approval of a StatefulsetRollout.
    pub percent: Percent,
    /// Random, for the identity of a retry.
    pub seed: u64,
    /// Why checks are skipped.
    pub note: &'a str,
}

struct Proposal {
    writes: Vec<PatchRequest>,
    effect: Effect,
}

/// The actions that apply to a rollout now.
pub fn offers(seen: &ShownRollout) -> Vec<Offer> {
    use RolloutAction::{Approve, Pause, Resume, Retry, Rollback, SkipChecks};
    let offer = |action| {
        let press = Press { action, seen: "", percent: Percent::ALL, seed: 0, note: "" };
        let Proposal { writes, effect } = propose(seen, press, seen.silence.is_some()).ok()?;
        let mut needs: Vec<_> = writes.iter().map(PatchRequest::permission).collect();
        if let (Rollback, AnyFacts::Rollout(facts), Some(_)) = (action, &seen.facts, &seen.silence)
        {
            needs.extend(traffic::needs(&seen.found, &facts.rollout));
        }
        Some(Offer { action, seen: seen.token(action), effect, needs })
    };
    [Approve, Resume, Pause, Retry, SkipChecks, Rollback].into_iter().filter_map(offer).collect()
}

/// Takes an offer. The warning says why it may not take effect.
pub async fn take(
    session: &Session,
    name: &RolloutName,
    press: Press<'_>,
) -> Result<(Effect, Option<Warning>), VerbError> {
    let run = |is_down| retry_conflicts(move || attempt(session, name, press, is_down));
    match press.action {
        RolloutAction::Rollback => super::even_without_operator(false, run).await,
        _ => run(false).await,
    }
}

async fn attempt(
    session: &Session,
    name: &RolloutName,
    press: Press<'_>,
    webhook_down: bool,
) -> Result<(Effect, Option<Warning>), VerbError> {
    let mut seen = match press.action {
        RolloutAction::Rollback => ShownRollout::read(session, name).await?,
        _ => ShownRollout::read_without_pods(session, name).await?,
    };
    if let Some(denial) = seen.denial.take() {
        return Err(denial);
    }
    if seen.token(press.action) != press.seen {
        return seen.found.refuse(RefusalReason::Changed, "has changed since you saw it");
    }
    let operator_down = webhook_down || seen.silence.is_some();
    let Proposal { writes, mut effect } = propose(&seen, press, operator_down)?;
    if let (RolloutAction::Rollback, AnyFacts::Rollout(facts)) = (press.action, &seen.facts) {
        abort::prepare(session, &seen.found, facts, operator_down).await?;
    }
    for write in writes {
        write.send(session).await?;
    }
    if press.action == RolloutAction::Rollback {
        effect.message.push_str(&abort::finish(session, &seen.found, operator_down).await);
    }
    Ok((effect, seen.silence))
}

fn propose(
    seen: &ShownRollout,
    press: Press<'_>,
    operator_down: bool,
) -> Result<Proposal, VerbError> {
    let (found, summary) = (&seen.found, seen.summary());
    let has_percent = summary.front == Front::StatefulsetRollout;
    let refuse = |message| found.refuse(RefusalReason::WrongState, message);
    let before = summary.progress();
    let mut after = before.clone();
    let check = summary.check.as_ref().filter(|it| it.status.is_open());
    let edit = match (press.action, &summary) {
        (RolloutAction::Rollback, summary) => {
            return roll_back(seen, &summary.version, operator_down);
        }
        (RolloutAction::Approve, it)
            if has_percent && !matches!(it.state, RolloutState::CheckApproval(..)) =>
        {
            // Old Pods that are down may be why the new version is wanted.
            let has_arrived = it.current && it.phase == Phase::Done && !it.has_broken_pods;
            let waits = has_arrived && it.blocked.is_none() && it.is_partial;
            if !waits || i64::from(press.percent.get()) <= it.percent {
                return refuse("does not wait for that percentage");
            }
            after = format!("{}%", press.percent.get());
            percent::decide(found, press.percent, check)?
        }
        // The step that waits may still be that of the template before.
        (RolloutAction::Approve | RolloutAction::SkipChecks, summary) if !summary.current => {
            return refuse("has a change that the operator has not seen yet");
        }
        (RolloutAction::Approve, _) if summary.activity() == Activity::Stuck => {
            return refuse("is stuck, and an approval does not get past that");
        }
        (RolloutAction::Approve, _) => {
            after = "approved".to_owned();
            let edit = approve::decide(found, None, check)?;
            match summary.state {
                RolloutState::CheckApproval(..) => edit,
                _ => Edit { message: format!("goes on. {}", capitalised(&edit.message)), ..edit },
            }
        }
        (RolloutAction::Pause, summary) if !is_under_way(summary) => {
            return refuse("has nothing in progress to pause");
        }
        (RolloutAction::Pause, _) => {
            after = "paused".to_owned();
            reworded(pause::decide(found)?, "updates no further Pod until it is resumed")
        }
        (RolloutAction::Resume, _) => {
            reworded(resume::decide(found)?, "goes on from where it is paused")
        }
        (RolloutAction::SkipChecks, _)
            if !check
                .is_some_and(|it| it.holds_step() && it.status.awaited_approval().is_none()) =>
        {
            return refuse("does not wait for any check");
        }
        (RolloutAction::SkipChecks, _) => {
            after = "checks skipped".to_owned();
            checks::skip(found, press.note, None, None)?
        }
        (RolloutAction::Retry, summary) if check.is_some_and(|it| it.status.can_be_retried()) => {
            let Some(failed) = check.filter(|it| it.unseen.is_none() && summary.current) else {
                return refuse("has a change that the operator has not seen yet");
            };
            checks::retry(found, failed)
        }
        (RolloutAction::Retry, _) if !may_retry(&seen.facts) => return refuse("has not failed"),
        (RolloutAction::Retry, it) if has_percent && it.rejected.is_none() => {
            reworded(retry::decide(found, None, press.seed)?, "starts again with the same template")
        }
        (RolloutAction::Retry, _) => retry::decide(found, seen.workload(), press.seed)?,
    };
    let mut writes = edit.writes.into_iter();
    let Some(first) = writes.next() else { return refuse(&edit.message) };
    // A pause does no harm later, and a busy status must not keep it out.
    let guard = if press.action == RolloutAction::Pause { "uid" } else { "resourceVersion" };
    let effect = Effect { message: edit.message, before, after };
    Ok(Proposal {
        writes: std::iter::once(first.guarded_by(guard)).chain(writes).collect(),
        effect,
    })
}

fn roll_back(seen: &ShownRollout, from: &str, operator_down: bool) -> Result<Proposal, VerbError> {
    let found = &seen.found;
    let proposal = |writes, message, to: &str| {
        let effect = Effect { message, before: from.to_owned(), after: to.to_owned() };
        Ok(Proposal { writes, effect })
    };
    let (aborted, stable) = match &seen.facts {
        AnyFacts::StatefulsetRollout(it) => (abort::of_statefulset_rollout(found, it), it.stable()),
        AnyFacts::Rollout(it) => {
            (abort::of_rollout(found, it, operator_down), it.stable().or(it.before_release()))
        }
    };
    match aborted {
        Ok(Edit { writes, message }) if !writes.is_empty() => {
            return proposal(writes, message, stable.map_or("", |it| &it.version));
        }
        Ok(Edit { message, .. }) => return found.refuse(RefusalReason::WrongState, &message),
        // There is no release to abort.
        Err(VerbError::Refused { reason: RefusalReason::WrongState, .. }) => {}
        Err(error) => return Err(error),
    }
    let plan = match &seen.facts {
        AnyFacts::StatefulsetRollout(it) => undo::of_statefulset_rollout(found, it, None)?,
        AnyFacts::Rollout(it) => undo::of_rollout(found, it, None)?,
    };
    let ((moving, all), to, how) = (moves(plan.workload, plan.to), describe(plan.to), plan.how);
    let but = plan.warning.map(|it| format!(", but {it}")).unwrap_or_default();
    let message = format!("goes back to {to} {how}; {moving} of {all} Pods are replaced{but}");
    proposal(plan.writes, message, &plan.to.version)
}

fn is_under_way(it: &Summary) -> bool {
    match it.front {
        Front::StatefulsetRollout => {
            !it.current || it.phase == Phase::Pending || it.phase == Phase::InProgress
        }
        Front::Rollout | Front::BatchRelease | Front::TrafficRouting => it.state.is_in_progress(),
    }
}

/// The command restarts a StatefulsetRollout in any state. A button is only shown where that helps.
fn may_retry(facts: &AnyFacts) -> bool {
    let facts = match facts {
        AnyFacts::StatefulsetRollout(facts) => facts,
        AnyFacts::Rollout(it) => {
            return rejected::of(&it.raw).is_none_or(|it| it.held)
                || kept_after_rollback(&RolloutProgress::of(&it.rollout)).is_some();
        }
    };
    let status = StatefulsetRolloutProgress::of(&facts.rollout);
    let remedy = status.reason().and_then(Reason::remedy);
    let has_stopped = status.known_phase() == Some(Phase::Failed)
        || matches!(remedy, Some(Remedy::AcceptLeak | Remedy::Recreate | Remedy::RollBackOrRetry));
    has_stopped && status.observed_generation >= facts.rollout.metadata.generation
}

/// The commands' messages name the next command, where a page has a button.
fn reworded(edit: Edit, message: &str) -> Edit {
    if edit.writes.is_empty() { edit } else { Edit { message: message.to_owned(), ..edit } }
}

fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect()
}
