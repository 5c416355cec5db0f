//! Whether an object is ours to check.

use cluster::{Front, Kind};
use resources::checks;
use resources::rollout::Version;
use resources::rollout::names::GROUP;
use serde_json::Value;

/// How `lint` treats an object.
pub(super) enum ManifestKind {
    /// A StatefulsetRollout.
    Percent,
    /// A Rollout or a BatchRelease, in either version.
    Batches,
    /// A RolloutCheck.
    Check,
    Other,
    /// Field and message: meant to be ours, and written wrongly.
    Wrong(&'static str, String),
}

const API_VERSION: &str = "bedrock.operator.slack.com/v1";
const KIND: &str = "StatefulsetRollout";
/// The kinds that matter to a rollout.
const KNOWN: [(&str, &[&str]); 7] = [
    ("apps/v1", &["Deployment", "StatefulSet", "DaemonSet"]),
    ("policy/v1", &["PodDisruptionBudget"]),
    ("v1", &["Service"]),
    ("networking.k8s.io/v1", &["Ingress"]),
    ("gateway.networking.k8s.io/v1", &["HTTPRoute"]),
    ("apps.kruise.io/v1alpha1", &["CloneSet"]),
    ("rollouts.kruise.io/v1beta1", &["Rollout", "BatchRelease"]),
];

/// Looks at apiVersion and kind.
pub(super) fn kind(object: &Value) -> ManifestKind {
    let text = |field: &str| object[field].as_str().unwrap_or_default();
    let (version, kind) = (text("apiVersion"), text("kind"));
    if version.split_once('/').is_some_and(|(group, _)| group == GROUP) {
        return batches(version, kind);
    }
    if kind == checks::KIND || version == checks::API_VERSION {
        return check(version, kind);
    }
    match (version == API_VERSION, kind == KIND) {
        (true, true) => ManifestKind::Percent,
        (false, true) => ManifestKind::Wrong(
            "apiVersion",
            format!("is {version:?}, but a {KIND} is of {API_VERSION:?}"),
        ),
        (true, false) => {
            ManifestKind::Wrong("kind", format!("is {kind:?}, but {API_VERSION} has {KIND} only"))
        }
        (false, false) if kind.is_empty() => {
            ManifestKind::Wrong("kind", "is missing: this is not a Kubernetes object".to_owned())
        }
        (false, false) => other(version, kind),
    }
}

/// A budget or workload that is misspelt would be passed over, and the answer would be about other files.
fn other(version: &str, kind: &str) -> ManifestKind {
    for (known, kinds) in KNOWN {
        if version.is_empty() && kinds.contains(&kind) {
            return ManifestKind::Wrong("apiVersion", format!("is missing; write {known}"));
        }
        let is_close =
            |it: &&&str| strsim::osa_distance(&it.to_lowercase(), &kind.to_lowercase()) <= 2;
        if let Some(meant) =
            kinds.iter().find(is_close).filter(|it| version == known && **it != kind)
        {
            return ManifestKind::Wrong("kind", format!("is {kind:?}; did you mean {meant}?"));
        }
    }
    if version == "policy/v1" && !matches!(kind, "PodDisruptionBudget" | "Eviction") {
        return ManifestKind::Wrong(
            "kind",
            format!("is {kind:?}; did you mean PodDisruptionBudget?"),
        );
    }
    ManifestKind::Other
}

fn check(version: &str, kind: &str) -> ManifestKind {
    use checks::{API_VERSION, KIND};
    if kind != KIND {
        ManifestKind::Wrong("kind", format!("is {kind:?}, but {API_VERSION} has {KIND} only"))
    } else if version != API_VERSION {
        ManifestKind::Wrong(
            "apiVersion",
            format!("is {version:?}, but a {KIND} is of {API_VERSION:?}"),
        )
    } else {
        ManifestKind::Check
    }
}

fn batches(version: &str, kind: &str) -> ManifestKind {
    match (Version::of(version), kind) {
        (Some(_), "Rollout" | "BatchRelease") => ManifestKind::Batches,
        // Written by an operator alone, and of one version.
        (_, "RolloutHistory" | "TrafficRouting") => ManifestKind::Other,
        (None, _) => ManifestKind::Wrong(
            "apiVersion",
            format!("is {version:?}, but {GROUP} has v1beta1 and v1alpha1"),
        ),
        (Some(_), _) => ManifestKind::Wrong(
            "kind",
            format!("is {kind:?}, but {GROUP} has Rollout, BatchRelease and RolloutHistory"),
        ),
    }
}

/// The served resource that an object belongs to, if any.
pub(in crate::command) fn front(object: &Value) -> Option<Front> {
    match kind(object) {
        ManifestKind::Percent => Some(Front::StatefulsetRollout),
        ManifestKind::Batches if object["kind"] == "Rollout" => Some(Front::Rollout),
        ManifestKind::Batches => Some(Front::BatchRelease),
        _ => None,
    }
}

/// The kind of a workload that Sluice can release.
pub(in crate::command) fn workload_kind(object: &Value) -> Option<Kind> {
    Kind::of_version(object["apiVersion"].as_str()?, object["kind"].as_str()?)
}
