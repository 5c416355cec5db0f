//! What all changes share. Each is one transaction with its events, its audit entry and the answer
//! for a repeat. The driver carries it to the clusters afterwards.

use cluster::chain;
use release::model::{AuditEntry, AuditOutcome, ReleaseEvent, Through};
use release::record::ReleaseRecord;
use release::{Call, Caller};
use serde::Serialize;

use super::{Refused, Releases, ServiceError};
use crate::random::uuid_v7;
use crate::store::{StoreError, Tx};

impl Releases {
    pub(super) async fn audited<T>(
        &self,
        entry: AuditEntry,
        result: Result<T, ServiceError>,
    ) -> Result<T, ServiceError> {
        if let Err(error) = &result {
            let message = match error {
                ServiceError::Refused(refusal) => refusal.detail.clone(),
                ServiceError::Store(error) => chain(error),
            };
            let who = Refused::Caller(entry.by.clone());
            self.audit_refusal(who, entry, error.code(), message).await?;
        }
        result
    }

    pub(super) async fn commit<T: Serialize>(
        &self,
        mut tx: Tx,
        call: &Call,
        status: u16,
        answer: T,
    ) -> Result<T, ServiceError> {
        tx.remember(call, self.now(), status, &answer).await?;
        tx.commit().await?;
        self.0.changed.notify_one();
        Ok(answer)
    }
}

/// Saves a changed release, and audits its end or failure.
pub(crate) async fn save(
    tx: &mut Tx,
    before: &ReleaseRecord,
    release: &ReleaseRecord,
) -> Result<(), StoreError> {
    if before == release {
        return Ok(());
    }
    tx.save_release(Some(before), release).await?;
    for event in &release.new_events {
        let (verb, outcome) = match event.kind.as_str() {
            ReleaseEvent::RELEASE_FINISHED => ("finish", AuditOutcome::Done),
            ReleaseEvent::TARGET_FAILED => ("fail", AuditOutcome::Failed),
            _ => continue,
        };
        let system = Call::new(
            Caller::unrestricted("sluice", event.through.unwrap_or(Through::System)),
            uuid_v7(event.time),
        );
        let ReleaseEvent { service, stage, cluster, release: id, message, .. } = event.clone();
        let message = Some(format!("{}: {message}", release.version));
        tx.audit(&AuditEntry {
            service,
            stage,
            cluster,
            release: id,
            message,
            outcome,
            ..system.audit_entry(verb, event.time)
        })
        .await?;
    }
    Ok(())
}

/// What the audit entry of a request says about the freezes that it has passed.
pub(super) fn passed_freezes(release: &ReleaseRecord) -> Option<String> {
    let event = release.new_events.iter().find(|it| it.kind == ReleaseEvent::FREEZE_PASSED)?;
    Some(event.message.clone())
}

pub(super) fn joined(clusters: &[String]) -> Option<String> {
    (!clusters.is_empty()).then(|| clusters.join(", "))
}
