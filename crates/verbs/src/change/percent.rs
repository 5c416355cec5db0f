//! `approve --percent`: sets how far a StatefulsetRollout goes.

use engine::front::statefulset_rollout::Phase;
use engine::quantity::Percent;
use objects::Front;
use resources::progress::StatefulsetRolloutProgress;
use resources::statefulset_rollout::StatefulsetRollout;
use serde_json::json;
use view::check::CheckView;

use super::{Edit, checks};
use crate::find::FoundRollout;
use crate::read::decoded;
use crate::{RefusalReason, VerbError, patch};

/// `check` is that of the current step, unless it is being waived.
pub(super) fn decide(
    found: &FoundRollout,
    to: Percent,
    check: Option<&CheckView>,
) -> Result<Edit, VerbError> {
    if found.front != Front::StatefulsetRollout {
        let message = "is released in steps: leave --percent out, or use --step NUMBER";
        return found.refuse(RefusalReason::Unsupported, message);
    }
    let rollout: StatefulsetRollout = decoded(&found.raw, "statefulsetrollout")?;
    let (from, to) = (rollout.spec.percent(), i64::from(to.get()));
    let forward = check.filter(|it| to > i64::from(it.status.watch.step));
    checks::refuse_failed(found, forward)?;
    if from == to {
        return Ok(Edit::none(format!("is at {to}% already")));
    }
    let status = StatefulsetRolloutProgress::of(&rollout);
    let failed = status.known_phase() == Some(Phase::Failed)
        && status.observed_generation >= rollout.metadata.generation
        // That failure is being waived or retried.
        && !status.check.as_ref().is_some_and(|it| it.has_failed());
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
    let when = forward.filter(|it| it.holds_step()).map_or(String::new(), |check| {
        format!(" once the checks of {} have passed", check.step(found.front))
    });
    let write = patch::replace(found, &[("/spec/percent", json!(to))]);
    Ok(Edit::by(write, format!("goes from {from}% to {to}%{when}{note}")))
}
