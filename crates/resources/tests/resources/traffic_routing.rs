//! What a TrafficRouting refuses, and its finalizers.

use resources::traffic_routing::{ROLLOUT_FINALIZERS, finalizer_of, validate};
use serde_json::json;

#[test]
fn a_mistake_is_reported_at_its_own_path() {
    let entry = json!({"service": "web", "ingress": {"name": "web"}});
    let preview = json!({"service": "web", "previewService": "next", "ingress": {"name": "web"}});
    let (share, by_path) = (json!({"weight": 5}), json!({"matches": [{"path": {"value": "/a"}}]}));
    for (entries, strategy, expected) in [
        (json!([entry]), &share, ""),
        (json!([]), &share, "error spec.objectRef"),
        (json!([{"service": "web"}]), &share, "error spec.objectRef[0]"),
        (json!([preview]), &share, "error spec.objectRef[0]"),
        (json!([entry, entry]), &share, "error spec.objectRef[1]"),
        (json!([entry]), &json!({"weight": 101}), "error spec.strategy.weight"),
        (json!([entry]), &json!({"weight": "5%"}), "error spec.strategy.weight"),
        (json!([entry]), &json!({"traffic": "5%"}), "error spec.strategy.traffic"),
        (json!([entry]), &by_path, "error spec.strategy.matches[0].path"),
        (json!([entry]), &json!({}), "warning spec.strategy"),
    ] {
        let found = validate(&json!({
            "apiVersion": "rollouts.kruise.io/v1alpha1", "kind": "TrafficRouting",
            "metadata": {"name": "lane"}, "spec": {"objectRef": entries, "strategy": strategy},
        }));
        let places = found.iter().map(|it| format!("{} {}", it.severity.word(), it.path));
        assert_eq!(Vec::from_iter(places).join(", "), expected, "{found:?}");
    }
}

#[test]
fn every_rollout_has_a_valid_finalizer_of_its_own() {
    assert_eq!(finalizer_of("web"), "progressing.rollouts.kruise.io/web");
    for length in 0..253 {
        let [one, other] = ["a", "b"].map(|end| finalizer_of(&("x".repeat(length) + end)));
        assert!(one != other && one.len() <= ROLLOUT_FINALIZERS.len() + 63, "{one}");
    }
}
