//! `approve --percent`: sets how far a StatefulsetRollout goes.

use api::bedrock::StatefulsetRollout;
use api::progress::StatefulsetRolloutProgress;
use cluster::Front;
use engine::front::statefulset_rollout::Phase;
use engine::quantity::Percent;
use serde_json::json;

use super::Edit;
use crate::facts::decoded;
use crate::find::FoundRollout;
use crate::{RefusalReason, VerbError, patch};

pub(super) fn decide(found: &FoundRollout, to: Percent) -> Result<Edit, VerbError> {
    if found.front != Front::StatefulsetRollout {
        let message = "is released in steps: leave --percent out, or use --step NUMBER";
        return found.refuse(RefusalReason::Unsupported, message);
    }
    let rollout: StatefulsetRollout = decoded(&found.raw, "statefulsetrollout")?;
    let (from, to) = (rollout.spec.percent(), i64::from(to.get()));
    if from == to {
        return Ok(Edit::none(format!("is at {to}% already")));
    }
    let status = StatefulsetRolloutProgress::of(&rollout);
    let failed = status.known_phase() == Some(Phase::Failed)
        && status.observed_generation >= rollout.metadata.generation;
    // A new percentage restarts a failed rollout, which would spread the version that failed.
    if failed && to > from {
        let message = format!(
            "has failed at {from}%. To roll it back:\n  {}\nTo try again:\n  {}",
            found.command("abort"),
            found.command("retry")
        );
        return found.refuse(RefusalReason::WrongState, &message);
    }
    let note = if to < from {
        "; updated Pods are not reverted"
    } else if rollout.spec.pause_requested() {
        " when it is resumed"
    } else {
        ""
    };
    let write = patch::replace(found, &[("/spec/percent", json!(to))]);
    Ok(Edit::by(write, format!("goes from {from}% to {to}%{note}")))
}
