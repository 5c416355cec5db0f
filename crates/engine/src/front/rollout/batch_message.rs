//! A Rollout's copy of what its BatchRelease reports.

use super::BatchState;
use super::world::OwnedRelease;
use crate::explain::BatchDetails;

/// An unready batch reports why; a ready one reports only a surplus.
pub(super) fn details(release: &OwnedRelease) -> BatchDetails {
    let ready = release.batch_state == Some(BatchState::Ready);
    let why = Some(&release.message).filter(|message| !ready && !message.is_empty());
    let parts: Vec<&str> = why.into_iter().chain(&release.surplus).map(String::as_str).collect();
    let message = (!parts.is_empty()).then(|| parts.join(", "));
    BatchDetails { step: release.current_batch.saturating_add(1), ready, message }
}

/// `canaryStatus.message`, which has the fixed form of OpenKruise Rollouts.
pub(super) fn text(release: &OwnedRelease) -> String {
    let BatchDetails { step, message, .. } = details(release);
    let state = release.batch_state.map(BatchState::name).unwrap_or_default();
    let rest = message.map(|message| format!(", {message}")).unwrap_or_default();
    let id = &release.observed_rollout_id;
    format!("BatchRelease is at state {state}, rollout-id {id}, step {step}{rest}")
}
