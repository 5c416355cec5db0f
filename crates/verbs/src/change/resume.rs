//! `resume`: continues a paused rollout.

use objects::Front;
use resources::progress::StatefulsetRolloutProgress;
use resources::rollout::Rollout;
use resources::statefulset_rollout::StatefulsetRollout;
use serde_json::json;
use view::state::RolloutState;

use super::{Edit, spec};
use crate::find::FoundRollout;
use crate::read::decoded;
use crate::{VerbError, patch};

pub(super) fn decide(found: &FoundRollout) -> Result<Edit, VerbError> {
    match found.front {
        Front::StatefulsetRollout => of_statefulset_rollout(found),
        Front::Rollout => of_rollout(found),
        Front::BatchRelease if patch::is_release_paused(found) => {
            Ok(Edit::by(patch::pause_release(found, false), "is resumed"))
        }
        Front::BatchRelease | Front::TrafficRouting => Ok(Edit::none(format!(
            "is not paused. To start its next batch:\n  {}",
            found.command("approve")
        ))),
    }
}

fn of_statefulset_rollout(found: &FoundRollout) -> Result<Edit, VerbError> {
    let rollout: StatefulsetRollout = decoded(&found.raw, "statefulsetrollout")?;
    if rollout.spec.pause_requested() {
        return Ok(spec(found, &json!({"pauseRequested": false}), "is resumed"));
    }
    if !StatefulsetRolloutProgress::of(&rollout).paused {
        return Ok(Edit::none("is not paused"));
    }
    // It paused itself: a leak, or a hold that was lost. Nothing in the spec asks for it.

    Ok(Edit::none(format!(
        "paused itself. To see why:\n  {}\nTo continue anyway:\n  {}",
        found.command("get"),
        found.command("retry")
    )))
}

fn of_rollout(found: &FoundRollout) -> Result<Edit, VerbError> {
    let rollout: Rollout = decoded(&found.raw, "rollout")?;
    if rollout.spec.strategy.paused == Some(true) {
        return Ok(Edit::by(patch::pause(found, false), "is resumed"));
    }

    Ok(Edit::none(match RolloutState::of(&rollout, None) {
        RolloutState::Approval(step) | RolloutState::TimedPause(step, _) => format!(
            "is not paused, but step {step} is waiting. To continue:\n  {}",
            found.command("approve")
        ),
        _ => "is not paused".to_owned(),
    }))
}
