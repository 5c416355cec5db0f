//! What a jump back cannot do: take requests off the new Pods when too few old ones are left.

use engine::front::Style;
use engine::reason::Reason;
use engine::traffic::can_pin;
use objects::Front;
use resources::rollout::{Rollout, traffic};
use view::Summary;
use view::plan::plan;
use view::warning::Warning;

use crate::Session;
use crate::find::{FoundRollout, workload};
use crate::read::decoded;

/// The warning for a jump to `step`, from 1. It only foretells the status, so errors are ignored.
pub(super) async fn warning(session: &Session, found: &FoundRollout, step: u32) -> Option<Warning> {
    if found.front != Front::Rollout {
        return None;
    }
    let rollout: Rollout = decoded(&found.raw, "rollout").ok()?;
    let index = usize::try_from(step.checked_sub(1)?).ok()?;
    let split = (*traffic::read(&rollout).ok()??.steps.get(index)?)?;
    let is_pinned =
        rollout.status.as_ref()?.traffic.as_ref().is_some_and(|it| it.pinned_revision.is_some());
    // The other styles keep all old Pods.
    if is_pinned || split.percent() == 100 || rollout.spec.style() != Style::Partition {
        return None;
    }
    let workload = workload(session, &found.namespace, &rollout.spec.workload_ref).await.ok()??;
    let all = Summary::of_rollout(&rollout, Some(&workload), None);
    let replicas = all.replicas;
    let old = u32::try_from(all.ready_replicas - all.updated_ready_replicas).unwrap_or(0);
    let kept =
        replicas.saturating_sub(plan(&rollout).ok()?.steps.get(index)?.replicas.of(replicas));
    if all.updated_ready_replicas == 0 || old >= kept || can_pin(old, replicas) {
        return None;
    }
    let message = format!(
        "{old} of {replicas} Pods are ready at the stable revision, too few to take the requests \
         that step {step} leaves to them, so the new Pods keep theirs and the step is blocked; to \
         take the requests off them, run `{}`",
        found.command("abort")
    );
    Some(Warning::new(Reason::TooFewStablePods.name(), message))
}
