//! The definition of an Advanced DaemonSet.

use super::Definition;
use super::schema::{amount, flag, map, one_of, or, selector, spec, status, text, with};
use crate::json::{Value, json};

pub(super) fn definition() -> Value {
    let rolling = map([
        (
            "rollingUpdateType",
            or(one_of(&["Standard", "Surging", "InPlaceIfPossible"]), "Standard"),
        ),
        ("maxUnavailable", or(amount(), 1)),
        ("maxSurge", amount()),
        ("partition", amount()),
        ("paused", flag()),
        ("selector", selector()),
    ]);
    // Only a RollingUpdate has the second part: so it has no default where a type is given.
    let update = map([
        ("type", or(one_of(&["RollingUpdate", "OnDelete"]), "RollingUpdate")),
        ("rollingUpdate", rolling),
    ]);
    let status = status([
        "desiredNumberScheduled",
        "currentNumberScheduled",
        "updatedNumberScheduled",
        "numberMisscheduled",
        "numberReady",
        "numberAvailable",
        "numberUnavailable",
    ]);
    let statuses = ["daemonSetHash", "updateRevision"].map(|hash| with(&status, hash, text()));
    let alpha = spec([
        ("updateStrategy", or(update, json!({"rollingUpdate": {"maxSurge": 0}}))),
        ("burstReplicas", or(amount(), 250)),
    ]);
    let beta = with(&alpha, "scaleStrategy", map([("partitionedScaling", flag())]));
    Definition {
        kind: "DaemonSet",
        plural: "daemonsets",
        singular: "daemonset",
        short_names: &["daemon", "ads"],
        columns: &[
            ("DESIRED", "integer", ".status.desiredNumberScheduled"),
            ("CURRENT", "integer", ".status.currentNumberScheduled"),
            ("READY", "integer", ".status.numberReady"),
            ("UP-TO-DATE", "integer", ".status.updatedNumberScheduled"),
            ("AVAILABLE", "integer", ".status.numberAvailable"),
        ],
        scaled: false,
        specs: [alpha, beta],
        statuses,
    }
    .object()
}
