//! Keeps a rollback unchecked, without making the operator forget when the rejected version ran.
//!
//! An operator checks no revision that it has seen finish, so on the way to one the rollout goes on
//! naming its RolloutCheck. Without the name, operators before 0.9.0 drop `status.check`, and then
//! take the rejected version's samples for the usual ones. Any other way back does without the name.

use std::time::Duration;

use bedrock::Objects;
use engine::checks::CheckStatus;
use resources::checks::CHECK_ANNOTATION;
use serde_json::Value;

use crate::decide::adopt::workload_of;
use crate::live::{AnyRollout, template_hash};
use crate::model::Moment;
use crate::record::TargetRecord;

/// The revision that the rollout's checks have compared with, if a return to it would go unchecked.
pub fn exempt_revision<'a>(target: &TargetRecord, live: AnyRollout<'a>) -> Option<&'a str> {
    let rollout = live.common();
    let is_exempt = rollout.metadata.check.is_some()
        && rollout.compares_with_finished
        && mistaken(target, live).is_none();
    Some(&rollout.check.as_ref().filter(|_| is_exempt)?.watch.stable_revision)
}

/// Completes the objects of a rollback, and returns whether they name the RolloutCheck. `exempt` is
/// the Pod template of the [`exempt_revision`].
pub fn stamp(
    objects: &mut Objects,
    target: &TargetRecord,
    live: AnyRollout<'_>,
    exempt: Option<&Value>,
) -> bool {
    let wanted = template_hash(&workload_of(objects)["spec"]["template"]);
    let name = live.common().metadata.check.as_deref();
    let name = name.filter(|_| exempt.is_some_and(|it| template_hash(it) == wanted));
    let annotations = &mut objects.rollout["metadata"]["annotations"];
    if let Some(name) = name {
        annotations[CHECK_ANNOTATION] = name.into();
    }
    // A failure outlasts the name.
    if let Some(failed) = mistaken(target, live).filter(|it| it.has_failed()) {
        for (key, value) in resources::step_check::skip(failed, "a rollback is not checked") {
            annotations[key] = value.into();
        }
    }
    name.is_some()
}

/// Asks for another write if the operator checks the rollback after all, as when it has lost its status.
pub(super) fn repair(target: &mut TargetRecord, live: AnyRollout<'_>) {
    if !target.paused && live.common().metadata.check.is_some() && mistaken(target, live).is_some()
    {
        target.request_write();
    }
}

/// The checks of an operator that takes the way back for a new version.
fn mistaken<'a>(target: &TargetRecord, live: AnyRollout<'a>) -> Option<&'a CheckStatus> {
    let check = live.common().check.as_deref().filter(|it| it.is_open())?;
    let is_new = match &target.observed.check {
        Some(rejected) => rejected.revision != check.watch.revision,
        // The operator's times are cut to seconds.
        None => Moment::from(check.watch.since) + Duration::from_secs(1) > target.attempt()?.asked,
    };
    is_new.then_some(check)
}
