//! Releases: one version of a service on its way through the clusters of a stage.
//!
//! Everything here is a function over plain values, without I/O, a clock or randomness. [`record`]
//! is what is stored, [`live`] what the clusters show, and [`model`] what callers send and get.
//! [`decide`] works on all three. The crate `server` supplies the values and acts on the results.
//!
//! # Targets and writes
//!
//! A target is a release's part in one cluster. A request only raises the target's counter `wanted`.
//! The server repeats its writes until the counter `written` has caught up.
//!
//! The database may be older than a cluster, so no write replaces what the server has not seen.
//! `decide::write` judges the objects that the writer has just read. They must be the target's own
//! write, or be in its `Baseline`: what the plan showed, and what a `retry` or `rollback` has accepted
//! (`decide::foreign`). The caches are judged by the same rule, with an allowance for their lag.
//!
//! A write is known by its receipt. After a crash it is known by the template's hash in an annotation,
//! which comes from a dry run of the write. Every pause and cancellation leaves a mark too.
//!
//! # Launches
//!
//! `decide::plan::repeat` tells from the records and the caches whether a launch is a repeat, which is
//! answered with the earlier release. `decide::history` reads a version's earlier releases, for
//! warnings and so that a rollback never leads to the version itself.
//!
//! A workload belongs to the service that has its [`Claim`], which a launch checks and stores in its
//! transaction. `decide::ownership` weighs claims, the objects' labels and the caller's role, for
//! plans, verbs and views alike. The claim also has the namespace that the service named, and
//! `decide::namespace` says which ones a stage may name. A `Site` is a cluster with that namespace, and
//! leads to the right cache.
//!
//! # Freezes and checks
//!
//! A freeze is loaded with each release that it covers, so `decide::advance` sees it whoever calls.
//! Once begun, it holds a target until a person's verb clears it there (`decide::freeze`). Its end is
//! thus no event that a server could miss.
//!
//! Each operator judges and holds its own step, and a target copies its `status.check`. After each
//! `advance`, `decide::checks` may ask for a promotion or rollback, through the same `verb::apply` as a
//! person. `checks::pass` says what counts as a pass, and `checks::way_back` keeps a rollback
//! unchecked.
//!
//! # After a release
//!
//! How a finished release is doing is never stored. `decide::present` judges it from the cancelled
//! releases and from the caches, which remember since when a workload has lacked ready Pods
//! (`live::Readiness`).

pub mod access_limit;
mod caller;
mod claim;
pub mod decide;
pub mod figure;
pub mod ids;
pub mod limits;
pub mod links;
pub mod live;
pub mod model;
pub mod pattern;
pub mod record;
mod refusal;
pub mod settings;

pub use caller::{Call, Caller, IdempotencyKey, LogScope, Permissions};
pub use claim::Claim;
pub use model::{ErrorCode, FieldError};
pub use refusal::{Evidence, Refusal};
pub use settings::ReleaseSettings;
