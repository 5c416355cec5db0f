//! Reads a file, and runs every check on it.

use resources::{ParseError, locate};
use serde_json::Value;

use crate::mistakes::{BedrockError, Mistakes};
use crate::schema::schema;
use crate::spec::Bedrock;
use crate::{pod_security, rules, shape};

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
