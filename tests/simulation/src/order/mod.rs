//! Simulations of the annotations that order a rollout: zone by zone, the leader last, so many at once.

mod ledger;
mod run;
mod script;

pub(crate) use ledger::Ledger;
pub use run::run_script;
pub(crate) use run::{ROLLOUTS, STATEFULSET_ROLLOUTS};
pub use script::Script;
