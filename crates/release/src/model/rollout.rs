//! Rollouts and StatefulsetRollouts, whoever made them.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::Activity;
use view::named_enum;

use super::Moment;

named_enum! {
    /// The resource of a rollout, as kubectl writes it.
    RolloutKind {
        Rollout = "rollout",
        StatefulsetRollout = "statefulsetrollout",
    }
}

/// Names one rollout.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct RolloutKey {
    pub cluster: String,
    pub namespace: String,
    pub kind: RolloutKind,
    pub name: String,
}

impl fmt::Display for RolloutKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}/{} in {}", self.kind, self.namespace, self.name, self.cluster)
    }
}

/// A rollout in a list.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RolloutRow {
    #[serde(flatten)]
    pub key: RolloutKey,
    /// As kubectl names it: `deployment/web`.
    pub workload: String,
    pub activity: Activity,
    /// A release's rollout that waits for an approval, or is paused, only does if its release does.
    pub needs_you: bool,
    /// Since when it has been stuck, or waiting for an approval.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Moment>,
    /// Of the Pod template. Empty if the workload is missing or can't be read.
    pub version: String,
    /// `step 2/3`, `3 steps` or `25%`.
    pub progress: String,
    pub replicas: u32,
    pub updated: u32,
    pub ready: u32,
    /// What it waits for, or why it is stuck.
    pub message: String,
    /// The operator's reason code, if it is blocked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Present if it belongs to a release, and is changed only there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub release: Option<OwningRelease>,
    /// Present if its cluster is silent: all of the above is from that time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_seen: Option<Moment>,
}

/// The release that wrote a rollout. Empty if the caller may not see its service.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct OwningRelease {
    /// Present if the release is this server's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// Its page; always `http` or `https`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

/// The filters of the list of rollouts.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct RolloutQuery {
    /// Part of the name, workload, version, namespace or cluster.
    pub q: Option<String>,
    pub cluster: Vec<String>,
    pub namespace: Vec<String>,
    pub activity: Vec<Activity>,
    pub needs_you: bool,
    pub limit: Option<u32>,
    pub page_token: Option<String>,
}

/// One page of rollouts, those that need somebody first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RolloutList {
    pub items: Vec<RolloutRow>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_page_token: Option<String>,
    pub counts: RolloutCounts,
    /// The clusters where the caller may see rollouts, whatever the filters.
    pub clusters: Vec<String>,
    /// The namespaces that have such rollouts.
    pub namespaces: Vec<String>,
    /// Why the list may be incomplete or out of date.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<RolloutGap>,
}

/// How many rollouts match `q`, `cluster` and `namespace`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RolloutCounts {
    pub all: u32,
    pub needs_you: u32,
    pub stuck: u32,
    pub unready: u32,
    pub approval: u32,
    pub paused: u32,
    pub moving: u32,
    pub idle: u32,
    /// Those that need somebody, and don't match.
    pub needs_you_hidden: u32,
}

named_enum! {
    /// What keeps rollouts from being seen.
    GapKind {
        Starting = "starting",
        Silent = "silent",
        Forbidden = "forbidden",
        NotInstalled = "notInstalled",
    }
}

/// A part of a cluster that is not known as it is now.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RolloutGap {
    pub cluster: String,
    /// Left out if it is about all that is watched there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    pub kind: GapKind,
    /// Whole sentences, with the remedy.
    pub message: String,
}
