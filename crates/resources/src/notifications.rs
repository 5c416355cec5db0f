//! `status.notifications` of both rollout resources: what the operator's `--notify-url` has yet to get.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::schema;

/// The messages to the operator's --notify-url.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::status)]
pub struct Notifications {
    /// The last message's release.
    pub release: String,
    /// What that message said.
    pub situation: String,
    /// Its event, if that ended the release.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub result: String,
    /// The old version.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub from_version: String,
    /// The new version.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub to_version: String,
    /// Counts the messages.
    pub sequence: i64,
    /// Undelivered, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub pending: Vec<Notification>,
    /// Why the oldest is not.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub problem: String,
}

/// One message.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(default)]
#[schemars(transform = schema::status)]
pub struct Notification {
    /// Its idempotency key.
    pub id: String,
    /// What has happened.
    pub event: String,
    /// The JSON that each try sends.
    pub body: String,
}
