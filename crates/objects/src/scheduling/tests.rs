use super::*;

fn nodes() -> Vec<CachedNode> {
    let taint = |key| json!({"taints": [{"key": key, "value": "yes", "effect": "NoSchedule"}]});
    let nodes = json!([
        {"metadata": {"name": "small", "labels": {"arch": "arm64", "cores": "4"}}},
        {"metadata": {"name": "gpu", "labels": {"arch": "amd64", "cores": "64"}}, "spec": taint("gpu")},
        {"metadata": {"name": "dead", "labels": {"arch": "amd64"}}, "spec": taint("node.kubernetes.io/unreachable")},
    ]);
    serde_json::from_value(nodes).unwrap()
}

/// A template that tolerates every taint, with `change` merged into its spec.
fn template(change: &Value) -> Value {
    let mut spec =
        json!({"tolerations": [{"operator": "Exists"}], "containers": [{"image": "a:1"}]});
    json_patch::merge(&mut spec, change);
    json!({"spec": spec})
}

fn requires(terms: &Value) -> Value {
    json!({"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}})
}

#[test]
fn a_template_loses_the_nodes_that_it_no_longer_fits() {
    let term = |key, operator, value| json!({"matchExpressions": [{"key": key, "operator": operator, "values": [value]}]});
    let by_name =
        json!({"matchFields": [{"key": "metadata.name", "operator": "NotIn", "values": ["gpu"]}]});
    for (change, lost) in [
        (json!({"nodeSelector": {"arch": "amd46"}}), "small gpu dead"),
        (json!({"nodeSelector": {"arch": "amd64"}}), "small"),
        (json!({"nodeName": "gpu"}), "small dead"),
        (json!({"tolerations": null}), "gpu"),
        (json!({"tolerations": [{"key": "gpu", "value": "yes"}]}), ""),
        (json!({"tolerations": [{"key": "gpu", "value": "no"}]}), "gpu"),
        (json!({"tolerations": [{"operator": "Exists", "effect": "NoExecute"}]}), "gpu"),
        (requires(&json!([term("cores", "Gt", "8")])), "small dead"),
        (requires(&json!([term("cores", "NotIn", "4")])), "small"),
        (requires(&json!([term("cores", "Lt", "8"), term("arch", "In", "amd64")])), ""),
        (requires(&json!([by_name])), "gpu"),
        (requires(&json!([{}])), "small gpu dead"),
    ] {
        let [old, new] = [&json!({}), &change].map(|it| Scheduling::of(&template(it)));
        let names = new.loses(&old, &nodes()).map(|it| it.names).unwrap_or_default();
        assert_eq!(names.join(" "), lost, "{change}");
    }
}

#[test]
fn only_a_change_that_selects_other_nodes_is_warned_of() {
    let (old, nodes) = (template(&json!({})), nodes());
    let image = template(&json!({"containers": [{"image": "a:2"}], "nodeSelector": {}}));
    assert_eq!(unheld_change(&old, &image, None, false), None);
    let narrow = template(&json!({"nodeSelector": {"arch": "amd64"}}));
    let named = unheld_change(&old, &narrow, Some(nodes.iter().collect()), false).unwrap();
    assert!(named.contains("loses 1 of its 3 Nodes (small)"), "{named}");
    assert!(unheld_change(&old, &narrow, None, false).unwrap().contains("no longer match"));
}

#[test]
fn a_refusal_is_the_templates_only_if_it_asks_for_something_new() {
    let larger = json!({"containers": [{"resources": {"requests": {"cpu": "900"}}}]});
    for (change, refusal, alike) in [
        (&json!({"containers": [{"image": "a:2"}]}), "9 Insufficient cpu", true),
        (&larger, "9 Insufficient cpu", false),
        (&larger, "1 node(s) were unschedulable", true),
        (&json!({"nodeSelector": {"a": "b"}}), "1 node(s) were unschedulable", false),
        (&json!({"containers": [{"ports": [{"hostPort": 80}]}]}), "no free ports", false),
    ] {
        let [old, new] = [&json!({}), change].map(|it| Scheduling::of(&template(it)));
        assert_eq!(new.shares_refusal(&old, refusal), alike, "{change}: {refusal}");
    }
}
