//! Releases: one version of a service on its way through the clusters of a stage.
//!
//! Everything here is a function over plain values, without I/O, a clock or randomness. [`record`]
//! is what is stored, [`live`] what the clusters show, and [`model`] what callers send and get.
//! [`decide`] works on all three. The crate `server` supplies the values and acts on the results.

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
