//! The operator process around the controller: flags, certificates, leader election, metrics
//! and probes.
//!
//! Start at [`run`], which serves until its `shutdown` argument resolves. It installs no signal
//! handlers; the binary passes it [`process::signals::shutdown`].
//!
//! [`permissions`] lists every RBAC rule with its reason. [`manifests`] makes `deploy/install.yaml`
//! from them, and the values, CRDs and roles of the chart in `deploy/chart/sluice`.

mod error;
mod run;
pub mod flags;

mod client;
mod identity;
mod election;
mod retry;
mod probes;
pub mod ready;

mod admission;
mod certificates;
mod servers;
mod stopping;
mod registration;
mod registration_watch;

pub mod permissions;
pub mod manifests;

pub use error::Error;
pub use flags::Flags;
pub use run::run;

/// The name of the ServiceAccount, roles, Deployment and PodDisruptionBudget.
const NAME: &str = "sluice";
