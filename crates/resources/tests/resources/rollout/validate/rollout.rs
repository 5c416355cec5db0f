//! The rules for a Rollout beside its steps.

use resources::Severity;
use resources::rollout::{ValidationContext, ValidationOptions, Version, WorkloadClaim, convert};
use serde_json::{Value, json};

use super::{STEPS, accept, alpha, beta, errors, old_steps, refuse, said, steps, warnings, with};

#[test]
fn kinds_that_are_not_released_are_refused() {
    let kind = |api_version: &str, kind: &str| {
        let workload = json!({"apiVersion": api_version, "kind": kind, "name": "web"});
        with(beta(), "/spec/workloadRef", workload)
    };
    for version in ["apps/v1", "apps.kruise.io/v1alpha1", "apps.kruise.io/v1beta1"] {
        accept(&kind(version, "StatefulSet"));
        accept(&kind(version, "DaemonSet"));
    }
    accept(&kind("apps.kruise.io/v1alpha1", "CloneSet"));
    let words = "WorkloadRef kind is not supported";
    let mistaken = kind("apps/v1", "CloneSet");
    refuse(&mistaken, "spec.workloadRef", &format!("{words}: CloneSet of apps/v1; name a"));
    refuse(&kind("apps/v1", "ReplicaSet"), "spec.workloadRef", words);
    refuse(&kind("batch/v1", "Job"), "spec.workloadRef", words);
    refuse(&kind("v1", "Pod"), "spec.workloadRef", words);
    let at = "/spec/objectRef/workloadRef/kind";
    refuse(&with(alpha(), at, json!("Job")), "spec.objectRef.workloadRef", words);
    let rules = ValidationOptions { filter_workload_type: false, ..ValidationOptions::default() };
    let context = ValidationContext { rules, ..ValidationContext::default() };
    assert_eq!(said(&kind("games.io/v1", "GameServerSet"), &context, Severity::Error), []);
}

#[test]
fn a_rollout_names_its_workload() {
    refuse(
        &with(alpha(), "/spec/objectRef", json!({})),
        "spec.objectRef.workloadRef",
        "WorkloadRef is required",
    );
    let found = errors(&with(beta(), "/spec/workloadRef", json!(null)));
    let words: Vec<&str> = found.iter().map(|(_, words)| words.as_str()).collect();
    assert_eq!(words, ["is missing", "WorkloadRef is required"]);
    let nameless = with(beta(), "/spec/workloadRef/name", json!(""));
    refuse(&nameless, "spec.workloadRef.name", "is empty");
    let found = errors(&with(beta(), "/spec/workloadRef", json!({"kind": "Deployment"})));
    let paths: Vec<&str> = found.iter().map(|(path, _)| path.as_str()).collect();
    assert_eq!(paths, ["spec.workloadRef.apiVersion", "spec.workloadRef.name"]);
}

#[test]
fn a_rollout_has_one_strategy() {
    let strategy = |strategy: Value| with(beta(), "/spec/strategy", strategy);
    refuse(&strategy(json!({})), "spec.strategy", "Canary and BlueGreen cannot both be empty");
    let both = errors(&with(beta(), "/spec/strategy/blueGreen", json!({"steps": []})));
    assert_eq!(both[0].1, "Canary and BlueGreen cannot both be set");
    let none = with(alpha(), "/spec/strategy", json!({}));
    refuse(&none, "spec.strategy.canary", "Canary cannot be empty");
}

#[test]
fn a_style_is_one_of_two_in_any_letters() {
    let at = "/metadata/annotations/rollouts.kruise.io~1rolling-style";
    let path = "metadata.annotations.rollouts.kruise.io/rolling-style";
    for style in ["partition", "Partition", "PARTITION"] {
        accept(&with(alpha(), at, json!(style)));
    }
    let other = with(alpha(), "/spec/objectRef/workloadRef/kind", json!("StatefulSet"));
    for style in ["Canary", "canary", ""] {
        accept(&with(other.clone(), at, json!(style)));
    }
    let words = "Rolling style must be 'Canary', 'Partition' or empty";
    refuse(&with(other, at, json!("blueGreen")), path, words);
}

#[test]
fn what_nobody_can_mean_is_refused() {
    let threshold = |value: Value| with(beta(), "/spec/strategy/canary/failureThreshold", value);
    for good in [json!(0), json!(3), json!("0%"), json!("100%")] {
        accept(&threshold(good));
    }
    for wrong in [json!(-1), json!("101%"), json!("x"), json!("3")] {
        let path = "spec.strategy.canary.failureThreshold";
        refuse(&threshold(wrong), path, "must be a number of Pods, or a percentage");
    }
    let pause = |seconds: i64| {
        steps(json!([{"replicas": 1, "pause": {"duration": seconds}}, {"replicas": "100%"}]))
    };
    accept(&pause(0));
    refuse(&pause(-5), &format!("{STEPS}[0].pause.duration"), "is negative");
    let misspelt = with(beta(), "/spec/strategy/canary/step", json!([]));
    refuse(&misspelt, "spec.strategy.canary.step", "is not a field of this resource");
    refuse(&json!({"kind": "Rollout"}), "kind", "\"Rollout\" of apiVersion null is not served");
}

