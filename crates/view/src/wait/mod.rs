//! Decides whether a rollout has reached a goal. A stale status never counts.

pub mod rollout;

use std::str::FromStr;

use engine::front::statefulset_rollout::{ConditionKind, Phase};
use engine::quantity::Percent;
use engine::reason::Reason;
use engine::world::PodState;
use resources::progress::StatefulsetRolloutProgress;
use resources::statefulset_rollout::StatefulsetRollout;

use crate::Summary;
use crate::blocked::Blocked;
use crate::check::CheckView;
use crate::state::RolloutState;

/// A state to wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Goal {
    /// The rollout has finished.
    Done,
    /// The rollout is paused or waits for an approval, or has finished and so never will.
    Paused,
    /// This part of its Pods runs the update revision and is available.
    Percent(Percent),
    /// The Pods of this step, from 1, are updated and ready.
    Step(u32),
}

impl FromStr for Goal {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.split_once('=') {
            None if text == "done" => Ok(Self::Done),
            None if text == "paused" => Ok(Self::Paused),
            Some(("percent", number)) => percent(number).map(Self::Percent),
            Some(("step", number)) => match number.parse() {
                Ok(step) if step > 0 => Ok(Self::Step(step)),
                _ => Err(format!("{number:?} is not a step number; the first is 1")),
            },
            _ => Err("done, paused, percent=N or step=N".to_owned()),
        }
    }
}

/// Parses `25` or `25%`.
pub fn percent(text: &str) -> Result<Percent, String> {
    let number = text.strip_suffix('%').unwrap_or(text);
    let number = number.parse().map_err(|_| format!("{number:?} is not a whole number"))?;
    Percent::new(number).map_err(|error| error.to_string())
}

/// How a wait stands, with a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WaitState {
    /// The goal is reached.
    Reached(String),
    /// The rollout has failed.
    Failed(String),
    /// Something else has to happen first.
    Blocked {
        message: String,
        /// Whether only a person can lift it.
        lasting: bool,
    },
    /// In progress, or not reconciled yet.
    Waiting(String),
}

impl WaitState {
    pub fn is_reached(&self) -> bool {
        matches!(self, Self::Reached(_))
    }

    /// What the checks say whatever the goal: a failed step reaches none, unless it is being waived or retried.
    fn of_checks(check: Option<&CheckView>) -> Option<Self> {
        let check = check?;
        if let Some(request) = check.unseen {
            return Some(Self::Waiting(request.unseen()));
        }
        let failure = || format!("{}: {}", Reason::CheckFailed.name(), check.status.summary());
        check.has_failed().then(|| Self::Failed(failure()))
    }
}

impl From<&Blocked> for WaitState {
    fn from(blocked: &Blocked) -> Self {
        let lasting = blocked.known_reason().is_some_and(Reason::needs_person);
        Self::Blocked { message: blocked.to_string(), lasting }
    }
}

/// Checks the goals. A status of an older generation or of another rolloutIdentity says nothing.
pub fn check_goals(rollout: &StatefulsetRollout, goals: &[Goal]) -> WaitState {
    let status = StatefulsetRolloutProgress::of(rollout);
    let all = Summary::of_statefulset_status(rollout, &status);
    if !all.current {
        return WaitState::Waiting(format!(
            "the operator has not seen generation {} yet (last seen: {})",
            all.generation, all.observed_generation
        ));
    }
    if let Some(held) = Blocked::by_hold(status.rejected.as_ref()) {
        return WaitState::Failed(held.to_string());
    }
    // The Pods that an automatic rollback updates are no progress towards the goal. A template that is still
    // being applied may be a fix, though.
    if let Some(rollback) =
        status.conditions.get(ConditionKind::RolledBack).filter(|_| !is_before(&status))
    {
        return WaitState::Failed(format!("RolledBack: {}", rollback.message));
    }
    if let Some(state) = WaitState::of_checks(all.check.as_ref()) {
        return state;
    }
    let where_it_is = format!("{}: {}", all.phase, all.counts());
    let crashing =
        all.blocked.as_ref().filter(|it| it.known_reason() == Some(Reason::PodsRestarting));
    if let Some(blocked) = crashing.filter(|_| all.phase == Phase::Done) {
        return WaitState::Blocked { message: blocked.to_string(), lasting: false };
    }
    if matches!(all.state, RolloutState::CheckApproval(..)) && goals.contains(&Goal::Paused) {
        return WaitState::Reached(format!("it waits for {}", all.state.waits_for()));
    }
    // Pods may crash until their peers are up, so the deadline decides.
    let may_recover = crashing.is_some() && all.phase != Phase::Paused;
    if !may_recover && goals.iter().any(|goal| reached(rollout, &status, *goal)) {
        return all.blocked.as_ref().map_or(WaitState::Reached(where_it_is), WaitState::from);
    }
    let reason = if status.message.is_empty() { where_it_is } else { status.message.clone() };
    match status.known_phase() {
        Some(Phase::Failed) => WaitState::Failed(format!("RolloutFailed: {reason}")),
        Some(Phase::Done) => WaitState::Blocked {
            message: format!(
                "the rollout is done at {}% and goes no further until its spec is changed",
                all.percent
            ),
            lasting: true,
        },
        // A pause that nobody asked for: only a person ends it.
        Some(Phase::Paused) if status.reason().is_some_and(Reason::needs_person) => {
            WaitState::Blocked { message: reason, lasting: true }
        }
        Some(Phase::Paused) => WaitState::Waiting("it is paused".to_owned()),
        _ if may_recover => WaitState::Waiting(reason),
        _ => all.blocked.as_ref().map_or(WaitState::Waiting(reason), WaitState::from),
    }
}

