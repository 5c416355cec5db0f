//! What can be done with a release, and the operator's callback.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::named_enum;

use super::{ErrorCode, ReleaseView, StateReason};

named_enum! {
    /// Something a person does with a release.
    ReleaseVerb {
        Promote = "promote",
        Pause = "pause",
        Resume = "resume",
        Rollback = "rollback",
        Retry = "retry",
        Cancel = "cancel",
    }
}

impl ReleaseVerb {
    /// Whether it asks for the new version to go on, which a freeze does not allow.
    pub fn goes_on(self) -> bool {
        matches!(self, Self::Promote | Self::Resume | Self::Retry)
    }
}

/// The arguments of a verb.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct VerbRequest {
    /// The phase that the caller saw. Required for promote and retry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from_phase: Option<u8>,
    /// For promote; the next phase by default. Skipping one needs a note.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to_phase: Option<u8>,
    /// For rollback: the version that the caller expects to get.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to_version: Option<String>,
    /// For retry and rollback: `overwrites` from the offer that the caller saw. The verb is refused
    /// if it would overwrite any other change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overwrites: Option<String>,
    /// Only these clusters. Not for promote.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub clusters: Vec<String>,
    /// For promote, resume and retry: goes on with this phase in spite of the freezes that are in
    /// force. It needs a note.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pass_freeze: bool,
    /// For promote: first waives the checks that hold clusters now, even failed ones. If there is no
    /// next phase, or no cluster is at the present one, it does only that. It needs a note.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skip_checks: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// Says what would happen and changes nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub validate_only: bool,
}

/// What a verb did.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VerbResponse {
    pub release: ReleaseView,
    pub results: Vec<ClusterResult>,
}

named_enum! {
    /// When a verb takes effect in a cluster.
    TakesEffect {
        Now = "now",
        Later = "later",
        Never = "never",
    }
}

/// What a verb does in one cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterResult {
    pub cluster: String,
    /// How many Pods it moves.
    pub pods: u32,
    pub when: TakesEffect,
    /// Why later.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<StateReason>,
    /// Why never.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<ErrorCode>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub side_effects: Vec<SideEffect>,
}

/// Something that a verb does besides moving the Pods of the clusters that it was meant for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SideEffect {
    pub kind: SideEffectKind,
    /// Full sentences, which name the cluster.
    pub message: String,
}

/// The kind of a side effect. More may be added.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum SideEffectKind {
    Starts,
    Pauses,
    Scales,
    Creates,
    Overwrites,
    Supersedes,
    SkipsChecks,
    #[serde(other)]
    Other,
}

/// What the caller may do with a release.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VerbOffers {
    pub promote: VerbOffer,
    pub pause: VerbOffer,
    pub resume: VerbOffer,
    pub rollback: VerbOffer,
    pub retry: VerbOffer,
    pub cancel: VerbOffer,
}

impl VerbOffers {
    /// The offer for one verb.
    pub fn get(&self, verb: ReleaseVerb) -> &VerbOffer {
        match verb {
            ReleaseVerb::Promote => &self.promote,
            ReleaseVerb::Pause => &self.pause,
            ReleaseVerb::Resume => &self.resume,
            ReleaseVerb::Rollback => &self.rollback,
            ReleaseVerb::Retry => &self.retry,
            ReleaseVerb::Cancel => &self.cancel,
        }
    }
}

/// What a verb would do, or why it would be refused.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VerbOffer {
    pub allowed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<ErrorCode>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// Without `passFreeze`, a freeze holds the verb or refuses it. `message` names the freeze.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub frozen: bool,
    /// For promote, if `skipChecks` would be accepted and waive checks: the phase afterwards.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub skip_checks_to: Option<u8>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to_phase: Option<u8>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to_version: Option<String>,
    /// For retry and rollback: a fingerprint of the changes that it would overwrite, or `none`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overwrites: Option<String>,
    /// The clusters that would start at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub now: Option<Vec<String>>,
    /// The clusters that would follow.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub later: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pods: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seconds: Option<u32>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub side_effects: Vec<SideEffect>,
}

named_enum! {
    /// How an attempt ended, according to the operator.
    CallbackResult {
        Success = "success",
        Failure = "failure",
    }
}

/// An operator's report. Unknown fields are ignored, because operators may be newer than the server.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CallbackRequest {
    pub rollout_identity: String,
    pub result: CallbackResult,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    pub percent: u8,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub updated_replicas: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub update_revision: Option<String>,
}
