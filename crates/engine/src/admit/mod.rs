//! Admission decisions: which writes to allow, which changes to hold, and which warnings to return.
//!
//! [`statefulset_rollout`] validates a `StatefulsetRollout` against cluster state; [`workload`] holds changes
//! to a workload that a `Rollout` manages. A `Rollout` itself is validated on its content alone, in `resources`.
//! [`ending`] warns a user who ends a release early, and [`steps`] says when their number may change.

pub mod ending;
pub mod rejected;
pub mod statefulset_rollout;
pub mod steps;
pub mod workload;

pub use statefulset_rollout::{Admission, Verdict, admit};
