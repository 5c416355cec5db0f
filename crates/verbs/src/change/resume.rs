//! `resume`: a paused rollout goes on.

use api::batches::Rollout;
use api::bedrock::StatefulsetRollout;
use cluster::Front;
use serde_json::json;

use super::{Edit, spec};
use crate::facts::decoded;
use crate::find::FoundRollout;
use crate::state::RolloutState;
use crate::{VerbError, patch};

pub(super) fn decide(found: &FoundRollout) -> Result<Edit, VerbError> {
    match found.front {
        Front::StatefulsetRollout => by_percent(found),
        Front::Rollout => by_steps(found),
        Front::BatchRelease if patch::is_held(found) => {
            Ok(Edit::by(patch::hold(found, false), "goes on"))
        }
        Front::BatchRelease => Ok(Edit::none(format!(
            "is not paused; where it waits for its next batch, `sluice approve {}` begins that",
            found.argument()
        ))),
    }
}

fn by_percent(found: &FoundRollout) -> Result<Edit, VerbError> {
    let rollout: StatefulsetRollout = decoded(&found.raw, "statefulsetrollout")?;
    if rollout.spec.pause_requested() {
        return Ok(spec(found, &json!({"pauseRequested": false}), "goes on"));
    }
    let paused = rollout.status.as_ref().is_some_and(|status| status.paused);
    if !paused {
        return Ok(Edit::none("is not paused"));
    }
    // It paused itself: a leak, or a hold that was lost. Nothing in the spec asks for it.
    let name = &found.name;
    Ok(Edit::none(format!(
        "was not paused by pauseRequested, so there is nothing to take back; see `sluice describe \
         {name}`, and go on all the same with `sluice retry {name}`"
    )))
}

fn by_steps(found: &FoundRollout) -> Result<Edit, VerbError> {
    let rollout: Rollout = decoded(&found.raw, "rollout")?;
    if rollout.spec.strategy.paused == Some(true) {
        return Ok(Edit::by(patch::pause(found, false), "goes on"));
    }
    let name = found.argument();
    Ok(Edit::none(match RolloutState::of(&rollout, None) {
        RolloutState::Approval(step) | RolloutState::Clock(step, _) => format!(
            "is not paused as a whole: it is step {step} that waits; go on with `sluice approve {name}`"
        ),
        _ => "is not paused".to_owned(),
    }))
}
