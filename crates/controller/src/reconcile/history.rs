//! Records each release in a RolloutHistory, if that feature gate is on.

use cluster::act::history;
use cluster::observe::rollout::Observed;
use engine::front::rollout::{ConditionKind, Finalising, Phase, Reason, Status};
use tracing::{debug, warn};

use crate::context::Reconciler;
use crate::state::{History, ReconcileState};

/// Creates or completes the RolloutHistory. Returns `false` if a retry is needed.
pub(super) async fn sync(
    reconciler: &Reconciler,
    observed: &Observed,
    status: &Status,
    state: &mut ReconcileState,
) -> bool {
    let Some(canary) = &status.canary else { return true };
    let reason = status.condition(ConditionKind::Progressing).map(|it| it.reason);
    let id = canary.observed_rollout_id.as_str();
    let rolls = matches!(reason, Some(Reason::InRolling | Reason::Paused | Reason::Finalising));
    let over = canary.finalising == Some(Finalising::End);
    match status.phase {
        Some(Phase::Progressing) if rolls && state.history.begun.as_deref() != Some(id) => {
            // The previous release was superseded, so close its record first.
            if let Some(before) = state.history.begun.take()
                && !done(&history::complete(&reconciler.api_client, observed, &before).await)
            {
                state.history.begun = Some(before);
                return false;
            }
            if !done(&history::begin(&reconciler.api_client, observed, id).await) {
                return false;
            }
            state.history = History { begun: Some(id.to_owned()), settled: false };
            true
        }
        Some(Phase::Healthy | Phase::Disabled) if over && !state.history.settled => {
            let id = state.history.begun.as_deref().unwrap_or(id);
            if !done(&history::complete(&reconciler.api_client, observed, id).await) {
                return false;
            }
            state.history = History { begun: None, settled: true };
            true
        }
        _ => true,
    }
}

/// Returns `false` if the write should be retried.
fn done(written: &Result<(), cluster::Error>) -> bool {
    match written {
        Ok(()) => true,
        Err(error) if error.is_transient() => {
            debug!(%error, "cannot write the RolloutHistory; will retry");
            false
        }
        Err(error) => {
            warn!(%error, "cannot write the RolloutHistory; skipping this release");
            true
        }
    }
}
