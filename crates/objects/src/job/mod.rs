//! The Job of a check: what is created from the user's CronJob, and what has become of it.

mod manifest;
mod outcome;
#[cfg(test)]
mod tests;

pub use manifest::{Plan, is_held, manifest, name, release_patch, start_patch};
pub use outcome::{Outcome, outcome};
