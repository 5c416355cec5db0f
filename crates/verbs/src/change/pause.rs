//! `pause`: no further Pod is moved until it is resumed.

use objects::Front;
use resources::statefulset_rollout::{ROLLBACK_ANNOTATION, RollbackMark};
use serde_json::json;

use super::{Edit, spec};
use crate::find::FoundRollout;
use crate::read::decoded;
use crate::{VerbError, patch};

pub(super) fn decide(found: &FoundRollout) -> Result<Edit, VerbError> {
    let message = format!("is pausing. To continue:\n  {}", found.command("resume"));
    match found.front {
        Front::StatefulsetRollout => {
            let seen: resources::statefulset_rollout::StatefulsetRollout =
                decoded(&found.raw, "statefulsetrollout")?;
            if seen.is_paused() {
                return Ok(Edit::none("is paused already"));
            }
            if let Some(mark) = seen.rollback().filter(|_| seen.spec.pause_requested()) {
                // An abort overrides the pause that the spec has.
                let annotations = json!({ROLLBACK_ANNOTATION: RollbackMark { despite_pause: false, ..mark }.text()});
                let metadata =
                    json!({"resourceVersion": found.version(), "annotations": annotations});
                return Ok(Edit::by(patch::merge(found, json!({"metadata": metadata})), message));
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
        Front::BatchRelease | Front::TrafficRouting => {
            Ok(Edit::by(patch::pause_release(found, true), message))
        }
    }
}
