//! What the files of `-f` mean, for `lint`, `plan`, `rehearse` and `check` alike. Nothing here does I/O.
//!
//! A [`ManifestSet`] is parsed once. It says which objects are rollouts, and finds each one's workload, budgets
//! and routes. Every [`Manifest`] knows its file and the lines of its fields. As with kubectl, the last of two
//! objects with one name wins.
//!
//! Objects stay raw JSON, so that a malformed one gets findings too; [`object`] reads them. [`lint`] adds the
//! rules that need several objects to those that `resources` shares with the webhook.

mod fields;
mod file;
pub mod lint;
mod manifest;
pub mod object;
pub mod scripts;
mod set;

pub use file::ManifestFile;
pub use manifest::Manifest;
pub use set::ManifestSet;
