//! Releases that route traffic, in each style and through each provider.
//!
//! `provider` has the user's objects. `entrance` and `network` compute where requests go, `scene` puts that beside
//! the Rollout's status, and `promises` judges both.

mod store;
mod provider;
mod entrance;
mod network;
mod scene;
mod reaction;
mod promises;
mod proxy;
mod script;
mod seeds;
mod run;
mod user;
mod administrator;

pub use provider::Provider;
pub use run::run_script;
pub use script::{Cue, Mishap, Script, Step, Style, Traffic};
