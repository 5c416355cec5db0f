//! What people should learn of.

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
