//! The whole operator on the embedded cluster, in virtual time, with seeded faults.
//!
//! [`Harness`] starts cluster and operator; [`recorder`] records every operator request and has each write
//! checked; [`pods`] has the shared checks; [`testbed`] runs user actions, faults, crashes and restores. [`statefulset_rollout`] and
//! [`rollout`] each have four parts: stored state (`snapshot`), seeded user actions (`script`), invariants for
//! writes (`writes`), and the run that combines them (`run`). [`order`] runs both resources with zones
//! and a leader, [`checks`] with a Prometheus, and [`traffic`] with Services and routes. `runner` lets time pass in all five.

mod harness;
pub mod services;
pub mod recorder;
pub mod pods;
mod stable;
mod backup;
mod seeds;
mod order_ledger;
mod runner;
pub mod testbed;
pub mod statefulset_rollout;
pub mod rollout;
pub mod order;
pub mod checks;
pub mod traffic;

pub use harness::{Harness, Operator};
pub use rehearsal::definition;
pub use rehearsal::harness::{in_virtual_time, send, wait_for};
pub use seeds::seeds;
pub use testbed::{FaultMode, Report};

/// Here rather than in the test binaries, which are not optimised.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
