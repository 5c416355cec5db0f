//! The black-box suite: one scenario a rule, through the Kubernetes API alone, so that it runs
//! against any cluster.
//!
//! Each scenario has its own namespace, controls Pods only through image names and annotations, and assumes
//! nothing about timing beyond generous timeouts.

pub mod applier;
pub mod backup;
pub mod env;
pub mod gitops;
pub mod kinds;
mod kit;
mod order;
pub mod outages;
mod registry;
mod scenario;
mod rollout;
mod statefulset_rollout;

pub use env::{Env, Failure, Outcome};
pub use order::{LONGEST, longest_first, one_of_each_theme};
pub use scenario::{Scenario, all};
