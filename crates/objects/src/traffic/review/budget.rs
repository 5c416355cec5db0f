//! A disruption budget counts ready Pods, whether they get requests or not.

use engine::front::Style;
use engine::quantity::IntOrPercent;
use engine::traffic::Split;
use engine::world::BudgetLimit;
use resources::rollout::Rollout;
use resources::rollout::traffic::canary_labels;
use serde_json::Value;

use super::{Surroundings, Workload};

/// Warns of the first budget that fails the old Pods in a step that leaves them requests.
pub(super) fn shared(
    rollout: &Rollout,
    splits: &[Option<Split>],
    around: &Surroundings<'_>,
) -> Option<String> {
    let Workload { title, spec, replicas, .. } = around.workload.as_ref()?;
    let (style, settings) = (rollout.spec.style(), rollout.spec.strategy.settings().ok()?);
    let steps = settings.steps.iter().flatten().zip(splits);
    let sizes: Vec<u32> = steps
        .filter(|(_, split)| split.is_some_and(|it| it.percent() < 100))
        .filter_map(|(step, _)| Some(step.common.replicas.as_ref()?.read().ok()?.of(*replicas)))
        .collect();
    let old = &spec["template"]["metadata"]["labels"];
    let mut new = old.as_object().cloned().unwrap_or_default();
    new.extend(canary_labels(rollout).into_iter().map(|(key, value)| (key, Value::from(value))));
    let new = Value::Object(new);
    let covering = around.budgets.iter().filter(|it| it.selects(old) && it.selects(&new));
    let budget = covering
        .map(|it| &it.budget)
        .find(|it| sizes.iter().any(|size| exposes(it.limit, style, *replicas, *size)))?;
    let remedy = match style {
        Style::Partition => "allow fewer disruptions, or leave more old Pods in the routed steps",
        Style::Canary => {
            "set its maxUnavailable to a number below the replicas, or make its selector exclude a \
             label of patchPodTemplateMetadata"
        }
        Style::BlueGreen => {
            "add the old Pods' pod-template-hash to its selector during a release, or use the canary \
             style with a number as maxUnavailable"
        }
    };
    Some(format!(
        "PodDisruptionBudget {} counts the old and new Pods of {title} together, so a drain can evict \
         the old Pods that a routed step relies on; {remedy}",
        budget.name
    ))
}

/// Whether, with `new` updated Pods, all old Pods may go at once, or more than between releases.
fn exposes(limit: BudgetLimit, style: Style, replicas: u32, new: u32) -> bool {
    let old = if style == Style::Partition { replicas - new } else { replicas };
    let ready = old.saturating_add(new);
    // Kubernetes goes by the replicas of the Pods' workloads, which leave out a surge.
    let needed = match (limit, style) {
        (BudgetLimit::Unset, _) => return false,
        (BudgetLimit::MinAvailable(IntOrPercent::Int(pods)), _) => pods,
        (_, Style::Canary) => limit.needed(ready),
        _ => limit.needed(replicas),
    };
    let (allowed, usual) = (ready.saturating_sub(needed), replicas - limit.needed(replicas));
    old > 0 && new > 0 && (allowed >= old || allowed > usual.max(1))
}
