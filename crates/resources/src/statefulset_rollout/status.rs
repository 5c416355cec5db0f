//! The status of a `StatefulsetRollout`: the published fields under their exact names, then
//! Sluice's own. It holds all the state that a restarted operator needs.

use std::borrow::Cow;

use engine::explain::StatusDetails;
use engine::front::statefulset_rollout::Phase;
use jiff::Timestamp;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use super::schema;
use crate::details::StoredDetails;
use crate::domains::DomainRecordStatus;
use crate::group::GroupStatus;
use crate::history::HistoryStatus;
use crate::slack::SlackMessage;

/// The observed state of the rollout.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
// Without the default, kstatus takes a new rollout for current until the operator has written a status.
#[schemars(transform = schema::without_defaults, extend("default" = {"observedGeneration": 0}))]
pub struct StatefulsetRolloutStatus {
    /// The phase of the rollout.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<RolloutPhase>,

    /// The percentage that this status describes; equals spec.percent at the end of a rollout.
    #[serde(rename = "percentDeployed", skip_serializing_if = "Option::is_none")]
    pub percent_requested: Option<i64>,

    /// A human-readable explanation of the phase.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reason: String,

    /// Pods that Kubernetes shows as ready.
    pub ready_replicas: i64,

    /// Pods that service discovery shows as ready.
    #[serde(rename = "readyReplicasRotor", skip_serializing_if = "Option::is_none")]
    pub ready_replicas_service_discovery: Option<i64>,

    /// True while the rollout is paused.
    #[serde(skip_serializing_if = "is_false")]
    pub paused: bool,

    /// True when the StatefulSet under management was deleted.
    #[serde(skip_serializing_if = "is_false")]
    pub deleted: bool,

    /// The Pods of the StatefulSet. In a large set, entries of settled Pods are abbreviated.
    #[serde(rename = "Pods", skip_serializing_if = "Vec::is_empty")]
    pub pods: Vec<PodEntry>,

    /// When the next reconcile is due, if one is.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub reconcile_after: Option<Timestamp>,

    /// When this status was written.
    #[schemars(schema_with = "schema::date_time")]
    pub last_updated: Option<Timestamp>,

    /// Stage of the last accepted callback.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub last_callback_stage_id: String,

    /// The callbacks that are still to be sent, and the newest one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub callbacks: Vec<super::Callback>,

    /// Branch, commit, origin and version of the build being rolled out.
    #[serde(skip_serializing_if = "BuildMetadata::is_empty")]
    pub build_metadata: BuildMetadata,

    /// The Slack message that is edited as the rollout goes on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slack_message: Option<SlackMessage>,

    /// The messages to the operator's --notify-url.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub notifications: Option<crate::notifications::Notifications>,

    /// The named Consul services that exist; absent when none does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consul_services: Option<Vec<String>>,

    /// The StatefulSet under management; empty when there is none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub statefulset_name: String,

    /// True when the StatefulSet's spec is the one asked for.
    #[serde(skip_serializing_if = "is_false")]
    pub statefulset_spec_current: bool,

    /// The rollout identity that this status describes.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub rollout_identity: String,

    /// The generation that this status describes.
    #[serde(skip_serializing_if = "is_zero")]
    pub observed_generation: i64,

    /// Progressing, Available, Blocked, Leaked, NotGated, NotCalledBack, Reconciling, Stalled.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<StatusCondition>,

    /// The revision that is rolled out.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub update_revision: String,

    /// The revision that the set ran before.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub stable_revision: String,

    /// The generation in the annotation sluice.dev/rollback, while that is in force.
    #[serde(skip_serializing_if = "is_zero")]
    pub rollback_generation: i64,

    /// The revision that onFailure or an abort took back, until a new template or a retry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rejected: Option<crate::rejection::RejectedStatus>,

    /// What the operator needs to recognize the rejected template.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rejected_record: Option<super::RejectedRecord>,

    /// The revisions that finished rolling out; `sluice undo` chooses among them.
    #[serde(skip_serializing_if = "HistoryStatus::is_empty")]
    pub history: HistoryStatus,

    /// The verdict on the current or last step, if it has checks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check: Option<crate::step_check::CheckStatus>,

    /// Desired number of Pods.
    pub replicas: i64,

    /// Pods that may run the update revision now.
    pub target_replicas: i64,

    /// Pods that run the update revision.
    pub updated_replicas: i64,

    /// Pods of any revision that are available by the set's minReadySeconds.
    pub available_replicas: i64,

    /// Pods that came back at the update revision without a step that released them.
    #[serde(skip_serializing_if = "is_zero")]
    pub leaked_replicas: i64,

    /// Updated Pods/target/replicas, for `kubectl get`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub progress: String,

    /// Selector of the Pods, for the scale subresource.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub selector: String,

    /// UIDs of Pods that are about to be evicted, or were evicted and still exist.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub evicting: Vec<String>,

    /// The domain that is being updated, under the annotation sluice.dev/update-by.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,

    /// What the operator remembers for that annotation.
    #[serde(skip_serializing_if = "DomainRecordStatus::is_empty")]
    pub domain_record: DomainRecordStatus,

    /// Whose turn it is, under the annotation sluice.dev/group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<GroupStatus>,

    /// When the last eviction was requested.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub last_eviction_time: Option<Timestamp>,

    /// When the rollout last made progress.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub last_progress_time: Option<Timestamp>,

    /// The progress, in Pods, at lastProgressTime.
    #[serde(skip_serializing_if = "is_zero")]
    pub progressed_replicas: i64,

    /// The size of the set while updated Pods were last awaited; absent once they came up.
    #[serde(skip_serializing_if = "is_zero")]
    pub awaited_at_replicas: i64,

    /// What the messages of this status say, for programs.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "StoredDetails")]
    pub details: Option<Box<StoredDetails>>,

