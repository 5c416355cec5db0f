//! The database: one set of statements for SQLite and PostgreSQL. No sqlx type leaves this module.
//!
//! Every writing transaction first raises one counter, which orders the writers of all replicas. It
//! also leaves a random mark, by which a replica notices that the database has gone back in time.
//! `postgres` has its own small pool, because sqlx's hides outages and knows only one host. A migration
//! that has shipped is never edited.

mod audit;
mod backend;
mod backup;
mod claims;
mod error;
mod events;
mod freezes;
mod history;
mod location;
mod migrate;
mod postgres;
mod releases;
mod requests;
mod revisions;
mod sessions;
mod sql;
mod sqlite;
mod tokens;
mod upkeep;
mod versions;

use std::fs::File;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::{Mutex, OwnedMutexGuard};

use backend::{Backend, Purpose, Transaction};
pub use backup::{Backup, BackupContents, BackupError, SqliteFile};
pub use error::{DataError, OpenError, StoreError};
use location::Location;
pub use postgres::UrlError;
pub(crate) use releases::{ReleaseKey, UnreadableRelease};
pub(crate) use revisions::{Lineage, Revision};
pub(crate) use sql::{Sql, SqlRow};

/// How long to wait for a connection, a lock or a statement.
const TIMEOUT: Duration = Duration::from_secs(20);

/// How long events and audit entries are kept.
const RETENTION: Duration = Duration::from_hours(400 * 24);

/// A connection pool. Clones share it.
#[derive(Clone)]
pub struct Database {
    backend: Backend,
    /// Writers queue here, so that they don't take all connections while they wait.
    writer: Arc<Mutex<()>>,
    /// Keeps a second server away from an SQLite file.
    lock: Option<Arc<File>>,
}

/// A transaction. Dropping it rolls it back.
pub(crate) struct Tx {
    inner: Transaction,
    /// Its place among all writing transactions.
    revision: i64,
    _writer: Option<OwnedMutexGuard<()>>,
}

impl Database {
    /// Opens and migrates an SQLite file, a `postgres://` URL, or `:memory:`.
    pub async fn open(location: &str) -> Result<Self, OpenError> {
        Self::open_with(location, |_| None).await
    }

    /// Like [`Self::open`]. What a URL does not say about TLS is taken from libpq's variables.
    pub async fn open_with(
        location: &str,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Self, OpenError> {
        let location = Location::parse(location, variable)?;
        let database = match location {
            Location::Memory => Self::on(Backend::Sqlite(sqlite::in_memory().await?), None),
            Location::File(path) => {
                let lock = sqlite::lock(&path)?;
                Self::on(Backend::Sqlite(sqlite::open(&path).await?), Some(lock))
            }
            Location::Postgres(url) => {
                Self::on(Backend::Postgres(postgres::Pool::open(url).await?), None)
            }
        };
        database.migrate().await?;
        Ok(database)
    }

    fn on(backend: Backend, lock: Option<File>) -> Self {
        Self { backend, writer: Arc::default(), lock: lock.map(Arc::new) }
    }

    /// Checks that the database answers.
    pub async fn ping(&self) -> Result<(), StoreError> {
        self.newest_revision().await.map(drop)
    }

    /// Closes all connections, also for the clones.
    pub async fn close(&self) {
        self.backend.close().await;
        if let Some(Err(error)) = self.lock.as_ref().map(|file| file.unlock()) {
            tracing::warn!(%error, "cannot unlock the database file");
        }
    }

    /// Whether SQLite's threads may be at work. A virtual clock must not jump meanwhile.
    pub fn is_sqlite_busy(&self) -> bool {
        matches!(&self.backend, Backend::Sqlite(pool) if pool.size() as usize > pool.num_idle())
    }

    /// Whether other replicas may be using it.
    pub(crate) fn is_shared(&self) -> bool {
        matches!(self.backend, Backend::Postgres(_))
    }

    pub(crate) async fn fetch(&self, sql: Sql) -> Result<Vec<SqlRow>, StoreError> {
        bounded(self.backend.fetch(sql)).await
    }

    /// Starts a writing transaction, after all others of all replicas have ended.
    pub(crate) async fn begin(&self) -> Result<Tx, StoreError> {
        let writer = bounded(async { Ok(Arc::clone(&self.writer).lock_owned().await) }).await?;
        let mut tx = Tx { _writer: Some(writer), ..self.start(Purpose::Write).await? };
        tx.start_revision().await?;
        Ok(tx)
    }

    /// Starts a reading transaction whose statements all see the same data.
    pub(crate) async fn snapshot(&self) -> Result<Tx, StoreError> {
        self.start(Purpose::Read).await
    }

    async fn start(&self, purpose: Purpose) -> Result<Tx, StoreError> {
        Ok(Tx { inner: bounded(self.backend.begin(purpose)).await?, revision: 0, _writer: None })
    }
}

impl Tx {
    pub(crate) async fn fetch(&mut self, sql: Sql) -> Result<Vec<SqlRow>, StoreError> {
        bounded(self.inner.fetch(sql)).await
    }

    /// Returns the number of rows affected.
    pub(crate) async fn execute(&mut self, sql: Sql) -> Result<u64, StoreError> {
        bounded(self.inner.execute(sql)).await
    }

    pub(crate) async fn commit(self) -> Result<(), StoreError> {
        bounded(self.inner.commit()).await
    }

    async fn next_number(&mut self, counter: &str) -> Result<i64, StoreError> {
        let sql = Sql::new("UPDATE counters SET value = value + 1 WHERE name = ? RETURNING value");
        only(&self.fetch(sql.bind(counter)).await?)?.get("value")
    }
}

/// Adds a timeout. It boxes the work, which would make every caller's future large and deep.
fn bounded<'a, T: 'a>(
    work: impl Future<Output = Result<T, StoreError>> + Send + 'a,
) -> BoxFuture<'a, Result<T, StoreError>> {
    let timed_out = |_| Err(sqlx::Error::Io(std::io::ErrorKind::TimedOut.into()).into());
    Box::pin(tokio::time::timeout(TIMEOUT, work).map(move |ended| ended.unwrap_or_else(timed_out)))
}

fn only(rows: &[SqlRow]) -> Result<&SqlRow, DataError> {
    rows.first().ok_or(DataError::MissingRow)
}
