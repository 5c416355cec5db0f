//! Cached Nodes: only their labels.

use serde::Deserialize;

use super::labels::Labels;
use crate::watch::{Source, Watched};

/// A Node.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct CachedNode {
    pub(crate) metadata: NodeMeta,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct NodeMeta {
    pub(crate) name: String,
    pub(crate) labels: Labels,
    resource_version: String,
}

impl CachedNode {
    /// The API endpoint to list and watch. A Node's status lists its images, and is most of its size.
    pub(crate) const SOURCE: Source =
        Source { metadata_only: true, ..Source::of("nodes", &["/api/v1"]) };
}

impl Watched for CachedNode {
    fn resource_version(&self) -> &str {
        &self.metadata.resource_version
    }
}
