//! Parses and validates names before they become part of a request path.

use std::fmt;

use objects::Kind;
use view::kind;

/// A user's name for a rollout: `NAME` or `TYPE/NAME`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RolloutName {
    /// The `TYPE`, if given.
    pub kind: Option<NamedKind>,
    /// The name.
    pub name: String,
}

/// The `TYPE` of `TYPE/NAME`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NamedKind {
    StatefulsetRollout,
    Rollout,
    BatchRelease,
    /// The rollout that manages this workload is meant.
    Workload(Kind),
}

impl NamedKind {
    /// The kind as kubectl writes it before a name.
    pub fn word(self) -> &'static str {
        match self {
            Self::StatefulsetRollout => "statefulsetrollout",
            Self::Rollout => "rollout",
            Self::BatchRelease => "batchrelease",
            Self::Workload(workload) => kind::word(workload),
        }
    }

    fn of(text: &str) -> Option<Self> {
        let text = text.to_ascii_lowercase();
        // `rollouts.kruise.io` is a group and no part of a word: the first dot ends the word.
        let (word, group) = text.split_once('.').unwrap_or((&text, ""));
        let (kind, of) = match word {
            "ssr" | "statefulsetrollout" | "statefulsetrollouts" => {
                (Self::StatefulsetRollout, "bedrock.operator.slack.com")
            }
            "ro" | "rollout" | "rollouts" => (Self::Rollout, "rollouts.kruise.io"),
            "br" | "batchrelease" | "batchreleases" => (Self::BatchRelease, "rollouts.kruise.io"),
            _ => return Self::workload(word, group),
        };
        is_in(group, of).then_some(kind)
    }

    /// Parses kubectl's names for workloads. Without a group, the built-in kind wins.
    fn workload(word: &str, group: &str) -> Option<Self> {
        let of: &[Kind] = match word {
            "deploy" | "deployment" | "deployments" => &[Kind::Deployment],
            "statefulset" | "statefulsets" | "sts" => {
                &[Kind::StatefulSet, Kind::AdvancedStatefulSet]
            }
            "daemonset" | "daemonsets" | "ds" => &[Kind::DaemonSet, Kind::AdvancedDaemonSet],
            "clone" | "cloneset" | "clonesets" => &[Kind::CloneSet],
            "asts" => &[Kind::AdvancedStatefulSet],
            "ads" | "daemon" => &[Kind::AdvancedDaemonSet],
            _ => return None,
        };
        let kind = of.iter().find(|kind| is_in(group, kind.facts().group));
        kind.copied().map(Self::Workload)
    }
}

/// Whether the suffix of a kind names this group, with or without a version.
fn is_in(said: &str, group: &str) -> bool {
    said.is_empty() || said == group || said.ends_with(&format!(".{group}"))
}

impl fmt::Display for RolloutName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            Some(kind) => write!(f, "{}/{}", kind.word(), self.name),
            None => f.write_str(&self.name),
        }
    }
}

/// Parses `NAME` or `TYPE/NAME`.
///
/// # Errors
/// The message describes a valid name.
pub fn object(text: &str) -> Result<RolloutName, String> {
    let (kind, name) = match text.split_once('/') {
        Some((kind, name)) => match NamedKind::of(kind) {
            Some(kind) => (Some(kind), name),
            None => {
                return Err(format!(
                    "{kind:?} is not a supported kind; use statefulsetrollout (ssr), rollout, \
                     batchrelease, deployment, statefulset, daemonset, cloneset, \
                     statefulset.apps.kruise.io or daemonset.apps.kruise.io"
                ));
            }
        },
        None => (None, text),
    };
    let inner = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-' || c == '.';
    let ends = |c: char| c == '-' || c == '.';
    if name.is_empty()
        || name.len() > 253
        || !name.chars().all(inner)
        || name.starts_with(ends)
        || name.ends_with(ends)
    {
        return Err("a name has lower-case letters, digits, and inner dashes and dots".to_owned());
    }
    Ok(RolloutName { kind, name: name.to_owned() })
}

