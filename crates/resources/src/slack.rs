//! Slack messages: the annotations that ask for them, and `status.slackMessage` of both rollout resources.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::finding::Finding;
use crate::schema;

/// Annotation of a Rollout: name or ID of the channel.
pub const CHANNEL: &str = "notify.sluice.dev/slack-channel";
/// Annotation of a Rollout: `info`, `debug` or `none`.
pub const LEVEL: &str = "notify.sluice.dev/level";
/// Annotation of either resource: the page that messages link to.
pub const RELEASE_URL: &str = "sluice.dev/release-url";
/// Annotation of either resource: who started the rollout.
pub const LAUNCHED_BY: &str = "sluice.dev/launched-by";

/// The type of the condition that says why messages cannot be sent.
pub const SLACK_FAILING: &str = "SlackFailing";
const CHANNEL_LENGTH: usize = 128;

/// Identifies the rollout's Slack message.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct SlackMessage {
    /// ID of the channel; empty until it is known.
    pub channel: String,
    /// Slack's ID of the message; empty until it is posted.
    pub ts: String,
    /// IDs of the pages in its thread.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub pages: Vec<String>,
    /// What a restarted operator needs to finish earlier messages and, last in the list, this one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub deliveries: Vec<SlackDelivery>,
    /// The source of the condition SlackFailing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<SlackProblem>,
}

/// One message and its thread.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct SlackDelivery {
    /// Fingerprint of the rollout.
    pub rollout: String,
    /// Counts the resource's messages.
    pub number: i64,
    /// The channel as the user wrote it.
    pub requested_channel: String,
    /// ID of the channel.
    pub channel: String,
    /// Slack's ID of the message; empty while it is about to be posted.
    pub ts: String,
    /// IDs of the pages in its thread.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub pages: Vec<String>,
    /// The states that people were alerted to.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub alerts: Vec<String>,
    /// The version being replaced.
    pub from_version: String,
    /// The version being rolled out.
    pub to_version: String,
    /// When the rollout was first seen.
    #[schemars(with = "String", extend("format" = "date-time"))]
    pub started_at: Timestamp,
    /// The final state, once there is one.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub result: String,
    /// The text to end with if another rollout has begun after a restart. Absent once all is delivered.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub closing_text: String,
}

/// Why the message is missing or out of date.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct SlackProblem {
    /// A machine-readable reason.
    pub reason: String,
    /// Slack's error, and the remedy.
    pub message: String,
    /// When sending began to fail.
    #[schemars(with = "String", extend("format" = "date-time"))]
    pub since: Timestamp,
}

/// Verbosity of the Slack notifications.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum NotifyLevel {
    #[default]
    Info,
    Debug,
    None,
}

/// Where a resource wants its messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subscription {
    /// Name or ID.
    pub channel: String,
    /// Whether the level is `debug`.
    pub debug: bool,
}

impl Subscription {
    pub(crate) fn new(channel: &str, level: Option<NotifyLevel>) -> Option<Self> {
        let wanted = level != Some(NotifyLevel::None) && is_channel(channel);
        wanted
            .then(|| Self { channel: channel.to_owned(), debug: level == Some(NotifyLevel::Debug) })
    }
}

/// Checks the values of a Rollout's annotations. A mistake is only a warning: it must not stop a release.
pub(crate) fn check_annotations(channel: &str, notify_level: &str, out: &mut Vec<Finding>) {
    let mut warn =
        |name, text| out.push(Finding::warning(format!("metadata.annotations.{name}"), text));
    if !channel.is_empty() && !is_channel(channel) {
        warn(CHANNEL, "is too long for a channel, so nothing is posted; give one name or ID");
    }
    if !notify_level.is_empty() && level(notify_level).is_none() {
        warn(LEVEL, "must be info, debug or none; info is used");
    }
}

fn is_channel(text: &str) -> bool {
    (1..=CHANNEL_LENGTH).contains(&text.chars().count())
}

pub(crate) fn level(text: &str) -> Option<NotifyLevel> {
    NotifyLevel::deserialize(Value::from(text)).ok()
}
