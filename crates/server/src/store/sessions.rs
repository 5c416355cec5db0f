//! Browser sessions, stored by the hash of their cookie.

use release::model::Moment;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Database, Sql, StoreError, Tx};

impl Database {
    /// A session that is still valid, and when it ends.
    pub(crate) async fn session<Proof: DeserializeOwned>(
        &self,
        hash: &str,
        now: Moment,
    ) -> Result<Option<(Proof, Moment)>, StoreError> {
        let sql = Sql::new("SELECT claims, expires FROM sessions WHERE hash = ? AND expires > ?");
        let rows = self.fetch(sql.bind(hash).bind(now)).await?;
        rows.first().map(|row| Ok((row.json("claims")?, row.get("expires")?))).transpose()
    }
}

impl Tx {
    pub(crate) async fn insert_session(
        &mut self,
        hash: &str,
        subject: &str,
        proof: &impl Serialize,
        expires: Moment,
    ) -> Result<(), StoreError> {
        let sql =
            Sql::new("INSERT INTO sessions (hash, subject, claims, expires) VALUES (?, ?, ?, ?)");
        let sql = sql.bind(hash).bind(subject).bind_json(proof).bind(expires);
        self.execute(sql).await.map(drop)
    }

    /// Returns whose session it was.
    pub(crate) async fn delete_session(
        &mut self,
        hash: &str,
    ) -> Result<Option<String>, StoreError> {
        let sql = Sql::new("DELETE FROM sessions WHERE hash = ? RETURNING subject").bind(hash);
        self.fetch(sql).await?.first().map(|row| row.get("subject")).transpose()
    }
}
