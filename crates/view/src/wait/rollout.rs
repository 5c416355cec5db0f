//! Checks the goals of a Rollout or a standalone BatchRelease.

use engine::front::rollout::StepState;
use resources::progress::RolloutProgress;
use resources::rollout::Rollout;
use serde_json::Value;

use crate::blocked::Blocked;
use crate::plan::{plan, sizes};
use crate::rejected::has_ended;
use crate::state::RolloutState;
use crate::wait::{Goal, WaitState};
use crate::{Summary, kind, traffic};

/// How a wait treats the unready Pods that a step tolerates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unready {
    /// The step is not reached without them.
    Awaited,
    /// The operator's verdict counts.
    Tolerated,
}

/// Checks the goals. A status of an older generation, or of a workload whose template has changed since, says
/// nothing.
pub fn check_goals(
    rollout: &Rollout,
    workload: Option<&Value>,
    all: &Summary,
    goals: &[Goal],
    unready: Unready,
) -> WaitState {
    let where_it_is = format!("{}: {}; {}", all.phase, all.progress(), all.counts());
    let remedy = all.remedy.as_ref().map(|remedy| format!("; {remedy}")).unwrap_or_default();
    match &all.state {
        RolloutState::Blocked(blocked) => {
            return WaitState::Blocked { message: blocked.to_string(), lasting: true };
        }
        RolloutState::RollingBack if all.aborted && all.is_rolled_out(workload) => {
            let message = format!("{}; {}", all.message, all.counts());
            return if goals.contains(&Goal::Done) {
                WaitState::Reached(message)
            } else {
                WaitState::Failed(message)
            };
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
    if let Some(held) = Blocked::by_hold(all.rejected.as_ref()) {
        return match workload.is_some_and(has_ended) {
            true => {
                WaitState::Waiting("the operator has not seen the end of the hold yet".to_owned())
            }
            false => WaitState::Failed(held.to_string()),
        };
    }
    if let Some(state) = WaitState::of_checks(all.check.as_ref()) {
        return state;
    }
    if goals.iter().any(|goal| reached(rollout, workload, all, *goal, unready)) {
        return objection(&RolloutProgress::of(rollout), all)
            .unwrap_or(WaitState::Reached(where_it_is));
    }
    match &all.state {
        RolloutState::Healthy => {
            WaitState::Waiting(format!("not every Pod is updated and ready: {}", all.counts()))
        }
        RolloutState::Approval(step)
            if all.blocked.is_none() && !has_share(rollout, all, *step, unready) =>
        {
            WaitState::Waiting(format!("step {step} does not have its Pods yet: {}", all.counts()))
        }
        _ => match &all.blocked {
            Some(blocked) => blocked.into(),
            None => WaitState::Waiting(format!("it waits for {}", all.waits_for)),
        },
    }
}

/// Why a wait does not succeed although the Pods are where a goal wants them.
fn objection(status: &RolloutProgress, all: &Summary) -> Option<WaitState> {
    if let Some(blocked) = &all.blocked {
        return Some(blocked.into());
    }
    if !matches!(
        all.state,
        RolloutState::Approval(_) | RolloutState::TimedPause(..) | RolloutState::Checking(..)
    ) {
        return None;
    }
    // A jump is written to the status, so no generation shows that it is pending.
    if let Some(to) = status.canary.as_ref()?.next_step.filter(|to| *to < all.step) {
        return Some(WaitState::Waiting(format!(
            "the operator has not seen the jump to step {to} yet"
        )));
    }
    let diverged = status.diverged().filter(|_| traffic::lacks_share(status))?;
    Some(WaitState::Waiting(diverged.message.clone()))
}

fn reached(
    rollout: &Rollout,
    workload: Option<&Value>,
    all: &Summary,
    goal: Goal,
    unready: Unready,
) -> bool {
    let done = all.state == RolloutState::Healthy && all.is_rolled_out(workload);
    match goal {
        // A pipeline that runs again finds nothing to release, and must pass.
        _ if done => true,
        Goal::Done => false,
        Goal::Paused => match all.state {
            RolloutState::Approval(step) => has_share(rollout, all, step, unready),
            _ => matches!(all.state, RolloutState::Paused(_) | RolloutState::CheckApproval(..)),
        },
        Goal::Percent(percent) => {
            let ready = u32::try_from(all.updated_ready_replicas + excused(all)).unwrap_or(0);
            let wanted = percent.of(all.replicas);
            all.state.is_in_progress() && all.replicas > 0 && ready >= wanted
        }
        Goal::Step(step) => {
            let step = i64::from(step);
            let state = all.step_state.known::<StepState>();
            let ready = matches!(
                state,
                Some(StepState::StepPaused | StepState::StepReady | StepState::Completed)
            );
            let is_checking = matches!(all.state, RolloutState::Checking(..))
                && all.check.as_ref().is_none_or(|it| !it.status.holds_traffic());
            let is_there = all.step > step || (all.step == step && (ready || is_checking));
            (all.state.is_in_progress() && is_there && has_share(rollout, all, step, unready))
                || all.state == RolloutState::Ending
        }
    }
}

/// Whether a step that was reached has its share of the current replicas. A step stays `StepPaused` while it
/// catches up with a scale-up.
fn has_share(rollout: &Rollout, all: &Summary, step: i64, unready: Unready) -> bool {
    let Ok(plan) = plan(rollout) else { return false };
    let sizes = sizes(&plan, kind::of(&rollout.spec.workload_ref), all.replicas.into());
    // The operator works towards the current step only, even if an earlier one has become larger.
    let sizes = (1..).zip(sizes).filter(|(number, _)| [step, all.step].contains(number));
    let wanted = i64::from(sizes.map(|(_, pods)| pods).fold(all.target_replicas, u32::min));
    // The operator decides how many unready Pods a step tolerates. Its verdict is copied to the Rollout with
    // the counts, so a pipeline needs no permission to read the BatchRelease.
    let tolerated = unready == Unready::Tolerated && all.is_batch_ready();
    let wanted = wanted - excused(all);
    all.updated_replicas >= wanted && (tolerated || all.updated_ready_replicas >= wanted)
}

/// The stranded Pods that the operator has ended the current step without.
fn excused(all: &Summary) -> i64 {
    let lacking = i64::from(all.target_replicas) - all.updated_ready_replicas;
    if all.is_batch_ready() { lacking.clamp(0, all.stranded_replicas()) } else { 0 }
}

/// Like [`has_share`], for a batch of a standalone BatchRelease.
fn has_batch_share(all: &Summary, batch: i64, unready: Unready) -> bool {
    let step = |number: i64| all.plan.iter().find(|it| i64::from(it.step) == number);
    let ready = all.is_batch_ready();
    // A batch that is no larger than an earlier one adds no Pods to wait for.
    if ready && step(all.step).is_some_and(|it| it.adds == Some(0)) {
        return true;
    }
    let tolerated = ready && unready == Unready::Tolerated;
    let pods = if tolerated { all.updated_replicas } else { all.updated_ready_replicas };
    pods >= step(batch).and_then(|it| it.pods).map_or(0, i64::from)
}

/// Checks the goals of a standalone BatchRelease.
pub fn check_release_goals(all: &Summary, goals: &[Goal], unready: Unready) -> WaitState {
    if !all.current {
        return WaitState::Waiting(format!(
            "the operator has not seen generation {} yet (last seen: {})",
            all.generation, all.observed_generation
        ));
    }
    let done = all.state == RolloutState::Healthy;
    let reached = |goal: &Goal| match goal {
        Goal::Done => done,
        Goal::Paused => {
            done || (all.is_at_last_approved_batch() && has_batch_share(all, all.step, unready))
        }
        Goal::Percent(percent) => {
            let ready = u32::try_from(all.updated_ready_replicas).unwrap_or(0);
            done || (all.replicas > 0 && ready >= percent.of(all.replicas))
        }
        Goal::Step(step) => {
            let step = i64::from(*step);
            let passed = all.step > step || (all.step == step && all.is_batch_ready());
            done || (passed && has_batch_share(all, step, unready))
        }
    };
    if goals.iter().any(reached) {
        return WaitState::Reached(format!("{}: batch {}; {}", all.phase, all.step, all.counts()));
    }
    WaitState::Waiting(if all.is_at_last_approved_batch() {
        format!("batch {} is ready and waits for an approval", all.step)
    } else {
        all.message.clone()
    })
}
