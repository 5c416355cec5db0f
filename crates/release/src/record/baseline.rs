//! What the server has seen of a workload, and so may replace.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::model::StateReason;

/// A Pod template, as hashes, and the attempt that wrote it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TemplateId {
    /// `None` if no release wrote it.
    pub identity: Option<String>,
    /// The Pod spec, with the API server's defaults.
    pub pod_spec: String,
    /// The whole template, without them. Receipts from version 0.2.0 lack it.
    pub template: Option<String>,
}

/// A workload at one moment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct FoundWorkload {
    /// `None` if there was no workload.
    pub template: Option<TemplateId>,
    /// The release that wrote the template.
    pub release: Option<String>,
    /// The attempt that last wrote the rollout.
    pub attempt: Option<String>,
    /// The release whose cancellation last wrote to it.
    pub cancelled: Option<String>,
    /// The mark of the last pause or cancellation.
    pub fence: Option<String>,
    /// The service that its label names.
    pub service: Option<String>,
    /// What it runs, for people.
    pub runs: String,
}

/// A workload that is not what its target left there, and that no request has accepted.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ForeignChange {
    pub found: FoundWorkload,
    pub reason: StateReason,
}

/// What a target's write may replace, besides the target's own writes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Baseline {
    /// The ids of others' attempts and stops that objects may name.
    pub names: BTreeSet<String>,
    pub templates: Vec<TemplateId>,
    /// The identities of an earlier release's writes that may still be on their way.
    pub under_way: BTreeSet<String>,
    /// The write may create the workload.
    pub absent: bool,
}

impl TemplateId {
    pub(crate) fn matches(&self, found: &Self) -> bool {
        self.identity == found.identity && self.has_content_of(found)
    }

    pub(crate) fn has_content_of(&self, found: &Self) -> bool {
        self.pod_spec == found.pod_spec
            && (self.template.is_none() || self.template == found.template)
    }
}

impl FoundWorkload {
    pub(crate) fn identity(&self) -> Option<&String> {
        self.template.as_ref()?.identity.as_ref()
    }

    /// The ids of the attempts and the stops that the objects name.
    pub(crate) fn names(&self) -> impl Iterator<Item = &String> {
        self.identity().into_iter().chain(&self.attempt).chain(&self.cancelled).chain(&self.fence)
    }
}

impl Baseline {
    pub(crate) fn accept(&mut self, found: &FoundWorkload) {
        self.names.extend(found.names().cloned());
        match &found.template {
            Some(template) => {
                // If what an edit has replaced comes back, that is another edit.
                self.templates.retain(|earlier| earlier.identity != template.identity);
                self.templates.push(template.clone());
            }
            None => self.absent = true,
        }
    }

    /// The write has replaced it. If the same template comes back, somebody has put it back.
    pub(crate) fn expire(&mut self) {
        *self = Self { names: std::mem::take(&mut self.names), ..Self::default() };
    }
}
