//! What a summary reads of a workload.

use objects::Kind;
use resources::rejection;
use resources::rollout::names::{ABORTED, CONTROL_INFO, IN_PROGRESSING};
use resources::version::pod_version;
use serde_json::{Map, Value, json};

use crate::rejected::record_beside;

/// The parts of a workload that its Rollout's activity, version and counts depend on, for a cache.
pub fn essentials(workload: &Value) -> Value {
    let only = |object: &Value, keep: &dyn Fn(&str, &Value) -> bool| -> Map<String, Value> {
        let fields = object.as_object().into_iter().flatten().filter(|(key, it)| keep(key, it));
        fields.map(|(key, value)| (key.clone(), value.clone())).collect()
    };
    let (metadata, spec) = (&workload["metadata"], &workload["spec"]);
    let marks = [IN_PROGRESSING, CONTROL_INFO, ABORTED];
    let mut marks = only(&metadata["annotations"], &|key, _| marks.contains(&key));
    let labels = json!({"app.kubernetes.io/version": pod_version(&spec["template"]).version});
    let template = json!({"metadata": {"labels": labels}});
    marks.extend(
        record_beside(workload, &template).map(|it| (rejection::ANNOTATION.to_owned(), it.into())),
    );
    json!({
        "metadata": {"generation": metadata["generation"], "annotations": marks},
        "spec": {"replicas": spec["replicas"], "template": template},
        "status": only(&workload["status"], &|_, value| value.is_number()),
    })
}

/// Pods that a workload asks for.
pub fn replicas(kind: Kind, raw: &Value) -> u32 {
    let number = match kind.is_on_nodes() {
        true => raw["status"]["desiredNumberScheduled"].as_u64().unwrap_or(0),
        false => raw["spec"]["replicas"].as_u64().unwrap_or(1),
    };
    u32::try_from(number).unwrap_or(u32::MAX)
}

/// Whether a release holds the workload.
pub fn is_marked(raw: &Value) -> bool {
    raw["metadata"]["annotations"].get(IN_PROGRESSING).is_some()
}

/// The Pod counts in a workload's status.
pub(crate) struct ReplicaCounts {
    pub(crate) replicas: u32,
    pub(crate) updated: i64,
    pub(crate) ready: i64,
    /// Its own controller has seen its template.
    pub(crate) seen: bool,
    pub(crate) generation: i64,
}

impl ReplicaCounts {
    pub(crate) fn of(kind: Option<Kind>, workload: Option<&Value>) -> Self {
        let (Some(kind), Some(raw)) = (kind, workload) else {
            return Self { replicas: 0, updated: 0, ready: 0, seen: true, generation: 0 };
        };
        let status = |field: &str| raw["status"][field].as_i64().unwrap_or(0);
        let generation = raw["metadata"]["generation"].as_i64().unwrap_or(0);
        let (updated, ready) = match kind.is_on_nodes() {
            true => ("updatedNumberScheduled", "numberReady"),
            false => ("updatedReplicas", "readyReplicas"),
        };
        Self {
            replicas: replicas(kind, raw),
            updated: status(updated),
            ready: status(ready),
            seen: status("observedGeneration") >= generation,
            generation,
        }
    }
}
