//! The definition of a CloneSet.

use super::Definition;
use super::schema::{amount, count, flag, free, in_place, list, map, one_of, or, priority};
use super::schema::{spec, status, text, with};
use crate::json::{Value, json};

pub(super) fn definition() -> Value {
    let bounds = map([
        ("partition", or(amount(), 0)),
        ("maxUnavailable", or(amount(), "20%")),
        ("maxSurge", or(amount(), 0)),
        ("paused", flag()),
        ("priorityStrategy", priority()),
        ("scatterStrategy", list(&map([("key", text()), ("value", text())]))),
        ("inPlaceUpdateStrategy", in_place()),
    ]);
    let scale = map([
        ("podsToDelete", list(&text())),
        ("maxUnavailable", amount()),
        ("excludePreparingDelete", flag()),
    ]);
    let policies = ["ReCreate", "InPlaceIfPossible", "InPlaceOnly"];
    let types = [&policies[..], &["OnDelete"]].concat();
    let flat = with(&bounds, "type", or(one_of(&types), "ReCreate"));
    let nested = map([
        ("type", or(one_of(&["RollingUpdate", "OnDelete"]), "RollingUpdate")),
        ("rollingUpdate", with(&bounds, "podUpdatePolicy", or(one_of(&policies), "ReCreate"))),
    ]);
    let spec = |update: Value, scale: Value| {
        spec([
            ("replicas", or(count(), 1)),
            ("updateStrategy", update),
            ("scaleStrategy", or(scale, json!({}))),
            ("volumeClaimTemplates", list(&free())),
        ])
    };
    let alpha = spec(or(flat, json!({})), with(&scale, "disablePVCReuse", flag()));
    let beta = spec(
        or(nested, json!({"rollingUpdate": {}})),
        with(&scale, "enablePVCReuse", or(flag(), false)),
    );
    let mut status = status([
        "replicas",
        "readyReplicas",
        "availableReplicas",
        "updatedReplicas",
        "updatedReadyReplicas",
        "updatedAvailableReplicas",
        "expectedUpdatedReplicas",
    ]);
    for name in ["currentRevision", "updateRevision", "labelSelector"] {
        status["properties"][name] = text();
    }
    Definition {
        kind: "CloneSet",
        plural: "clonesets",
        singular: "cloneset",
        short_names: &["clone"],
        columns: &[
            ("DESIRED", "integer", ".spec.replicas"),
            ("UPDATED", "integer", ".status.updatedReplicas"),
            ("UPDATED_READY", "integer", ".status.updatedReadyReplicas"),
            ("UPDATED_AVAILABLE", "integer", ".status.updatedAvailableReplicas"),
            ("READY", "integer", ".status.readyReplicas"),
            ("TOTAL", "integer", ".status.replicas"),
        ],
        scaled: true,
        specs: [alpha, beta],
        statuses: [status.clone(), status],
    }
    .object()
}