fn reached(rollout: &StatefulsetRollout, status: &StatefulsetRolloutProgress, goal: Goal) -> bool {
    match goal {
        Goal::Done => status.known_phase() == Some(Phase::Done),
        Goal::Paused => {
            matches!(status.known_phase(), Some(Phase::Paused | Phase::Done))
        }
        // It has none; that is told before.
        Goal::Step(_) => false,
        Goal::Percent(percent) => {
            let replicas = status.counts.map_or(0, |it| it.replicas);
            let good = status.pods_in(PodState::Updated).count();
            let done = status.known_phase() == Some(Phase::Done);
            replicas > 0
                && !is_before(status)
                && (good >= usize::try_from(percent.of(replicas)).unwrap_or(usize::MAX)
                    || (done && rollout.spec.percent() >= i64::from(percent.get())))
        }
    }
}

/// Whether the rows of Pods still speak of the revision before: the new template is not applied, or
/// the StatefulSet controller has not made a revision of it.
fn is_before(status: &StatefulsetRolloutProgress) -> bool {
    use Reason::{Applying, Creating, Settling, WaitingForController};
    status.conditions.get(ConditionKind::Progressing).is_none()
        || matches!(status.reason(), Some(Creating | Applying | Settling | WaitingForController))
}

#[cfg(test)]
mod tests {

    use serde_json::{Value, json};

    use super::*;

    fn rollout(status: &Value) -> StatefulsetRollout {
        serde_json::from_value(json!({
            "apiVersion": "bedrock.operator.slack.com/v1",
            "kind": "StatefulsetRollout",
            "metadata": {"name": "tester", "namespace": "default", "uid": "u", "generation": 3},
            "spec": {"percent": 50, "rolloutIdentity": "two", "statefulset": {}},
            "status": status,
        }))
        .unwrap()
    }

    fn status(phase: &str, more: &Value) -> Value {
        let mut status = json!({
            "phase": phase, "observedGeneration": 3, "rolloutIdentity": "two", "replicas": 4,
            "targetReplicas": 2, "updatedReplicas": 1, "reason": "because",
        });
        for (key, value) in more.as_object().unwrap() {
            status[key] = value.clone();
        }
        status
    }

    fn check(goals: &[&str], status: &Value, expect: &str) {
        let goals: Vec<Goal> = goals.iter().map(|goal| goal.parse().unwrap()).collect();
        let verdict = format!("{:?}", check_goals(&rollout(status), &goals));
        assert!(verdict.starts_with(expect), "{goals:?} {status}: {verdict}");
    }

    #[test]
    fn ignores_a_stale_status() {
        check(&["done"], &status("RolloutDone", &json!({})), "Reached");
        check(&["done"], &status("RolloutDone", &json!({"observedGeneration": 2})), "Waiting");
        check(&["done"], &status("RolloutDone", &json!({"rolloutIdentity": "one"})), "Waiting");
        check(&["done"], &status("RolloutFailed", &json!({"observedGeneration": 2})), "Waiting");
        check(&["paused"], &status("RolloutPaused", &json!({"observedGeneration": 2})), "Waiting");
        check(&["done"], &Value::Null, "Waiting");
    }

