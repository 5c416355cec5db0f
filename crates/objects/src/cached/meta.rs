//! Metadata of a watched object, without `managedFields` and without kubectl's copy of the manifest.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Deserializer};

use crate::json::{LAST_APPLIED, null_is_empty};
use crate::key::Key;
use crate::kind::Kind;
use crate::subject::WorkloadKey;

/// The part of the metadata that is used. Absent fields are empty.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Meta {
    /// Namespace.
    pub namespace: String,
    /// Name.
    pub name: String,
    /// UID.
    pub uid: String,
    /// The version of this content.
    pub resource_version: String,
    /// Counts changes of the spec.
    pub generation: i64,
    /// Labels.
    #[serde(deserialize_with = "null_is_empty")]
    pub labels: BTreeMap<String, String>,
    /// Annotations, all but kubectl's copy of the manifest.
    #[serde(deserialize_with = "annotations")]
    pub annotations: BTreeMap<String, String>,
    /// When it was created.
    pub creation_timestamp: Option<Timestamp>,
    /// Set while the object is being deleted.
    pub deletion_timestamp: Option<Timestamp>,
    /// Finalizers.
    #[serde(deserialize_with = "null_is_empty")]
    pub finalizers: Vec<String>,
    /// The controller owner reference, if any.
    #[serde(rename = "ownerReferences", deserialize_with = "controller")]
    pub owner: Option<Owner>,
    /// Whether Sluice owns a part of the spec. See [`crate::ownership`].
    #[serde(rename = "managedFields", deserialize_with = "crate::ownership::any_borrowed")]
    pub borrowed: bool,
}

impl Meta {
    /// Namespace and name.
    pub fn key(&self) -> Key {
        Key::new(self.namespace.as_str(), self.name.as_str())
    }
}

/// The owner that controls an object.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Owner {
    /// Group and version.
    pub api_version: String,
    /// Kind.
    pub kind: String,
    /// Name.
    pub name: String,
    /// UID.
    pub uid: String,
    /// Whether this owner is the controller.
    pub controller: bool,
}

impl Owner {
    /// The owner's workload kind, in any API version; `None` if it is not a workload.
    pub fn workload_kind(&self) -> Option<Kind> {
        Kind::of_version(&self.api_version, &self.kind)
    }

    /// The owner as a workload in `namespace`, if it is one.
    pub fn workload(&self, namespace: &str) -> Option<WorkloadKey> {
        Some(WorkloadKey::new(self.workload_kind()?, Key::new(namespace, self.name.as_str())))
    }
}

fn annotations<'de, D>(deserializer: D) -> Result<BTreeMap<String, String>, D::Error>
where
    D: Deserializer<'de>,
{
    let mut annotations: BTreeMap<String, String> = null_is_empty(deserializer)?;
    annotations.remove(LAST_APPLIED);
    Ok(annotations)
}

fn controller<'de, D>(deserializer: D) -> Result<Option<Owner>, D::Error>
where
    D: Deserializer<'de>,
{
    let owners: Vec<Owner> = null_is_empty(deserializer)?;
    Ok(owners.into_iter().find(|owner| owner.controller))
}
