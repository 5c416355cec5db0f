//! Releases and their targets.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::named_enum;

use super::{
    CheckView, Moment, PlannedChange, PresentState, ReleaseOutcome, ReleasePolicy, ReleaseState,
    Repeat, StateReason, VerbOffers,
};

named_enum! {
    /// The way a request came in.
    Through {
        Page = "page",
        Api = "api",
        Cli = "cli",
        Ci = "ci",
        Operator = "operator",
        System = "system",
    }
}

/// One version of one service on its way through the clusters of one stage. Lists leave out
/// `phases`, `targets` and `verbs`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ReleaseView {
    pub id: String,
    /// The release's page.
    pub url: String,
    pub service: String,
    pub stage: String,
    pub production: bool,
    /// The version that most of its clusters ran before.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    pub version: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    pub state: ReleaseState,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outcome: Option<ReleaseOutcome>,
    pub since: Moment,
    /// The percentage that was last asked for.
    pub phase: u8,
    pub rolling_back: bool,
    pub needs_you: bool,
    pub reason: StateReason,
    /// How many more clusters have the kind of trouble that `reason` is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alike: Option<u32>,
    /// The worst `present` of its targets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub present: Option<PresentState>,
    /// The reason of the worst target, if it is in trouble and `reason` is about something else.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub also: Option<StateReason>,
    pub asked: LastRequest,
    /// Left out if it has no checks and does nothing by itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub policy: Option<ReleasePolicy>,
    /// Why it waits for a person, although it has `promote: Automatic`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why_manual: Option<String>,
    /// What was wrong when it was rolled back, such as the failed check with its numbers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rolled_back_for: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub phases: Vec<PhaseView>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub targets: Vec<TargetView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verbs: Option<VerbOffers>,
    /// The images of its containers. Left out of lists.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub images: Vec<String>,
    pub launched: LaunchInfo,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slack: Option<SlackLink>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub git: Option<GitLinks>,
    pub event_count: u32,
    /// Only in the answer to a launch that made no release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repeat: Option<Repeat>,
}

/// The last thing that somebody asked of a release.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LastRequest {
    /// `launch` or a verb.
    pub verb: String,
    pub by: String,
    pub at: Moment,
    /// How many clusters have seen it.
    pub seen_by: u32,
    pub of: u32,
}

/// Who launched a release.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LaunchInfo {
    pub by: String,
    pub at: Moment,
    pub through: Through,
    /// The CI run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub run: Option<String>,
}

/// A phase. One that was skipped or is still to come has only `percent`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PhaseView {
    pub percent: u8,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asked_by: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asked_at: Option<Moment>,
    /// When the last cluster reached it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reached_at: Option<Moment>,
    /// How many clusters have reached it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reached_by: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub target_replicas: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub updated_replicas: Option<u32>,
}

/// A release in one cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TargetView {
    pub cluster: String,
    pub namespace: String,
    pub name: String,
    pub state: ReleaseState,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outcome: Option<ReleaseOutcome>,
    pub since: Moment,
    pub phase: u8,
    pub rolling_back: bool,
    /// Whether the operator has seen the last write.
    pub seen: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    pub reason: StateReason,
    /// When a silent cluster last answered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_seen: Option<Moment>,
    pub replicas: u32,
    pub target_replicas: u32,
    pub updated_replicas: u32,
    pub ready_replicas: u32,
    pub leaked_replicas: u32,
    /// Container restarts of the new Pods.
    pub restarts: u32,
    /// The domain that is being updated, such as a zone, if the stage has `update_by`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,
    /// Whose turn it waits for in a group, and which Pods are down because of Nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// The kinds of its objects that somebody has deleted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<String>,
    /// Its checks as last seen. After a rollback, those from before it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check: Option<CheckView>,
    /// What is amiss now, if the release has ended here and nothing newer was launched.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub present: Option<PresentState>,
    /// Something newer was launched here, so the numbers are those of the release's end.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub outdated: bool,
    /// To the workload's dashboards and logs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<Link>,
}

/// What a release's plan said that it would change.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ReleaseChanges {
    /// Left out for a release from before version 0.5.0. Earlier values that may be secret read
    /// `(hidden)`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changes: Option<Vec<PlannedChange>>,
    /// How many more were too large to keep.
    pub omitted: u32,
}

/// A link from the templates in the server's settings.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Link {
    pub label: String,
    pub url: String,
}

/// Where a release is announced.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SlackLink {
    pub channel: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

/// Where a release's code came from.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct GitLinks {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub branch: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    #[serde(default, deserialize_with = "super::launch::origin")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<String>,
    /// Commits since the version it replaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commits: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub diff_url: Option<String>,
}
