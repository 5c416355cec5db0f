//! How messages name an object.

use std::fmt;

/// An object in the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObjectName {
    /// The kind, as messages name it.
    pub kind: String,
    /// The namespace.
    pub namespace: String,
    /// The name.
    pub name: String,
    /// Of a Pod: the container concerned.
    pub container: Option<String>,
}

impl ObjectName {
    pub(crate) fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self {
            kind: kind.to_owned(),
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            container: None,
        }
    }
}

impl fmt::Display for ObjectName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}/{}", self.kind, self.namespace, self.name)
    }
}
