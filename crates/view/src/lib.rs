//! How a rollout is doing, judged once for all who show it. Nothing here does I/O or reads a clock.
//!
//! `resources::progress` reads a status, [`state`] reduces it to one state for every resource, and a
//! [`Summary`] adds the spec and the workload. Commands, lists, the page, Slack and rehearsals project
//! from the summary, and so does the JSON of `-o json`. Releases keep only the state.
//!
//! | question | answer |
//! | --- | --- |
//! | Does it need a person? | [`Summary::activity`] |
//! | Has it reached a goal? | [`wait`] |
//! | What else is wrong? | [`blocked`], [`warning`], [`check`], [`rejected`] |
//! | What do its steps mean? | [`plan`], [`traffic`] |
//! | How are its Pods? | [`pod`], [`grid`], and `engine::explain::PodFault` for failed starts |
//!
//! No message is parsed. Its facts are in `status.details`, which `resources::progress` also supplies for
//! an older operator's status.

mod action;
mod activity;
pub mod age;
pub mod blocked;
pub mod check;
pub mod grid;
pub mod kind;
pub mod leaks;
mod named;
pub mod plan;
pub mod pod;
pub mod rejected;
pub mod state;
mod summary;
pub mod traffic;
pub mod wait;
pub mod warning;
pub mod workload;

pub use action::RolloutAction;
pub use activity::Activity;
pub use summary::{ListedRollout, StatusName, Summary};
