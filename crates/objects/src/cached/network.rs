//! Cached Services and routes. Few are ever read, so each is kept as text.

use serde::Deserialize;
use serde_json::{Value, json};

use super::hosts::Hosts;
use crate::json::LAST_APPLIED;
use crate::key::Key;
use crate::labels::Labels;
use crate::source::Watched;

/// Annotation with the name of the Rollout that has created the object. Unlike an owner, it survives a restore.
pub(crate) const CREATED_FOR: &str = "sluice.dev/canary-of";

/// A Service, a route, or an object that is looked up for them.
#[derive(Clone, Debug, Deserialize)]
#[serde(from = "Value")]
pub struct CachedNetworkObject {
    /// Namespace and name.
    pub key: Key,
    pub resource_version: String,
    /// Whether Sluice owns a part of the spec. See [`crate::ownership`].
    pub borrowed: bool,
    /// Whether a Rollout or a TrafficRouting has created it.
    pub is_generated: bool,
    /// A Service's selector.
    pub selector: Labels,
    pub hosts: Hosts,
    /// Metadata, spec, a ConfigMap's data, and the status of a route's parents.
    text: Box<str>,
}

impl From<Value> for CachedNetworkObject {
    fn from(mut object: Value) -> Self {
        let mut take = |pointer| object.pointer_mut(pointer).map(Value::take).unwrap_or_default();
        let borrowed = crate::ownership::any_borrowed(take("/metadata/managedFields"));
        let (mut metadata, spec, parents) =
            (take("/metadata"), take("/spec"), take("/status/parents"));
        let data = take("/data");
        if let Some(fields) = metadata.as_object_mut() {
            fields.retain(|_, value| !value.is_null());
        }
        if let Some(all) = metadata.get_mut("annotations").and_then(Value::as_object_mut) {
            all.remove(LAST_APPLIED);
        }
        let mut kept = json!({"metadata": metadata, "spec": spec, "status": {"parents": parents}});
        if !data.is_null() {
            kept["data"] = data;
        }
        let field = |name: &str| metadata[name].as_str().unwrap_or_default().to_owned();
        Self {
            key: Key::new(field("namespace"), field("name")),
            resource_version: field("resourceVersion"),
            borrowed: borrowed.unwrap_or_default(),
            is_generated: metadata["annotations"][CREATED_FOR].is_string(),
            selector: Labels::deserialize(&spec["selector"]).unwrap_or_default(),
            hosts: Hosts::of(&spec),
            text: kept.to_string().into(),
        }
    }
}

impl CachedNetworkObject {
    /// Its JSON.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Parses it.
    pub fn tree(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_default()
    }
}

impl Watched for CachedNetworkObject {
    fn resource_version(&self) -> &str {
        &self.resource_version
    }
}
