//! `strategy.blueGreen` and `status.blueGreenStatus`, which are their canary counterparts with small changes.

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};

use super::rollout_status::CanaryStatus;
use super::spec::{CanaryStrategy, WorkloadRef};
use crate::finding::{Finding, FindingKind};

/// Each field of `canaryStatus` that has another name in `blueGreenStatus`.
const RENAMED: [(&str, &str); 3] = [
    ("canaryRevision", "updatedRevision"),
    ("canaryReplicas", "updatedReplicas"),
    ("canaryReadyReplicas", "updatedReadyReplicas"),
];

/// Refuses a workload, named at `path`, that cannot run new Pods beside all its old ones.
pub(super) fn refuse_kind(workload: &WorkloadRef, path: &str) -> Option<Finding> {
    let is_clone_set = workload.group() == "apps.kruise.io" && workload.kind == "CloneSet";
    let words =
        "WorkloadRef kind is not supported for bluegreen style; name a Deployment or a CloneSet";
    (!workload.is_deployment() && !is_clone_set)
        .then(|| Finding { kind: FindingKind::NotServed, ..Finding::error(path, words) })
}

pub(super) fn strategy_schema(generator: &mut SchemaGenerator) -> Schema {
    let mut schema = CanaryStrategy::json_schema(generator);
    // The rule's message speaks of canary steps. The webhook has the same check.
    schema.remove("x-kubernetes-validations");
    if let Some(properties) = schema.get_mut("properties").and_then(Value::as_object_mut) {
        properties.remove("enableExtraWorkloadForCanary");
        properties.remove("patchPodTemplateMetadata");
    }
    schema
}

pub(super) fn status_schema(generator: &mut SchemaGenerator) -> Schema {
    let mut schema = CanaryStatus::json_schema(generator);
    // Earlier versions stored any object here.
    schema.remove("required");
    rename(schema.get_mut("properties").and_then(Value::as_object_mut), RENAMED);
    schema
}

#[expect(clippy::ref_option, reason = "serde passes a reference to the field")]
pub(super) fn serialize<S: Serializer>(
    status: &Option<CanaryStatus>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let mut value = serde_json::to_value(status).map_err(serde::ser::Error::custom)?;
    rename(value.as_object_mut(), RENAMED);
    value.serialize(serializer)
}

/// An unreadable status counts as lost, so that it cannot break the watch.
pub(super) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<CanaryStatus>, D::Error> {
    let mut value = Value::deserialize(deserializer)?;
    rename(value.as_object_mut(), RENAMED.map(|(canary, own)| (own, canary)));
    Ok(serde_json::from_value(value).ok())
}

fn rename(map: Option<&mut Map<String, Value>>, names: [(&str, &str); 3]) {
    let Some(map) = map else { return };
    for (from, to) in names {
        if let Some(value) = map.remove(from) {
            map.insert(to.to_owned(), value);
        }
    }
}
