//! One rollout in full, and what can be done with it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::RolloutAction;
use view::plan::StepProgress;

use super::{CheckDefinition, CheckView, ErrorCode, Link, Moment, PodGrid, RolloutRow};

/// A rollout with its steps, Pods, history and ways out.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RolloutDetail {
    #[serde(flatten)]
    pub row: RolloutRow,
    /// The version that finished last, if the template has another.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// `canary` or `blue-green`; absent where new Pods replace old ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub style: Option<String>,
    /// The requests that reach the new Pods now, in the words of a step's `traffic`, with any remarks in brackets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traffic: Option<String>,
    /// The objects and the provider of each entry of `trafficRoutings`, in words.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub routing: Vec<String>,
    /// Its `sluice.dev/group` and whose turn it is there, in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// Why Pods are down, if `message` does not say so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// Problems that the activity does not show, such as a silent operator.
    pub warnings: Vec<String>,
    /// For the page: whether Pods are down because of Nodes.
    #[serde(skip)]
    pub has_stranded_pods: bool,
    /// What others did to the workload.
    pub notes: Vec<String>,
    /// What `sluice get` has under Next, the recommended one first.
    pub remedies: Vec<RolloutRemedy>,
    /// A StatefulsetRollout has one, for its percentage.
    pub steps: Vec<RolloutStep>,
    /// The checks of the step in progress, or of the last one that had any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check: Option<CheckView>,
    /// Whether the release that `check` is about has ended.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub check_is_over: bool,
    /// What the checks ask, as the RolloutCheck has it now.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub check_definitions: Vec<CheckDefinition>,
    /// "New" means the template's revision. It always has `suffixes` and `nodes`.
    pub pods: PodGrid,
    /// The revisions that the cluster keeps, newest first.
    pub history: Vec<RolloutRevision>,
    /// The verbs that apply now.
    pub offers: Vec<RolloutOffer>,
    /// Whether the caller may read its Pods' Events and logs.
    pub may_read_logs: bool,
    /// Describes a Pod, whose name is still to be appended.
    pub pod_command: String,
    pub links: Vec<Link>,
    /// What could not be read, and why, in whole sentences.
    pub lacks: Vec<String>,
}

/// A command to paste into a shell.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RolloutRemedy {
    /// Completes the sentence "To …".
    pub why: String,
    pub command: String,
}

/// One step of a rollout.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RolloutStep {
    /// From 1.
    pub step: u32,
    /// A number or a percentage, as in the spec.
    pub replicas: String,
    /// Updated Pods at its end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pods: Option<u32>,
    /// The requests for its Pods, such as `20%` or `header user=beta`; absent if it is not routed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traffic: Option<String>,
    /// `approval`, a time such as `30s`, or `none`.
    pub pause: String,
    /// `done`, `updating`, `waits for checks`, `failed its checks`, `waits for approval`, `pauses`,
    /// `approved` or `paused`. Empty for a step to come, and outside a release.
    #[schemars(with = "String")]
    pub state: StepProgress,
}

/// One revision of a workload.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RolloutRevision {
    pub revision: i64,
    pub version: String,
    pub image: String,
    /// How many Pods run it.
    pub pods: u32,
    /// Whether the template asks for it.
    pub update: bool,
    /// Whether it finished last.
    pub stable: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub created: Option<Moment>,
}

/// A verb that applies to a rollout now.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RolloutOffer {
    pub action: RolloutAction,
    /// What it would do, as a sentence.
    pub effect: String,
    /// To be sent with the request. Empty if it is refused.
    pub seen: String,
    /// For rollback: the version that it goes to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to_version: Option<String>,
    /// For the approval of a StatefulsetRollout: the usual percentages above its own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub percents: Vec<u8>,
    /// Why the caller can't take it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused: Option<OfferRefusal>,
}

/// The answer that a request would get.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct OfferRefusal {
    pub code: ErrorCode,
    /// With the remedy.
    pub message: String,
}

/// The arguments of a verb on a rollout.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RolloutRequest {
    /// From the offer that the caller saw.
    pub seen: String,
    /// Required for the approval of a StatefulsetRollout, and refused otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub percent: Option<u8>,
    /// For the audit trail. `skipChecks` requires it, and puts it into the rollout's Events too.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

/// What a verb did to a rollout.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RolloutOutcome {
    /// A sentence.
    pub message: String,
    /// The version for a rollback, otherwise the step or percentage.
    pub before: String,
    pub after: String,
    /// Why it may not take effect.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}
