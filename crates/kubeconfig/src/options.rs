//! How a kubeconfig is read, and how its plug-ins are run.

use std::time::Duration;

use crate::Environment;

/// For a plug-in that no person attends.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(120);

/// Who uses the client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// A plug-in shares the command's terminal, and requests wait for it.
    Command,
    /// A plug-in gets no input, and its messages are dropped. If it is slow, requests fail and
    /// say so, while it runs on.
    Service,
}

/// How to read a kubeconfig.
#[derive(Clone)]
pub struct Options {
    pub mode: Mode,
    /// By default the current one.
    pub context: Option<String>,
    pub environment: Environment,
}
