//! How a stage says that it cannot run here.

use anyhow::anyhow;
use std::fmt;

/// The error of a stage that cannot or need not run, with the reason. It does not fail the run.
#[derive(Debug, Clone)]
pub(crate) struct Skipped(pub(crate) String);

impl fmt::Display for Skipped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Skipped {}

/// The error of a stage that lacks something on this machine: it is skipped, except in CI.
pub(crate) fn missing(reason: String) -> anyhow::Error {
    match std::env::var_os("CI") {
        Some(_) => anyhow!(reason),
        None => Skipped(reason).into(),
    }
}
