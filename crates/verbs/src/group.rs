//! The rollouts that share a `sluice.dev/group`.

use objects::Front;
use resources::group::GroupStatus;
use resources::update_rules::GROUP;
use serde::Deserialize;
use serde_json::Value;

use crate::{Session, VerbError, find};

/// The group that a rollout's annotation names.
pub fn name(rollout: &Value) -> Option<&str> {
    rollout["metadata"]["annotations"][GROUP].as_str()
}

/// Its `status.group`.
pub fn status(rollout: &Value) -> Option<GroupStatus> {
    GroupStatus::deserialize(&rollout["status"]["group"]).ok()
}

/// The members in the session's namespace, of the resources that it may list.
pub async fn members(session: &Session, group: &str) -> Result<Vec<(Front, Value)>, VerbError> {
    let mut members = Vec::new();
    for front in [Front::StatefulsetRollout, Front::Rollout] {
        let all = match find::all(session, front, Some(&session.namespace)).await {
            Err(VerbError::Forbidden(_) | VerbError::NotServed(_)) => continue,
            listed => listed?,
        };
        members.extend(all.into_iter().filter(|it| name(it) == Some(group)).map(|it| (front, it)));
    }
    Ok(members)
}