#[test]
fn a_conflicting_rollout_can_be_disabled_but_not_created() {
    let others = [WorkloadClaim::of(&with(beta(), "/metadata/name", json!("other"))).unwrap()];
    let (enabled, disabled) = (beta(), with(beta(), "/spec/disabled", json!(true)));
    for (before, after, errors) in
        [(Some(&enabled), &disabled, 0), (Some(&disabled), &enabled, 1), (None, &disabled, 1)]
    {
        let context = ValidationContext { before, others: &others, ..ValidationContext::default() };
        assert_eq!(said(after, &context, Severity::Error).len(), errors);
    }
}

#[test]
fn one_workload_has_one_rollout() {
    let mine = with(beta(), "/metadata/namespace", json!("shop"));
    let claim = |namespace: &str, name: &str, api_version: &str, workload: &str| {
        let mut other = with(mine.clone(), "/spec/workloadRef/name", json!(workload));
        other["metadata"] = json!({"namespace": namespace, "name": name});
        other["spec"]["workloadRef"]["apiVersion"] = json!(api_version);
        WorkloadClaim::of(&other).unwrap()
    };
    let check = |other: WorkloadClaim, is_refused: bool| {
        let others = [other];
        let context = ValidationContext { others: &others, ..ValidationContext::default() };
        for object in [mine.clone(), convert(&mine, Version::V1alpha1).unwrap()] {
            let found = said(&object, &context, Severity::Error);
            let words: Vec<&str> = found.iter().map(|(_, words)| words.as_str()).collect();
            let conflict = "This rollout conflict with Rollout(shop/other), one workload only have \
                            less than one Rollout";
            assert_eq!(words, if is_refused { vec![conflict] } else { vec![] }, "{others:?}");
        }
    };
    check(claim("shop", "other", "apps/v1", "workload-demo"), true);
    // Another version of the group is the same workload.
    check(claim("shop", "other", "apps/v1beta2", "workload-demo"), true);
    check(claim("shop", "rollouts-demo", "apps/v1", "workload-demo"), false);
    check(claim("shop", "other", "apps/v1", "another"), false);
    check(claim("elsewhere", "other", "apps/v1", "workload-demo"), false);
    let old = WorkloadClaim::of(&with(alpha(), "/metadata/namespace", json!("shop"))).unwrap();
    assert_eq!((old.namespace.as_str(), old.workload.name.as_str()), ("shop", "workload-demo"));
    assert_eq!(WorkloadClaim::of(&json!({"kind": "Rollout"})), None);
}

#[test]
fn what_a_record_would_put_into_the_stored_version_counts() {
    let record = json!([{"at": "/spec/strategy/canary/trafficRoutingRef", "is": "other/routes"}]);
    let at = "/metadata/annotations/sluice.dev~1conversion";
    let forged = with(alpha(), at, json!(record.to_string()));
    refuse(&forged, "spec.strategy.canary.trafficRoutingRef", "\"other/routes\" is not the name");
    let there = convert(&beta(), Version::V1alpha1).unwrap();
    assert!(there.pointer(at).is_some());
    accept(&there);
}

#[test]
fn what_has_no_effect_or_surprises_is_a_warning() {
    let check = |object: Value, expect: &[&str]| {
        accept(&object);
        let paths: Vec<String> = warnings(&object).into_iter().map(|(path, _)| path).collect();
        assert_eq!(paths, expect);
    };
    let step = |step: Value| steps(json!([step, {"replicas": "100%"}]));
    let at = |key: &str| format!("{STEPS}[0].{key}");
    check(step(json!({"replicas": 1, "traffic": "5%"})), &[&at("traffic")]);
    check(step(json!({"replicas": 1, "matches": [{}]})), &[&at("matches")]);
    let weights = json!([{"replicas": 1, "weight": 5}, {"weight": 40}, {"replicas": "100%"}]);
    check(old_steps(weights), &[&at("weight")]);
    check(steps(json!([{"replicas": "60%"}])), &[&at("replicas")]);
    check(steps(json!([{"replicas": 100}])), &[&at("replicas")]);
    let labels = with(
        beta(),
        "/spec/strategy/canary/patchPodTemplateMetadata",
        json!({"labels": {"a": "b"}}),
    );
    check(labels, &["spec.strategy.canary.patchPodTemplateMetadata"]);
}

#[test]
fn every_step_of_a_blue_green_clone_set_has_all_pods() {
    let rollout = |first: &str| {
        let steps = json!([{"replicas": first}, {"replicas": "100%"}]);
        with(beta(), "/spec/strategy", json!({"blueGreen": {"steps": steps}}))
    };
    let clones =
        json!({"apiVersion": "apps.kruise.io/v1alpha1", "kind": "CloneSet", "name": "web"});
    accept(&rollout("50%"));
    accept(&with(rollout("100%"), "/spec/workloadRef", clones.clone()));
    let path = "spec.strategy.blueGreen.steps[0].replicas";
    refuse(&with(rollout("50%"), "/spec/workloadRef", clones), path, "must be \"100%\"");
}
