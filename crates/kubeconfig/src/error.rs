//! Everything that can go wrong, in words that any viewer may read.
//!
//! These errors reach logs, API responses and the page. They name a field and no value but a path,
//! and keep no error of a parser or a plug-in as their source.

use std::process::ExitStatus;

use crate::options::TIME_LIMIT;

/// Why a cluster can't be used.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    #[error(
        "no cluster configured: set --kubeconfig or KUBECONFIG, or run in a Pod with a service \
         account ({0})"
    )]
    NoCluster(String),
    #[error("kubeconfig {origin}: {problem}")]
    Kubeconfig { origin: String, problem: Problem },
    #[error("the credential plug-in {name} {fault}")]
    Plugin { name: String, fault: PluginFault },
    #[error("through the proxy {proxy}: {cause}")]
    Proxy { proxy: String, cause: String },
    #[error("the server's certificate is X.509 version 1; issue one of version 3")]
    OldServerCertificate,
    #[error("the program is stopping")]
    Stopping,
}

/// What is wrong with a kubeconfig.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Problem {
    #[error("cannot read it: {0}")]
    Unreadable(String),
    #[error("none of its files exists")]
    NoFiles,
    #[error("it is not a valid kubeconfig{}", place(.0))]
    Syntax(Option<(u64, u64)>),
    #[error("it has no current-context; set one, or name a context")]
    NoCurrentContext,
    #[error("there is no context {name:?}; it has {}", list(known))]
    NoContext { name: String, known: Vec<String> },
    #[error("there is no cluster {0:?}, which its context names")]
    NoCluster(String),
    #[error("it now names the server {0}; restart to use that one")]
    OtherServer(String),
    /// The path is cut short if it may be a key or token that was pasted in its place.
    #[error("cannot read the file in {field} ({path}): {cause}")]
    File { field: &'static str, path: String, cause: String },
    #[error("{field} must be {expected}")]
    Invalid { field: &'static str, expected: &'static str },
    #[error("cannot set up TLS: {0}")]
    Tls(String),
    #[error("the auth-provider {0} gives no token; replace it by a plug-in under exec")]
    Provider(String),
}

/// Why a plug-in gave no credentials.
#[derive(Clone, Debug, thiserror::Error)]
pub enum PluginFault {
    #[error("is not installed: {}", hint.as_deref().unwrap_or("put it on PATH, or give its path"))]
    Missing { hint: Option<String> },
    #[error("cannot be run: {0}")]
    Io(String),
    #[error("failed ({0}); to see its own message, run `sluice list` with this kubeconfig")]
    Failed(ExitStatus),
    #[error("needs a terminal (interactiveMode: Always); use credentials that need no person")]
    NeedsTerminal,
    #[error("has not answered yet")]
    Running,
    #[error("gave no answer within {} s, and was stopped", TIME_LIMIT.as_secs())]
    TimedOut,
    #[error("did not print {0}")]
    Output(&'static str),
}

impl Problem {
    pub(crate) fn unreadable_file(field: &'static str, path: &str, error: &std::io::Error) -> Self {
        Self::File { field, path: crate::shown::named_file(path), cause: error.to_string() }
    }

    pub(crate) fn of(self, origin: &str) -> Error {
        Error::Kubeconfig { origin: origin.to_owned(), problem: self }
    }
}

fn place(at: &Option<(u64, u64)>) -> String {
    at.map(|(line, column)| format!("; see line {line}, column {column}")).unwrap_or_default()
}

fn list(names: &[String]) -> String {
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}
