//! Finds an `apiVersion` or `kind` that is written wrongly.

use engine::traffic::NetworkRef;
use objects::Front;
use resources::rollout::Version;
use resources::rollout::names::GROUP;
use resources::rollout::traffic::kinds::NetworkKind;
use resources::{Finding, checks};
use serde_json::Value;

/// The kinds that matter to a rollout.
const KNOWN: [(&str, &[&str]); 7] = [
    ("apps/v1", &["Deployment", "StatefulSet", "DaemonSet"]),
    ("policy/v1", &["PodDisruptionBudget"]),
    ("v1", &["Service"]),
    ("networking.k8s.io/v1", &["Ingress"]),
    ("gateway.networking.k8s.io/v1", &["HTTPRoute", "GRPCRoute"]),
    ("apps.kruise.io/v1alpha1", &["CloneSet"]),
    ("rollouts.kruise.io/v1beta1", &["Rollout", "BatchRelease"]),
];

pub(super) fn misspelt(object: &Value) -> Option<Finding> {
    let text = |field: &str| object[field].as_str().unwrap_or_default();
    let (version, kind) = (text("apiVersion"), text("kind"));
    if version.split_once('/').is_some_and(|(group, _)| group == GROUP) {
        return of_kruise(version, kind);
    }
    let front = Front::StatefulsetRollout;
    for (group, only) in [(checks::API_VERSION, checks::KIND), (front.api_version(), front.kind())]
    {
        return match (version == group, kind == only) {
            (true, true) => None,
            (false, true) => {
                wrong("apiVersion", format!("is {version:?}, but a {only} is of {group:?}"))
            }
            (true, false) => wrong("kind", format!("is {kind:?}, but {group} has {only} only")),
            (false, false) => continue,
        };
    }
    if kind.is_empty() {
        return wrong("kind", "is missing: this is not a Kubernetes object".to_owned());
    }
    other(version, kind)
}

/// A near miss of a known kind would pass for one that needs a script.
pub(super) fn misspelt_reference(reference: &NetworkRef) -> Option<String> {
    let NetworkRef { api_version, kind, .. } = reference;
    // Two edits would make an HTTPRoute of a TCPRoute.
    let is_close = |it: &str| strsim::osa_distance(&it.to_lowercase(), &kind.to_lowercase()) <= 1;
    let meant =
        NetworkKind::all().find(|it| it.is(api_version, it.kind) && is_close(it.kind))?.kind;
    (meant != kind).then(|| format!("names the kind {kind:?}; did you mean {meant}?"))
}

fn of_kruise(version: &str, kind: &str) -> Option<Finding> {
    match (Version::of(version), kind) {
        (Some(_), "Rollout" | "BatchRelease")
        | (_, "RolloutHistory")
        | (Some(Version::V1alpha1), "TrafficRouting") => None,
        (_, "TrafficRouting") => {
            wrong("apiVersion", format!("is {version:?}, but a {kind} is of {GROUP}/v1alpha1"))
        }
        (None, _) => {
            wrong("apiVersion", format!("is {version:?}, but {GROUP} has v1beta1 and v1alpha1"))
        }
        (Some(_), _) => wrong(
            "kind",
            format!(
                "is {kind:?}, but {GROUP} has Rollout, BatchRelease, TrafficRouting and RolloutHistory"
            ),
        ),
    }
}

/// A budget or workload that is misspelt would be passed over, and the answer would be about other files.
fn other(version: &str, kind: &str) -> Option<Finding> {
    for (known, kinds) in KNOWN {
        if version.is_empty() && kinds.contains(&kind) {
            return wrong("apiVersion", format!("is missing; write {known}"));
        }
        let is_close =
            |it: &&&str| strsim::osa_distance(&it.to_lowercase(), &kind.to_lowercase()) <= 2;
        if let Some(meant) =
            kinds.iter().find(is_close).filter(|it| version == known && **it != kind)
        {
            return wrong("kind", format!("is {kind:?}; did you mean {meant}?"));
        }
    }
    if version == "policy/v1" && !matches!(kind, "PodDisruptionBudget" | "Eviction") {
        return wrong("kind", format!("is {kind:?}; did you mean PodDisruptionBudget?"));
    }
    None
}

fn wrong(field: &str, message: String) -> Option<Finding> {
    Some(Finding::error(field, message))
}
