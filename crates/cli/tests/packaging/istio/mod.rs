//! Generated VirtualServices go through releases, and `fakeservices::istio` says where requests arrive.

mod edits;
mod evaluator;
mod generator;
mod judge;
mod properties;
mod releases;
mod site;
mod steps;
mod upstream;
mod workloads;

use fastrand::Rng;
use serde_json::{Value, json};

const ISTIO: &str = "networking.istio.io/v1";

/// How the revisions are told apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Host,
    Subsets,
}

fn object(api_version: &str, kind: &str, namespace: &str, name: &str, spec: &Value) -> Value {
    let metadata = json!({"namespace": namespace, "name": name});
    json!({"apiVersion": api_version, "kind": kind, "metadata": metadata, "spec": spec})
}

/// One item of a JSON list.
fn pick(rng: &mut Rng, list: &Value) -> Value {
    rng.choice(list.as_array().unwrap()).unwrap().clone()
}

/// Sets each field of `choices` to one of its values, with a chance of one in `odds`.
fn sprinkle(rng: &mut Rng, target: &mut Value, odds: u8, choices: &Value) {
    for (field, values) in choices.as_object().unwrap() {
        if rng.u8(..odds) == 0 {
            target[field] = pick(rng, values);
        }
    }
}
