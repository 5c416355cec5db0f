//! `bedrock.yaml`: how a service describes itself, and the Kubernetes objects that it becomes.
//!
//! [`parse`] checks a file against its [`schema`], then against the rules that a schema cannot
//! express. [`render`] builds the objects for one cluster. Nothing here does I/O.

mod check;
mod layer;
pub mod limits;
mod merge;
mod misplaced;
mod origin;
mod pod;
pub mod pod_security;
mod render;
mod rules;
mod schema;
mod shape;
mod spec;
mod suggest;
#[cfg(test)]
mod tests;

use resources::{ParseError, locate};
use serde::Serialize;
use serde_json::Value;

use suggest::{nearest, suggest};

pub use check::{OnFailure, Promotion, StageCheck, forecast_phases};
pub use origin::{clean_origins, without_credentials};
pub use pod::PodSpecs;
pub use render::{
    ATTEMPT_ANNOTATION, IDENTITY_ANNOTATION, ORDER_ANNOTATIONS, Objects, RenderError, RenderInput,
    SERVICE_LABEL, SURGE_ANNOTATION, Stamp, VERSION_ANNOTATIONS, VERSION_LABEL, render,
    workload_name,
};
pub use rules::{DNS_LABEL_REMEDY, check_phases, is_dns_label};
pub use schema::schema;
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
    let mut errors = mistakes.located(text);
    for error in &mut errors {
        if let Some(remedy) = no_break_space(text, error.line) {
            error.remedy = format!("{remedy} {}", error.remedy);
        }
    }
    Err(errors)
}

/// The remedy for a no-break space in a line of YAML or the one below it, where its value may be.
/// It looks like a blank, but joins a key and its value into one valid text.
pub fn no_break_space(text: &str, line: usize) -> Option<String> {
    let mut nearby = (1..).zip(text.lines()).skip(line.saturating_sub(1)).take(2);
    let in_comment = |before: &str| before.trim_start().starts_with('#') || before.contains(" #");
    let (line, _): (usize, _) = nearby.find(|(_, text)| {
        text.split_once('\u{a0}').is_some_and(|(before, _)| !in_comment(before))
    })?;
    Some(format!("Replace the no-break space (U+00A0) in line {line}."))
}

/// What is valid in a parsed file but will block a release, or let a bad one pass.
pub fn warnings(bedrock: &Bedrock, text: &str) -> Vec<BedrockError> {
    let mut mistakes = Mistakes::default();
    rules::warn(bedrock, &mut mistakes);
    pod_security::warn(bedrock, &mut mistakes);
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
    match resources::parse(text).map(<[Value; 1]>::try_from) {
        Ok(Ok([document])) => Ok(document),
        Ok(Err(documents)) if documents.len() > 1 => {
            let (line, _) = locate::objects(text).get(1).map_or((1, 1), |second| second.find(""));
            let remedy = "Write one YAML document: remove the \"---\" above this line.";
            Err(error(line as u64, 1, "a second document starts here", remedy))
        }
        Ok(Err(_)) | Err(ParseError::NotAnObject { .. }) => {
            let remedy = "Write one YAML document with the keys \"images\" and \"services\".";
            let remedy = no_break_space(text, 1).unwrap_or_else(|| remedy.to_owned());
            Err(error(1, 1, "the file must hold exactly one map", &remedy))
        }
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
    /// Whether further mistakes are dropped, so that nothing need be spent on their remedies.
    fn is_full(&self) -> bool {
        self.0.len() >= limits::MISTAKES
    }

    fn add(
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

fn names<'a>(names: impl IntoIterator<Item = &'a String>) -> Vec<&'a str> {
    names.into_iter().map(String::as_str).collect()
}
