//! Finds PodDisruptionBudgets that would block a release for good.

use cluster::Kind;
use cluster::cached::CachedBudget;
use engine::quantity::IntOrPercent;
use engine::world::{Budget, BudgetLimit};
use serde::Deserialize;
use serde_json::{Value, json};

use super::cross::namespace;
use super::kind::workload_kind;

/// The spec of a workload, or of the StatefulSet in a StatefulsetRollout.
fn spec(object: &Value) -> Option<&Value> {
    object
        .pointer("/spec/statefulset/spec")
        .or_else(|| workload_kind(object).map(|_| &object["spec"]))
}

/// The budgets among the objects that select the Pods of a workload or StatefulsetRollout.
///
/// Their `expected` counts the Pods of all workloads that they select, and is 0 if that is unknown.
pub(in crate::command) fn in_files(workload: &Value, objects: &[Value]) -> Vec<CachedBudget> {
    let near = || objects.iter().filter(|it| namespace(it) == namespace(workload));
    let read = |object: &Value| {
        let without_status = json!({"metadata": object["metadata"], "spec": object["spec"]});
        let mut budget = CachedBudget::deserialize(&without_status).ok()?;
        let selected = |spec: &&Value| budget.selects(&spec["template"]["metadata"]["labels"]);
        let own = spec(workload).filter(selected)?;
        let others = near().filter(|it| *it != workload).filter_map(spec).filter(selected);
        let pods = others.chain([own]).try_fold(0_u32, |sum, spec| {
            sum.checked_add(spec["replicas"].as_u64()?.try_into().ok()?)
        });
        budget.budget.expected = pods.unwrap_or(0);
        Some(budget)
    };
    let budgets = near().filter(|it| it["kind"] == "PodDisruptionBudget");
    // An invalid budget has findings of its own.
    budgets.filter(|it| super::fields::budget(it).is_empty()).filter_map(read).collect()
}

/// Why these budgets never let Sluice replace a Pod of this kind, with the remedy.
pub(in crate::command) fn block(kind: Kind, budgets: &[CachedBudget]) -> Option<String> {
    let Budget { name, limit, expected, .. } = match budgets {
        // Scaling a ReplicaSet is no eviction.
        _ if kind == Kind::Deployment => return None,
        [] => return None,
        [one] => &one.budget,
        several => {
            let names: Vec<&str> = several.iter().map(|it| it.budget.name.as_str()).collect();
            return Some(format!(
                "PodDisruptionBudgets {} select the same Pods, so none can be evicted; keep one",
                names.join(" and ")
            ));
        }
    };
    // If the size is unknown, only a limit that blocks at every size counts.
    let pods = if *expected == 0 { u32::MAX } else { *expected };
    let absolute = matches!(limit, BudgetLimit::MinAvailable(IntOrPercent::Int(_)));
    let remedy = match limit {
        _ if kind.is_on_nodes() && !absolute => "a DaemonSet needs minAvailable as a number",
        _ if limit.needed(pods) < pods => return None,
        BudgetLimit::MinAvailable(_) => "lower minAvailable, or add replicas",
        _ => "set maxUnavailable to at least 1",
    };
    Some(format!(
        "PodDisruptionBudget {name} ({limit}) never allows a disruption, so no release can finish; {remedy}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn blocks(kind: Kind, replicas: &[Option<u32>], limits: &[&str]) -> bool {
        let workloads = replicas.iter().enumerate().map(|(index, replicas)| {
            json!({"apiVersion": kind.api_version(), "kind": kind.name(),
                "metadata": {"name": index.to_string()}, "spec": {"replicas": replicas}})
        });
        let budgets = limits.iter().flat_map(|limit| {
            let head = "kind: PodDisruptionBudget\nmetadata: {name: db}";
            resources::parse(&format!("{head}\nspec: {{selector: {{}}, {limit}}}")).unwrap()
        });
        let objects: Vec<Value> = workloads.chain(budgets).collect();
        block(kind, &in_files(&objects[0], &objects)).is_some()
    }

    #[test]
    fn a_budget_that_needs_every_pod_blocks_all_kinds_but_deployments() {
        for kind in Kind::ALL {
            for limit in ["maxUnavailable: 0", "maxUnavailable: 0%", "minAvailable: 100%", ""] {
                assert_eq!(
                    blocks(kind, &[None], &[limit]),
                    kind != Kind::Deployment,
                    "{kind:?} {limit}"
                );
            }
        }
        assert!(blocks(Kind::DaemonSet, &[None], &["maxUnavailable: 1"]));
        assert!(blocks(Kind::CloneSet, &[None], &["maxUnavailable: 1", "minAvailable: 1"]));
    }

    #[test]
    fn a_limit_is_compared_with_all_selected_pods() {
        let blocks =
            |replicas: &[Option<u32>], limit| blocks(Kind::StatefulSet, replicas, &[limit]);
        assert!(blocks(&[Some(3)], "minAvailable: 3"));
        assert!(blocks(&[Some(3)], "minAvailable: 70%"));
        assert!(!blocks(&[Some(3)], "maxUnavailable: 1%"));
        assert!(!blocks(&[Some(3), Some(3)], "minAvailable: 5"));
        assert!(!blocks(&[None], "minAvailable: 3"));
    }
}
