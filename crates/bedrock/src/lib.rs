//! `bedrock.yaml`: how a service describes itself, and the Kubernetes objects that it becomes.
//!
//! [`parse`] checks a file against its [`schema`], then against the rules that a schema cannot
//! express. [`render`] builds the objects for one cluster. Nothing here does I/O.

mod render;
mod rules;
mod shape;
mod spec;
#[cfg(test)]
mod tests;

use api::{ParseError, locate};
use serde::Serialize;
use serde_json::Value;

pub use render::{
    ATTEMPT_ANNOTATION, IDENTITY_ANNOTATION, ORDER_ANNOTATIONS, Objects, RenderError, RenderInput,
    Stamp, VERSION_ANNOTATIONS, VERSION_LABEL, render, workload_name,
};
pub use rules::{DNS_LABEL_REMEDY, check_phases, is_dns_label};
pub use shape::schema;
pub use spec::{Bedrock, ImageSpec, Orchestration, ServiceKind, ServiceSpec, StageSpec};

/// The published example.
pub const SAMPLE: &str = include_str!("../../../examples/bedrock.yaml");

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

/// Reads a file, or returns its mistakes in the order of their lines.
pub fn parse(text: &str) -> Result<Bedrock, Vec<BedrockError>> {
    let document = document(text).map_err(|error| vec![error])?;
    let mut mistakes = Mistakes::default();
    shape::check(&document, schema(), "", &mut mistakes);
    if mistakes.0.is_empty() {
        match serde_path_to_error::deserialize(document) {
            Ok(bedrock) => {
                rules::check(&bedrock, &mut mistakes);
                if mistakes.0.is_empty() {
                    return Ok(bedrock);
                }
            }
            Err(error) => {
                mistakes.add(error.path().to_string(), error.inner().to_string(), "Correct it.");
            }
        }
    }
    Err(mistakes.located(text))
}

/// What is valid in a parsed file but will block a release.
pub fn warnings(bedrock: &Bedrock, text: &str) -> Vec<BedrockError> {
    let mut mistakes = Mistakes::default();
    rules::warn(bedrock, &mut mistakes);
    mistakes.located(text)
}

fn document(text: &str) -> Result<Value, BedrockError> {
    let error = |line, column, message: &str, remedy: &str| BedrockError {
        line: usize::try_from(line).unwrap_or(1),
        column: usize::try_from(column).unwrap_or(1),
        path: String::new(),
        message: message.to_owned(),
        remedy: remedy.to_owned(),
    };
    match api::parse(text).map(<[Value; 1]>::try_from) {
        Ok(Ok([document])) => Ok(document),
        Ok(Err(_)) | Err(ParseError::NotAnObject { .. }) => Err(error(
            1,
            1,
            "the file must hold exactly one map",
            "Write one YAML document with the keys \"images\" and \"services\".",
        )),
        Err(ParseError::Malformed { line, column, message }) => {
            Err(error(line, column, &message, "Check the indentation and quotes around here."))
        }
        Err(other) => Err(error(1, 1, &other.to_string(), "Simplify the file.")),
    }
}

/// Errors that know their path, but not yet their line.
#[derive(Default)]
struct Mistakes(Vec<BedrockError>);

impl Mistakes {
    /// Enough to work with, and a bound on the answer to a huge file.
    const MOST: usize = 50;

    fn add(
        &mut self,
        path: impl Into<String>,
        message: impl Into<String>,
        remedy: impl Into<String>,
    ) {
        if self.0.len() < Self::MOST {
            let (path, message, remedy) = (path.into(), message.into(), remedy.into());
            self.0.push(BedrockError { line: 1, column: 1, path, message, remedy });
        }
    }

    fn located(mut self, text: &str) -> Vec<BedrockError> {
        if let Some(document) = locate::objects(text).first() {
            for error in &mut self.0 {
                (error.line, error.column) = document.find(&error.path);
            }
        }
        self.0.sort_by_key(|error| (error.line, error.column));
        self.0
    }
}

/// The known name that `name` is most likely a misspelling of.
fn nearest<'a>(name: &str, known: &[&'a str]) -> Option<&'a str> {
    let fold = |text: &str| text.to_lowercase().replace(['_', '-'], "");
    let name = fold(name);
    known
        .iter()
        .map(|other| (strsim::osa_distance(&name, &fold(other)), *other))
        .filter(|(edits, other)| *edits <= (other.len() / 3).max(1))
        .min()
        .map(|(_, other)| other)
}

/// The remedy for an unknown name.
fn suggest(name: &str, known: &[&str]) -> String {
    match (nearest(name, known), known) {
        (Some(near), _) | (None, &[near]) => format!("Write {near:?}."),
        (None, []) => "Remove it.".to_owned(),
        (None, _) => format!("Write one of: {}.", known.join(", ")),
    }
}

fn names<'a>(names: impl IntoIterator<Item = &'a String>) -> Vec<&'a str> {
    names.into_iter().map(String::as_str).collect()
}
