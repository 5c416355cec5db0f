//! Cached Services, Ingresses and HTTPRoutes. Few are ever read, so each is kept as text.

use serde::Deserialize;
use serde_json::{Value, json};

use super::labels::Labels;
use super::meta::LAST_APPLIED;
use crate::key::Key;
use crate::table::Row;
use crate::watch::Watched;

/// A Service, an Ingress, an HTTPRoute, or an object that is looked up for them.
#[derive(Clone, Debug, Deserialize)]
#[serde(from = "Value")]
pub(crate) struct CachedNetworkObject {
    key: Key,
    pub(crate) resource_version: String,
    /// Whether Sluice owns a part of the spec. See [`crate::ownership`].
    pub(crate) borrowed: bool,
    /// A Service's selector.
    pub(crate) selector: Labels,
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
            fields.retain(|key, value| !value.is_null() && key != "creationTimestamp");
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
            selector: Labels::deserialize(&spec["selector"]).unwrap_or_default(),
            text: kept.to_string().into(),
        }
    }
}

impl CachedNetworkObject {
    /// Parses it.
    pub(crate) fn tree(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_default()
    }
}

impl Watched for CachedNetworkObject {
    fn resource_version(&self) -> &str {
        &self.resource_version
    }
}

impl Row for CachedNetworkObject {
    fn key(&self) -> Key {
        self.key.clone()
    }

    fn is_equivalent(&self, other: &Self) -> bool {
        self.resource_version == other.resource_version
    }
}
