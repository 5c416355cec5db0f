//! The annotation that says what Sluice has changed in a VirtualService.

use std::collections::BTreeMap;

use resources::rollout::traffic::{HeaderChanges, RequestMatch};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Parent, Sides, field, namespace};
use crate::traffic::text;
use crate::workload::unmark;

const ANNOTATION: &str = "sluice.dev/istio-routes";

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Record {
    /// By stable Service.
    pub(super) releases: BTreeMap<String, Release>,
    pub(super) rules: Vec<SplitRule>,
}

/// All that another Service's Rollout needs to make one release's changes again.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(in crate::traffic) struct Release {
    pub(in crate::traffic) owner: String,
    /// `None` where subsets select the new Pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(in crate::traffic) canary_service: Option<String>,
    /// The user's destinations name the subsets of the stable revision.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(in crate::traffic) pinned: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(in crate::traffic) weight: Option<u8>,
    /// The step whose matches and header changes these are.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(in crate::traffic) step: Option<u32>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(in crate::traffic) matches: Vec<RequestMatch>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(in crate::traffic) header_changes: Option<HeaderChanges>,
    /// The rules that delegate to this VirtualService, by the name of theirs.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(in crate::traffic) parents: BTreeMap<String, Vec<Parent>>,
    /// Why the step's matches and header changes are not in the rules.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(in crate::traffic) failure: Option<String>,
}

/// A rule whose weights were changed. The strings are fingerprints.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct SplitRule {
    /// Of its protocol, name and matches.
    pub(super) rule: String,
    /// Of its `route` as Sluice wrote it.
    pub(super) written: String,
    pub(super) weights: Vec<Weight>,
}

/// One of the user's destinations.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Weight {
    pub(super) destination: Value,
    /// As the user had it.
    pub(super) own: Option<u64>,
    /// As Sluice wrote it.
    pub(super) kept: u64,
    /// That of its canary destination.
    pub(super) moved: u64,
}

impl Record {
    /// An unreadable annotation is like none.
    pub(super) fn read(object: &Value) -> Self {
        let written = text(&object["metadata"]["annotations"][ANNOTATION]);
        serde_json::from_str(written).unwrap_or_default()
    }

    pub(super) fn store(&self, object: &mut Value) {
        if self.releases.is_empty() {
            unmark(object, "annotations", ANNOTATION);
        } else {
            let annotations = &mut object["metadata"]["annotations"];
            *field(annotations, ANNOTATION) = json!(json!(self).to_string());
        }
    }
}

impl Release {
    pub(super) fn sides(&self, object: &Value, service: &str) -> Sides {
        Sides {
            namespace: namespace(object).to_owned(),
            stable: service.to_owned(),
            canary: self.canary_service.clone(),
        }
    }
}
