//! Revisions of a workload: ControllerRevisions, and the ReplicaSets of a Deployment.

use jiff::Timestamp;
use objects::kind::RevisionSource;
use objects::{Kind, rollback};
use resources::rollout::names::{CONTROLLER_REVISION_HASH, POD_TEMPLATE_HASH};
use resources::version::pod_version;
use serde_json::Value;

/// Annotation of a ReplicaSet: the number of its revision.
const REVISION: &str = "deployment.kubernetes.io/revision";

/// A revision of a workload.
#[derive(Clone, Debug, PartialEq)]
pub struct Revision {
    /// Name of the ControllerRevision or ReplicaSet.
    pub name: String,
    /// The value of its Pods' revision label: the name or a hash, depending on the kind.
    pub hash: String,
    /// Its number; the highest is the newest.
    pub number: i64,
    /// Image of the first container.
    pub image: String,
    /// Version label, else image tag.
    pub version: String,
    /// When it was made.
    pub created: Option<Timestamp>,
    /// The Pod template, ready to be written into the workload.
    pub template: Value,
}

impl Revision {
    /// Reads a ReplicaSet or ControllerRevision.
    pub(super) fn read(kind: Kind, object: &Value) -> Self {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let metadata = &object["metadata"];
        let name = text(&metadata["name"]);
        let (number, hash) = match kind.facts().owns {
            RevisionSource::ReplicaSets => (
                metadata["annotations"][REVISION].as_str().and_then(|number| number.parse().ok()),
                text(&metadata["labels"][POD_TEMPLATE_HASH]),
            ),
            RevisionSource::Pods => (object["revision"].as_i64(), name.clone()),
            RevisionSource::Revisions => {
                (object["revision"].as_i64(), text(&metadata["labels"][CONTROLLER_REVISION_HASH]))
            }
        };
        let template = rollback::template(object);
        let of = pod_version(&template);
        Self {
            name,
            hash,
            number: number.unwrap_or(0),
            image: of.image,
            version: of.version,
            created: metadata["creationTimestamp"].as_str().and_then(|at| at.parse().ok()),
            template,
        }
    }

    /// What a Rollout's status calls it: as its Pods' label, but a CloneSet's without the workload's name.
    pub(crate) fn short_hash(&self, kind: Kind) -> &str {
        let end = self.hash.rsplit('-').next().filter(|_| kind == Kind::CloneSet);
        end.unwrap_or(&self.hash)
    }

    /// Whether a status means this revision by `word`: its name, its hash, or the suffix of its name.
    pub fn is_called(&self, word: &str) -> bool {
        rollback::is_called(&self.name, &self.hash, word)
    }
}

/// `revision 1 (v1, web:v1)`.
pub(crate) fn describe(revision: &Revision) -> String {
    let Revision { number, version, image, .. } = revision;
    let comma = if version.is_empty() { "" } else { ", " };
    format!("revision {number} ({version}{comma}{image})")
}

#[cfg(test)]
mod tests {

    use serde_json::json;

    use super::*;

    #[test]
    fn a_revision_is_known_by_name_hash_and_the_end_of_its_name() {
        let revision = Revision::read(
            Kind::DaemonSet,
            &json!({"metadata": {"name": "agent-5c8f", "labels": {"controller-revision-hash": "5c8f"}},
                "revision": 2, "data": {"spec": {"template": {"$patch": "replace", "metadata":
                {"creationTimestamp": null}, "spec": {"containers": [{"image": "agent:v2"}]}}}}}),
        );
        for (word, expect) in [("agent-5c8f", true), ("5c8f", true), ("8f", false), ("", false)] {
            assert_eq!(revision.is_called(word), expect, "{word}");
        }
        assert_eq!((revision.number, revision.version.as_str()), (2, "v2"));
        let untagged =
            Revision { version: String::new(), image: "agent".into(), ..revision.clone() };
        assert_eq!(describe(&untagged), "revision 2 (agent)");
        assert_eq!(
            revision.template,
            json!({"metadata": {}, "spec": {"containers": [{"image": "agent:v2"}]}})
        );
    }

    #[test]
    fn a_revision_of_a_deployment_is_its_replica_set_without_the_hash() {
        let revision = Revision::read(
            Kind::Deployment,
            &json!({"metadata": {"name": "web-77f", "labels": {"pod-template-hash": "77f"},
                "annotations": {"deployment.kubernetes.io/revision": "3"}},
                "spec": {"template": {"metadata": {"labels": {"app": "web", "pod-template-hash": "77f"}}}}}),
        );
        assert_eq!((revision.number, revision.hash.as_str()), (3, "77f"));
        assert_eq!(revision.template, json!({"metadata": {"labels": {"app": "web"}}}));
    }
}
