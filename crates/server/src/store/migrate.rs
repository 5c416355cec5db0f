//! Brings the schema up to date. A released migration is never edited: add another.

use release::ids::sha256_hex;

use super::{Database, OpenError, Purpose, Sql, Tx};

struct Migration {
    common: &'static str,
    sqlite: &'static str,
    postgres: &'static str,
}

const MIGRATIONS: &[Migration] = &[
    Migration { common: include_str!("../../migrations/1-releases.sql"), sqlite: "", postgres: "" },
    Migration {
        common: include_str!("../../migrations/2-access.sql"),
        sqlite: include_str!("../../migrations/2-access.sqlite.sql"),
        postgres: include_str!("../../migrations/2-access.postgres.sql"),
    },
    Migration {
        common: include_str!("../../migrations/3-revisions.sql"),
        sqlite: include_str!("../../migrations/3-revisions.sqlite.sql"),
        postgres: include_str!("../../migrations/3-revisions.postgres.sql"),
    },
    Migration { common: include_str!("../../migrations/4-claims.sql"), sqlite: "", postgres: "" },
    Migration { common: include_str!("../../migrations/5-freezes.sql"), sqlite: "", postgres: "" },
    Migration { common: include_str!("../../migrations/6-rollouts.sql"), sqlite: "", postgres: "" },
];

/// The version of the newest schema.
pub(super) const KNOWN: usize = MIGRATIONS.len();

pub(super) fn check_known(found: u32) -> Result<(), OpenError> {
    if found as usize > KNOWN {
        return Err(OpenError::NewerSchema { found, known: KNOWN });
    }
    Ok(())
}

impl Database {
    pub(super) async fn migrate(&self) -> Result<(), OpenError> {
        let mut tx = self.start(Purpose::Write).await?;
        if self.is_shared() {
            // Replicas may start together. The key is "sluice" in ASCII.
            tx.script("SELECT pg_advisory_xact_lock(126909663503205)").await?;
        }
        tx.script(
            "CREATE TABLE IF NOT EXISTS migrations \
            (version BIGINT PRIMARY KEY, checksum TEXT NOT NULL)",
        )
        .await?;
        let applied = tx.fetch(Sql::new("SELECT * FROM migrations ORDER BY version")).await?;
        check_known(applied.last().map_or(Ok(0), |row| row.get("version"))?)?;
        for (index, migration) in MIGRATIONS.iter().enumerate() {
            let dialect = if self.is_shared() { migration.postgres } else { migration.sqlite };
            let checksum =
                sha256_hex([migration.common, dialect].concat().replace('\r', "").as_bytes());
            let version = index + 1;
            if let Some(row) = applied.get(index) {
                if row.get::<String>("checksum")? != checksum {
                    return Err(OpenError::ChangedMigration(version));
                }
                continue;
            }
            tx.script(migration.common).await?;
            tx.script(dialect).await?;
            tx.execute(
                Sql::new("INSERT INTO migrations VALUES (?, ?)").bind(version).bind(checksum),
            )
            .await?;
        }
        Ok(tx.commit().await?)
    }
}

impl Tx {
    async fn script(&mut self, statements: &'static str) -> Result<(), OpenError> {
        self.inner.script(statements).await.map_err(|error| OpenError::Driver(error.into()))
    }
}
