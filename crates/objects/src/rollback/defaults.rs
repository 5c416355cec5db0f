//! Removes the API server's defaults from a Pod template.
//!
//! A StatefulsetRollout stores its template as it was sent. A rollback writes one with defaults, and a tool that
//! patches leaves some of them there. So the same revision comes back in another spelling.

use serde_json::{Map, Value};

/// The template without the fields that a StatefulSet would get anyway.
pub fn without_defaults(template: &Value) -> Value {
    let mut template = template.clone();
    if let Some(spec) = template.get_mut("spec") {
        strip("spec", spec);
    }
    template
}

fn strip(name: &str, value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| strip(name, item)),
        Value::Object(fields) => {
            let defaults: Vec<String> =
                fields.keys().filter(|it| is_default(name, fields, it)).cloned().collect();
            fields.retain(|field, _| !defaults.contains(field));
            for (field, value) in fields {
                strip(field, value);
            }
        }
        _ => {}
    }
}

fn is_default(parent: &str, fields: &Map<String, Value>, field: &str) -> bool {
    let value = &fields[field];
    let parent = match parent {
        "initContainers" => "containers",
        "livenessProbe" | "readinessProbe" | "startupProbe" => "probe",
        other => other,
    };
    match (parent, field) {
        ("spec", "dnsPolicy") => value == "ClusterFirst",
        ("spec", "restartPolicy") => value == "Always",
        ("spec", "schedulerName") => value == "default-scheduler",
        ("spec", "securityContext") => value.as_object().is_some_and(Map::is_empty),
        ("spec", "serviceAccount") => fields.contains_key("serviceAccountName"),
        ("spec", "terminationGracePeriodSeconds") => value == 30,
        ("spec", "volumeMode") => value == "Filesystem",
        ("containers", "imagePullPolicy") => {
            fields.get("image").and_then(Value::as_str).is_some_and(|it| value == pull_policy(it))
        }
        ("containers", "terminationMessagePath") => value == "/dev/termination-log",
        ("containers", "terminationMessagePolicy") => value == "File",
        ("ports", "protocol") => value == "TCP",
        ("probe", "timeoutSeconds" | "successThreshold") => value == 1,
        ("probe", "periodSeconds") => value == 10,
        ("probe", "failureThreshold") => value == 3,
        ("httpGet", "path") => value == "/",
        ("httpGet", "scheme") => value == "HTTP",
        ("grpc", "service") | ("hostPath", "type") => value == "",
        ("fieldRef", "apiVersion") => value == "v1",
        ("configMap" | "secret" | "downwardAPI" | "projected", "defaultMode") => value == 0o644,
        ("serviceAccountToken", "expirationSeconds") => value == 3600,
        _ => false,
    }
}

fn pull_policy(image: &str) -> &'static str {
    let name = image.split('@').next().and_then(|it| it.rsplit('/').next()).unwrap_or(image);
    let is_latest = name.split_once(':').map_or(!image.contains('@'), |(_, tag)| tag == "latest");
    if is_latest { "Always" } else { "IfNotPresent" }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_default_value_is_removed() {
        for (image, policy, is_default) in [
            ("web:v1", "IfNotPresent", true),
            ("web:v1", "Always", false),
            ("web:latest", "Always", true),
            ("localhost:5000/web", "Always", true),
            ("web@sha256:0", "IfNotPresent", true),
        ] {
            let plain = json!({"spec": {"containers": [{"image": image}]}});
            let container = json!({"image": image, "imagePullPolicy": policy});
            let full = json!({"spec": {"dnsPolicy": "ClusterFirst", "containers": [container]}});
            assert_eq!(without_defaults(&full) == plain, is_default, "{full}");
        }
    }
}
