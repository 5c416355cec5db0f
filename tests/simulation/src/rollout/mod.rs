//! Simulations of a `Rollout` and its `BatchRelease`.

pub mod kind;
pub mod snapshot;
pub mod script;
pub mod writes;
pub mod run;
pub mod neighbours;
mod floor;
mod share;
pub mod bench;

pub use run::{run_script, run_seed};
