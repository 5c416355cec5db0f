//! What `lint` found.

use objects::traffic::script::Effect;
use resources::{Finding, ParseError, Severity};
use serde::{Serialize, Serializer};

use crate::file::ManifestFile;
use crate::manifest::Manifest;
use crate::object::title;

/// A finding with its position in a file.
#[derive(Debug, Serialize)]
pub struct LocatedFinding {
    pub file: String,
    pub line: usize,
    pub column: usize,
    #[serde(serialize_with = "as_word")]
    pub severity: Severity,
    /// `namespace/name` of the object, as far as it has them.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub object: String,
    /// The field.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub path: String,
    pub message: String,
}

impl LocatedFinding {
    pub(super) fn of(file: &ManifestFile, manifest: &Manifest, finding: &Finding) -> Self {
        let (line, column) = manifest.position(&finding.path).unwrap_or((1, 1));
        Self {
            file: file.name.clone(),
            line,
            column,
            severity: finding.severity,
            object: title(&manifest.object),
            path: finding.path.clone(),
            message: finding.text(),
        }
    }

    /// Why a file of Kubernetes objects cannot be parsed.
    pub fn malformed(file: &ManifestFile) -> Option<Self> {
        let (line, column, message) = match file.error.as_ref().filter(|_| !file.is_bedrock())? {
            ParseError::Malformed { line, column, message } => (*line, *column, message.clone()),
            other => (1, 1, other.to_string()),
        };
        let [line, column] = [line, column].map(|it| usize::try_from(it).unwrap_or(1));
        Some(Self {
            file: file.name.clone(),
            line,
            column,
            severity: Severity::Error,
            object: String::new(),
            path: String::new(),
            message,
        })
    }

    pub fn is_error(&self) -> bool {
        self.severity == Severity::Error
    }
}

fn as_word<S: Serializer>(severity: &Severity, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(severity.word())
}

/// The output of `lint`.
#[derive(Debug, Default, Serialize)]
pub struct LintReport {
    /// How many rollouts were looked at.
    pub rollouts: usize,
    /// How many RolloutChecks were.
    #[serde(skip_serializing_if = "is_zero")]
    pub checks: usize,
    /// How many services were, if there is a `bedrock.yaml`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub services: Option<usize>,
    /// How many objects of other kinds were not.
    pub others: usize,
    /// TrafficRoutings, if there are any.
    #[serde(rename = "trafficRoutings", skip_serializing_if = "Option::is_none")]
    pub traffic_routings: Option<usize>,
    pub remarks: Vec<LocatedFinding>,
    /// What routing scripts change.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub scripts: Vec<Effect>,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}
