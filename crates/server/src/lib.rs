//! The release API and page: bedrock.yaml, launches and phases over many clusters.

pub mod access;
pub mod caller;
pub mod client;
pub mod http;
mod decide;
mod driver;
mod fleet;
mod ids;
pub mod model;
mod page;
pub mod problem;
mod record;
mod service;
pub mod settings;
mod store;

pub use caller::{Call, Caller, IdempotencyKey, Permissions};
pub use fleet::Fleet;
pub use problem::{ErrorCode, FieldError, Problem};
pub use service::{LiveUpdate, ReleaseStats, Releases};
pub use settings::ReleaseSettings;
pub use store::Database;

pub mod bedrock;
