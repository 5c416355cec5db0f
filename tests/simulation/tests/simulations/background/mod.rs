//! Work beside the loop: notices that survive a crash, and tasks that bring facts from outside.

mod callback;
mod checks;
mod consul;
mod looks;
mod counts;
mod gates;
mod notices;
mod outside;
mod pace;
mod slack;
mod outages;

use std::time::Duration;

use serde_json::{Value, json};
use simulation::{Harness, send};

const STATEFULSET_ROLLOUTS: &str =
    "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts";

async fn request(harness: &Harness, method: &str, path: &str, body: Value) -> Value {
    send(&harness.client(), method, path, &body).await.expect("the cluster accepts the request")
}

async fn list(harness: &Harness, path: &str) -> Vec<Value> {
    request(harness, "GET", path, Value::Null).await["items"]
        .as_array()
        .cloned()
        .unwrap_or_default()
}

async fn wait(seconds: u64) {
    tokio::time::sleep(Duration::from_secs(seconds)).await;
}

/// A StatefulSet of two Pods.
fn statefulset(image: &str) -> Value {
    json!({"metadata": {"name": "web"}, "spec": {
        "replicas": 2,
        "serviceName": "web",
        "podManagementPolicy": "Parallel",
        "selector": {"matchLabels": {"app": "web"}},
        "template": {
            "metadata": {"labels": {"app": "web"}},
            "spec": {"containers": [{"name": "main", "image": image}]},
        },
    }})
}

/// A StatefulsetRollout of that StatefulSet.
fn statefulset_rollout(image: &str) -> Value {
    json!({
        "apiVersion": "bedrock.operator.slack.com/v1", "kind": "StatefulsetRollout",
        "metadata": {"name": "web"},
        "spec": {"percent": 100, "statefulset": statefulset(image)},
    })
}
