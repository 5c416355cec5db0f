//! The service that each workload belongs to.

use release::Claim;

use super::{Sql, StoreError, Tx};

impl Tx {
    /// The claims of all services on a workload's name.
    pub(crate) async fn claims_on(&mut self, workload: &str) -> Result<Vec<Claim>, StoreError> {
        self.claims(Sql::new("SELECT * FROM claims WHERE workload = ?").bind(workload)).await
    }

    pub(crate) async fn claims_of(&mut self, service: &str) -> Result<Vec<Claim>, StoreError> {
        self.claims(Sql::new("SELECT * FROM claims WHERE service = ?").bind(service)).await
    }

    pub(crate) async fn claims_changed(&mut self, after: i64) -> Result<Vec<Claim>, StoreError> {
        self.claims(Sql::new("SELECT * FROM claims WHERE revision > ?").bind(after)).await
    }

    async fn claims(&mut self, select: Sql) -> Result<Vec<Claim>, StoreError> {
        let rows = self.fetch(select.push(" ORDER BY workload, cluster")).await?;
        rows.iter()
            .map(|row| {
                Ok(Claim {
                    service: row.get("service")?,
                    stage: row.get("stage")?,
                    cluster: row.get("cluster")?,
                    namespace: row.get("namespace")?,
                    retired: row.get("retired")?,
                })
            })
            .collect()
    }

    pub(crate) async fn save_claim(&mut self, claim: &Claim) -> Result<(), StoreError> {
        let sql = Sql::new(
            "INSERT INTO claims VALUES (?, ?, ?, ?, ?, ?, ?)
             ON CONFLICT (workload, cluster) DO UPDATE SET service = excluded.service,
               stage = excluded.stage, retired = excluded.retired, revision = excluded.revision,
               namespace = excluded.namespace",
        )
        .bind(claim.workload())
        .bind(&claim.cluster)
        .bind(&claim.service)
        .bind(&claim.stage)
        .bind(claim.retired)
        .bind(self.revision)
        .bind(claim.namespace.as_deref());
        self.execute(sql).await.map(drop)
    }
}
