use k8s_openapi::api::admissionregistration::v1::{
    MutatingWebhookConfiguration, ValidatingWebhookConfiguration,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::*;

fn client_config(path: &str) -> Value {
    json!({"url": format!("https://sluice.invalid{path}")})
}

fn webhooks(configuration: &Value) -> Vec<Value> {
    configuration["webhooks"].as_array().unwrap().clone()
}

fn mutating_at(path: &str) -> Vec<Value> {
    let mut all = webhooks(&mutating(&client_config, None));
    all.retain(|hook| hook["clientConfig"] == client_config(path));
    all
}

#[test]
fn every_field_is_one_that_the_api_knows() {
    /// A round trip through the API type drops unknown fields.
    fn check<T: DeserializeOwned + Serialize>(configuration: &Value) {
        let typed: T = serde_json::from_value(configuration.clone()).unwrap();
        assert_eq!(json!(typed), *configuration);
    }
    for namespace in [None, Some("shop")] {
        check::<ValidatingWebhookConfiguration>(&validating(&client_config, namespace));
        check::<MutatingWebhookConfiguration>(&mutating(&client_config, namespace));
    }
}

#[test]
fn failure_policies_allow_a_pause_but_no_unheld_change_during_an_outage() {
    for hook in [
        webhooks(&validating(&client_config, None)),
        mutating_at(NEIGHBOURS),
        mutating_at(REJECTIONS),
    ]
    .concat()
    {
        assert_eq!(hook["failurePolicy"], "Ignore", "{hook}");
    }
    for hook in mutating_at(WORKLOADS) {
        assert_eq!(hook["failurePolicy"], "Fail", "{hook}");
        assert!(hook["matchConditions"][0]["expression"].is_string(), "{hook}");
    }
}

#[test]
fn the_webhook_selects_only_labelled_workloads() {
    for hook in mutating_at(WORKLOADS) {
        let selector = &hook["objectSelector"]["matchExpressions"];
        assert_eq!(*selector, json!([{"key": WORKLOAD_TYPE, "operator": "Exists"}]), "{hook}");
        assert_eq!(hook["rules"][0]["operations"], json!(["UPDATE"]));
    }
}

#[test]
fn the_webhook_covers_every_version_of_each_kind() {
    let all = mutating_at(WORKLOADS).into_iter().map(|hook| {
        let rule = &hook["rules"][0];
        let words = |field: &str| rule[field].as_array().unwrap().clone();
        (hook["name"].clone(), words("apiGroups"), words("apiVersions"), words("resources"))
    });
    let native = |plural: &str| {
        let name = json!(format!("{plural}.apps.sluice.dev"));
        (name, vec![json!("apps")], vec![json!("v1")], vec![json!(plural)])
    };
    let kruise = |plural: &str| {
        let name = json!(format!("{plural}.apps.kruise.io.sluice.dev"));
        let versions = vec![json!("v1beta1"), json!("v1alpha1")];
        (name, vec![json!("apps.kruise.io")], versions, vec![json!(plural)])
    };
    let expect = [
        native("deployments"),
        native("statefulsets"),
        native("daemonsets"),
        kruise("clonesets"),
        kruise("statefulsets"),
        kruise("daemonsets"),
    ];
    assert_eq!(all.collect::<Vec<_>>(), expect);
}

#[test]
fn a_namespaced_operators_webhook_selects_only_its_namespace() {
    let both = [validating(&client_config, Some("shop")), mutating(&client_config, Some("shop"))];
    for hook in both.iter().flat_map(webhooks) {
        let labels = &hook["namespaceSelector"]["matchLabels"];
        assert_eq!(*labels, json!({"kubernetes.io/metadata.name": "shop"}));
    }
}
