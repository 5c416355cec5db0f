//! The operators' reports on attempts.

use release::decide::advance::advance;
use release::decide::observe;
use release::model::{CallbackRequest, Through};

use super::change::save;
use super::{Releases, ServiceError, not_found};

impl Releases {
    /// The cluster whose operator may report on an attempt.
    pub async fn attempt_cluster(&self, stage_id: &str) -> Result<String, ServiceError> {
        Ok(self.attempt(stage_id).await?.1)
    }

    async fn attempt(&self, id: &str) -> Result<(String, String), ServiceError> {
        self.database().find_attempt(id).await?.ok_or_else(|| not_found(format!("attempt {id}")))
    }

    /// Takes an authenticated operator's report.
    pub async fn callback(
        &self,
        stage_id: &str,
        request: &CallbackRequest,
    ) -> Result<(), ServiceError> {
        let (id, cluster) = self.attempt(stage_id).await?;
        let mut tx = self.database().begin().await?;
        let before = tx.release(&id).await?.ok_or_else(|| not_found(format!("release {id}")))?;
        let (mut release, now) = (before.clone(), self.now());
        observe::callback(&mut release, &cluster, stage_id, request, now);
        advance(&before, &mut release, now);
        for event in &mut release.new_events {
            event.through = Some(Through::Operator);
        }
        save(&mut tx, &before, &release).await?;
        tx.commit().await?;
        self.0.changed.notify_one();
        Ok(())
    }
}
