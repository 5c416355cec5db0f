//! The cached form of each watched kind, trimmed to the fields that the engine needs.
//!
//! Each file has a type, its decoding and its accessors. [`workload`] covers all workload kinds with one type.

pub mod meta;
pub mod spec;
pub mod workload;
pub mod replica_set;
pub mod revision;
pub mod pod;
pub mod budget;
pub mod event;
pub mod check;
pub mod network;
pub mod hosts;

pub use budget::CachedBudget;
pub use event::CachedEvent;
pub use pod::CachedPod;
pub use replica_set::CachedReplicaSet;
pub use revision::CachedRevision;
pub use workload::CachedWorkload;
