//! Simulations of checks on both resources, while the operator restarts and Prometheus is lost.

mod fleet;
mod run;
mod script;

pub use run::run_script;
pub use script::{Mishap, Release, Script, Version};
