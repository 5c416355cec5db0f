//! Simulations of the annotations that order a rollout: zone by zone, the leader last, so many at once.

mod run;
mod script;

pub use run::run_script;
pub(crate) use run::{ROLLOUTS, STATEFULSET_ROLLOUTS};
pub use script::Script;
