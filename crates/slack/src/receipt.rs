//! What an object's status must hold, so that the next operator neither loses nor repeats a message.

use jiff::Timestamp;

/// The messages of one object.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Receipt {
    /// The unfinished messages of earlier rollouts, then that of the latest one.
    pub deliveries: Vec<Delivery>,
    /// Why the latest one is not as it should be.
    pub problem: Option<Problem>,
}

/// One message and its thread.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Delivery {
    /// As in [`Report`](crate::Report).
    pub rollout: String,
    /// Counts the object's messages.
    pub number: i64,
    /// The channel as the user wrote it.
    pub requested_channel: String,
    /// The channel's ID, once known.
    pub channel: String,
    /// Slack's ID of the message. While it is empty, the delivery records the intent to post.
    pub ts: String,
    /// Slack's IDs of the pages.
    pub pages: Vec<String>,
    /// The situations that people were alerted to.
    pub alerts: Vec<String>,
    /// The version being replaced, which no Pod shows at the end.
    pub from_version: String,
    /// The version being rolled out, which no Pod shows after a rollback.
    pub to_version: String,
    /// When the rollout was first seen.
    pub started_at: Timestamp,
    /// The final state, once there is one.
    pub result: String,
    /// The text to end with if the status has moved on after a restart. Empty once everything is delivered.
    pub closing_text: String,
}

/// Reason and message for a condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// A code for programs.
    pub reason: String,
    /// What happened, and the remedy.
    pub message: String,
}

impl Delivery {
    /// Our ID of the message, which goes into its metadata.
    pub(crate) fn id(&self) -> String {
        format!("{}-{}", self.rollout, self.number)
    }

    pub(crate) fn is_final(&self) -> bool {
        !self.result.is_empty()
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.closing_text.is_empty()
    }
}
