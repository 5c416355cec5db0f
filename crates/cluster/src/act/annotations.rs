//! Writes the annotations of a Rollout or StatefulsetRollout: its checkpoint, a rejection, and a spent override.
//!
//! RBAC: `patch` on `rollouts` and `statefulsetrollouts`.

use engine::checkpoint::Checkpoint;
use engine::world::Uid;
use objects::subject::Subject;
use resources::checkpoint::{ANNOTATION, text};
use resources::rejection::{self, Record};
use resources::step_check::{NOTE_ANNOTATION, SKIP_ANNOTATION};
use serde_json::{Value, json};

use super::work::{ActionRun, Object};
use super::{ApiClient, Proceed};
use crate::cache::pending::PendingWrites;
use crate::error::Error;

/// Writes `checkpoint` if the rollout is still at this resourceVersion, and returns the write for tracking.
///
/// # Errors
/// The request failed or timed out.
pub async fn store_checkpoint(
    api_client: &ApiClient,
    subject: &Subject,
    version: (&Uid, &str),
    checkpoint: &Checkpoint,
    proceed: &(dyn Fn() -> Proceed + Send + Sync),
) -> Result<PendingWrites, Error> {
    annotate(api_client, subject, version, json!({ANNOTATION: text(checkpoint)}), proceed).await
}

/// Removes the override of an earlier step in the same way, so that it can be asked for again.
///
/// # Errors
/// The request failed or timed out.
pub async fn clear_skip(
    api_client: &ApiClient,
    subject: &Subject,
    version: (&Uid, &str),
    proceed: &(dyn Fn() -> Proceed + Send + Sync),
) -> Result<PendingWrites, Error> {
    let annotations = json!({SKIP_ANNOTATION: null, NOTE_ANNOTATION: null});
    annotate(api_client, subject, version, annotations, proceed).await
}

/// Writes the record of a StatefulsetRollout's rejected revision in the same way, or removes it.
///
/// # Errors
/// The request failed or timed out.
pub async fn store_rejection(
    api_client: &ApiClient,
    subject: &Subject,
    version: (&Uid, &str),
    record: Option<Record>,
    proceed: &(dyn Fn() -> Proceed + Send + Sync),
) -> Result<PendingWrites, Error> {
    let annotations = json!({rejection::ANNOTATION: record.map(|it| it.text())});
    annotate(api_client, subject, version, annotations, proceed).await
}

async fn annotate(
    api_client: &ApiClient,
    subject: &Subject,
    (uid, resource_version): (&Uid, &str),
    annotations: Value,
    proceed: &(dyn Fn() -> Proceed + Send + Sync),
) -> Result<PendingWrites, Error> {
    let mut work = ActionRun::new(api_client, subject.clone(), proceed);
    let body = json!({"metadata": {"annotations": annotations}});
    work.patch(&Object::of(subject, &uid.0, resource_version), body).await?;
    Ok(work.report.unseen)
}
