//! The release server: everything around the decisions of the crate `release`.
//!
//! A request enters through [`http`] or `page`, and [`Releases`] answers it from the [`Database`]
//! and the [`Fleet`]'s caches. [`Releases::run`] carries accepted changes to the clusters.

pub mod access;
pub mod client;
mod driver;
mod fleet;
pub mod http;
mod page;
mod problem;
mod random;
mod rollouts;
mod router;
mod service;
mod store;

pub use fleet::{ConnectError, Fleet, WatchedCluster};
pub use page::assets::STYLESHEET;
pub use problem::{Problem, ProblemDetails};
pub use rollouts::Rollouts;
pub use service::{LiveUpdate, ReleaseStats, Releases, ServiceError};
pub use store::{
    Backup, BackupContents, BackupError, DataError, Database, OpenError, SqliteFile, StoreError,
    UrlError,
};
