//! What all changes share. Each is one transaction with its events, its audit entry and the answer
//! for a repeat. The driver carries it to the clusters afterwards.

use cluster::chain;
use release::decide::freeze;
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

/// Like [`save`] where a verb may have been applied: a rollback ends the launches that a freeze holds.
pub(crate) async fn save_verb(
    tx: &mut Tx,
    before: &ReleaseRecord,
    release: &ReleaseRecord,
) -> Result<(), StoreError> {
    if before.targets.iter().any(|it| it.held_successor.is_some()) {
        for held in tx.latest_releases(&before.service, &before.stage).await? {
            save(tx, &held, &freeze::give_way(&held, release)).await?;
        }
    }
    save(tx, before, release).await
}

/// Saves a changed release, and audits its end, its failure, and the verbs that the server asked for.
pub(super) async fn save(
    tx: &mut Tx,
    before: &ReleaseRecord,
    release: &ReleaseRecord,
) -> Result<(), StoreError> {
    if before == release {
        return Ok(());
    }
    tx.save_release(Some(before), release).await?;
    for event in &release.new_events {
        let is_automatic = event.through == Some(Through::System);
        let (verb, outcome) = match event.kind.as_str() {
            ReleaseEvent::RELEASE_FINISHED => ("finish", AuditOutcome::Done),
            ReleaseEvent::TARGET_FAILED => ("fail", AuditOutcome::Failed),
            ReleaseEvent::PROMOTED if is_automatic => ("promote", AuditOutcome::Done),
            ReleaseEvent::ROLLING_BACK if is_automatic => ("rollback", AuditOutcome::Done),
            _ => continue,
        };
        let system = Call::new(
            Caller::unrestricted("sluice", event.through.unwrap_or(Through::System)),
            uuid_v7(event.time),
        );
        let ReleaseEvent { service, stage, cluster, release: id, message, note, .. } =
            event.clone();
        let message = Some(format!("{}: {message}", release.version));
        tx.audit(&AuditEntry {
            service,
            stage,
            cluster,
            release: id,
            message,
            note,
            outcome,
            ..system.audit_entry(verb, event.time)
        })
        .await?;
    }
    Ok(())
}

/// What the audit entry of a request says about the checks and freezes that it has passed over.
pub(super) fn overrides(release: &ReleaseRecord) -> Option<String> {
    let kinds = [ReleaseEvent::CHECKS_SKIPPED, ReleaseEvent::FREEZE_PASSED];
    let events = release.new_events.iter().filter(|it| kinds.contains(&it.kind.as_str()));
    events.map(|it| it.message.clone()).reduce(|first, second| format!("{first}; {second}"))
}

pub(super) fn joined(clusters: &[String]) -> Option<String> {
    (!clusters.is_empty()).then(|| clusters.join(", "))
}
