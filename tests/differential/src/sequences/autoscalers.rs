//! HorizontalPodAutoscalers: their defaults, their validation and their status.

use serde_json::{Value, json};

use crate::step::{Step, delete, get, merge, post};

const AUTOSCALERS: &str = "/apis/autoscaling/v2/namespaces/$ns/horizontalpodautoscalers";

pub(super) fn all() -> Vec<(&'static str, Vec<Step>)> {
    vec![("autoscalers", autoscalers())]
}

fn autoscaler(name: &str, more: &Value) -> Value {
    let mut spec = json!({
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
        "maxReplicas": 5,
    });
    for (key, value) in more.as_object().into_iter().flatten() {
        spec[key] = value.clone();
    }
    json!({
        "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": name}, "spec": spec,
    })
}

fn metrics() -> Value {
    json!([
        {"type": "Resource", "resource": {
            "name": "memory", "target": {"type": "Utilization", "averageUtilization": 60}}},
        {"type": "Resource", "resource": {
            "name": "cpu", "target": {"type": "Utilization", "averageUtilization": 60}}},
        {"type": "Resource", "resource": {
            "name": "cpu", "target": {"type": "AverageValue", "averageValue": "100m"}}},
        {"type": "Pods", "pods": {
            "metric": {"name": "x", "selector": {
                "matchLabels": {"a": "b"},
                "matchExpressions": [{"key": "c", "operator": "In", "values": ["d", "e"]}]}},
            "target": {"type": "AverageValue", "averageValue": "3"}}},
        {"type": "Object", "object": {
            "metric": {"name": "x<y"},
            "describedObject": {"kind": "Service", "name": "s", "apiVersion": "v1"},
            "target": {"type": "Value", "value": "3k"}}},
        {"type": "Object", "object": {
            "metric": {"name": "x"}, "describedObject": {"kind": "Service", "name": "s"},
            "target": {"type": "AverageValue", "averageValue": "3"}}},
        {"type": "External", "external": {
            "metric": {"name": "x"}, "target": {"type": "AverageValue", "averageValue": "0.5"}}},
        {"type": "ContainerResource", "containerResource": {
            "name": "cpu", "container": "main",
            "target": {"type": "Utilization", "averageUtilization": 50}}},
    ])
}

fn autoscalers() -> Vec<Step> {
    let a = format!("{AUTOSCALERS}/a");
    let down = json!({"scaleDown": {"stabilizationWindowSeconds": 10, "tolerance": "0.05"}});
    vec![
        post(AUTOSCALERS, autoscaler("a", &json!({"metrics": metrics(), "behavior": down}))),
        post(AUTOSCALERS, autoscaler("bare", &json!({}))),
        post(AUTOSCALERS, autoscaler("b", &json!({"minReplicas": 9}))),
        post(AUTOSCALERS, autoscaler("b", &json!({"minReplicas": 0}))),
        post(AUTOSCALERS, autoscaler("b", &json!({"scaleTargetRef": {}}))),
        merge(&a, json!({"spec": {"metrics": null}})),
        merge(
            format!("{a}/status"),
            json!({"status": {"desiredReplicas": 3, "currentReplicas": 2, "currentMetrics": [
                {"type": "Resource", "resource": {"name": "cpu", "current": {
                    "averageUtilization": 20, "averageValue": "200m"}}}],
                "conditions": [{"type": "AbleToScale", "status": "True",
                    "lastTransitionTime": "2026-01-01T00:00:00Z", "reason": "Ok"}]}}),
        ),
        merge(format!("{a}/status"), json!({"status": {"desiredReplicas": -1}})),
        get(&a),
        delete(&a),
        get(AUTOSCALERS),
    ]
}
