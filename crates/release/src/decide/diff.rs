//! The fields that a launch changes.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::live::{LiveMetadata, ObjectKind};
use crate::model::{ClusterObject, PlannedChange};

/// Set for each attempt, or kept from the live object, unless `bedrock.yaml` has them.
const KEPT: &[&str] =
    &["percent", "pauseRequested", "rolloutIdentity", "bapi", "paused", "strategy", "replicas"];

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

/// Adds one object's changes. The same change in several clusters is listed once.
pub(super) fn add(
    changes: &mut Vec<PlannedChange>,
    cluster: &str,
    kind: ObjectKind,
    live: Option<&LiveMetadata>,
    desired: &Value,
) {
    let metadata = |field: &str| desired["metadata"][field].as_str().unwrap_or_default().to_owned();
    let object = ClusterObject {
        cluster: None,
        kind: kind.to_string(),
        namespace: metadata("namespace"),
        name: metadata("name"),
    };
    let mut add = |path: &str, before: &Value, after: &Value| {
        // The operator applies the StatefulSet, which removes nothing that others have set.
        if kind == ObjectKind::StatefulSet && after.is_null() {
            return;
        }
        let [before, after] =
            [before, after].map(|value| (!value.is_null()).then(|| value.clone()));
        let same = changes.iter_mut().find(|it| {
            it.path == path && it.object == object && it.before == before && it.after == after
        });
        match same {
            Some(change) => change.clusters.push(cluster.to_owned()),
            None => changes.push(PlannedChange {
                clusters: vec![cluster.to_owned()],
                object: object.clone(),
                path: path.to_owned(),
                before,
                after,
            }),
        }
    };
    let Some(live) = live else { return add("", &Value::Null, &Value::Null) };
    for (name, value) in live.order() {
        let wanted = &desired["metadata"]["annotations"][name];
        compare(&pointer("/metadata/annotations", name), &value.into(), wanted, &mut add);
    }
    compare("/spec", &live.manifest()["spec"], &desired["spec"], &mut add);
}

fn pointer(path: &str, key: &str) -> String {
    format!("{path}/{}", key.replace('~', "~0").replace('/', "~1"))
}

fn compare(path: &str, before: &Value, after: &Value, add: &mut impl FnMut(&str, &Value, &Value)) {
    match (before, after) {
        (Value::Object(old), Value::Object(new)) => {
            for key in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
                if new.contains_key(key) || !is_implied(key, &before[key]) {
                    compare(&pointer(path, key), &before[key], &after[key], add);
                }
            }
        }
        (Value::Array(old), Value::Array(new)) => {
            for index in 0..old.len().max(new.len()) {
                compare(&format!("{path}/{index}"), &before[index], &after[index], add);
            }
        }
        _ if before != after => add(path, before, after),
        _ => {}
    }
}

fn is_implied(key: &str, value: &Value) -> bool {
    let json = value.to_string();
    KEPT.contains(&key) || json == "{}" || DEFAULTS.contains(&(key, &json))
}
