//! The release server: everything around the decisions of the crate `release`.
//!
//! A request enters through [`http`] or `page`, and [`Releases`] answers it from the [`Database`]
//! and the [`Fleet`]'s caches. [`Releases::run`] carries accepted changes to the clusters.
//!
//! The server is a client of the operators: it writes their resources in many clusters, and reads the
//! statuses. Each module may only use those after it, which `cargo xtask floors` checks.
//!
//! | module | job |
//! | --- | --- |
//! | `router` | Joins the API, the page and the dashboard's routes. |
//! | `page` | Draws HTML from the same functions as the API. |
//! | `http` | The table of operations, guards, ETags and the event stream. |
//! | `client` | Calls the server for `sluice launch`, `register` and `releases`. |
//! | `problem` | Words the typed errors of the modules below as responses. |
//! | `access` | Turns a token, session or callback into a caller with roles. |
//! | `driver` | Records what the caches show, and writes to the clusters. |
//! | `service` | Answers reads, and makes each change one transaction. |
//! | `rollouts` | Shows and steers every rollout in the watched namespaces. |
//! | `fleet` | A client and watch caches for each cluster. |
//! | `store` | SQLite or PostgreSQL. |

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
