//! Validation results: errors and warnings, each with a field path.

use std::fmt;

use serde::Serialize;

/// The severity of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Severity {
    /// The object cannot be rolled out as it is; the webhook denies it.
    Error,
    /// The object is accepted, but will do something that its author may not expect, or will block.
    Warning,
}

/// An error or warning about one field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Finding {
    pub severity: Severity,
    /// Field path as the API server writes it, such as `spec.statefulset.spec.template`.
    pub path: String,
    /// What is wrong and what to write instead; without the path.
    pub message: String,
    #[serde(skip)]
    pub kind: FindingKind,
}

/// The findings that a caller words or weighs in its own way.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum FindingKind {
    /// The schema has no such field. `nearest` is the one that was probably meant.
    UnknownField { nearest: Option<String> },
    /// A step or batch is no positive number or percentage.
    InvalidSize,
    /// An annotation for pace or order has a value that cannot be used.
    InvalidRule,
    /// An annotation orders the Pods of a workload where Sluice does not choose them.
    NoChoiceOfPods,
    /// The Rollout asks for a feature that Sluice does not have.
    NotServed,
    #[default]
    Other,
}

impl FindingKind {
    /// Whether it refuses an annotation for pace or order.
    pub fn refuses_rule(&self) -> bool {
        matches!(self, Self::InvalidRule | Self::NoChoiceOfPods)
    }
}

impl Finding {
    pub fn error(path: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            severity: Severity::Error,
            path: path.into(),
            message: message.into(),
            kind: FindingKind::Other,
        }
    }

    pub fn warning(path: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            severity: Severity::Warning,
            path: path.into(),
            message: message.into(),
            kind: FindingKind::Other,
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let severity = match self.severity {
            Severity::Error => "error",
            Severity::Warning => "warning",
        };
        write!(f, "{severity}: {}: {}", self.path, self.message)
    }
}
