//! The objects of a case. Each is named after its workload: `web0`, `web1` and so on.

use super::case::{Bound, Case, Driver, Workload};
use serde_json::{Value, json};

/// The image of a revision is this and its number.
pub(super) const IMAGE: &str = "app:v";

/// How long a Pod takes to stop.
pub(super) const SHUT_DOWN: &str = "200ms";

/// What a user applies to release `revision`. The Pods of revision 0 start at once.
pub(super) fn workloads(case: Case, revision: u32) -> Vec<Value> {
    names(case).map(|name| workload(case, &name, revision)).collect()
}

/// The budgets and Rollouts that stand beside the workloads.
pub(super) fn companions(case: Case) -> Vec<Value> {
    let mut objects = Vec::new();
    if case.workload == Workload::StatefulSet && case.driver != Driver::Native {
        objects.extend(names(case).map(|name| budget(case, &name)));
    }
    if matches!(case.driver, Driver::Rollout | Driver::MinReady) {
        objects.extend(names(case).map(|name| rollout(case, &name)));
    }
    objects
}

/// The workload that an object belongs to: `web3` for the Pod `web3-17`.
pub(super) fn owner(name: &str) -> &str {
    name.split_once('-').map_or(name, |(owner, _)| owner)
}

fn names(case: Case) -> impl Iterator<Item = String> {
    (0..case.workloads).map(|number| format!("web{number}"))
}

fn workload(case: Case, name: &str, revision: u32) -> Value {
    let start_seconds = if revision == 0 { 0 } else { case.start_seconds };
    let mut spec = json!({
        "replicas": case.replicas,
        "selector": {"matchLabels": {"app": name}},
        "template": {
            "metadata": {
                "labels": {"app": name},
                "annotations": {
                    "simcluster.sluice.dev/startup": format!("{start_seconds}s"),
                    "simcluster.sluice.dev/terminate-after": SHUT_DOWN,
                },
            },
            "spec": {"containers": [{"name": "app", "image": format!("{IMAGE}{revision}")}]},
        },
    });
    let bound = bound(case);
    match case.workload {
        Workload::Deployment => {
            let bounds = json!({"maxUnavailable": bound, "maxSurge": bound});
            spec["strategy"] = json!({"type": "RollingUpdate", "rollingUpdate": bounds});
        }
        Workload::StatefulSet => {
            spec["serviceName"] = json!(name);
            spec["podManagementPolicy"] = json!("Parallel");
            if case.driver == Driver::Native {
                let bounds = json!({"maxUnavailable": bound});
                spec["updateStrategy"] = json!({"type": "RollingUpdate", "rollingUpdate": bounds});
            }
        }
    }
    if case.driver == Driver::StatefulsetRollout {
        let spec = json!({"percent": 100, "statefulset": {"spec": spec}});
        return object("bedrock.operator.slack.com/v1", "StatefulsetRollout", name, &spec);
    }
    object("apps/v1", &format!("{:?}", case.workload), name, &spec)
}

fn budget(case: Case, name: &str) -> Value {
    let spec = json!({"maxUnavailable": bound(case), "selector": {"matchLabels": {"app": name}}});
    object("policy/v1", "PodDisruptionBudget", name, &spec)
}

fn rollout(case: Case, name: &str) -> Value {
    let kind = format!("{:?}", case.workload);
    let spec = json!({
        "workloadRef": {"apiVersion": "apps/v1", "kind": kind, "name": name},
        "strategy": {"canary": {"steps": [{"replicas": "100%"}]}},
    });
    object("rollouts.kruise.io/v1beta1", "Rollout", name, &spec)
}

fn bound(case: Case) -> Value {
    match case.bound {
        Bound::Quarter => json!("25%"),
        Bound::One => json!(1),
    }
}

fn object(api_version: &str, kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec})
}
