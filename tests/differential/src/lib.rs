//! Compares the embedded cluster's responses with a real control plane's.
//!
//! `recorded.rs` replays exchanges recorded from a real server. `live.rs` runs handwritten and
//! seeded sequences on both clusters; `sequences.rs` uses the saved real responses to the handwritten
//! ones. Their accepted differences are in [`normal`] and, each with a reason, in [`allowed`].
//! `kubectl.rs` compares the output of a stock `kubectl`, with its accepted differences in [`kubectl`].

pub mod allowed;
pub mod compared;
pub mod grammar;
pub mod kubectl;
pub mod normal;
pub mod plane;
pub mod played;
mod quoted;
pub mod run;
#[allow(clippy::needless_pass_by_value, reason = "steps are written with `json!` in place")]
pub mod sequences;
pub mod settings;
pub mod shrink;
pub mod side;
pub mod step;
#[allow(clippy::needless_pass_by_value, reason = "acts are written with `json!` in place")]
pub mod workloads;
