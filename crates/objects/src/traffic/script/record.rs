//! The annotation that says what scripts have changed in an object.

use std::collections::BTreeMap;

use engine::traffic::Split;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::data::annotate;
use super::likeness::mentions;
use super::merge::merge;
use crate::traffic::Router;
use crate::workload::difference;

const ANNOTATION: &str = "sluice.dev/script-changes";

/// Half of what the API server allows for all annotations.
pub(super) const MAX_SIZE: usize = 128 << 10;

/// What one script has changed for one release.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Record {
    #[serde(skip_serializing_if = "Option::is_none")]
    weight: Option<u8>,
    #[serde(skip_serializing_if = "Option::is_none")]
    step: Option<u32>,
    /// The fields that differ; a list is whole, and null stands for a missing field.
    pub(super) before: Value,
    pub(super) after: Value,
    /// The generated Service, unless the user's object names it by itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    canary: Option<String>,
}

/// By owner and Service, since several releases may share an object.
pub(super) type Records = BTreeMap<String, Record>;

/// This release's key in an object's [`Records`].
pub(super) fn id(router: &Router<'_>) -> String {
    format!("{}:{}", router.owner.id(), router.targets.service)
}

impl Record {
    pub(super) fn new(split: Split, before: &Value, after: &Value, canary: Option<String>) -> Self {
        let (before, after) = (difference(after, before), difference(before, after));
        let canary = canary.filter(|name| !mentions(&before, name));
        Self { weight: split.weight, step: split.rules_of, before, after, canary }
    }

    pub(super) fn is_valid(&self) -> bool {
        self.before.is_object() && self.after.is_object()
    }

    pub(super) fn split(&self) -> Split {
        Split { weight: self.weight, rules_of: self.step }
    }

    pub(super) fn apply(&self, data: &Value) -> Value {
        merge(&self.before, &self.after, data, None)
    }

    pub(super) fn undo(&self, data: &Value) -> Value {
        merge(&self.after, &self.before, data, self.canary.as_deref())
    }
}

/// An unreadable annotation has none.
pub(super) fn all(object: &Value) -> Records {
    let text = object["metadata"]["annotations"][ANNOTATION].as_str();
    let mut all: Records = text.and_then(|it| serde_json::from_str(it).ok()).unwrap_or_default();
    all.retain(|_, it| it.is_valid());
    all
}

pub(super) fn store(object: &mut Value, records: &Records) {
    annotate(object, ANNOTATION, (!records.is_empty()).then(|| json!(records).to_string()));
}

pub(super) fn fits(records: &Records) -> bool {
    json!(records).to_string().len() <= MAX_SIZE
}
