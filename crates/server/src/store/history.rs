//! What is stored about the past of a service's versions.

use release::decide::history::{VersionHistory, leads_to_itself};
use release::decide::plan::KnownImages;
use release::record::ReleaseRecord;

use super::releases::ReleaseKey;
use super::{Sql, StoreError, Tx};

impl Tx {
    /// The releases of a version. Of those that went the same way in a cluster, only the newest.
    pub(crate) async fn history(
        &mut self,
        service: &str,
        version: &str,
    ) -> Result<VersionHistory, StoreError> {
        let sql = Sql::new(
            "SELECT * FROM releases WHERE position IN
               (SELECT MAX(r.position) FROM releases r JOIN targets t ON t.release_id = r.id
                WHERE r.service = ? AND r.version = ?
                GROUP BY r.stage, t.cluster, t.outcome, t.from_version, t.objects)
             ORDER BY position DESC",
        );
        let mut releases = Vec::new();
        for row in self.fetch(sql.bind(service).bind(version)).await? {
            match self.read_release(&ReleaseKey::read(&row)?, &row).await {
                // An old release that can't be read must not stop a launch.
                Err(StoreError::Unreadable(_)) => {}
                read => releases.push(read?),
            }
        }
        Ok(VersionHistory(releases))
    }

    /// A stored release whose way back is not its own version.
    pub(super) async fn repaired(
        &mut self,
        mut release: ReleaseRecord,
    ) -> Result<ReleaseRecord, StoreError> {
        if release.targets.iter().any(|target| leads_to_itself(&release.version, target)) {
            self.history(&release.service, &release.version).await?.repair(&mut release);
        }
        Ok(release)
    }

    /// The images of a service's newest versions.
    pub(crate) async fn known_images(&mut self, service: &str) -> Result<KnownImages, StoreError> {
        let sql = Sql::new(
            "SELECT name, images FROM versions WHERE service = ? ORDER BY position DESC LIMIT 500",
        );
        let rows = self.fetch(sql.bind(service)).await?;
        rows.iter().map(|row| Ok((row.get("name")?, row.json("images")?))).collect()
    }
}
