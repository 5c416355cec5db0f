//! Recognises a Pod template although the API server has completed it.

use resources::canonical::fingerprint;
use serde_json::Value;

/// The [`template_hash`] of what the API server made of a release's template. If the receipt of the
/// write is lost, this still tells whether somebody has changed the template since.
pub const TEMPLATE_ANNOTATION: &str = "sluice.dev/release-template";

/// What the API server fills in where a manifest has nothing: a field and its value as JSON.
const DEFAULTS: &[(&str, &str)] = &[
    ("apiVersion", r#""v1""#),
    ("defaultMode", "420"),
    ("dnsPolicy", r#""ClusterFirst""#),
    ("failureThreshold", "3"),
    ("imagePullPolicy", r#""IfNotPresent""#),
    ("notifyLevel", r#""info""#),
    ("periodSeconds", "10"),
    ("progressDeadlineSeconds", "600"),
    ("protocol", r#""TCP""#),
    ("restartPolicy", r#""Always""#),
    ("revisionHistoryLimit", "10"),
    ("schedulerName", r#""default-scheduler""#),
    ("scheme", r#""HTTP""#),
    ("successThreshold", "1"),
    ("terminationGracePeriodSeconds", "30"),
    ("terminationMessagePath", r#""/dev/termination-log""#),
    ("terminationMessagePolicy", r#""File""#),
    ("timeoutSeconds", "1"),
    ("unhealthyPods", r#""Report""#),
    ("versionLeak", r#""Report""#),
    ("minPodEvictionIntervalSeconds", "0"),
    ("disabled", "false"),
    ("serviceName", r#""""#),
];

/// Fields whose default follows from another field, and the mark of a restart, after which the same
/// version runs.
const IGNORED: &[&str] =
    &["imagePullPolicy", "serviceAccount", "kubectl.kubernetes.io/restartedAt"];

/// Whether a field says nothing that its absence wouldn't.
pub(crate) fn is_default(key: &str, value: &Value) -> bool {
    let json = value.to_string();
    json == "{}" || DEFAULTS.contains(&(key, &json))
}

/// A hash of a Pod template without the common defaults, which a StatefulSet's revision has and its
/// StatefulsetRollout lacks.
pub fn template_hash(template: &Value) -> String {
    fingerprint(&essence("", template))
}

/// `value` without defaults and empty fields. `parent` is the name of the field that has it.
fn essence(parent: &str, value: &Value) -> Value {
    match value {
        Value::Object(fields) if matches!(parent, "limits" | "requests") => {
            let amount = |it: &Value| thousandths(it).map_or_else(|| it.clone(), Value::from);
            fields.iter().map(|(key, it)| (key.clone(), amount(it))).collect()
        }
        Value::Object(fields) => {
            let is_empty = |it: &Value| match it {
                Value::Null | Value::Bool(false) => true,
                Value::String(text) => text.is_empty(),
                Value::Array(items) => items.is_empty(),
                _ => false,
            };
            let kept = fields.iter().filter(|(key, _)| !IGNORED.contains(&key.as_str()));
            kept.map(|(key, it)| (key.clone(), essence(key, it)))
                .filter(|(key, it)| !is_empty(it) && !is_default(key, it))
                .collect()
        }
        Value::Array(items) => items.iter().map(|it| essence(parent, it)).collect(),
        scalar => scalar.clone(),
    }
}

/// The amount of a quantity. The API server stores `0.5` as `500m`, and `1024Mi` as `1Gi`.
fn thousandths(quantity: &Value) -> Option<f64> {
    let text = quantity.as_str().map_or_else(|| quantity.to_string(), str::to_owned);
    let number = text.trim_end_matches(char::is_alphabetic);
    let power = |prefix: &str| {
        (1..).zip(["k", "M", "G", "T", "P", "E"]).find(|it| it.1.eq_ignore_ascii_case(prefix))
    };
    let factor = match &text[number.len()..] {
        "m" => 1.0,
        "" => 1e3,
        suffix => match suffix.strip_suffix('i') {
            Some(prefix) => 1e3 * 1024_f64.powi(power(prefix)?.0),
            None => 1e3 * 1e3_f64.powi(power(suffix)?.0),
        },
    };
    Some((number.parse::<f64>().ok()? * factor).round())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::json;

    use super::*;

    #[test]
    fn defaults_and_restarts_keep_the_hash_and_edits_change_it() {
        let written = json!({"spec": {"serviceAccountName": "web", "containers": [{
            "image": "app", "ports": [{"containerPort": 80}], "env": [{"name": "A", "value": ""}],
            "resources": {"limits": {"cpu": 0.5, "memory": "1024Mi"}},
        }]}});
        let stored = json!({
            "metadata": {
                "creationTimestamp": null,
                "annotations": {"kubectl.kubernetes.io/restartedAt": "noon"},
            },
            "spec": {
                "serviceAccountName": "web", "serviceAccount": "web", "securityContext": {},
                "dnsPolicy": "ClusterFirst",
                "containers": [{
                    "image": "app", "imagePullPolicy": "Always", "env": [{"name": "A"}],
                    "ports": [{"containerPort": 80, "protocol": "TCP"}],
                    "resources": {"limits": {"cpu": "500m", "memory": "1Gi"}},
                }],
            },
        });
        assert_eq!(template_hash(&stored), template_hash(&written));
        for (pointer, value) in [
            ("/metadata/annotations", json!({"scrape": "true"})),
            ("/spec/dnsPolicy", json!("Default")),
            ("/spec/containers/0/image", json!("app:hotfix")),
            ("/spec/containers/0/resources/limits/memory", json!("1G")),
        ] {
            let mut edited = stored.clone();
            *edited.pointer_mut(pointer).unwrap() = value;
            assert_ne!(template_hash(&edited), template_hash(&written), "{pointer}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn a_quantity_has_one_amount_in_every_unit(number in 0..1_000_000_u64, junk in ".*") {
            let amount = |text: String| thousandths(&json!(text));
            prop_assert_eq!(amount(format!("{number}m")), Some(number as f64));
            prop_assert_eq!(amount(format!("{number}k")), thousandths(&json!(number * 1000)));
            prop_assert_eq!(amount(format!("{number}Mi")), amount(format!("{}Ki", number * 1024)));
            prop_assert_eq!(amount(format!("{junk}x")), None);
        }
    }
}
