//! Simulations of a `StatefulsetRollout`.

pub mod snapshot;
pub mod script;
pub mod writes;
pub mod neighbours;
pub mod outages;
pub mod run;
pub mod bench;

pub use run::{run_script, run_seed};
