//! Opens SQLite.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};

use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode, SqlitePoolOptions, SqliteSynchronous};
use sqlx::{ConnectOptions, Connection, SqlitePool};

use super::{OpenError, TIMEOUT};

const CUT_SHORT: &str = "it is cut short";
/// `SQLITE_CORRUPT`.
const CORRUPT: &str = "11";

fn pool() -> SqlitePoolOptions {
    SqlitePoolOptions::new().acquire_timeout(TIMEOUT).test_before_acquire(false)
}

pub(super) async fn in_memory() -> Result<SqlitePool, OpenError> {
    // The data lives only as long as this one connection.
    let pool = pool().max_connections(1).idle_timeout(None).max_lifetime(None);
    pool.connect("sqlite::memory:").await.map_err(|error| OpenError::Driver(error.into()))
}

/// Creates the file if it is missing.
pub(super) async fn open(path: &Path) -> Result<SqlitePool, OpenError> {
    check(path).await?;
    let options = options(path).create_if_missing(true).journal_mode(SqliteJournalMode::Wal);
    pool().max_connections(4).connect_with(options).await.map_err(|error| OpenError::NotSqlite {
        path: path.display().to_string(),
        source: error.into(),
    })
}

/// Refuses a file that is cut short or another program's, before anything writes to it or its log.
async fn check(path: &Path) -> Result<(), OpenError> {
    let size = |path: &Path| path.metadata().map_or(0, |it| it.len());
    let (bytes, has_log) = (size(path), size(&with_suffix(path, "-wal")) > 0);
    let damaged = |cause: &str| OpenError::Damaged {
        path: path.display().to_string(),
        cause: cause.to_owned(),
    };
    match bytes {
        0 if !has_log => return Ok(()),
        // SQLite would take these for new, and delete the log.
        0 => return Err(damaged("it is empty or missing, but its -wal file has changes")),
        1 => return Err(damaged(CUT_SHORT)),
        _ => {}
    }
    let read = async {
        // Without a log, this leaves no files behind.
        let mut connection = options(path).read_only(true).immutable(!has_log).connect().await?;
        let found: sqlx::Result<(u32, bool, bool, String)> = sqlx::query_as(
            "SELECT (SELECT * FROM pragma_page_size), EXISTS (SELECT 1 FROM sqlite_schema),
               EXISTS (SELECT 1 FROM pragma_table_info('migrations') WHERE name = 'checksum')
                 AND EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'releases'),
               CASE WHEN ? THEN (SELECT * FROM pragma_quick_check) ELSE 'ok' END",
        )
        // SQLite compares the file's length with its header, but not if a log may have the rest.
        .bind(has_log)
        .fetch_one(&mut connection)
        .await;
        connection.close().await?;
        found
    };
    let (page, has_tables, is_ours, integrity) = read.await.map_err(|error| {
        match error.as_database_error().filter(|it| it.code().as_deref() == Some(CORRUPT)) {
            Some(error) => damaged(error.message()),
            None => OpenError::NotSqlite { path: path.display().to_string(), source: error.into() },
        }
    })?;
    if !has_log && !bytes.is_multiple_of(page.into()) {
        // SQLite would fill the last page with zeros.
        Err(damaged(CUT_SHORT))
    } else if has_tables && !is_ours {
        Err(OpenError::Foreign(path.display().to_string()))
    } else if integrity != "ok" {
        Err(damaged("some of its pages are missing or wrong"))
    } else {
        Ok(())
    }
}

pub(super) fn options(path: &Path) -> SqliteConnectOptions {
    // FULL, because a cluster must never get a write that a power cut makes us forget.
    SqliteConnectOptions::new().filename(path).synchronous(SqliteSynchronous::Full)
}

/// Keeps a second server away from the file.
pub(super) fn lock(database: &Path) -> Result<File, OpenError> {
    let path = with_suffix(database, ".lock");
    let failed = |source| OpenError::LockFile { path: path.display().to_string(), source };
    let file = File::create(&path).map_err(failed)?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(OpenError::InUse(database.display().to_string())),
        Err(TryLockError::Error(error)) => Err(failed(error)),
    }
}

pub(super) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut path = path.as_os_str().to_owned();
    path.push(suffix);
    path.into()
}
