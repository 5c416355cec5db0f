//! Kubernetes objects as values: what they say, and the patches that change them. No requests, no clock.
//!
//! - [`cached`] and [`node`] have the trimmed form of each watched kind.
//! - [`workload`] has an adapter for each workload [`kind`].
//! - [`traffic`] reads and rewrites Services and routes.
//! - [`rollback`] restores an earlier revision.
//! - [`ownership`] gives back the fields that those patches borrow.

pub mod cached;
pub mod json;
pub mod key;
pub mod kind;
pub mod labels;
pub mod node;
pub mod ownership;
pub mod rollback;
pub mod scheduling;
pub mod source;
pub mod subject;
pub mod template;
pub mod traffic;
pub mod workload;

pub use key::Key;
pub use kind::Kind;
pub use subject::{Front, Subject, WorkloadKey};
