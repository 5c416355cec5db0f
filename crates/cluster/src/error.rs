//! API request errors, classified by how the caller should react.

use thiserror::Error;

/// A failed request. Every variant names the object.
#[derive(Debug, Error)]
pub enum Error {
    /// The object has changed since it was read (409).
    #[error("{object} has changed since it was read: {message}")]
    Conflict {
        /// Kind and key.
        object: String,
        /// The server's message.
        message: String,
    },
    /// There is no such object (404), or another one of the same name.
    #[error("{object} is gone: {message}")]
    Gone {
        /// Kind and key.
        object: String,
        /// The server's message.
        message: String,
    },
    /// The server refuses (4xx), and will until something is changed.
    #[error("cannot {verb} {object}: {message}")]
    Refused {
        /// The attempted operation.
        verb: &'static str,
        /// Kind and key.
        object: String,
        /// The HTTP status.
        code: u16,
        /// The server's message, with a remedy if we know one.
        message: String,
    },
    /// No response, a 429 or a 5xx. The write may or may not have taken effect.
    #[error("cannot {verb} {object} now: {message}")]
    Unknown {
        /// The attempted operation.
        verb: &'static str,
        /// Kind and key.
        object: String,
        /// The server's message or the connection error.
        message: String,
        /// The server's `Retry-After`, in seconds.
        retry_after: Option<u32>,
    },
    /// The answer was a success but cannot be read.
    #[error("cannot read the answer about {object}: {message}")]
    Unreadable {
        /// Kind and key.
        object: String,
        /// What is missing.
        message: String,
    },
    /// The server stored a status without a part that has to outlast the reconcile.
    #[error("the installed CRD drops status.{field} of {object}, so no step can pass; {remedy}")]
    OutdatedDefinition {
        /// Kind and key.
        object: String,
        /// The field of the status.
        field: &'static str,
        /// What to do.
        remedy: &'static str,
    },
}

impl Error {
    /// Whether the object has changed since it was read.
    pub fn is_conflict(&self) -> bool {
        matches!(self, Self::Conflict { .. })
    }

    /// Whether the object is gone.
    pub fn is_gone(&self) -> bool {
        matches!(self, Self::Gone { .. })
    }

    /// Whether a plain retry may succeed.
    pub fn is_transient(&self) -> bool {
        matches!(self, Self::Conflict { .. } | Self::Unknown { .. })
    }

    /// One word for metrics and for logs.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Conflict { .. } => "conflict",
            Self::Gone { .. } => "gone",
            Self::Refused { .. } => "refused",
            Self::Unknown { .. } => "unknown",
            Self::Unreadable { .. } => "unreadable",
            Self::OutdatedDefinition { .. } => "refused",
        }
    }
}
