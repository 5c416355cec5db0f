//! ControllerRevisions of workloads, trimmed to their metadata and a fingerprint of the template.

use resources::rollout::names::CONTROLLER_REVISION_HASH;
use serde::Deserialize;
use serde_json::Value;

use super::meta::{Meta, Owner};
use crate::kind::Kind;
use crate::scheduling::Scheduling;
use crate::source::{Source, Watched};
use crate::template::fingerprint;

/// A ControllerRevision.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(from = "Raw")]
pub struct CachedRevision {
    /// Metadata.
    pub meta: Meta,
    /// The revision number; higher means more recently current.
    pub revision: i64,
    /// The [`fingerprint`] of its Pod template.
    pub template: String,
    /// What that template asks of the scheduler.
    pub scheduling: Scheduling,
    /// A StatefulSet's template as JSON, for as long as it may have to stand in for a rejected one.
    pub text: Option<Box<str>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Raw {
    metadata: Meta,
    revision: i64,
    data: Value,
}

impl From<Raw> for CachedRevision {
    fn from(raw: Raw) -> Self {
        let Raw { metadata, revision, mut data } = raw;
        let mut template = data["spec"]["template"].take();
        // The data is a strategic merge patch, so drop its directive.
        if let Some(template) = template.as_object_mut() {
            template.remove("$patch");
        }
        let kind = metadata.owner.as_ref().and_then(Owner::workload_kind);
        Self {
            text: (kind == Some(Kind::StatefulSet)).then(|| template.to_string().into()),
            meta: metadata,
            revision,
            template: fingerprint(&template),
            scheduling: Scheduling::of(&template),
        }
    }
}

impl CachedRevision {
    /// The API endpoint to list and watch.
    pub const SOURCE: Source = Source::of("controllerrevisions", &["/apis/apps/v1"]);
}

impl Watched for CachedRevision {
    fn resource_version(&self) -> &str {
        &self.meta.resource_version
    }
}

impl CachedRevision {
    /// The label `controller-revision-hash` of its Pods; empty where it has none.
    pub fn hash(&self) -> &str {
        self.meta.labels.get(CONTROLLER_REVISION_HASH).map_or("", String::as_str)
    }
}
