//! Pods and Nodes in the form that the embedded cluster needs.

use serde_json::{Value, json};
use simcluster::behaviour::node::LOST;

use crate::files::text;

/// A live Pod for the embedded kubelet, which expects each container's status in the spec's order
/// and with the spec's image.
pub(crate) fn live_pod(mut pod: Value) -> Value {
    pod["metadata"].as_object_mut().map(|it| it.remove("managedFields"));
    let containers = pod["spec"]["containers"].as_array().cloned().unwrap_or_default();
    if let Some(statuses) =
        pod.pointer_mut("/status/containerStatuses").and_then(|it| it.as_array_mut())
    {
        let place = |status: &Value| containers.iter().position(|it| it["name"] == status["name"]);
        statuses.sort_by_key(place);
        for (status, container) in statuses.iter_mut().zip(&containers) {
            status["image"] = container["image"].clone();
        }
    }
    pod
}

/// What scheduling and domains need of a live Node.
pub(crate) fn live_node(live: &Value) -> Value {
    let mut conditions = live["status"]["conditions"].as_array().into_iter().flatten();
    let ready =
        conditions.find(|it| it["type"] == "Ready").map_or("True", |it| text(&it["status"]));
    let mut node = node(text(&live["metadata"]["name"]), &live["metadata"]["labels"], ready);
    node["spec"] = live.get("spec").cloned().unwrap_or_else(|| json!({}));
    if ready == "Unknown" {
        node["metadata"]["annotations"] = json!({LOST: "true"});
    }
    node
}

pub(crate) fn node(name: &str, labels: &Value, ready: &str) -> Value {
    json!({
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "uid": format!("node-{name}"), "labels": labels},
        "spec": {},
        "status": {"conditions": [{"type": "Ready", "status": ready}]},
    })
}
