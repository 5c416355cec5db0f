//! Finds PodDisruptionBudgets that would block a release for good.

use engine::quantity::IntOrPercent;
use engine::world::{Budget, BudgetLimit};
use objects::Kind;
use objects::cached::CachedBudget;

/// Why these budgets never let Sluice replace a Pod of this kind, with the remedy.
pub fn block(kind: Kind, budgets: &[CachedBudget]) -> Option<String> {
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
    use serde_json::{Value, json};

    use super::*;
    use crate::set::ManifestSet;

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
        block(kind, &ManifestSet::rendered("a.yaml", objects.clone()).budgets_of(&objects[0]))
            .is_some()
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
