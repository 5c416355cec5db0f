//! The releases that the driver can't update. Each is tried again later, and the others go on.

use std::collections::BTreeMap;
use std::error::Error;

use cluster::chain;
use release::model::{Moment, ReleaseEvent};
use tracing::error;

use crate::Releases;
use crate::store::{ReleaseKey, StoreError};

/// Why a release could not be updated.
#[derive(Debug, thiserror::Error)]
pub(super) enum UpdateError {
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The panic hook has logged the place.
    #[error("the server panicked")]
    Panicked,
}

/// When each failing release is tried again, by id.
#[derive(Default)]
pub(super) struct Failures(BTreeMap<String, Moment>);

impl Failures {
    pub(super) fn is_due(&self, release: &str, now: Moment) -> bool {
        self.0.get(release).is_none_or(|next_try| now >= *next_try)
    }

    pub(super) fn clear(&mut self, release: &str) {
        self.0.remove(release);
    }

    /// Logs every failure, and adds the first of a series to the release's events.
    ///
    /// # Errors
    /// The database is failing as a whole, and not for this release.
    pub(super) async fn record(
        &mut self,
        service: &Releases,
        release: &ReleaseKey,
        error: &(dyn Error + Sync),
    ) -> Result<(), StoreError> {
        error!(release = release.id, error = chain(error), "cannot update the release; retrying");
        if self.0.contains_key(&release.id) {
            service.database().ping().await?;
        } else {
            let mut tx = service.database().begin().await?;
            tx.append_event(ReleaseEvent {
                kind: "release.stalled".to_owned(),
                time: service.now(),
                release: Some(release.id.clone()),
                service: Some(release.service.clone()),
                stage: Some(release.stage.clone()),
                // The causes may name hosts and statements, so only the log gets them.
                message: format!("can't be updated: {error}; the server's log has the cause"),
                ..ReleaseEvent::default()
            })
            .await?;
            tx.commit().await?;
        }
        self.0.insert(release.id.clone(), service.now() + service.settings().timings.retry);
        Ok(())
    }
}
