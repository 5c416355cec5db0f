//! Files that a server must not start on.

use std::fs;
use std::path::Path;

use server::{Database, OpenError};
use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode};
use sqlx::{ConnectOptions, Connection, Executor, SqliteConnection};

async fn open(path: &Path) -> Result<(), OpenError> {
    Database::open(path.to_str().unwrap()).await?.close().await;
    Ok(())
}

async fn connect(path: &Path, mode: SqliteJournalMode) -> SqliteConnection {
    let options = SqliteConnectOptions::new().filename(path).create_if_missing(true);
    options.journal_mode(mode).connect().await.unwrap()
}

/// Opens a database with this file and log. If it is refused, both must be as they were.
async fn refusal(file: &[u8], log: &[u8]) -> Option<OpenError> {
    let directory = tempfile::tempdir().unwrap();
    let [path, log_path] = ["db", "db-wal"].map(|name| directory.path().join(name));
    fs::write(&path, file).unwrap();
    if !log.is_empty() {
        fs::write(&log_path, log).unwrap();
    }
    let error = open(&path).await.err()?;
    assert!(fs::read(path).unwrap() == file, "{error}");
    assert!(fs::read(log_path).unwrap_or_default() == log, "{error}");
    Some(error)
}

#[tokio::test]
async fn a_file_that_is_cut_short_is_refused_and_left_alone() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("db");
    open(&path).await.unwrap();
    // As after a crash: a change is in the log only.
    let mut connection = connect(&path, SqliteJournalMode::Wal).await;
    connection.execute("PRAGMA wal_checkpoint(TRUNCATE)").await.unwrap();
    connection.execute("CREATE TABLE late (a)").await.unwrap();
    let (file, log) = (fs::read(&path).unwrap(), fs::read(path.with_file_name("db-wal")).unwrap());
    connection.close().await.unwrap();

    for (file, log) in [(&[][..], &[][..]), (&file, &[]), (&file, &log)] {
        let error = refusal(file, log).await;
        assert!(error.is_none(), "{error:?}");
    }
    let whole = file.len();
    for length in [1, 15, 100, 4096, 5000, whole / 2, whole - 4096, whole - 1] {
        assert!(refusal(&file[..length], &[]).await.is_some(), "{length} of {whole}");
    }
    for length in [0, 1, 4096, whole / 2, whole - 4096] {
        let error = refusal(&file[..length], &log).await;
        assert!(matches!(error, Some(OpenError::Damaged { .. })), "{length}: {error:?}");
    }
}

#[tokio::test]
async fn another_programs_file_is_refused_and_left_alone() {
    for (schema, is_foreign) in [
        ("CREATE TABLE bookmarks (url)", true),
        ("CREATE TABLE migrations (id, name); CREATE TABLE releases (tag)", true),
        // A first start that was cut off leaves this.
        ("PRAGMA journal_mode = WAL", false),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("db");
        let mut connection = connect(&path, SqliteJournalMode::Delete).await;
        connection.execute(schema).await.unwrap();
        connection.close().await.unwrap();
        let refused = refusal(&fs::read(path).unwrap(), &[]).await;
        let found = refused.map(|it| matches!(it, OpenError::Foreign(_)));
        assert_eq!(found, is_foreign.then_some(true), "{schema}");
    }
    assert!(refusal(b"stages: [{name: dev}]\n", &[]).await.is_some());
}
