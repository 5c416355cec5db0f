//! Where the API serves a kind, and what a watch needs of its objects.

use serde::de::DeserializeOwned;

/// Where the objects of a kind are listed and watched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Source {
    /// A unique name for logs and messages.
    pub title: &'static str,
    /// Plural, as in paths.
    pub plural: &'static str,
    /// Candidate API prefixes in order of preference, such as `/api/v1` or `/apis/apps/v1`.
    pub served: &'static [&'static str],
    /// The CRD of an optional kind. The kind counts as empty until it is installed.
    pub definition: Option<&'static str>,
    /// Watch only objects of this name; `None` for all.
    pub name: Option<&'static str>,
    /// A field selector, for a source without a `name`.
    pub fields: Option<&'static str>,
    /// Ask for the objects' metadata alone.
    pub metadata_only: bool,
    /// The caller reports a missing permission, so the retries are not logged.
    pub may_be_forbidden: bool,
}

impl Source {
    /// A kind that must exist in the cluster.
    pub const fn of(plural: &'static str, served: &'static [&'static str]) -> Self {
        Self {
            title: plural,
            plural,
            served,
            definition: None,
            name: None,
            fields: None,
            metadata_only: false,
            may_be_forbidden: false,
        }
    }

    /// Makes the kind optional, given the name of its CRD.
    #[must_use]
    pub const fn optional(self, definition: &'static str) -> Self {
        Self { definition: Some(definition), ..self }
    }

    /// Sets the title, for a kind whose plural is not unique.
    #[must_use]
    pub const fn titled(self, title: &'static str) -> Self {
        Self { title, ..self }
    }

    /// The collection's path under the prefix `served`. `namespace` is `None` for all.
    pub fn collection(&self, served: &str, namespace: Option<&str>) -> String {
        match namespace {
            Some(namespace) => format!("{served}/namespaces/{namespace}/{}", self.plural),
            None => format!("{served}/{}", self.plural),
        }
    }

    /// The selector for `name` or `fields`.
    pub fn field_selector(&self) -> Option<String> {
        self.name.map(|name| format!("metadata.name={name}")).or(self.fields.map(str::to_owned))
    }
}

/// The trimmed form of a watched kind; other fields are dropped while decoding. Decoding must not
/// fail, or one odd object would hide all the others.
pub trait Watched: DeserializeOwned + Clone + Send + 'static {
    /// `metadata.resourceVersion`.
    fn resource_version(&self) -> &str;
}
