//! Converts this group's specs to engine types, and statuses in both directions. One file per
//! front.
//!
//! A status must survive the round trip unchanged, or every reconcile would write it again.

pub mod batch_release;
pub mod rollout;
mod style;

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::rollout_status::RolloutCondition;
use crate::narrow;

/// Whether an annotation says `true`.
fn says_true(annotations: Option<&BTreeMap<String, String>>, name: &str) -> bool {
    annotations.and_then(|all| all.get(name)).is_some_and(|value| value == "true")
}

/// A condition's update and transition times. Each falls back to the other, then to the epoch.
fn times(condition: &RolloutCondition) -> (Timestamp, Timestamp) {
    let RolloutCondition { last_update_time: updated, last_transition_time: since, .. } = condition;
    (updated.or(*since).unwrap_or_default(), since.or(*updated).unwrap_or_default())
}
