//! The values that blue-green saves, where no scenario gets.

use engine::front::Style;
use resources::rollout::names::{HELD_SURGE, ORIGINAL_DEPLOYMENT_STRATEGY};
use serde_json::{Value, json};

use crate::kind::Kind;
use crate::workload::{HoldChoice, HoldRequest, KeepHeld};

const CHOICE: HoldChoice = HoldChoice { style: Style::BlueGreen, min_ready_gate: true };

fn patched(object: &Value, patch: &Value) -> Value {
    let mut object = object.clone();
    json_patch::merge(&mut object, patch);
    object
}

fn held(kind: Kind, object: &Value) -> Value {
    let hold = HoldRequest { choice: CHOICE, ..HoldRequest::before("web") };
    patched(object, &kind.hold(object, &hold))
}

fn restored(kind: Kind, object: &Value) -> Value {
    patched(&object["spec"], &kind.unheld_spec(object))
}

fn deployment() -> Value {
    let bounds = json!({"maxSurge": 1, "maxUnavailable": 0});
    let strategy = json!({"type": "RollingUpdate", "rollingUpdate": bounds});
    json!({"spec": {"minReadySeconds": 5, "progressDeadlineSeconds": 60, "strategy": strategy}})
}

#[test]
fn a_hold_is_lifted_to_the_users_own_spec_even_where_that_equals_the_held_values() {
    let bounds = json!({"partition": 2, "paused": true, "maxUnavailable": "20%"});
    let clones = |version: &str, spec: Value| json!({"apiVersion": version, "spec": spec});
    let nested =
        json!({"progressDeadlineSeconds": 60, "updateStrategy": {"rollingUpdate": bounds}});
    for (kind, object) in [
        (Kind::Deployment, deployment()),
        (Kind::CloneSet, clones("apps.kruise.io/v1alpha1", json!({"updateStrategy": bounds}))),
        (Kind::CloneSet, clones("apps.kruise.io/v1beta1", nested)),
    ] {
        let once = held(kind, &object);
        assert_eq!(once["spec"]["minReadySeconds"], i32::MAX - 1);
        assert_eq!(held(kind, &once), once, "held twice");
        assert_eq!(restored(kind, &once), object["spec"]);
    }
}

#[test]
fn a_release_that_openkruise_began_keeps_its_surge_and_its_saved_values() {
    let open = json!({
        "metadata": {"annotations": {HELD_SURGE: null}},
        "spec": {"paused": null, "strategy": {"rollingUpdate": {"maxSurge": "50%"}}},
    });
    let old = patched(&held(Kind::Deployment, &deployment()), &open);
    let applied = patched(&old, &deployment());
    let kept = patched(&applied, &Kind::Deployment.keep_held(&old, &applied, KeepHeld::default()));
    assert_eq!(kept["spec"], old["spec"]);
    assert_eq!(restored(Kind::Deployment, &old), deployment()["spec"]);
}

#[test]
fn values_that_could_not_be_restored_are_refused_and_lost_ones_become_the_defaults() {
    let old = held(Kind::Deployment, &deployment());
    for (spec, words) in [
        (json!({"minReadySeconds": 60}), "must be greater"),
        (json!({"strategy": {"rollingUpdate": {"maxSurge": 0}}}), "may not be 0"),
        (
            json!({"strategy": {"rollingUpdate": {"maxSurge": "many"}}}),
            "invalid value for maxSurge",
        ),
    ] {
        let refusal =
            Kind::Deployment.refusal(&old, &patched(&old, &json!({"spec": spec})), CHOICE);
        assert!(refusal.as_ref().is_some_and(|it| it.contains(words)), "{spec}: {refusal:?}");
    }
    let lost = json!({"metadata": {"annotations": {ORIGINAL_DEPLOYMENT_STRATEGY: "{"}}});
    let defaults = json!({"strategy": {"type": "RollingUpdate", "rollingUpdate": {}}});
    assert_eq!(restored(Kind::Deployment, &patched(&old, &lost)), defaults);
}
