//! Workload kinds as users write them. The kinds themselves are listed in [`objects::kind`].

use objects::Kind;
use resources::rollout::WorkloadRef;
use serde_json::Value;

/// The kind as kubectl writes it before a name.
pub fn word(kind: Kind) -> &'static str {
    match kind {
        Kind::Deployment => "deployment",
        Kind::StatefulSet => "statefulset",
        Kind::DaemonSet => "daemonset",
        Kind::CloneSet => "cloneset",
        Kind::AdvancedStatefulSet => "statefulset.apps.kruise.io",
        Kind::AdvancedDaemonSet => "daemonset.apps.kruise.io",
    }
}

/// The kind of a reference, if it is supported.
pub fn of(reference: &WorkloadRef) -> Option<Kind> {
    Kind::of(reference.group(), &reference.kind)
}

/// Like [`word`], but also for unsupported kinds.
pub fn named(reference: &WorkloadRef) -> String {
    of(reference).map_or_else(|| reference.kind.to_ascii_lowercase(), |kind| word(kind).to_owned())
}

/// `deployment/web`: an argument that means the workload that is named.
pub fn argument(reference: &WorkloadRef) -> String {
    format!("{}/{}", named(reference), reference.name)
}

/// The kind of the other group that has the same name in manifests.
pub fn namesake(kind: Kind) -> Option<Kind> {
    Kind::ALL.into_iter().find(|other| *other != kind && other.name() == kind.name())
}

/// Path of an object that was read, in the version that it was read in.
pub fn path_of(kind: Kind, object: &Value) -> String {
    let source = &kind.facts().source;
    let version = object["apiVersion"].as_str().unwrap_or_default();
    let read = source.served.iter().find(|served| served.trim_start_matches("/apis/") == version);
    let served = read.or(source.served.first()).copied().unwrap_or_default();
    let text = |field: &str| object["metadata"][field].as_str().unwrap_or_default();
    format!("{}/{}", source.collection(served, Some(text("namespace"))), text("name"))
}
