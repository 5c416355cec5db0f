//! The release API and page: bedrock.yaml, launches and phases over many clusters.

pub mod caller;
pub mod model;
pub mod problem;
pub mod settings;

pub use caller::{Call, Caller, IdempotencyKey, Permissions};
pub use problem::{ErrorCode, FieldError, Problem};
pub use settings::ReleaseSettings;

pub mod bedrock;
