//! Reads a rollout's status for those who follow it: commands, Slack and the release service.
//!
//! The operator may be newer than the reader, so a name that this version does not know is
//! [`Reported::Unknown`], and what a status does not say is `None`. Messages are for people: they are
//! plain strings, empty if there is none.
//!
//! The loop itself reads its status through [`crate::rollout::engine`] and [`crate::statefulset_rollout::convert`],
//! which fill in what is missing because it is about to be written again.

mod batch_release;
mod condition;
mod older_status;
mod reported;
mod rollout;
mod share;
mod statefulset_rollout;
mod stranded;
mod turn;

pub use batch_release::BatchReleaseProgress;
pub use condition::{Condition, Conditions};
pub use reported::Reported;
pub use rollout::{CanaryProgress, RolloutProgress};
pub use share::Share;
pub use statefulset_rollout::{PodCounts, PodProgress, StatefulsetRolloutProgress};
pub use stranded::Stranded;

use serde::de::DeserializeOwned;
use serde_json::Value;

/// The status of an object as the API server returned it; the default if it has none.
fn status_of<T: DeserializeOwned + Default>(object: &Value) -> Result<T, serde_json::Error> {
    match &object["status"] {
        Value::Null => Ok(T::default()),
        status => T::deserialize(status),
    }
}

fn non_empty(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}

/// A generation or a step. They count from 1, and a status has 0 for none.
fn positive(number: i64) -> Option<i64> {
    (number > 0).then_some(number)
}

#[cfg(test)]
mod tests;