    #[test]
    fn keeps_waiting_in_a_phase_of_a_newer_operator() {
        check(&["done"], &status("RolloutAnalysing", &json!({})), "Waiting(\"because");
    }

    #[test]
    fn a_failed_rollout_fails_every_goal() {
        check(&["done"], &status("RolloutFailed", &json!({})), "Failed(\"RolloutFailed: because");
        check(&["paused"], &status("RolloutFailed", &json!({})), "Failed");
    }

    #[test]
    fn a_pause_is_waited_for_or_waited_out() {
        check(&["paused"], &status("RolloutPaused", &json!({})), "Reached");
        check(&["done", "paused"], &status("RolloutPaused", &json!({})), "Reached");
        check(&["done"], &status("RolloutPaused", &json!({})), "Waiting(\"it is paused");
        let leak = json!({"conditions": [
            {"type": "Progressing", "status": "False", "reason": "LeakFound"}]});
        check(&["done"], &status("RolloutPaused", &leak), "Blocked");
        check(&["paused"], &status("RolloutDone", &json!({})), "Reached");
    }

    #[test]
    fn a_percentage_is_reached_by_pods_that_are_updated_and_available() {
        let pods = |states: &[&str]| {
            let rows: Vec<Value> = states.iter().map(|state| json!({"state": state})).collect();
            let moving =
                json!([{"type": "Progressing", "status": "True", "reason": "WaitingForPods"}]);
            json!({"Pods": rows, "conditions": moving})
        };
        let going = |states: &[&str]| status("RolloutInProgress", &pods(states));
        check(&["percent=25"], &going(&["Updated", "Old"]), "Reached");
        check(&["percent=25"], &going(&["Starting", "Old"]), "Waiting");
        check(&["percent=50"], &going(&["Updated", "Old"]), "Waiting");
        let mut before = going(&["Updated", "Updated"]);
        before["conditions"][0]["reason"] = json!("WaitingForController");
        check(&["percent=25"], &before, "Waiting");
        check(&["percent=50"], &status("RolloutDone", &pods(&[])), "Reached");
        check(&["percent=75"], &status("RolloutDone", &json!({})), "Blocked");
    }

    #[test]
    fn a_block_has_its_reason_and_whether_it_lasts() {
        let blocked = |reason: &str| {
            let conditions = json!({"conditions": [
                {"type": "Blocked", "status": "True", "reason": reason, "message": "words"}]});
            status("RolloutInProgress", &conditions)
        };
        let lasting = "Blocked { message: \"BudgetNeverAllows: words\", lasting: true";
        check(&["done"], &blocked("BudgetNeverAllows"), lasting);
        let passing = "Blocked { message: \"BudgetExhausted: words\", lasting: false";
        check(&["done"], &blocked("BudgetExhausted"), passing);
    }

    #[test]
    fn a_blocked_rollout_reaches_no_goal() {
        let blocked = json!({"Pods": [{"state": "Updated"}], "conditions": [
            {"type": "Progressing", "status": "False", "reason": "BudgetNeverAllows"},
            {"type": "Blocked", "status": "True", "reason": "BudgetNeverAllows"}]});
        check(&["percent=25"], &status("RolloutInProgress", &blocked), "Blocked");
        check(&["paused"], &status("RolloutPaused", &blocked), "Blocked");
        check(&["done"], &status("RolloutDone", &blocked), "Blocked");
    }

    #[test]
    fn crashing_pods_take_back_a_reached_percentage_but_leave_a_running_rollout_to_its_deadline() {
        let crashing = json!({"conditions": [
            {"type": "Blocked", "status": "True", "reason": "PodsRestarting", "message": "words"}]});
        for goal in ["done", "paused", "percent=25"] {
            check(&[goal], &status("RolloutDone", &crashing), "Blocked");
            check(&[goal], &status("RolloutInProgress", &crashing), "Waiting");
        }
    }

    #[test]
    fn a_goal_is_done_paused_or_a_percentage() {
        fn check(text: &str, expect: Option<Goal>) {
            assert_eq!(text.parse::<Goal>().ok(), expect, "{text}");
        }
        check("done", Some(Goal::Done));
        check("paused", Some(Goal::Paused));
        check("percent=25", Some(Goal::Percent(Percent::new(25).unwrap())));
        check("percent=25%", Some(Goal::Percent(Percent::new(25).unwrap())));
        check("step=2", Some(Goal::Step(2)));
        check("step=0", None);
        check("percent=101", None);
        check("percent", None);
        check("ready", None);
    }
}
