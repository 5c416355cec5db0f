//! What people should learn of.

use crate::Named;

/// An Event about a release.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// The CamelCase reason.
    pub reason: String,
    /// Whether the Event is a warning.
    pub warning: bool,
    /// A sentence.
    pub text: String,
}

impl Notice {
    /// `reason` is no free text, so that the manual lists every one.
    pub fn new(reason: impl Named, warning: bool, text: impl Into<String>) -> Self {
        Self { reason: reason.name().to_owned(), warning, text: text.into() }
    }
}
