//! One object of the files.

use std::sync::Arc;

use objects::Front;
use resources::locate::{Located, Position};
use serde_json::Value;

use crate::object::{front, name, namespace};

/// What a saved object says of the cluster that it came from.
const SERVER_FIELDS: [&str; 7] = [
    "creationTimestamp",
    "finalizers",
    "generation",
    "managedFields",
    "ownerReferences",
    "resourceVersion",
    "uid",
];

/// An object, and where it was written.
#[derive(Clone, Debug)]
pub struct Manifest {
    pub object: Value,
    origin: Arc<Origin>,
}

#[derive(Debug)]
pub(crate) struct Origin {
    pub(crate) file: String,
    /// Where its part of the file starts, and its fields' places in that part.
    pub(crate) fields: Option<(Position, Located)>,
}

impl Manifest {
    /// An object that has no lines. `source` says where it is from.
    pub fn new(source: &str, object: Value) -> Self {
        Self::at(Origin { file: source.to_owned(), fields: None }, object)
    }

    pub(crate) fn at(origin: Origin, object: Value) -> Self {
        Self { object, origin: Arc::new(origin) }
    }

    /// Another object that has this one's place in the files.
    pub fn with(&self, object: Value) -> Self {
        Self { object, origin: self.origin.clone() }
    }

    /// As another cluster would store it. `namespace` applies if it names none.
    pub fn applied(&self, namespace: &str) -> Self {
        let mut object = self.object.clone();
        if let Some(fields) = object.as_object_mut() {
            fields.remove("status");
        }
        if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
            metadata.retain(|field, value| {
                !SERVER_FIELDS.contains(&field.as_str()) && !value.is_null() && value != ""
            });
            metadata.entry("namespace").or_insert_with(|| namespace.into());
        }
        // Both versions have the same fields.
        if object["kind"] == "HTTPRoute"
            && object["apiVersion"] == "gateway.networking.k8s.io/v1beta1"
        {
            object["apiVersion"] = "gateway.networking.k8s.io/v1".into();
        }
        if front(&object) == Some(Front::Rollout)
            && let Ok(stored) = resources::rollout::to_stored(&object)
        {
            object = stored;
        }
        self.with(object)
    }

    /// Which resource it is, if it is a Rollout or a StatefulsetRollout.
    pub fn front(&self) -> Option<Front> {
        front(&self.object)
    }

    pub fn name(&self) -> &str {
        name(&self.object)
    }

    pub fn namespace(&self) -> &str {
        namespace(&self.object)
    }

    /// `web.yaml:12`.
    pub fn place(&self) -> String {
        let file = &self.origin.file;
        self.position("kind").map_or_else(|| file.clone(), |(line, _)| format!("{file}:{line}"))
    }

    /// The line and column of a field in the file.
    pub(crate) fn position(&self, path: &str) -> Option<Position> {
        let ((first_line, first_column), fields) = self.origin.fields.as_ref()?;
        let (line, column) = fields.find(path);
        Some((first_line + line - 1, if line == 1 { first_column + column - 1 } else { column }))
    }
}

impl PartialEq for Manifest {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.origin, &other.origin) && self.object == other.object
    }
}
