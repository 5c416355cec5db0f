//! Removes the canary Deployment after an `abort` that the operator could not carry out.

use engine::front::Style;
use objects::cached::meta::Meta;
use objects::workload::canary::copy;
use objects::workload::hand_back::is_aborted;
use objects::{Key, Kind};
use resources::rollout::Rollout;
use resources::rollout::engine::rollout::engine_rollout;

use super::retry_conflicts;
use crate::find::FoundRollout;
use crate::read::{self, decoded};
use crate::{Session, VerbError};

/// Returns what to add to the command's message. The abort has taken effect by now, so this does not fail it.
pub(super) async fn remove(session: &Session, found: &FoundRollout) -> String {
    let rollout = decoded::<Rollout>(&found.raw, "rollout").ok();
    let Some(rollout) = rollout.filter(|it| engine_rollout(it, None).style == Style::Canary) else {
        return String::new();
    };
    let workload = Key::new(&found.namespace, &rollout.spec.workload_ref.name);
    match retry_conflicts(|| delete(session, &workload)).await {
        Ok(true) => ". Its canary Deployment is deleted".to_owned(),
        Ok(false) => String::new(),
        Err(error) => format!(
            ". Its canary Deployment stays until the operator is back: {error}. To try again:\n  {}",
            found.command("abort")
        ),
    }
}

/// Whether there was one to delete.
async fn delete(session: &Session, workload: &Key) -> Result<bool, VerbError> {
    let live =
        read::workload(session, Kind::Deployment, &workload.namespace, &workload.name).await?;
    // Otherwise the release goes on, and the operator would create it again.
    if !live.as_ref().is_some_and(is_aborted) {
        return Ok(false);
    }
    let words = format!("canary deployments of {workload}");
    let mut deleted = false;
    for canary in session.list(&copy::list_path(workload, "deployments"), &words).await? {
        let meta: Meta = decoded(&canary["metadata"], "deployment")?;
        if copy::copied(&meta).is_none() || !copy::is_left(&meta) {
            continue;
        }
        let (path, title) = (copy::path(&meta), format!("deployment {}", meta.key()));
        let read = session.merge(&path, &copy::without_finalizer(&meta), &title).await?;
        if meta.deletion_timestamp.is_none() {
            session.delete(&path, &read, &title).await?;
        }
        deleted = true;
    }
    Ok(deleted)
}
