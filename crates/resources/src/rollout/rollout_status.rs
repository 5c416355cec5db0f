//! The status of a `Rollout`. Users write to it too: they set `currentStepState` to approve a step,
//! and `nextStepIndex` to jump.

use engine::explain::StatusDetails;
use engine::front::rollout::{ConditionKind, Reason};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::traffic::{SharedRouting, TrafficShare, TrafficStatus, TrafficWarning};
use super::{blue_green, schema};
use crate::details::StoredDetails;
use crate::group::GroupStatus;
use crate::history::HistoryStatus;

/// The observed state of the release.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status, extend("required" = ["currentStepIndex", "currentStepState"]))]
// Without the default, kstatus takes a new Rollout for current until the operator has written a status.
#[schemars(extend("default" = {"currentStepIndex": 0, "currentStepState": "", "observedGeneration": 0}))]
pub struct RolloutStatus {
    /// The generation that this status describes.
    #[serde(skip_serializing_if = "is_zero")]
    pub observed_generation: i64,

    /// The current or last release. Unset before the first one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub canary_status: Option<CanaryStatus>,

    /// The revisions that finished rolling out; `sluice undo` chooses among them.
    #[serde(skip_serializing_if = "HistoryStatus::is_empty")]
    pub history: HistoryStatus,

    /// The revision that onFailure or an abort took back, until a new template or a retry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rejected: Option<crate::rejection::RejectedStatus>,

    /// The changeID that was last seen while a revision is rejected. Another one that a person writes retries it.
    #[serde(rename = "rejectedChangeID", skip_serializing_if = "Option::is_none")]
    pub rejected_change_id: Option<String>,

    /// Set if the latest release superseded an unfinished one: the workload's replicas when that one began.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "schema::small_integer")]
    pub inherited_replicas: Option<i64>,

    /// The domain that is being updated, under the annotation sluice.dev/update-by.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,

    /// The domain in which a ready Pod was last evicted. A rollback starts there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_domain: Option<String>,

    /// What the messages of this status say, for programs.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "StoredDetails")]
    pub details: Option<Box<StoredDetails>>,

    /// Whose turn it is, under the annotation sluice.dev/group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<GroupStatus>,

    /// How many Nodes a DaemonSet had before its release. Only an operator that cannot read Nodes records it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stable_nodes: Option<i64>,

    /// The verdict on the current or last step, if it has checks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check: Option<crate::step_check::CheckStatus>,

    /// Takes the place of canaryStatus in a blue-green Rollout.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "blue_green::serialize",
        deserialize_with = "blue_green::deserialize"
    )]
    #[schemars(schema_with = "blue_green::status_schema")]
    pub blue_green_status: Option<CanaryStatus>,

    /// What the release has changed about Services and routes. Unset once they are restored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traffic: Option<TrafficStatus>,

    /// Where requests go during a release, by the observed routes, selectors and ready Pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traffic_share: Option<TrafficShare>,

    /// The release's part in a TrafficRouting. Unset once its routes have left the new Pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shared_routing: Option<SharedRouting>,

    /// What may hurt about the Services and routes, and holds nothing up.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub traffic_warnings: Vec<TrafficWarning>,

    /// Conditions such as Progressing, Succeeded and Terminating.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<RolloutCondition>,

    /// Initial, Healthy, Progressing, Terminating, Disabling or Disabled.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub phase: String,

    /// A human-readable explanation of the phase.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub message: String,

    /// The current step, for `kubectl get`.
    #[schemars(schema_with = "schema::small_integer")]
    pub current_step_index: i64,

    /// The state of that step, for `kubectl get`.
    pub current_step_state: String,

    /// The latest Events, kept so that a restarted operator can write the missing ones.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notices: Vec<crate::StoredNotice>,

    /// The Slack message that is edited as the release goes on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slack_message: Option<crate::slack::SlackMessage>,

    /// The messages to the operator's --notify-url.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub notifications: Option<crate::notifications::Notifications>,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

impl RolloutStatus {
    /// Its details, unless its messages have changed without them.
    pub(crate) fn current_details(&self) -> StatusDetails {
        StoredDetails::read(self.details.as_deref(), &self.messages())
    }

