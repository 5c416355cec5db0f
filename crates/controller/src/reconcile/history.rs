//! Records each release in a RolloutHistory, if that feature gate is on.

use cluster::act::history;
use cluster::observe::rollout::Observed;
use cluster::{ApiClient, Error};
use engine::front::rollout::{ConditionKind, Finalising, Phase, Reason, Status};
use tracing::warn;

use super::state::History;

/// Creates or completes the RolloutHistory.
///
/// # Errors
/// A write failed, and a retry may succeed.
pub(super) async fn sync(
    api_client: &ApiClient,
    observed: &Observed,
    status: &Status,
    written: &mut History,
) -> Result<(), Error> {
    let Some(canary) = &status.canary else { return Ok(()) };
    let reason = status.condition(ConditionKind::Progressing).map(|it| it.reason);
    let id = canary.observed_rollout_id.as_str();
    let rolls = matches!(reason, Some(Reason::InRolling | Reason::Paused | Reason::Finalising));
    let over = canary.finalising == Some(Finalising::End);
    match status.phase {
        Some(Phase::Progressing) if rolls && written.begun.as_deref() != Some(id) => {
            // The previous release was superseded, so close its record first.
            if let Some(before) = &written.begun {
                history::complete(api_client, observed, before).await.or_else(skip_if_permanent)?;
                written.begun = None;
            }
            history::begin(api_client, observed, id).await.or_else(skip_if_permanent)?;
            *written = History { begun: Some(id.to_owned()), settled: false };
        }
        Some(Phase::Healthy | Phase::Disabled) if over && !written.settled => {
            let id = written.begun.as_deref().unwrap_or(id);
            history::complete(api_client, observed, id).await.or_else(skip_if_permanent)?;
            *written = History { begun: None, settled: true };
        }
        _ => {}
    }
    Ok(())
}

fn skip_if_permanent(error: Error) -> Result<(), Error> {
    if error.is_transient() {
        return Err(error);
    }
    warn!(%error, "cannot write the RolloutHistory; skipping this release");
    Ok(())
}
