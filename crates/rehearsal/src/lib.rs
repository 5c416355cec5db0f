//! Plays a whole rollout before it happens: the operator's own loop and webhook on the embedded
//! cluster, on a virtual clock.
//!
//! A [`Rehearsal`] is made from manifests, from a copy of a live rollout, or from both. Each run
//! builds a `stage`, applies the `change`, and lets `play` act as the people around the rollout while
//! `record` follows the Pods. The result is a [`Report`]. Only `snapshot` talks to a real cluster, and
//! it only reads.
//!
//! The [`harness`] also carries the simulation's tests.

pub mod harness;
mod error;
mod options;
mod manifests;
mod embedded;
mod snapshot;
mod input;
mod group;
mod nodes;
mod pods;
mod record;
mod status;
mod stage;
mod install;
mod change;
mod play;
mod peers;
mod timeline;
mod traffic;
mod assumptions;
mod runs;
pub mod report;

pub use error::Error;
pub use input::Rehearsal;
pub use manifests::Manifest;
pub use options::{Incident, IncidentKind, MAX_PODS, Options};
pub use report::Report;
