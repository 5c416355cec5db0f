//! Describes the order and the availability bounds of a Rollout's steps.

use std::collections::BTreeMap;

use engine::front::Style;
use engine::mover::replica_sets::Bounds;
use engine::quantity::IntOrPercent;
use objects::Kind;
use objects::cached::CachedBudget;
use objects::workload::min_ready_pace;
use resources::rollout::StepPlan;
use resources::rollout::names::DEPLOYMENT_STRATEGY;
use resources::update_rules::UpdateRules;
use serde_json::Value;
use verbs::detail;

/// Order and bounds of a style that runs up to `most` new Pods beside all old ones; `None` for batches.
pub(super) fn beside(style: Style, replicas: u32, most: u32) -> Option<(String, String)> {
    let order = match style {
        Style::Partition => return None,
        Style::Canary => "new Pods in a second Deployment, beside the old ones",
        Style::BlueGreen => "new Pods beside the old ones",
    };
    let all = replicas.saturating_add(most);
    let bounds =
        format!("all {replicas} old Pods stay through the steps; {all} Pods run at the last step");
    Some((order.to_owned(), bounds))
}

/// In which order Pods go.
pub(super) fn order(
    kind: Option<Kind>,
    rules: &UpdateRules,
    labels: &[BTreeMap<String, String>],
) -> String {
    match detail::rules::order(rules, labels) {
        Some(words) => format!("{words}; within that, Pods that stay unready first"),
        None => own_order(kind).to_owned(),
    }
}

fn own_order(kind: Option<Kind>) -> &'static str {
    match kind {
        Some(Kind::Deployment) => {
            "new Pods beside the old ones; of these, those that are not ready go first, then those of the \
             newest old revision"
        }
        Some(Kind::StatefulSet) => {
            "from the highest ordinal down, a Pod that stays unready before the others"
        }
        Some(Kind::CloneSet) => {
            "as the CloneSet's own controller picks them: Pods that are not ready first, where no \
             priorityStrategy \
             says otherwise"
        }
        Some(Kind::AdvancedStatefulSet) => {
            "from the highest ordinal down; with unorderedUpdate as its own controller picks them"
        }
        Some(Kind::AdvancedDaemonSet) => {
            "in the order of their Nodes' names; old Pods that are down are replaced as well"
        }
        Some(Kind::DaemonSet) => {
            "Pods that stay unready, then those of cordoned Nodes, then by the lowest \
             controller.kubernetes.io/pod-deletion-cost, then the newest"
        }
        None => "",
    }
}

/// A number of Pods, or a share of them, in a field that has a default.
fn count(value: &Value, default: IntOrPercent) -> IntOrPercent {
    resources::replicas::count(value).unwrap_or(default)
}

/// `maxSurge` and `maxUnavailable` of a Deployment: of a release in between, as they were before it.
fn rolling(workload: &Value) -> (IntOrPercent, IntOrPercent) {
    let quarter = IntOrPercent::Percent(25);
    let annotation = workload["metadata"]["annotations"][DEPLOYMENT_STRATEGY].as_str();
    let kept: Value =
        annotation.and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default();
    let strategy = match &kept["rollingUpdate"] {
        Value::Null => &workload["spec"]["strategy"]["rollingUpdate"],
        kept => kept,
    };
    let saved = min_ready_pace(workload).map(|pace| pace.max_unavailable);
    (
        count(&strategy["maxSurge"], quarter),
        saved.unwrap_or(count(&strategy["maxUnavailable"], quarter)),
    )
}

/// How many Pods may be missing, or too many, meanwhile.
pub(super) fn bounds(
    kind: Option<Kind>,
    workload: &Value,
    replicas: u32,
    budgets: &[CachedBudget],
    rules: &UpdateRules,
) -> String {
    if workload.is_null() {
        return String::new();
    }
    let budget: Vec<String> = budgets
        .iter()
        .map(|seen| format!("PodDisruptionBudget {} ({})", seen.budget.name, seen.budget.limit))
        .collect();
    let budget = budget.join(", ");
    match kind {
        Some(Kind::Deployment) => {
            let (surge, unavailable) = rolling(workload);
            let bounds = Bounds::of(surge, unavailable, replicas);
            let note = min_ready_pace(workload).map_or(
                "",
                |_| "; each step also keeps its surge of new Pods (MinReadySeconds strategy)",
            );
            format!(
                "at most {} Pods at once (maxSurge {surge}: {} more), at least {} available \
                 (maxUnavailable {unavailable}: {} fewer){note}",
                replicas.saturating_add(bounds.surge),
                bounds.surge,
                replicas.saturating_sub(bounds.unavailable),
                bounds.unavailable
            )
        }
        Some(Kind::StatefulSet) => {
            match detail::rules::pace(rules, workload, replicas, !budget.is_empty()) {
                Some(pace) if budget.is_empty() => pace,
                Some(pace) => format!("{budget}; {pace}"),
                None if budget.is_empty() => String::new(),
                None => format!("{budget} sets the pace"),
            }
        }
        Some(kind) => {
            let strategy = &workload["spec"]["updateStrategy"];
            let (rolling, most) = match kind {
                // `v1alpha1` has no `rollingUpdate`.
                Kind::CloneSet => {
                    (strategy.get("rollingUpdate").unwrap_or(strategy), IntOrPercent::Percent(20))
                }
                _ => (&strategy["rollingUpdate"], IntOrPercent::Int(1)),
            };
            let most = count(&rolling["maxUnavailable"], most);
            let surge = count(&rolling["maxSurge"], IntOrPercent::Int(0));
            let surge = match surge {
                // Not used in a release.
                _ if kind == Kind::DaemonSet => String::new(),
                IntOrPercent::Int(0) | IntOrPercent::Percent(0) => String::new(),
                surge => format!(", {surge} more (maxSurge)"),
            };
            let budget =
                if budget.is_empty() { String::new() } else { format!(", and as {budget} allows") };
            format!("at most {most} unavailable at once (maxUnavailable){surge}{budget}")
        }
        None => String::new(),
    }
}

/// Unready Pods with which a step is done all the same.
pub(super) fn tolerates(plan: &StepPlan, kind: Option<Kind>, workload: &Value) -> String {
    match (plan.failure_threshold, kind) {
        (Some(threshold), _) => format!("{threshold} of the updated Pods (failureThreshold)"),
        // A blue-green release overwrites that field.
        (None, Some(Kind::Deployment)) if !workload.is_null() && plan.style != Style::BlueGreen => {
            let (_, unavailable) = rolling(workload);
            format!("{unavailable} of the updated Pods (the workload's maxUnavailable)")
        }
        (None, _) => "as many of the updated Pods as the workload's maxUnavailable".to_owned(),
    }
}
