//! `pause`: no further Pod is moved until it is resumed.

use cluster::Front;
use serde_json::json;

use super::{Edit, spec};
use crate::facts::decoded;
use crate::find::FoundRollout;
use crate::{VerbError, patch};

pub(super) fn decide(found: &FoundRollout) -> Result<Edit, VerbError> {
    let message = format!("is pausing. To continue:\n  {}", found.command("resume"));
    match found.front {
        Front::StatefulsetRollout => {
            let seen: api::bedrock::StatefulsetRollout = decoded(&found.raw, "statefulsetrollout")?;
            if seen.spec.pause_requested() {
                return Ok(Edit::none("is paused already"));
            }
            Ok(spec(found, &json!({"pauseRequested": true}), message))
        }
        Front::Rollout if found.raw["spec"]["strategy"]["paused"] == true => {
            Ok(Edit::none("is paused already"))
        }
        Front::Rollout => Ok(Edit::by(patch::pause(found, true), message)),
        Front::BatchRelease if patch::is_release_paused(found) => {
            Ok(Edit::none("is paused already"))
        }
        Front::BatchRelease => Ok(Edit::by(patch::pause_release(found, true), message)),
    }
}
