//! The fields that a launch changes.

use std::collections::{BTreeMap, BTreeSet};

use bedrock::{clean_origins, without_credentials};
use resources::checks::CHECK_ANNOTATION;
use resources::statefulset_rollout::GIT_ORIGIN;
use serde_json::Value;

use crate::ids::{sha256_hex, short_hash};
use crate::limits::LISTED_CHANGES;
use crate::live::{LiveMetadata, ObjectKind, is_default};
use crate::model::{ClusterObject, PlannedChange};

/// Set for each attempt, or kept from the live object, unless `bedrock.yaml` has them.
const KEPT: &[&str] =
    &["percent", "pauseRequested", "rolloutIdentity", "bapi", "paused", "strategy", "replicas"];

/// The changes of a plan. The same change in several clusters is listed once.
#[derive(Default)]
pub(super) struct Changes {
    list: Vec<PlannedChange>,
    /// The place in `list`, by a hash of object, path and values.
    places: BTreeMap<String, usize>,
}

impl Changes {
    /// Adds one object's changes.
    pub(super) fn add(
        &mut self,
        cluster: &str,
        kind: ObjectKind,
        live: Option<&LiveMetadata>,
        desired: &Value,
    ) {
        let metadata = |field| desired["metadata"][field].as_str().unwrap_or_default().to_owned();
        let object = ClusterObject {
            cluster: None,
            kind: kind.to_string(),
            namespace: metadata("namespace"),
            name: metadata("name"),
        };
        let Some(live) = live else {
            return self.list(cluster, &object, "", &Value::Null, &Value::Null);
        };
        let (mut count, mut unlisted) = (0, String::new());
        let mut add = |path: &str, before: &Value, after: &Value| {
            // The operator applies the StatefulSet, which removes nothing that others have set.
            if kind == ObjectKind::StatefulSet && after.is_null() {
                return;
            }
            // Replicas are always listed: they stay out of the plan's hash.
            count += usize::from(!path.ends_with("/spec/replicas"));
            if count <= LISTED_CHANGES || path.ends_with("/spec/replicas") {
                self.list(cluster, &object, path, before, after);
            } else {
                unlisted += &format!("{path} {before} {after}\n");
            }
        };
        for (name, value) in live.order().chain([(CHECK_ANNOTATION, live.check.as_deref())]) {
            let wanted = &desired["metadata"]["annotations"][name];
            compare(&pointer("/metadata/annotations", name), &value.into(), wanted, &mut add);
        }
        let mut found = live.manifest()["spec"].take();
        if let Some(surge) = &live.surge {
            // The rest of a Deployment's strategy stays as it is.
            found["strategy"] = desired["spec"]["strategy"].clone();
            if let Some(after) = surge.change(desired) {
                add("/spec/strategy/rollingUpdate/maxSurge", &surge.max_surge, &after);
            }
        }
        compare("/spec", &found, &desired["spec"], &mut add);
        if count > LISTED_CHANGES {
            // With their hash, the plan's hash covers them too.
            let (more, hash) = (count - LISTED_CHANGES, short_hash(&unlisted.into()));
            let summary = format!("{more} more changes, not listed ({hash})");
            self.list(cluster, &object, "/spec", &Value::Null, &summary.into());
        }
    }

    fn list(
        &mut self,
        cluster: &str,
        object: &ClusterObject,
        path: &str,
        before: &Value,
        after: &Value,
    ) {
        let key =
            format!("{} {} {} {path} {before} {after}", object.kind, object.namespace, object.name);
        let place = *self.places.entry(sha256_hex(key.as_bytes())).or_insert(self.list.len());
        if place == self.list.len() {
            self.list.push(PlannedChange {
                clusters: Vec::new(),
                object: object.clone(),
                path: path.to_owned(),
                before: shown(path, before),
                after: shown(path, after),
            });
        }
        self.list[place].clusters.push(cluster.to_owned());
    }

    pub(super) fn into_list(self) -> Vec<PlannedChange> {
        self.list
    }
}

/// A value without the credentials that a live object's origin may have.
fn shown(path: &str, value: &Value) -> Option<Value> {
    let mut value = match value {
        Value::Null => return None,
        Value::String(origin) if path.ends_with(&pointer("", GIT_ORIGIN)) => {
            without_credentials(origin).into()
        }
        other => other.clone(),
    };
    clean_origins(&mut value);
    Some(value)
}

fn pointer(path: &str, key: &str) -> String {
    format!("{path}/{}", key.replace('~', "~0").replace('/', "~1"))
}

fn compare(path: &str, before: &Value, after: &Value, add: &mut impl FnMut(&str, &Value, &Value)) {
    match (before, after) {
        (Value::Object(old), Value::Object(new)) => {
            for key in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
                if new.contains_key(key) || !is_implied(path, key, &before[key]) {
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

fn is_implied(path: &str, key: &str, value: &Value) -> bool {
    // In a Pod template, a label may have any name. And `Always` makes an init container a sidecar.
    let is_sidecar = key == "restartPolicy" && path.contains("/initContainers/");
    (KEPT.contains(&key) && !path.contains("/template/")) || (is_default(key, value) && !is_sidecar)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::live::{LiveObject, LiveWorkload};

    fn changes(clusters: &[&str], before: &Value, after: &Value) -> Vec<PlannedChange> {
        let live = LiveWorkload::read(&json!({"spec": before})).metadata;
        let mut changes = Changes::default();
        for cluster in clusters {
            changes.add(cluster, ObjectKind::Deployment, Some(&live), &json!({"spec": after}));
        }
        changes.into_list()
    }

    #[test]
    fn changes_past_the_limit_are_counted_and_hashed() {
        let spec = |last: u32, others: u32| {
            let mut env = vec![others; LISTED_CHANGES + 1];
            env.push(last);
            json!({"env": env, "replicas": others})
        };
        let listed = changes(&["a", "b"], &spec(1, 1), &spec(2, 2));
        let [.., replicas, summary] = listed.as_slice() else { panic!("{listed:?}") };
        assert_eq!((listed.len(), replicas.path.as_str()), (LISTED_CHANGES + 2, "/spec/replicas"));
        assert!(listed.iter().all(|change| change.clusters == ["a", "b"]));
        assert!(json!(summary.after).as_str().unwrap().starts_with("2 more changes"));
        assert_ne!(changes(&["a"], &spec(3, 1), &spec(2, 2)).pop().unwrap().after, summary.after);
    }

    #[test]
    fn a_live_origin_is_shown_without_credentials() {
        let live = json!({"annotations": {GIT_ORIGIN: "ssh://ci:TOKEN@example.com/web"}});
        for desired in [json!({}), json!({"annotations": {GIT_ORIGIN: "other"}})] {
            let shown = json!(changes(&["a"], &live, &desired)).to_string();
            assert!(shown.contains("ssh://example.com/web") && !shown.contains("TOKEN"), "{shown}");
        }
    }
}
