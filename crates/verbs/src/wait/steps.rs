//! Checks the goals of a Rollout or a standalone BatchRelease.

use api::batches::Rollout;
use engine::reason::Reason;
use serde_json::Value;

use super::{Goal, LASTING, WaitState};
use crate::facts::steps::canary;
use crate::state::RolloutState;
use crate::view::batch::BatchSummary;
use crate::view::steps::StepsSummary;

/// Checks the goals. A status of an older generation, or of a workload whose template has changed since, says
/// nothing.
pub fn check_goals(
    rollout: &Rollout,
    workload: Option<&Value>,
    all: &StepsSummary,
    goals: &[Goal],
) -> WaitState {
    let where_it_is = format!("{}: {}; {}", all.phase, all.progress(), all.counts());
    let remedy = all.remedy.as_ref().map(|remedy| format!("; {remedy}")).unwrap_or_default();
    match &all.state {
        RolloutState::Blocked(reason, message) => {
            return WaitState::Blocked { message: format!("{reason}: {message}"), lasting: true };
        }
        RolloutState::NoWorkload => {
            return WaitState::Blocked {
                message: format!("{} does not exist{remedy}", all.workload),
                lasting: false,
            };
        }
        RolloutState::Disabled => {
            return WaitState::Blocked {
                message: "it is disabled and holds no change: set spec.disabled to false"
                    .to_owned(),
                lasting: true,
            };
        }
        _ => {}
    }
    if let Some(unseen) = all.unseen() {
        return WaitState::Waiting(format!("the operator has not seen {unseen} yet"));
    }
    if goals.iter().any(|goal| reached(rollout, workload, all, *goal)) {
        return WaitState::Reached(where_it_is);
    }
    match &all.state {
        RolloutState::Healthy if is_done(workload, all) => WaitState::Blocked {
            message: "nothing is being released, and every Pod is up to date".to_owned(),
            lasting: true,
        },
        RolloutState::Healthy => {
            WaitState::Waiting(format!("not every Pod is updated and ready: {}", all.counts()))
        }
        _ => match &all.blocked {
            Some(blocked) => WaitState::Blocked {
                lasting: LASTING.contains(&blocked.reason.as_str()),
                message: format!("{}: {}", blocked.reason, blocked.message),
            },
            None => WaitState::Waiting(format!("it waits for {}{remedy}", all.waits_for)),
        },
    }
}

fn reached(rollout: &Rollout, workload: Option<&Value>, all: &StepsSummary, goal: Goal) -> bool {
    let done = all.state == RolloutState::Healthy && is_done(workload, all);
    let blocked = all.blocked.as_ref().and_then(|it| Reason::of(&it.reason));
    let unhealthy = matches!(blocked, Some(Reason::PodsRestarting | Reason::PodsNotReady));
    match goal {
        Goal::Done => done,
        // A step whose Pods have died since is not reached. A pause that a user asked for still is.
        _ if unhealthy => goal == Goal::Paused && matches!(all.state, RolloutState::Paused(_)),
        Goal::Paused => matches!(all.state, RolloutState::Approval(_) | RolloutState::Paused(_)),
        Goal::Percent(percent) => {
            let ready = u32::try_from(all.updated_ready_replicas).unwrap_or(0);
            let wanted = percent.of(all.replicas);
            done || (all.state.is_in_progress() && all.replicas > 0 && ready >= wanted)
        }
        Goal::Step(step) => {
            let step = i64::from(step);
            let ready = ["StepPaused", "StepReady", "Completed"];
            let is_there = canary(rollout).is_some_and(|it| {
                it.current_step_index > step
                    || (it.current_step_index == step
                        && ready.contains(&it.current_step_state.as_str()))
            });
            done || (all.state.is_in_progress() && is_there) || all.state == RolloutState::Ending
        }
    }
}

/// Every Pod runs the template and is ready, by the word of the workload's own controller. A roll back is
/// over for the operator as soon as the Pods are there.
fn is_done(workload: Option<&Value>, all: &StepsSummary) -> bool {
    // Of a kind that is not read here, the operator's word counts.
    let Some(raw) = workload else { return true };
    let status = |field: &str| raw["status"][field].as_i64().unwrap_or(0);
    let generation = raw["metadata"]["generation"].as_i64().unwrap_or(0);
    let all_updated = match raw["spec"]["replicas"].as_i64() {
        Some(replicas) => {
            status("updatedReplicas") >= replicas && status("replicas") <= status("updatedReplicas")
        }
        // A DaemonSet.
        None => status("updatedNumberScheduled") >= status("desiredNumberScheduled"),
    };
    let ready = all.ready_replicas >= i64::from(all.replicas);
    status("observedGeneration") >= generation && all_updated && ready
}

/// Checks the goals of a standalone BatchRelease.
pub fn check_release_goals(all: &BatchSummary, goals: &[Goal]) -> WaitState {
    if !all.current {
        return WaitState::Waiting(format!(
            "the operator has not seen generation {} yet (last seen: {})",
            all.generation, all.observed_generation
        ));
    }
    let done = all.phase == "Completed";
    let reached = |goal: &Goal| match goal {
        Goal::Done => done,
        Goal::Paused => all.waits(),
        Goal::Percent(percent) => {
            let ready = u32::try_from(all.updated_ready_replicas).unwrap_or(0);
            done || (all.replicas > 0 && ready >= percent.of(all.replicas))
        }
        Goal::Step(step) => {
            let step = i64::from(*step);
            done || all.batch > step || (all.batch == step && all.batch_state == "Ready")
        }
    };
    if goals.iter().any(reached) {
        return WaitState::Reached(format!("{}: batch {}; {}", all.phase, all.batch, all.counts()));
    }
    if done {
        return WaitState::Blocked { message: "it is completed".to_owned(), lasting: true };
    }
    WaitState::Waiting(if all.waits() {
        format!(
            "batch {} is ready; continue with `sluice approve batchrelease/{}`",
            all.batch, all.name
        )
    } else {
        all.message.clone()
    })
}
