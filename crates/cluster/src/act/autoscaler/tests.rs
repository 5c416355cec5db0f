use serde_json::json;

use super::*;

/// An autoscaler with one metric.
fn measuring(source: &str, measure: &str, target: &str, current: &str) -> Value {
    json!({
        "metadata": {"name": "web"},
        "spec": {
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
            "metrics": [{source: {"target": {measure: target}}}],
        },
        "status": {"currentMetrics": [{source: {"current": {measure: current}}}]},
    })
}

fn idle() -> Value {
    measuring("resource", "averageUtilization", "80", "70")
}

#[test]
fn only_the_workloads_own_autoscalers_are_switched() {
    let web = WorkloadKey::new(Kind::Deployment, Key::new("shop", "web"));
    for (version, kind, name, expect) in [
        ("apps/v1", "Deployment", "web", true),
        ("apps/v1", "Deployment", "web-DisableByRollout", true),
        ("apps/v1", "Deployment", "api-DisableByRollout", false),
        ("apps/v1", "StatefulSet", "web", false),
        ("example.org/v1", "Deployment", "web", false),
    ] {
        let target = json!({"apiVersion": version, "kind": kind, "name": name});
        assert_eq!(scales(&json!({"spec": {"scaleTargetRef": target}}), &web), expect, "{target}");
    }
}

#[test]
fn a_hold_is_put_on_once_and_comes_off_without_a_trace() {
    for hold in [Some(Hold::Off), Some(Hold::NoGrowth)] {
        for policy in [None, Some("Max"), Some("Min"), Some("Disabled")] {
            let mut own = idle();
            if let Some(policy) = policy {
                own["spec"]["behavior"]["scaleUp"]["selectPolicy"] = json!(policy);
            }
            let held = wanted(&own, hold);
            assert_eq!(wanted(&held, hold), held);
            assert_eq!(wanted(&held, None), own);
        }
    }
}

#[test]
fn a_behavior_that_is_added_during_the_hold_stays() {
    let mut held = wanted(&idle(), Some(Hold::NoGrowth));
    held["spec"]["behavior"]["scaleDown"]["stabilizationWindowSeconds"] = json!(60);
    let behavior = &wanted(&held, None)["spec"]["behavior"];
    assert_eq!(behavior["scaleDown"]["stabilizationWindowSeconds"], 60);
    assert_eq!(behavior["scaleUp"]["selectPolicy"], "Max");
}

#[test]
fn growth_is_stopped_only_where_extra_pods_would_cause_it() {
    for (source, measure, target, current, expect) in [
        ("resource", "averageUtilization", "80", "88", true),
        ("resource", "averageUtilization", "80", "89", false),
        ("containerResource", "averageValue", "1Gi", "900Mi", true),
        ("pods", "averageValue", "500m", "1", false),
        ("pods", "averageValue", "500m", "", true),
        ("external", "value", "1k", "900", true),
        ("external", "averageValue", "1k", "900", false),
        ("object", "averageValue", "1k", "900", false),
    ] {
        let own = measuring(source, measure, target, current);
        assert_eq!(wanted(&own, Some(Hold::NoGrowth)) != own, expect, "{own}");
    }
    let mut keen = measuring("resource", "averageUtilization", "80", "83");
    keen["spec"]["behavior"]["scaleUp"]["tolerance"] = json!("20m");
    assert!(is_overloaded(&keen));
}
