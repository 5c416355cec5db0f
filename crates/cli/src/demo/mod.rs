//! The demos: an embedded cluster, the operator in the same process, and one rollout step by step.
//!
//! Each demo is a folder: `play` acts as the user, and `view` renders the rollout.

pub(crate) mod batches;
pub(crate) mod canary;
pub(crate) mod checks;
pub(crate) mod page;
mod setup;
mod operator;
pub(crate) mod percent;
mod printer;
pub(crate) mod slack;
mod text;
pub(crate) mod traffic;

use std::time::Duration;

pub(crate) use operator::operator;
pub(crate) use setup::install;

/// How long one step may take; none takes a tenth of it on a slow machine.
const TIMEOUT: Duration = Duration::from_secs(300);

/// Time between two polls.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
