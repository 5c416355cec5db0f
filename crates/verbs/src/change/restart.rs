//! `restart`: recreates every Pod, paced like a release.

use jiff::Timestamp;
use objects::{Front, Kind};
use serde_json::json;
use view::state::RolloutState;

use super::{Edit, spec};
use crate::facts::StatefulsetRolloutFacts;
use crate::facts::rollout::RolloutFacts;
use crate::facts::workload::WorkloadFacts;
use crate::find::FoundRollout;
use crate::{RefusalReason, Session, VerbError, patch};

pub(super) async fn decide(
    session: &Session,
    found: &FoundRollout,
    now: Timestamp,
) -> Result<Edit, VerbError> {
    match found.front {
        Front::StatefulsetRollout => of_statefulset_rollout(
            found,
            &StatefulsetRolloutFacts::fetch(session, found.raw.clone()).await?,
            now,
        ),
        Front::Rollout => {
            of_rollout(found, &RolloutFacts::fetch(session, found.raw.clone()).await?, now)
        }
        Front::BatchRelease | Front::TrafficRouting => found.refuse(
            RefusalReason::Unsupported,
            "follows its workload's template: restart the workload instead",
        ),
    }
}

fn of_statefulset_rollout(
    found: &FoundRollout,
    facts: &StatefulsetRolloutFacts,
    now: Timestamp,
) -> Result<Edit, VerbError> {
    let Some(workload) = &facts.workload else {
        return found.refuse(
            RefusalReason::NoWorkload,
            "has no StatefulSet yet, so there is no Pod to restart",
        );
    };
    budget(found, workload)?;
    let percent = facts.rollout.spec.percent();
    let body = json!({"statefulset": {"spec": {"template": patch::restarted(now)}}});
    let mut message = format!("restarts its Pods, as a rollout to {percent}%");
    if percent < 100 {
        message.push_str("; raise spec.percent for the others");
    }
    if facts.rollout.spec.pause_requested() {
        message.push_str("; it is paused and replaces no Pod before it is resumed");
    }
    Ok(spec(found, &body, message))
}

fn of_rollout(
    found: &FoundRollout,
    facts: &RolloutFacts,
    now: Timestamp,
) -> Result<Edit, VerbError> {
    let Some(workload) = &facts.workload else {
        return found.refuse(
            RefusalReason::NoWorkload,
            &format!(
                "cannot restart anything: {} does not exist, or is of an unsupported kind",
                crate::facts::rollout::workload_title(&facts.rollout)
            ),
        );
    };
    let title = workload.title();
    let state = RolloutState::of(&facts.rollout, Some(&workload.raw));
    let message = match &state {
        RolloutState::Healthy => format!("restarts the Pods of {title}, through its steps"),
        RolloutState::Disabled => {
            format!("restarts the Pods of {title}; it is disabled, so not through its steps")
        }
        other => {
            return found.refuse(RefusalReason::WrongState, &format!(
                "cannot restart {title} now: it would begin its release again at step 1. It waits for {}. \
                 To see how to finish or cancel it:\n  {}",
                other.waits_for(),
                found.command("get")
            ));
        }
    };
    budget(found, workload)?;
    Ok(Edit::by(patch::restart(workload, now), message))
}

/// Refuses a restart that a PodDisruptionBudget would block forever.
fn budget(found: &FoundRollout, workload: &WorkloadFacts) -> Result<(), VerbError> {
    // A Deployment's Pods go by its own bounds: a budget is not asked.
    if workload.kind == Kind::Deployment {
        return Ok(());
    }
    let never = workload.budgets.iter().map(|seen| &seen.budget).find(|budget| {
        budget.expected > 0 && budget.desired_healthy >= budget.expected && budget.allowed == 0
    });
    match never {
        Some(budget) => found.refuse(RefusalReason::BudgetNeverAllows, &format!(
            "cannot be restarted: PodDisruptionBudget {} ({}) wants all {} Pods healthy, so none can \
             be evicted; allow one, or add a replica",
            budget.name, budget.limit, budget.expected
        )),
        None => Ok(()),
    }
}
