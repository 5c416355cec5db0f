//! What users do with rollouts, as a library: find one, read it, approve, pause, roll back.
//!
//! Every function takes a [`Session`] and returns a value or a [`VerbError`]. Nothing here prints, parses
//! flags or chooses an exit code, and nothing talks to the operator: only to the Kubernetes API. The crate
//! `view` judges what is read.
//!
//! | to | use |
//! | --- | --- |
//! | resolve `web` or `deployment/web` | [`name`], [`find`] |
//! | read rollouts | [`list`], [`detail`], [`history`], [`group`] |
//! | find the cause and the commands under `Next` | [`diagnosis`], [`caveat`], [`operator`] |
//! | read the step that its checks judge | [`watched`] |
//! | wait for one | [`observe`] |
//! | change one | [`change`] |
//! | show one with buttons | [`shown`], [`change::offer`], [`permission`] |
//!
//! A button writes only if the token of what the person saw still fits the objects that guard the write.
//! Each offer knows the permissions of its writes, so that a server can ask for them beforehand.

pub mod caveat;
pub mod change;
pub mod commands;
pub mod detail;
pub mod diagnosis;
pub mod error;
pub mod facts;
pub mod find;
pub mod group;
pub mod history;
pub mod list;
pub mod name;
pub mod observe;
pub mod operator;
pub mod patch;
pub mod permission;
pub mod read;
pub mod resource;
pub mod session;
pub mod shown;
pub mod watched;

pub use error::{RefusalReason, VerbError};
pub use session::Session;
