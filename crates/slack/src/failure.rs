//! Slack's errors, grouped by what to do about them.

use std::time::Duration;

use crate::receipt::Problem;

/// A call that did not succeed.
#[derive(Clone, Debug)]
pub(crate) struct Failure {
    pub(crate) kind: FailureKind,
    /// Slack's code and explanation, or the transport's error.
    pub(crate) detail: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FailureKind {
    /// The method may not be called for this long.
    RateLimited(Duration),
    /// The request never left.
    NotSent,
    /// Slack may or may not have done it.
    Unknown,
    /// No call works with this token.
    Token,
    /// The workspace's plan allows no more messages.
    Plan,
    /// No call works in this channel.
    Channel,
    /// The message was deleted, or cannot be edited any more.
    Gone,
    /// Slack will never accept this request.
    Request,
}

impl FailureKind {
    /// Classifies the `error` of a response. Reading is optional, so a refused read stops nothing else.
    pub(crate) fn of(code: &str, reading: bool) -> Self {
        match code {
            "internal_error"
            | "fatal_error"
            | "service_unavailable"
            | "request_timeout"
            | "team_added_to_org"
            | "org_login_required" => Self::Unknown,
            "invalid_auth"
            | "not_authed"
            | "token_revoked"
            | "token_expired"
            | "account_inactive"
            | "accesslimited"
            | "two_factor_setup_required" => Self::Token,
            _ if reading => Self::Request,
            "missing_scope"
            | "not_allowed_token_type"
            | "access_denied"
            | "team_access_not_granted" => Self::Token,
            "message_limit_exceeded" => Self::Plan,
            "channel_not_found"
            | "not_in_channel"
            | "no_permission"
            | "ekm_access_denied"
            | "is_archived"
            | "is_inactive"
            | "team_not_found"
            | "restricted_action"
            | "restricted_action_read_only_channel"
            | "restricted_action_thread_only_channel" => Self::Channel,
            "message_not_found"
            | "cant_update_message"
            | "edit_window_closed"
            | "block_mismatch"
            | "cannot_reply_to_message"
            | "restricted_action_thread_locked" => Self::Gone,
            "invalid_blocks"
            | "invalid_blocks_format"
            | "invalid_arguments"
            | "no_text"
            | "msg_blocks_too_long"
            | "msg_too_long"
            | "metadata_too_large"
            | "invalid_metadata_format"
            | "invalid_metadata_schema"
            | "cant_delete_message"
            | "metadata_must_be_sent_from_app"
            | "compliance_exports_prevent_deletion"
            | "restricted_action_non_threadable_channel" => Self::Request,
            _ => Self::Unknown,
        }
    }
}

impl Failure {
    pub(crate) fn new(kind: FailureKind, detail: impl Into<String>) -> Self {
        Self { kind, detail: detail.into() }
    }

    /// The failure with its remedy, for a rollout that posts to `channel`.
    pub(crate) fn problem(&self, channel: &str) -> Problem {
        let (reason, remedy) = match self.kind {
            FailureKind::RateLimited(_) | FailureKind::NotSent | FailureKind::Unknown => (
                "SlackUnreachable",
                "the operator keeps trying; check --slack-api-url, egress rules and Slack's status page",
            ),
            FailureKind::Token => (
                "TokenRefused",
                "put a bot token with the scope chat:write into the operator's Secret",
            ),
            FailureKind::Plan => {
                ("MessageLimitExceeded", "ask the workspace's owner to raise the plan's limit")
            }
            FailureKind::Channel if ["is_archived", "is_inactive"].contains(&&*self.detail) => {
                ("ChannelArchived", "unarchive the channel, or name another")
            }
            FailureKind::Channel => (
                "ChannelRefused",
                "check the name, invite the app to the channel, and give a private channel by its ID",
            ),
            FailureKind::Gone => (
                "MessageDeleted",
                "it was replaced once, and now only the result will be posted; for no messages, set the \
                 notification level to none",
            ),
            FailureKind::Request => (
                "PayloadRefused",
                "the operator falls back to plain text without a thread; unless the channel forbids \
                 threads, report this as a bug in Sluice",
            ),
        };
        let message =
            format!("cannot send the Slack message for {channel}: {}; {remedy}", self.detail);
        Problem { reason: reason.to_owned(), message }
    }
}
