//! The kinds of workload, with a table of their names and API paths.
//!
//! Reading and patching a workload is the job of its adapter: see [`crate::workload`].

use crate::source::Source;

/// A kind of workload. Kruise's StatefulSet and DaemonSet are called advanced, to tell them from the native ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// `apps` Deployment.
    Deployment,
    /// `apps` StatefulSet.
    StatefulSet,
    /// `apps` DaemonSet.
    DaemonSet,
    /// `apps.kruise.io` CloneSet.
    CloneSet,
    /// `apps.kruise.io` StatefulSet.
    AdvancedStatefulSet,
    /// `apps.kruise.io` DaemonSet.
    AdvancedDaemonSet,
}

/// One row of the table of kinds.
#[derive(Clone, Copy, Debug)]
pub struct KindInfo {
    /// Which kind.
    pub kind: Kind,
    /// Its API group.
    pub group: &'static str,
    /// Its name in manifests.
    pub name: &'static str,
    /// Its name in messages: no two kinds have the same.
    pub word: &'static str,
    /// The value of the label `rollouts.kruise.io/workload-type` on one.
    pub label: &'static str,
    /// How it is listed and watched.
    pub source: Source,
    /// The owned objects that a release reads.
    pub owns: RevisionSource,
    /// Whether a roll back may go through the steps again; the original has it so for these.
    pub rolls_back_in_batches: bool,
}

/// The owned objects from which a release learns a workload's revisions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RevisionSource {
    /// Nothing: its status says enough.
    Pods,
    /// ReplicaSets, which own the Pods. The operator sizes them, under the gate `AdvancedDeployment`.
    ReplicaSets,
    /// ControllerRevisions: its status does not say what it ran before.
    Revisions,
}

/// The API path of the native kinds.
const NATIVE: &[&str] = &["/apis/apps/v1"];
/// The API paths of Kruise's kinds, the preferred one first. A cluster may serve both, one or none.
const KRUISE: &[&str] = &["/apis/apps.kruise.io/v1beta1", "/apis/apps.kruise.io/v1alpha1"];

const fn kruise(plural: &'static str, definition: &'static str) -> Source {
    Source::of(plural, KRUISE).optional(definition).titled(definition)
}

/// One row a kind, in the order of [`Kind`].
static FACTS: [KindInfo; Kind::ALL.len()] = [
    KindInfo {
        kind: Kind::Deployment,
        group: "apps",
        name: "Deployment",
        word: "Deployment",
        label: "deployment",
        source: Source::of("deployments", NATIVE),
        owns: RevisionSource::ReplicaSets,
        rolls_back_in_batches: false,
    },
    KindInfo {
        kind: Kind::StatefulSet,
        group: "apps",
        name: "StatefulSet",
        word: "StatefulSet",
        label: "statefulset",
        source: Source::of("statefulsets", NATIVE),
        owns: RevisionSource::Pods,
        rolls_back_in_batches: true,
    },
    KindInfo {
        kind: Kind::DaemonSet,
        group: "apps",
        name: "DaemonSet",
        word: "DaemonSet",
        label: "daemonset",
        source: Source::of("daemonsets", NATIVE),
        owns: RevisionSource::Revisions,
        rolls_back_in_batches: false,
    },
    KindInfo {
        kind: Kind::CloneSet,
        group: "apps.kruise.io",
        name: "CloneSet",
        word: "CloneSet",
        label: "cloneset",
        source: kruise("clonesets", "clonesets.apps.kruise.io"),
        owns: RevisionSource::Pods,
        rolls_back_in_batches: true,
    },
    KindInfo {
        kind: Kind::AdvancedStatefulSet,
        group: "apps.kruise.io",
        name: "StatefulSet",
        word: "Advanced StatefulSet",
        label: "statefulset",
        source: kruise("statefulsets", "statefulsets.apps.kruise.io"),
        owns: RevisionSource::Pods,
        rolls_back_in_batches: true,
    },
    KindInfo {
        kind: Kind::AdvancedDaemonSet,
        group: "apps.kruise.io",
        name: "DaemonSet",
        word: "Advanced DaemonSet",
        label: "daemonset",
        source: kruise("daemonsets", "daemonsets.apps.kruise.io"),
        owns: RevisionSource::Revisions,
        rolls_back_in_batches: false,
    },
];

impl Kind {
    /// Whether it has one Pod for each Node.
    pub fn is_on_nodes(self) -> bool {
        matches!(self, Self::DaemonSet | Self::AdvancedDaemonSet)
    }

    /// All of them, in order.
    pub const ALL: [Self; 6] = [
        Self::Deployment,
        Self::StatefulSet,
        Self::DaemonSet,
        Self::CloneSet,
        Self::AdvancedStatefulSet,
        Self::AdvancedDaemonSet,
    ];

    /// The kind's row of the table.
    pub fn facts(self) -> &'static KindInfo {
        &FACTS[self as usize]
    }

    /// The kind of this group and name, if it is served.
    pub fn of(group: &str, name: &str) -> Option<Self> {
        let is = |kind: &Self| (kind.facts().group, kind.facts().name) == (group, name);
        Self::ALL.into_iter().find(is)
    }

    /// The kind that this `apiVersion` and name say, in whatever version.
    pub fn of_version(api_version: &str, name: &str) -> Option<Self> {
        let (group, _) = api_version.split_once('/')?;
        Self::of(group, name)
    }

    /// The `apiVersion` for references to one: the oldest, which every cluster with this kind serves.
    pub fn api_version(self) -> &'static str {
        let oldest = self.facts().source.served.last().copied().unwrap_or_default();
        oldest.trim_start_matches("/apis/")
    }

    /// Its name in manifests.
    pub fn name(self) -> &'static str {
        self.facts().name
    }

    /// Its name in messages.
    pub fn word(self) -> &'static str {
        self.facts().word
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_is_found_by_group_and_name_in_any_version() {
        fn check(api_version: &str, name: &str, expect: Option<Kind>) {
            assert_eq!(Kind::of_version(api_version, name), expect, "{api_version} {name}");
        }
        check("apps/v1", "StatefulSet", Some(Kind::StatefulSet));
        check("apps/v9", "StatefulSet", Some(Kind::StatefulSet));
        check("apps.kruise.io/v1alpha1", "StatefulSet", Some(Kind::AdvancedStatefulSet));
        check("apps.kruise.io/v1beta1", "StatefulSet", Some(Kind::AdvancedStatefulSet));
        check("apps.kruise.io/v1beta1", "DaemonSet", Some(Kind::AdvancedDaemonSet));
        check("apps.kruise.io/v1", "CloneSet", Some(Kind::CloneSet));
        check("apps/v1", "CloneSet", None);
        check("v1", "Deployment", None);
    }

    #[test]
    fn each_kind_has_its_own_row() {
        assert_eq!(FACTS.map(|facts| facts.kind), Kind::ALL);
    }

    #[test]
    fn kind_names_are_unique() {
        let all = |call: fn(Kind) -> &'static str| {
            let names: std::collections::BTreeSet<_> = Kind::ALL.into_iter().map(call).collect();
            names.len()
        };
        assert_eq!(all(Kind::word), Kind::ALL.len());
        assert_eq!(all(|kind| kind.facts().source.title), Kind::ALL.len());
    }
}
