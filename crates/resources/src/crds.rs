//! All CustomResourceDefinitions, as values and as the files that are checked in.

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::CustomResourceExt;
use serde::Serialize;
use serde_json::{Value, json};

use crate::checks::RolloutCheck;
use crate::rollout;
use crate::statefulset_rollout::StatefulsetRollout;
use crate::traffic_routing::TrafficRouting;

/// The conversion webhook's Service in the checked-in CRDs; the default of `sluice install`.
pub const WEBHOOK: (&str, &str) = ("sluice-system", "sluice-webhook");

/// Every CRD that Sluice serves, in the order in which they are installed.
pub fn crds() -> Vec<CustomResourceDefinition> {
    crds_converted_by(WEBHOOK)
}

/// The CRDs as users apply them, given the namespace and name of the webhook's Service.
pub fn crd_manifests(service: (&str, &str)) -> Vec<Value> {
    let mut all: Vec<Value> = crds_converted_by(service).iter().map(|crd| json!(crd)).collect();
    for crd in &mut all {
        if let Some(config) = crd.pointer_mut("/spec/conversion/webhook/clientConfig") {
            // An operator outside the cluster has replaced `service` with `url`. Applying the
            // manifest again must remove that, because the API server refuses both together.
            config["url"] = Value::Null;
        }
    }
    all
}

fn crds_converted_by(service: (&str, &str)) -> Vec<CustomResourceDefinition> {
    let mut crds = vec![StatefulsetRollout::crd()];
    crds.extend(rollout::crds(service));
    crds.extend([TrafficRouting::crd(), RolloutCheck::crd()]);
    crds
}

/// One YAML document with a final newline.
///
/// # Panics
/// If the value cannot be written as YAML at all (maps with compound keys), which no Kubernetes
/// object is.
pub fn to_yaml<T: Serialize>(value: &T) -> String {
    let mut json = serde_json::to_value(value).expect("Kubernetes objects are JSON");
    whole_numbers(&mut json);
    let mut text = serde_saphyr::to_string(&json).expect("JSON is YAML");
    if !text.ends_with('\n') {
        text.push('\n');
    }
    text
}

/// Files that are generated from this crate: (path relative to the repository, contents).
pub fn generated_files() -> Vec<(String, String)> {
    crd_manifests(WEBHOOK)
        .iter()
        .map(|crd| {
            let plural = crd["spec"]["names"]["plural"].as_str().unwrap_or_default();
            let path = format!("deploy/crds/{plural}.yaml");
            (path, format!("# Made by `cargo xtask generate`; do not edit.\n{}", to_yaml(crd)))
        })
        .collect()
}

/// Turns `5.0` into `5`. Limits in the typed CRD are floats, and templates print numbers that way.
pub(crate) fn whole_numbers(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(whole_numbers),
        Value::Object(map) => map.values_mut().for_each(whole_numbers),
        Value::Number(number) if number.is_f64() => {
            let float = number.as_f64().unwrap_or_default();
            if float.fract() == 0.0 && float.abs() < 1e15 {
                #[allow(clippy::cast_possible_truncation)]
                let whole = float as i64;
                *value = Value::from(whole);
            }
        }
        _ => {}
    }
}
