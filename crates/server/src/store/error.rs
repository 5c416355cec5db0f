//! Why the database can't be opened, or can't answer.

use std::error::Error;

use super::{TIMEOUT, UrlError};

/// A failed read or write.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The database is down or busy, or rejected the statement. A retry may succeed.
    #[error("the database did not complete the request")]
    Request(#[source] Box<dyn Error + Send + Sync>),
    /// The statement or one of its values is past a limit of the database. A retry won't help.
    #[error("the database cannot take a value of the request")]
    PastLimit(#[source] Box<dyn Error + Send + Sync>),
    /// A row does not hold what we wrote. A retry won't help.
    #[error("the database has unreadable data")]
    Unreadable(#[from] DataError),
    #[error("the page token is not from this list")]
    PageToken(#[source] std::num::ParseIntError),
    #[error("the idempotency key {0:?} was used for another request")]
    KeyReused(String),
}

impl From<sqlx::Error> for StoreError {
    fn from(error: sqlx::Error) -> Self {
        let past_limit = match &error {
            sqlx::Error::Database(error) => match error.code().as_deref() {
                // SQLite has one code for most errors in a statement.
                Some("1") => ["too complex", "too many SQL variables", "tree is too large"]
                    .iter()
                    .any(|words| error.message().contains(words)),
                // SQLITE_TOOBIG. Of PostgreSQL: a character that the database's encoding lacks,
                // and "program limit exceeded", such as a key that is too long for its index.
                Some("18" | "22P05" | "54000" | "54001") => true,
                _ => false,
            },
            sqlx::Error::Protocol(message) => message.contains("too many arguments"),
            _ => false,
        };
        if past_limit { Self::PastLimit(error.into()) } else { Self::Request(error.into()) }
    }
}

/// What is wrong with stored data.
#[derive(Debug, thiserror::Error)]
pub enum DataError {
    #[error("a row is missing")]
    MissingRow,
    #[error("{0} is null")]
    Null(String),
    #[error("{0} is out of range")]
    OutOfRange(String),
    #[error("{column}")]
    Undecodable { column: String, source: Box<dyn Error + Send + Sync> },
}

/// Why the server can't start on a database.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error("its location is empty")]
    EmptyLocation,
    #[error("{0}:// is not supported")]
    UnknownScheme(String),
    #[error("PostgreSQL accepted no connection in {} s", TIMEOUT.as_secs())]
    NoConnection(#[source] Box<dyn Error + Send + Sync>),
    #[error("cannot connect to PostgreSQL")]
    Refused(#[source] Box<dyn Error + Send + Sync>),
    #[error("its location is neither a path nor a URL")]
    NoUrl,
    #[error(transparent)]
    Url(#[from] UrlError),
    #[error("{path}")]
    NotSqlite { path: String, source: Box<dyn Error + Send + Sync> },
    #[error("{path} is damaged: {cause}")]
    Damaged { path: String, cause: String },
    #[error("{0} is another program's database")]
    Foreign(String),
    #[error("{path}")]
    LockFile { path: String, source: std::io::Error },
    #[error("another server is using {0}")]
    InUse(String),
    #[error("its schema has version {found}, and this Sluice knows up to version {known}")]
    NewerSchema { found: u32, known: usize },
    #[error("its migration {0} differs from the one in this Sluice")]
    ChangedMigration(usize),
    #[error(transparent)]
    Driver(Box<dyn Error + Send + Sync>),
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl OpenError {
    /// What the person who starts the server can do about it.
    pub fn remedy(&self) -> Option<&'static str> {
        Some(match self {
            Self::EmptyLocation | Self::NoUrl | Self::UnknownScheme(_) | Self::NotSqlite { .. } => {
                "Give the path of an SQLite file, or a postgres:// URL."
            }
            Self::Damaged { .. } => {
                "Put a backup in its place with `sluice database restore`, which keeps the damaged \
                 file. To start afresh, move it and its -wal file away."
            }
            Self::Foreign(_) => "Give Sluice a file of its own.",
            Self::NoConnection(_) => "Check that it is running, and the URL's host and port.",
            Self::Refused(_) => "Check the URL's host, user, password and TLS parameters.",
            Self::Url(error) => error.remedy(),
            Self::InUse(_) => "Stop it, or use PostgreSQL to run several replicas.",
            Self::NewerSchema { .. } => {
                "Run the newer Sluice, or restore a backup from before the upgrade."
            }
            Self::ChangedMigration(_) => "Run the build that created the database.",
            Self::LockFile { .. } | Self::Driver(_) | Self::Store(_) => return None,
        })
    }
}
