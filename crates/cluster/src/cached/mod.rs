//! The cached form of each watched kind, trimmed to the fields that the engine needs.
//!
//! Each file has a type, its decoding and its accessors. [`resource`] covers our own resources, and
//! [`workload`] covers all workload kinds with one type.

pub mod meta;
pub mod labels;
pub mod spec;
pub mod resource;
pub mod workload;
pub mod replica_set;
pub mod revision;
pub mod pod;
pub mod budget;
pub mod event;
pub(crate) mod node;
pub(crate) mod check;
pub(crate) mod network;

pub use budget::CachedBudget;
pub use event::CachedEvent;
pub use pod::CachedPod;
pub use replica_set::CachedReplicaSet;
pub use resource::{Resource, Served};
pub use revision::CachedRevision;
pub use workload::CachedWorkload;
