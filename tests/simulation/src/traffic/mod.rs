//! Releases that route traffic, in each style and through each provider.
//!
//! `network` computes where requests go, `scene` puts that beside the Rollout's status, and `promises` judges both.

mod network;
mod scene;
mod reaction;
mod promises;
mod proxy;
mod script;
mod seeds;
mod run;
mod user;

pub use run::run_script;
pub use script::{Cue, Mishap, Provider, Script, Step, Style, Traffic};