    /// Seconds since the last progress that do not count towards the deadline.
    #[serde(skip_serializing_if = "is_zero")]
    pub paused_seconds: i64,

    /// When the deadline's timer was stopped, if it is stopped now.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub stopped_since: Option<Timestamp>,

    /// Hash of the desired StatefulSet that this status describes, whether applied or not.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub statefulset_hash: String,

    /// The operator's last write to the StatefulSet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub statefulset_applied: Option<StatefulsetApplied>,

    /// The latest Events, kept so that a restarted operator can write the missing ones.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notices: Vec<crate::StoredNotice>,
}

impl StatefulsetRolloutStatus {
    /// Its details, unless its messages have changed without them.
    pub(crate) fn current_details(&self) -> StatusDetails {
        StoredDetails::read(self.details.as_deref(), &self.messages())
    }

    pub(crate) fn with_details(self, details: &StatusDetails) -> Self {
        Self { details: StoredDetails::write(details, &self.messages()), ..self }
    }

    fn messages(&self) -> Vec<&str> {
        self.conditions.iter().map(|it| it.message.as_str()).chain([self.reason.as_str()]).collect()
    }
}

/// The phase of a rollout. RolloutDone and RolloutFailed are final.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
pub enum RolloutPhase {
    RolloutPending,
    RolloutInProgress,
    RolloutPaused,
    RolloutDone,
    RolloutFailed,
    /// A phase of a newer operator. It is read, but never written.
    #[serde(untagged)]
    Unknown(String),
}

// Derived, it would be a `oneOf` because of `Unknown`, even if that is skipped.
impl RolloutPhase {
    /// Fails with the name of a phase that this version does not know.
    pub(crate) fn to_engine(&self) -> Result<Phase, &str> {
        match self {
            Self::RolloutPending => Ok(Phase::Pending),
            Self::RolloutInProgress => Ok(Phase::InProgress),
            Self::RolloutPaused => Ok(Phase::Paused),
            Self::RolloutDone => Ok(Phase::Done),
            Self::RolloutFailed => Ok(Phase::Failed),
            Self::Unknown(name) => Err(name),
        }
    }
}

impl JsonSchema for RolloutPhase {
    fn schema_name() -> Cow<'static, str> {
        "RolloutPhase".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let names: Vec<&str> = Phase::ALL.iter().map(|phase| phase.name()).collect();
        json_schema!({ "type": "string", "enum": names })
    }
}

/// One Pod of the set.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::without_defaults)]
pub struct PodEntry {
    /// Name of the Pod.
    pub name: String,
    /// UID of the Pod.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub uid: String,
    /// The Node that the Pod runs on.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub node: String,
    /// Revision of the Pod.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub revision: String,
    /// Label app.kubernetes.io/version, else image tag.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub version: String,
    /// Ready in Kubernetes.
    #[serde(skip_serializing_if = "is_false")]
    pub ready: bool,
    /// Whether the Pod is healthy in service discovery. Unset if that is not checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service_discovery_ready: Option<bool>,
    /// State of the Pod in the rollout.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub state: String,
    /// When the Pod entered this state.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::date_time")]
    pub since: Option<Timestamp>,
    /// Came back at the update revision though no step released it.
    #[serde(skip_serializing_if = "is_false")]
    pub leaked: bool,
}

/// A status condition.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = schema::without_defaults)]
pub struct StatusCondition {
    /// The type of the condition.
    #[serde(rename = "type")]
    pub type_: String,
    /// True, False or Unknown.
    pub status: String,
    /// A machine-readable reason.
    #[serde(default)]
    pub reason: String,
    /// A human-readable message.
    #[serde(default)]
    pub message: String,
    /// When the status last changed.
    #[serde(default)]
    #[schemars(schema_with = "schema::date_time")]
    pub last_transition_time: Option<Timestamp>,
    /// The generation that this condition describes.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub observed_generation: i64,
}

/// Annotation: the branch that the version was built from.
pub const GIT_BRANCH: &str = "slack.com/bedrock.git.branch";
/// Annotation: its commit.
pub const GIT_COMMIT: &str = "slack.com/bedrock.git.commit";
/// Annotation: its repository.
pub const GIT_ORIGIN: &str = "slack.com/bedrock.git.origin";

/// Where the build came from.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::without_defaults)]
pub struct BuildMetadata {
    /// Git branch.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub branch: String,
    /// Git commit.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub commit: String,
    /// Git origin.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub origin: String,
    /// Version of the application.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub version: String,
}

impl BuildMetadata {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// From the annotations `slack.com/bedrock.git.{branch,commit,origin}` and the label
    /// `app.kubernetes.io/version` of a resource; what is missing stays empty.
    pub fn of(meta: &kube::core::ObjectMeta) -> Self {
        let annotation = |key: &str| {
            meta.annotations.as_ref().and_then(|all| all.get(key)).cloned().unwrap_or_default()
        };
        let labels = meta.labels.as_ref();
        Self {
            branch: annotation(GIT_BRANCH),
            commit: annotation(GIT_COMMIT),
            origin: annotation(GIT_ORIGIN),
            version: labels
                .and_then(|all| all.get("app.kubernetes.io/version"))
                .cloned()
                .unwrap_or_default(),
        }
    }
}

/// The operator's last write to the StatefulSet, used to detect changes by others.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::without_defaults)]
pub struct StatefulsetApplied {
    /// UID of the StatefulSet.
    pub uid: String,
    /// Fingerprint of the document, without the update strategy.
    pub hash: String,
    /// Generation of the StatefulSet after the write.
    pub generation: i64,
}

fn is_zero(number: &i64) -> bool {
    *number == 0
}

fn is_false(flag: &bool) -> bool {
    !*flag
}
