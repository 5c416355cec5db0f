//! The cached form of each watched kind, trimmed to the fields that the engine needs.
//!
//! Each file has a type, its decoding and its accessors. [`resource`] covers our own resources, and
//! [`workload`] covers all workload kinds with one type.

pub mod meta;
pub mod spec;
pub mod resource;
pub mod workload;
pub mod replica_set;
pub mod revision;
pub mod pod;
pub mod budget;

pub use budget::BudgetSeen;
pub use pod::PodSeen;
pub use replica_set::ReplicaSetSeen;
pub use resource::{Resource, Served};
pub use revision::RevisionSeen;
pub use workload::WorkloadSeen;