/// A DNS label, as names of namespaces are.
///
/// # Errors
/// The message describes a valid name.
pub fn namespace(text: &str) -> Result<String, String> {
    let inner = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let dashed = text.starts_with('-') || text.ends_with('-');
    if text.is_empty() || text.len() > 63 || !text.chars().all(inner) || dashed {
        return Err(
            "a namespace has lower-case letters, digits and inner dashes, at most 63".to_owned()
        );
    }
    Ok(text.to_owned())
}

#[cfg(test)]
mod tests {

    use resources::rollout::WorkloadRef;

    use super::*;

    #[test]
    fn a_name_is_taken_with_or_without_its_kind() {
        fn check(text: &str, expect: Option<&str>) {
            let found = object(text).ok().map(|named| named.to_string());
            assert_eq!(found.as_deref(), expect, "{text}");
        }
        check("tester", Some("tester"));
        check("ssr/tester", Some("statefulsetrollout/tester"));
        check("StatefulsetRollout/a.b-c", Some("statefulsetrollout/a.b-c"));
        check("statefulsetrollouts.bedrock.operator.slack.com/a", Some("statefulsetrollout/a"));
        check("ro/web", Some("rollout/web"));
        check("rollouts.rollouts.kruise.io/web", Some("rollout/web"));
        check("rollouts.v1beta1.rollouts.kruise.io/web", Some("rollout/web"));
        check("rollouts.argoproj.io/web", None);
        check("br/web", Some("batchrelease/web"));
        check("deploy/web", Some("deployment/web"));
        check("deployments.apps/web", Some("deployment/web"));
        check("sts/db", Some("statefulset/db"));
        check("ds/agent", Some("daemonset/agent"));
        check("clone/shop", Some("cloneset/shop"));
        check("clonesets.v1alpha1.apps.kruise.io/shop", Some("cloneset/shop"));
        check("cloneset.apps/shop", None);
        check("asts/store", Some("statefulset.apps.kruise.io/store"));
        check("statefulsets.apps.kruise.io/store", Some("statefulset.apps.kruise.io/store"));
        check("statefulset.apps/db", Some("statefulset/db"));
        check("ads/probe", Some("daemonset.apps.kruise.io/probe"));
        check("ds.apps.kruise.io/probe", Some("daemonset.apps.kruise.io/probe"));
        check("pod/tester", None);
        check("../secrets", None);
        check("a b", None);
        check("", None);
        check("-a", None);
        check("Tester", None);
    }

    #[test]
    fn a_namespace_has_no_dots() {
        fn check(text: &str, expect: bool) {
            assert_eq!(namespace(text).is_ok(), expect, "{text}");
        }
        check("sluice-system", true);
        check("a", true);
        check("", false);
        check("a.b", false);
        check("-a", false);
        check("a-", false);
        check("Shop", false);
        check(&"a".repeat(64), false);
    }

    #[test]
    fn what_is_shown_of_a_workload_is_an_argument_that_means_it() {
        fn check(api_version: &str, kind: &str, expect: &str) {
            let reference = WorkloadRef {
                api_version: api_version.to_owned(),
                kind: kind.to_owned(),
                name: "web".to_owned(),
            };
            let shown = kind::argument(&reference);
            assert_eq!(shown, expect);
            let named = object(&shown).map(|named| named.to_string());
            assert_eq!(named.ok(), kind::of(&reference).map(|_| shown));
        }
        check("apps/v1", "StatefulSet", "statefulset/web");
        check("apps.kruise.io/v1beta1", "StatefulSet", "statefulset.apps.kruise.io/web");
        check("apps.kruise.io/v1alpha1", "DaemonSet", "daemonset.apps.kruise.io/web");
        check("apps.kruise.io/v1alpha1", "CloneSet", "cloneset/web");
        check("example.com/v1", "Boat", "boat/web");
    }
}
