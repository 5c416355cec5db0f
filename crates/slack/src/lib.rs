//! Slack messages about rollouts, sent within the rate limits.
//!
//! A [`Report`] describes a rollout, and [`render`] turns it into [`Message`]s. The [`Notifier`] compares those
//! with what Slack shows and makes the most urgent call that the limits allow. It queues no edits, so each
//! one carries the newest state. What a restart needs comes back as a [`Receipt`] for the rollout's status.

mod report;
mod text;
mod message;
pub mod render;
mod failure;
mod web_api;
mod limiter;
mod receipt;
mod thread;
mod feed;
mod notifier;

pub use feed::Observation;
pub use message::Message;
pub use notifier::Notifier;
pub use receipt::{Delivery, Problem, Receipt};
pub use report::{CheckLine, MovingPod, Report, ReportState};
pub use web_api::Workspace;
