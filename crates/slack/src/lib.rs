//! Slack messages about rollouts, sent within the rate limits.
