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

impl Severity {
    pub fn word(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warning => "warning",
        }
    }
}

/// An error or warning about one field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Finding {
    pub severity: Severity,
    /// Field path as the API server writes it, such as `spec.statefulset.spec.template`.
    pub path: String,
    /// What is wrong, without the path. Without a `remedy`, it also says what to write instead.
    pub message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remedy: Option<Remedy>,
    #[serde(skip)]
    pub kind: FindingKind,
}

/// How to mend a field, for formats that show it apart from the problem.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub enum Remedy {
    /// What to do, such as "remove it".
    Action(String),
    /// What holds for the field, such as "must be 0 or more".
    Rule(String),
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
            remedy: None,
            kind: FindingKind::Other,
        }
    }

    pub fn warning(path: impl Into<String>, message: impl Into<String>) -> Self {
        Self { severity: Severity::Warning, ..Self::error(path, message) }
    }

    /// With what to do about it.
    pub fn with_action(self, action: impl Into<String>) -> Self {
        Self { remedy: Some(Remedy::Action(action.into())), ..self }
    }

    /// The message and its remedy in one sentence.
    pub fn text(&self) -> String {
        match &self.remedy {
            Some(Remedy::Action(action)) => format!("{}; {action}", self.message),
            Some(Remedy::Rule(rule)) => format!("{}, but {rule}", self.message),
            None => self.message.clone(),
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}: {}", self.severity.word(), self.path, self.text())
    }
}

/// A user's text for a message. An annotation may have 256 kB, and the message may go into a status.
pub(crate) fn quoted(text: &str) -> String {
    match text.char_indices().nth(80) {
        Some((end, _)) => format!("{:?}…", &text[..end]),
        None => format!("{text:?}"),
    }
}
