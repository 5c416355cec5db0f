//! The generated files of the Helm chart: metadata, values, CRDs and RBAC rules.
//!
//! The templates are written by hand. A test renders them and compares the result with
//! `sluice install`.

mod values;

use super::access::written;
use super::{Install, OLDEST_KUBERNETES};
use crate::flags::gates;
use crate::permissions::{
    AUTHORITY, CUSTOM_VERBS, ELECTION, HOOK_SECRETS, ISTIO, ISTIO_LOOKUPS, JOBS, NODES, OWNERSHIP,
    REGISTRATION, SERVED, TRAFFIC, TRAFFIC_LOOKUPS,
};
use resources::rollout::traffic::kinds::{HTTP_ROUTE, PROTECTED};
use serde_json::{Value, json};
use values::Setting;

/// Each file's path in the repository, and its contents.
pub(super) fn files(install: &Install) -> Vec<(String, String)> {
    let settings = values::settings(install);
    let operator = json!({
        "gates": gates::accepted().collect::<Vec<_>>(),
        "clusterRules": written(&[SERVED, NODES, REGISTRATION, OWNERSHIP]),
        "trafficRules": written(&[TRAFFIC, TRAFFIC_LOOKUPS]),
        "istioRules": written(&[ISTIO, ISTIO_LOOKUPS]),
        "jobRules": written(&[JOBS]),
        "secretRules": written(&[HOOK_SECRETS]),
        "customVerbs": CUSTOM_VERBS,
        "ownRules": written(&[ELECTION, AUTHORITY]),
    });
    let crds = resources::crd_manifests(resources::crds::WEBHOOK);
    let yaml = |text: String| format!("# Made by `cargo xtask generate`; do not edit.\n{text}");
    let files = [
        ("Chart.yaml", yaml(resources::to_yaml(&metadata()))),
        ("values.yaml", yaml(defaults(&settings))),
        ("values.schema.json", format!("{:#}\n", schema(&settings))),
        ("generated/operator.yaml", yaml(resources::to_yaml(&operator))),
        ("generated/crds.yaml", yaml(resources::to_yaml(&json!({"items": crds})))),
    ];
    files.map(|(path, text)| (format!("deploy/chart/sluice/{path}"), text)).into()
}

fn metadata() -> Value {
    json!({
        "apiVersion": "v2",
        "name": "sluice",
        "description": "Releases a new version to a set number of Pods at a time",
        "version": env!("CARGO_PKG_VERSION"),
        "appVersion": env!("CARGO_PKG_VERSION"),
        // `-0` admits the suffixes of managed clusters, which count as pre-releases.
        "kubeVersion": format!(">=1.{OLDEST_KUBERNETES}.0-0"),
    })
}

/// `values.yaml`, with each description as a comment.
fn defaults(settings: &[Setting]) -> String {
    let mut text = String::new();
    let mut open = Vec::new();
    for Setting { path, default, description } in settings {
        let mut parents: Vec<&str> = path.split('.').collect();
        let name = parents.pop().unwrap_or_default();
        let shared = open.iter().zip(&parents).take_while(|(a, b)| a == b).count();
        if shared == 0 {
            text.push('\n');
        }
        for (depth, parent) in parents.iter().enumerate().skip(shared) {
            text.push_str(&format!("{}{parent}:\n", "  ".repeat(depth)));
        }
        for line in
            format!("# {description}\n{}", resources::to_yaml(&json!({name: default}))).lines()
        {
            text.push_str(&format!("{}{line}\n", "  ".repeat(parents.len())));
        }
        open = parents;
    }
    text
}

/// Gives each value the type of its default, and refuses unknown values.
fn schema(settings: &[Setting]) -> Value {
    let mut root = json!({"$schema": "http://json-schema.org/draft-07/schema#"});
    let mut add = |path: &str, kind: &str, description: &str| {
        let leaf = path.split('.').fold(&mut root, |parent, name| {
            parent["type"] = json!("object");
            parent["additionalProperties"] = json!(false);
            &mut parent["properties"][name]
        });
        *leaf = json!({"type": kind, "description": description});
    };
    for Setting { path, default, description } in settings {
        let kind = match default {
            Value::Bool(_) => "boolean",
            Value::Number(_) => "integer",
            Value::Array(_) => "array",
            Value::Object(_) => "object",
            Value::String(_) | Value::Null => "string",
        };
        add(path, kind, description);
    }
    for gate in gates::accepted() {
        add(gate, "boolean", "A feature gate that --set split off rollout.featureGates.");
    }
    add("global", "object", "Set by a parent chart.");
    add("enabled", "boolean", "The usual condition in a parent chart.");
    root["properties"]["trafficRouting"]["properties"]["customKinds"]["items"] = custom_kind();
    root
}

/// Accepts what `--custom-kind` does: no wildcard, and no group that scripts may not change.
fn custom_kind() -> Value {
    let protected = format!(r"(^|\.)({})$", PROTECTED.join("|").replace('.', r"\."));
    json!({
        "type": "object",
        "additionalProperties": false,
        "required": ["apiGroup", "resource"],
        "properties": {
            "apiGroup": {
                "type": "string",
                "pattern": r"^[a-z0-9-]+(\.[a-z0-9-]+)+$",
                "anyOf": [{"not": {"pattern": protected}}, {"const": HTTP_ROUTE.group()}],
            },
            "resource": {"type": "string", "pattern": "^[a-z0-9-]+$"},
        },
    })
}
