//! What is wrong in a file, and where.

use resources::locate;
use serde::Serialize;

use crate::limits;

/// A mistake in a `bedrock.yaml`. Lines and columns count from 1.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, thiserror::Error)]
#[error("Line {line}, column {column}: {message}.")]
pub struct BedrockError {
    pub line: usize,
    pub column: usize,
    /// Such as `services.web.containers[0].image`; empty for the file as a whole.
    pub path: String,
    pub message: String,
    pub remedy: String,
}

/// Errors that know their path, but not yet their line.
#[derive(Default)]
pub(crate) struct Mistakes(pub(crate) Vec<BedrockError>);

impl Mistakes {
    /// Whether further mistakes are dropped, so that nothing need be spent on their remedies.
    pub(crate) fn is_full(&self) -> bool {
        self.0.len() >= limits::MISTAKES
    }

    pub(crate) fn add(
        &mut self,
        path: impl Into<String>,
        message: impl Into<String>,
        remedy: impl Into<String>,
    ) {
        if !self.is_full() {
            let (path, message, remedy) = (path.into(), message.into(), remedy.into());
            self.0.push(BedrockError { line: 1, column: 1, path, message, remedy });
        }
    }

    pub(crate) fn located(mut self, text: &str) -> Vec<BedrockError> {
        if let Some(document) = locate::objects(text).first() {
            for error in &mut self.0 {
                (error.line, error.column) = document.find(&error.path);
            }
        }
        self.0.sort_by_key(|error| (error.line, error.column));
        self.0
    }
}
