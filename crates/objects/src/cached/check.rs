//! Cached RolloutChecks, as the engine reads them.

use std::sync::Arc;

use engine::analysis::Spec;
use resources::checks::{PLURAL, RolloutCheckSpec};
use serde::Deserialize;
use serde_json::Value;

use super::meta::Meta;
use crate::key::Key;
use crate::source::{Source, Watched};

/// A RolloutCheck.
#[derive(Clone, Debug, Deserialize)]
#[serde(from = "Raw")]
pub struct CachedCheck {
    /// Namespace and name.
    pub key: Key,
    resource_version: String,
    /// Without the webhook an invalid one can be stored.
    pub spec: Result<Arc<Spec>, String>,
    /// Of the spec as it is stored, so that another version of the operator gets the same.
    pub hash: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Raw {
    metadata: Meta,
    spec: Value,
}

impl From<Raw> for CachedCheck {
    fn from(Raw { metadata, spec }: Raw) -> Self {
        let hash = resources::canonical::fingerprint(&spec);
        let spec = RolloutCheckSpec::deserialize(spec).map_err(|error| error.to_string());
        let spec =
            spec.and_then(|it| it.to_engine().map_err(|it| format!("{}: {}", it.path, it.text())));
        Self {
            key: metadata.key(),
            resource_version: metadata.resource_version,
            spec: spec.map(Arc::new),
            hash,
        }
    }
}

impl CachedCheck {
    pub const SOURCE: Source =
        Source::of(PLURAL, &["/apis/sluice.dev/v1alpha1"]).optional("rolloutchecks.sluice.dev");
}

impl Watched for CachedCheck {
    fn resource_version(&self) -> &str {
        &self.resource_version
    }
}
