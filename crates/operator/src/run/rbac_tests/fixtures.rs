//! The objects that the tests apply.

use super::*;

/// Where an object is to be created.
pub(super) fn collection(one: &Value) -> String {
    let version = one["apiVersion"].as_str().unwrap();
    let root = if version.contains('/') { "apis" } else { "api" };
    let place = match one["metadata"]["namespace"].as_str() {
        Some(namespace) => format!("namespaces/{namespace}/"),
        None => String::new(),
    };
    let plural = format!("{}s", one["kind"].as_str().unwrap().to_lowercase());
    format!("/{root}/{version}/{place}{plural}")
}

pub(super) fn rollout() -> Value {
    json!({
        "apiVersion": "bedrock.operator.slack.com/v1",
        "kind": "StatefulsetRollout",
        "metadata": {"name": "web"},
        "spec": {
            "percent": 100,
            "unhealthyPods": "Replace",
            "progressDeadlineSeconds": 30,
            "statefulset": {
                "apiVersion": "apps/v1",
                "kind": "StatefulSet",
                "metadata": {"name": "web"},
                "spec": {
                    "replicas": 3,
                    "serviceName": "web",
                    "podManagementPolicy": "Parallel",
                    "selector": {"matchLabels": {"app": "web"}},
                    "template": {
                        "metadata": {"labels": {"app": "web"}},
                        "spec": {"containers": [{"name": "main", "image": "app:v1"}]},
                    },
                },
            },
        },
    })
}

/// Three Pods, or one on each Node.
pub(super) fn workload(version: &str, kind: &str, name: &str) -> Value {
    let mut workload = json!({
        "apiVersion": version,
        "kind": kind,
        "metadata": {"name": name},
        "spec": {
            "selector": {"matchLabels": {"of": name}},
            "template": {
                "metadata": {"labels": {"of": name}},
                "spec": {"containers": [{"name": "main", "image": "app:v1"}]},
            },
        },
    });
    if kind != "DaemonSet" {
        workload["spec"]["replicas"] = json!(3);
    }
    if kind == "StatefulSet" {
        workload["spec"]["serviceName"] = json!(name);
    }
    workload
}

pub(super) fn steps(version: &str, kind: &str, name: &str) -> Value {
    json!({
        "apiVersion": "rollouts.kruise.io/v1beta1",
        "kind": "Rollout",
        "metadata": {"name": name},
        "spec": {
            "workloadRef": {"apiVersion": version, "kind": kind, "name": name},
            "strategy": {"canary": {"steps": [
                {"replicas": 1, "pause": {"duration": 60}}, {"replicas": "100%"},
            ]}},
        },
    })
}

pub(super) fn budget() -> Value {
    json!({
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": "web"},
        "spec": {"maxUnavailable": 1, "selector": {"matchLabels": {"app": "web"}}},
    })
}
