//! Explains why a direct edit of a managed StatefulSet does not last.

use super::spec::applied;
use super::{Decision, StatefulsetRolloutInput, VersionLeak, World};
use crate::action::PodAction;
use crate::event::EventReason;
use crate::notice::Notice;
use crate::reason::Reason;
use crate::world::{Claim, Strategy};

/// The one field that the operator sets by itself and does not take from the spec.
pub const STRATEGY: &str = "spec.updateStrategy";

/// How many fields a message names.
const NAMED: usize = 4;

/// The admission warning for an edit of `fields`.
pub fn warning(rollout: &StatefulsetRolloutInput, fields: &[String]) -> Option<String> {
    explain(rollout, "will revert", fields)
}

/// Whether the StatefulSet's spec is exactly what the API server made of the last apply.
pub fn untouched(world: &World) -> bool {
    applied(world).zip(world.workload.as_ref()).is_some_and(|(applied, set)| {
        applied.hash == world.rollout.desired_hash && applied.generation == set.generation
    })
}

/// The notice for a decision that reverts an edit. `drift` lists the fields that differ from the spec.
pub fn reverted(world: &World, decision: &Decision, mut drift: Vec<String>) -> Option<Notice> {
    let (applied, set) = (applied(world)?, world.workload.as_ref()?);
    let edited = applied.hash == world.rollout.desired_hash && applied.generation < set.generation;
    if !edited || set.claim != Claim::Ours || decision.status.reason_code != Some(Reason::Applying)
    {
        return None;
    }
    if world.rollout.version_leak != VersionLeak::Prevent && set.strategy != Strategy::OnDelete {
        drift = vec![STRATEGY.to_owned()];
    } else if !matches!(decision.action, Some(PodAction::Apply { .. })) {
        return None;
    }
    let text = explain(&world.rollout, "is reverting", &drift)?;
    Some(Notice::new(EventReason::ChangeReverted, true, text))
}

fn explain(rollout: &StatefulsetRolloutInput, verb: &str, fields: &[String]) -> Option<String> {
    let remedy = match fields {
        [] => return None,
        [field] if field == STRATEGY => "it chooses the strategy itself, by its spec.versionLeak",
        [field] if field == "spec.replicas" => {
            "scale the StatefulsetRollout instead, or remove replicas from its spec.statefulset"
        }
        _ => "change its spec.statefulset instead",
    };
    let (named, rest) = fields.split_at(fields.len().min(NAMED));
    let more = if rest.is_empty() { String::new() } else { format!(" and {} more", rest.len()) };
    let StatefulsetRolloutInput { name, workload_name, .. } = rollout;
    Some(format!(
        "StatefulsetRollout {name} manages StatefulSet {workload_name} and {verb} the change of {}{more}; \
         {remedy}",
        named.join(", ")
    ))
}
