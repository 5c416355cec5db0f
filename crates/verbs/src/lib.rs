//! What users do with rollouts, as a library: find one, read its state, approve, pause, roll back.
//!
//! Every function takes a [`Session`] and returns a value or a [`VerbError`]. Nothing here prints, parses
//! flags or chooses an exit code, and nothing talks to the operator: only to the Kubernetes API.
//!
//! | to | use |
//! | --- | --- |
//! | resolve `web` or `deployment/web` | [`name`], [`find`] |
//! | read rollouts | [`list`], [`view`], [`history`], [`group`] |
//! | find the cause and the way out | [`diagnosis`], [`caveat`], [`commands`] |
//! | read the step that its checks judge | [`watched`] |
//! | wait for one | [`observe`], with a goal of [`wait`] |
//! | change one | [`change`] |
//! | show one with buttons | [`shown`], [`change::offer`], [`permission`] |
//!
//! In type names, `Percent` stands for StatefulsetRollout, `Steps` for Rollout, and `Batch` for a
//! BatchRelease that no Rollout owns.

pub mod activity;
pub mod caveat;
pub mod change;
pub mod commands;
pub mod diagnosis;
pub mod error;
pub mod facts;
pub mod find;
pub mod group;
pub mod history;
pub mod list;
pub mod name;
pub mod observe;
pub mod patch;
pub mod permission;
mod rejected;
pub mod resource;
pub mod session;
pub mod shown;
pub mod state;
pub mod view;
pub mod wait;
pub mod warning;
pub mod watched;

pub use error::{RefusalReason, VerbError};
pub use session::Session;
