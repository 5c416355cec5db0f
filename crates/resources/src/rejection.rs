//! The annotations and `status.rejected` of a rejected revision, which StatefulsetRollout and Rollout share.

use engine::rejection::Rejection;
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::schema;

/// Annotation of the object that has the Pod template: a [`Record`] as JSON.
pub const ANNOTATION: &str = "sluice.dev/rejected";

/// The value of [`ANNOTATION`] that ends a rejection. A removal could not be told from a tool that replaces the
/// whole object.
pub const RETRY: &str = "retry";

/// Annotation of a rollout: `true` holds a rejected revision whoever applies it.
pub const HOLD_REJECTED: &str = "sluice.dev/hold-rejected";

/// The field managers of Argo CD and Flux, which apply a manifest again by themselves.
pub const SYNCERS: [&str; 4] = [
    "argocd-controller",
    "argocd-application-controller",
    "kustomize-controller",
    "helm-controller",
];

/// Whether a rollout asks to treat every writer as one of the [`SYNCERS`].
pub fn holds_every_repeat(rollout: &ObjectMeta) -> bool {
    rollout
        .annotations
        .as_ref()
        .and_then(|all| all.get(HOLD_REJECTED))
        .is_some_and(|it| it == "true")
}

/// The revision that onFailure or an abort took back, until a new template or a retry.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(default)]
pub struct RejectedStatus {
    /// The rejected revision.
    pub revision: String,
    /// Its first image that the stable revision lacks, or else that of its first container.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub image: String,
    /// Why it was rejected.
    pub cause: String,
    /// When it was rejected.
    #[schemars(schema_with = "schema::known_time")]
    pub since: Timestamp,
    /// Whether it has been applied again, and is kept from the Pods.
    pub held: bool,
}

/// What a rollback writes together with the template.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// What the status shows.
    #[serde(flatten)]
    pub rejected: RejectedStatus,
    /// The fingerprint of the rejected template.
    pub template: String,
    /// The fingerprint of the template that the rollback restored.
    pub restored: String,
    /// Its version, for lists. Empty in the record of an older operator.
    #[serde(default, rename = "restoredVersion", skip_serializing_if = "String::is_empty")]
    pub restored_version: String,
}

impl Record {
    /// Reads the value of the annotation. [`RETRY`] and a damaged record count as none.
    pub fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }

    /// The value of the annotation.
    pub fn text(&self) -> String {
        serde_json::json!(self).to_string()
    }
}

impl From<&Rejection> for RejectedStatus {
    fn from(rejection: &Rejection) -> Self {
        let Rejection { revision, image, cause, since, held } = rejection.clone();
        Self { revision, image, cause, since, held }
    }
}

impl From<&RejectedStatus> for Rejection {
    fn from(status: &RejectedStatus) -> Self {
        let RejectedStatus { revision, image, cause, since, held } = status.clone();
        Self { revision, image, cause, since, held }
    }
}
