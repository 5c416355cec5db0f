//! The Services, Pods and Rollout around the generated routes.

use super::{ISTIO, Mode, object};
use serde_json::{Value, json};

/// A namespace with another Service `web`.
pub(super) const ELSEWHERE: &str = "elsewhere";

pub(super) fn service(namespace: &str, name: &str) -> Value {
    let ports = [("http", 80), ("http-admin", 81), ("tls", 443), ("tcp", 900)]
        .map(|(name, port)| json!({"name": name, "port": port, "targetPort": port + 8000}));
    object("v1", "Service", namespace, name, &json!({"selector": {"app": name}, "ports": ports}))
}

pub(super) fn pod(namespace: &str, app: &str, track: &str, tag: &str) -> Value {
    let spec = json!({"containers": [{"name": app, "image": format!("{app}:{tag}")}]});
    let mut pod = object("v1", "Pod", namespace, &format!("{app}-{track}-{tag}"), &spec);
    pod["metadata"]["labels"] = json!({"app": app, "track": track, "pod-template-hash": tag});
    pod["status"] = json!({"conditions": [{"type": "Ready", "status": "True"}]});
    pod
}

/// A Service that is not released, and its Pod.
pub(super) fn neighbour(namespace: &str, name: &str) -> [Value; 2] {
    [service(namespace, name), pod(namespace, name, "neighbour", "v1")]
}

pub(super) fn deployment(namespace: &str) -> Value {
    let template = json!({
        "metadata": {"labels": {"app": "web", "track": "main"}},
        "spec": {"containers": [{"name": "web", "image": "web:v1"}]},
    });
    let spec =
        json!({"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": template});
    object("apps/v1", "Deployment", namespace, "web", &spec)
}

pub(super) fn rollout(namespace: &str, mode: Mode, style: &str, steps: &[Value]) -> Value {
    let named = |kind| json!({"apiVersion": ISTIO, "kind": kind, "name": "web"});
    let mut references = vec![named("VirtualService")];
    references.extend((mode == Mode::Subsets).then(|| named("DestinationRule")));
    let mut strategy = json!({
        "steps": steps,
        "disableGenerateCanaryService": mode == Mode::Subsets,
        "trafficRoutings": [{"service": "web", "gracePeriodSeconds": 1, "customNetworkRefs": references}],
    });
    if style == "canary" {
        strategy["enableExtraWorkloadForCanary"] = json!(true);
    }
    let field = if style == "blue-green" { "blueGreen" } else { "canary" };
    let workload = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"});
    let spec = json!({"workloadRef": workload, "strategy": {field: strategy}});
    object("rollouts.kruise.io/v1beta1", "Rollout", namespace, "web", &spec)
}