    pub(crate) fn with_details(self, details: &StatusDetails) -> Self {
        Self { details: StoredDetails::write(details, &self.messages()), ..self }
    }

    fn messages(&self) -> Vec<&str> {
        self.conditions
            .iter()
            .map(|it| it.message.as_str())
            .chain(self.release().map(|it| it.message.as_str()))
            .collect()
    }

    /// Whether the release has a canary Service, of its own or through a TrafficRouting.
    pub fn has_canary_service(&self) -> bool {
        self.shared_routing.as_ref().is_some_and(|it| it.routed)
            || self
                .traffic
                .as_ref()
                .is_some_and(|it| it.canary_revision.is_some() || it.all_revisions)
    }

    /// Whether all steps are done, and the workload is being handed back.
    pub fn is_finalising(&self) -> bool {
        let (kind, reason) = (ConditionKind::Progressing.name(), Reason::Finalising.name());
        self.conditions.iter().any(|it| it.type_ == kind && it.reason == reason)
    }

    /// The current or last release, from `canaryStatus` or `blueGreenStatus`. The spec does not tell which:
    /// its style may have changed since.
    pub fn release(&self) -> Option<&CanaryStatus> {
        self.canary_status.as_ref().or(self.blue_green_status.as_ref())
    }
}

/// The field of a status in JSON that holds [`RolloutStatus::release`].
pub fn release_field(status: &Value) -> &'static str {
    let is_blue_green = status["canaryStatus"].is_null() && status["blueGreenStatus"].is_object();
    if is_blue_green { "blueGreenStatus" } else { "canaryStatus" }
}

/// One release of one workload.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status, extend("required" = [
    "canaryReadyReplicas", "canaryReplicas", "canaryRevision", "currentStepState",
    "finalisingStep", "nextStepIndex", "podTemplateHash",
]))]
pub struct CanaryStatus {
    /// Generation of the workload whose revision is released.
    #[serde(skip_serializing_if = "is_zero")]
    pub observed_workload_generation: i64,

    /// The release id that its Pods are labelled with.
    #[serde(rename = "observedRolloutID", skip_serializing_if = "String::is_empty")]
    pub observed_rollout_id: String,

    /// Hash of the plan in effect.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub rollout_hash: String,

    /// The revision before this release.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub stable_revision: String,

    /// The revision that is released.
    pub canary_revision: String,

    /// The label value that identifies Pods of the new revision.
    pub pod_template_hash: String,

    /// Pods of the new revision.
    #[schemars(schema_with = "schema::small_integer")]
    pub canary_replicas: i64,

    /// Pods of the new revision that are ready.
    #[schemars(schema_with = "schema::small_integer")]
    pub canary_ready_replicas: i64,

    /// Index of the current step, starting at 1.
    #[schemars(schema_with = "schema::small_integer")]
    pub current_step_index: i64,

    /// Index of the next step, or -1 for none. Set another index to jump to that step.
    #[schemars(schema_with = "schema::small_integer")]
    pub next_step_index: i64,

    /// State of the step, from BeforeStepUpgrade to Completed. Change StepPaused to StepReady to
    /// approve it.
    pub current_step_state: String,

    /// The current cleanup step at the end of a release; END when cleanup is done.
    pub finalising_step: String,

    /// The BatchRelease's status message.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub message: String,

    /// When the step state last changed: pauses count from it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "crate::schema::date_time")]
    pub last_update_time: Option<Timestamp>,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

/// A status condition.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = crate::schema::status, extend("required" = ["message", "reason", "status", "type"]))]
pub struct RolloutCondition {
    /// Type of the condition.
    #[serde(rename = "type")]
    pub type_: String,
    /// True, False or Unknown.
    pub status: String,
    /// When the condition was last updated.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "crate::schema::date_time")]
    pub last_update_time: Option<Timestamp>,
    /// When its status last changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "crate::schema::date_time")]
    pub last_transition_time: Option<Timestamp>,
    /// A machine-readable reason.
    pub reason: String,
    /// A human-readable message.
    pub message: String,

    #[serde(flatten)]
    #[schemars(skip)]
    pub rest: Map<String, Value>,
}

pub(super) fn is_zero(number: &i64) -> bool {
    *number == 0
}
