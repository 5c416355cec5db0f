//! Why a rehearsal has no report. A rollout that goes wrong is a report, not an error.

use manifests::Manifest;
use thiserror::Error;
use verbs::VerbError;

use crate::MAX_PODS;

#[derive(Debug, Error)]
pub enum Error {
    /// A manifest cannot be rehearsed. `place` is its file and line.
    #[error("{place}: {object}: {problem}")]
    Manifest { place: String, object: String, problem: String },
    /// An option does not fit the rollout.
    #[error("{0}")]
    Option(String),
    #[error("{object} would have {pods} Pods, and a rehearsal plays at most {MAX_PODS}; {remedy}")]
    TooManyPods { object: String, pods: u64, remedy: &'static str },
    /// The live rollout has nothing to release.
    #[error("{0}")]
    NoWorkload(String),
    /// The live cluster could not be read.
    #[error(transparent)]
    Read(#[from] VerbError),
    /// The embedded cluster failed.
    #[error("the rehearsal broke off: {0}")]
    Embedded(String),
}

impl Error {
    pub(crate) fn at(manifest: &Manifest, problem: impl Into<String>) -> Self {
        let kind = manifest.object["kind"].as_str().unwrap_or_default();
        let object = format!("{kind} {}", manifest.name());
        Self::Manifest { place: manifest.place(), object, problem: problem.into() }
    }
}
