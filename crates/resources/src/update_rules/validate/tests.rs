//! Which rollouts may have the annotations for pace and order.

use crate::rollout::{self, ValidationContext};
use crate::statefulset_rollout::{self, Capabilities};
use crate::update_rules::{MAX_UNAVAILABLE, UPDATE_BY, UPDATE_LAST};
use crate::{Finding, parse};
use serde_json::{Value, json};

/// The findings about annotations must be one that has `expect`, or none if that is empty.
#[track_caller]
fn check(findings: &[Finding], expect: &str) {
    let about = findings.iter().filter(|it| it.path.contains("metadata.annotations."));
    let said: Vec<String> = about.map(|it| format!("{:?}: {}", it.severity, it.message)).collect();
    assert_eq!(said.len(), usize::from(!expect.is_empty()), "{said:?}");
    assert!(said.iter().all(|it| it.contains(expect)), "{said:?}");
}

fn rollout(group: &str, kind: &str, annotations: &Value) -> Value {
    json!({
        "apiVersion": "rollouts.kruise.io/v1beta1",
        "kind": "Rollout",
        "metadata": {"name": "db", "annotations": annotations},
        "spec": {
            "workloadRef": {"apiVersion": group, "kind": kind, "name": "db"},
            "strategy": {"canary": {"steps": [{"replicas": "100%"}]}},
        },
    })
}

fn validate(rollout: &Value, before: Option<&Value>, workload: Option<&Value>) -> Vec<Finding> {
    rollout::validate(rollout, &ValidationContext { before, workload, ..Default::default() })
}

#[test]
fn a_rollout_orders_pods_only_where_sluice_evicts_them() {
    let kruise = "apps.kruise.io/v1beta1";
    let partition = "db is updated by a partition; first set its spec.updateStrategy";
    let deployment = "Error: needs Sluice to choose the Pods, but a Deployment's";
    for (group, kind, strategy, expect) in [
        ("apps/v1", "StatefulSet", Some(json!({"type": "OnDelete"})), ""),
        ("apps/v1", "StatefulSet", Some(json!({"type": "RollingUpdate"})), partition),
        ("apps/v1", "StatefulSet", Some(Value::Null), partition),
        ("apps/v1", "StatefulSet", None, ""),
        ("apps/v1", "DaemonSet", Some(json!({"type": "RollingUpdate"})), ""),
        ("apps/v1", "Deployment", None, deployment),
        (kruise, "CloneSet", Some(json!({"type": "InPlaceIfPossible"})), partition),
        (kruise, "CloneSet", Some(json!({"type": "OnDelete"})), ""),
        (kruise, "StatefulSet", Some(Value::Null), partition),
        (kruise, "DaemonSet", Some(Value::Null), partition),
    ] {
        let workload = strategy.map(|it| json!({"spec": {"updateStrategy": it}}));
        for annotation in [UPDATE_BY, UPDATE_LAST] {
            let rollout = rollout(group, kind, &json!({annotation: "rack"}));
            check(&validate(&rollout, None, workload.as_ref()), expect);
        }
    }
}

#[test]
fn a_pace_without_effect_is_a_warning() {
    for (kind, policy, expect) in [
        ("StatefulSet", Some("Parallel"), ""),
        ("StatefulSet", None, "Warning: has no effect: under OrderedReady"),
        ("Deployment", None, "Warning: has no effect: it is for a StatefulSet"),
        ("DaemonSet", None, "maxUnavailable in the strategy of DaemonSet db"),
    ] {
        let rollout = rollout("apps/v1", kind, &json!({MAX_UNAVAILABLE: "3"}));
        let workload = json!({"spec": {"podManagementPolicy": policy}});
        check(&validate(&rollout, None, Some(&workload)), expect);
    }
}

#[test]
fn a_stored_mistake_blocks_neither_other_changes_nor_its_removal() {
    let with = |annotations| rollout("apps/v1", "StatefulSet", &annotations);
    let workload = json!({"spec": {"podManagementPolicy": "Parallel"}});
    for mistake in [json!({UPDATE_BY: "rack"}), json!({MAX_UNAVAILABLE: "0"})] {
        let (stored, clean) = (with(mistake), with(json!({})));
        let mut paused = stored.clone();
        paused["spec"]["strategy"]["paused"] = json!(true);
        check(&validate(&stored, Some(&clean), Some(&workload)), "Error: ");
        check(&validate(&paused, Some(&stored), Some(&workload)), "Warning: ");
        check(&validate(&clean, Some(&stored), Some(&workload)), "");
    }
}

#[test]
fn a_misspelt_name_is_a_warning_and_other_annotations_are_not() {
    for (name, expect) in [
        ("sluice.dev/maxUnavailable", "did you mean \"sluice.dev/max-unavailable\"?"),
        ("sluice.dev/update_by", "did you mean \"sluice.dev/update-by\"?"),
        ("sluice.io/update-last", "did you mean \"sluice.dev/update-last\"?"),
        ("slucie.dev/update-by", "Warning: is no annotation of Sluice"),
        ("update-by", "did you mean"),
        ("sluice.dev/accept-lost-node", "did you mean \"sluice.dev/accept-lost-nodes\"?"),
        ("sluice.dev/accept-lost-nodes", ""),
        ("updated-by", ""),
        ("example.com/update-by", ""),
        ("sluice.dev/launched-by", ""),
    ] {
        check(
            &validate(&rollout("apps/v1", "StatefulSet", &json!({name: "a"})), None, None),
            expect,
        );
    }
}

#[test]
fn a_statefulset_rollout_is_checked_against_its_own_spec() {
    let example =
        parse(include_str!("../../../../../examples/bedrock-tester.yaml")).unwrap().remove(0);
    let changed = |annotations: Value, change: fn(&mut Value)| {
        let mut rollout = example.clone();
        rollout["metadata"]["annotations"] = annotations;
        rollout["spec"]["statefulset"]["spec"]["podManagementPolicy"] = json!("Parallel");
        change(&mut rollout["spec"]);
        statefulset_rollout::validate(&rollout, &Capabilities::default())
    };
    let all = json!({MAX_UNAVAILABLE: "25%", UPDATE_BY: "rack", UPDATE_LAST: "role=primary"});
    check(&changed(all.clone(), |_| {}), "");
    check(&changed(json!({UPDATE_LAST: "a b"}), |_| {}), "Error: \"a b\" needs =");

    let prevent = |spec: &mut Value| spec["versionLeak"] = json!("Prevent");
    check(&changed(json!({MAX_UNAVAILABLE: "2"}), prevent), "");
    check(&changed(json!({UPDATE_BY: "rack"}), prevent), "set spec.versionLeak to Report");

    let ordered = |it: &mut Value| it["statefulset"]["spec"]["podManagementPolicy"] = Value::Null;
    check(&changed(all, ordered), "Warning: has no effect: under OrderedReady");

    let inner =
        |it: &mut Value| it["statefulset"]["metadata"]["annotations"] = json!({UPDATE_BY: "a"});
    check(&changed(json!({}), inner), "Warning: has no effect here");
}
