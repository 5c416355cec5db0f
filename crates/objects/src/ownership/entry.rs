//! One entry of `metadata.managedFields`.

use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::COMMAND_MANAGER;
use super::field_set::FieldSet;
use crate::json::null_is_empty;
use crate::ownership::FIELD_MANAGER;

/// A field manager and its fields.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    /// The entry as the API server wrote it.
    raw: Value,
    pub(super) fields: FieldSet,
}

impl Entry {
    pub(super) fn all_of(object: &Value) -> Vec<Self> {
        let entries = object["metadata"]["managedFields"].as_array().into_iter().flatten();
        let read =
            |raw: &Value| Self { raw: raw.clone(), fields: FieldSet::from_json(&raw["fieldsV1"]) };
        entries.filter(|raw| raw.is_object()).map(read).collect()
    }

    pub(super) fn into_json(mut self) -> Value {
        self.raw["fieldsV1"] = self.fields.to_json();
        self.raw
    }

    pub(super) fn borrows(&self) -> bool {
        borrows(self.text("manager"), self.text("operation"), self.text("subresource"))
    }

    /// Whether its manager uses server-side apply.
    pub(super) fn applies(&self) -> bool {
        self.text("operation") == "Apply"
    }

    /// Whether its manager has written the object itself, and is not borrowing.
    pub(super) fn may_inherit(&self) -> bool {
        !self.borrows() && self.text("subresource").is_empty()
    }

    /// Among several owners of a field, the highest rank is the likeliest to apply it next.
    pub(super) fn rank(&self) -> (bool, &str) {
        (self.applies(), self.text("time"))
    }

    /// Whether the API server takes both for one manager. An applier keeps its entry across API versions.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        let same = |field| self.text(field) == other.text(field);
        ["manager", "operation", "subresource"].into_iter().all(same)
            && (self.applies() || same("apiVersion"))
    }

    pub(super) fn text(&self, field: &str) -> &str {
        self.raw[field].as_str().unwrap_or_default()
    }
}

/// Our patches borrow. The apply of a StatefulsetRollout's StatefulSet does not: it is the manifest.
fn borrows(manager: &str, operation: &str, subresource: &str) -> bool {
    [FIELD_MANAGER, COMMAND_MANAGER].contains(&manager)
        && operation == "Update"
        && subresource.is_empty()
}

/// Reduces `managedFields` to the one bit that the caches keep: whether a part of the spec is to be given back.
pub fn any_borrowed<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    #[derive(Default, Deserialize)]
    #[serde(default)]
    struct EntryOutline {
        manager: String,
        operation: String,
        subresource: String,
        #[serde(rename = "fieldsV1")]
        fields: Option<TopLevelFields>,
    }
    #[derive(Deserialize)]
    struct TopLevelFields {
        #[serde(rename = "f:spec")]
        spec: Option<IgnoredAny>,
    }
    let entries: Vec<EntryOutline> = null_is_empty(deserializer)?;
    let (ours, others): (Vec<_>, Vec<_>) =
        entries.iter().partition(|it| borrows(&it.manager, &it.operation, &it.subresource));
    let in_spec =
        |entry: &&EntryOutline| entry.fields.as_ref().is_some_and(|top| top.spec.is_some());
    Ok(ours.iter().any(in_spec) && !others.is_empty())
}
