//! What a change records about its request: the audit entry and the answer for a repeat.

use std::time::Duration;

use release::Call;
use release::model::{AuditEntry, Moment};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{RETENTION, Sql, StoreError, Tx};

const KEY_LIFETIME: Duration = Duration::from_hours(24);

impl Tx {
    pub(crate) async fn audit(&mut self, entry: &AuditEntry) -> Result<(), StoreError> {
        // Refused requests are recorded too, and their texts can have any length.
        let clip = |text: &Option<String>| {
            text.as_ref().map(|text| text.chars().take(2000).collect::<String>())
        };
        let sql = Sql::new(
            "INSERT INTO audit (number, time, keep_until, actor, through, verb, outcome, request_id,
               service, stage, cluster, release_id, before, after, note, message, address,
               namespace, rollout)
             VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")
            .bind(self.next_number("audit").await?).bind(entry.time).bind(entry.time + RETENTION).bind(&entry.by).bind(entry.through.name())
            .bind(&entry.verb).bind(entry.outcome.name()).bind(&entry.request_id);
        let AuditEntry { service, stage, cluster, release, before, after, note, message, .. } =
            entry;
        let texts = [
            service,
            stage,
            cluster,
            release,
            before,
            after,
            note,
            message,
            &entry.address,
            &entry.namespace,
            &entry.rollout,
        ];
        self.execute(texts.map(clip).into_iter().fold(sql, Sql::bind)).await.map(drop)
    }

    /// The status and answer of an earlier request with the call's idempotency key.
    pub(crate) async fn replay<T: DeserializeOwned>(
        &mut self,
        call: &Call,
        now: Moment,
    ) -> Result<Option<(u16, T)>, StoreError> {
        let Some(key) = &call.idempotency else { return Ok(None) };
        let sql = Sql::new(
            "SELECT * FROM idempotency
             WHERE caller = ? AND path = ? AND idempotency_key = ? AND expires > ?",
        );
        let rows = self
            .fetch(sql.bind(&call.caller.name).bind(&key.path).bind(&key.key).bind(now))
            .await?;
        let Some(row) = rows.first() else { return Ok(None) };
        if row.get::<String>("request_hash")? != key.request_hash {
            return Err(StoreError::KeyReused(key.key.clone()));
        }
        Ok(Some((row.get("status")?, row.json("answer")?)))
    }

    /// Stores the answer for [`Tx::replay`].
    pub(crate) async fn remember(
        &mut self,
        call: &Call,
        now: Moment,
        status: u16,
        answer: &impl Serialize,
    ) -> Result<(), StoreError> {
        let Some(key) = &call.idempotency else { return Ok(()) };
        let sql = Sql::new(
            "INSERT INTO idempotency VALUES (?, ?, ?, ?, ?, ?, ?)
             ON CONFLICT (caller, path, idempotency_key) DO UPDATE SET status = excluded.status,
               request_hash = excluded.request_hash, answer = excluded.answer,
               expires = excluded.expires",
        )
        .bind(&call.caller.name)
        .bind(&key.path)
        .bind(&key.key)
        .bind(&key.request_hash)
        .bind(status)
        .bind_json(answer)
        .bind(now + KEY_LIFETIME);
        self.execute(sql).await.map(drop)
    }
}
