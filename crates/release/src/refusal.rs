//! Why a request is not carried out. A refusal is a decision; failures of I/O are the server's.

use std::fmt;

use crate::model::{ErrorCode, FieldError, LaunchPlan, ReleaseView};

/// A request that is wrong, not allowed, or does not apply now. Nothing was changed.
#[derive(Clone, Debug, PartialEq)]
pub struct Refusal {
    /// What callers match on. The sentences are only for people.
    pub code: ErrorCode,
    pub detail: String,
    pub remedy: Option<String>,
    pub evidence: Option<Box<Evidence>>,
}

/// What the caller needs to see to correct the request.
#[derive(Clone, Debug, PartialEq)]
pub enum Evidence {
    Fields(Vec<FieldError>),
    NewPlan(Box<LaunchPlan>),
    InTheWay(Vec<ReleaseView>),
    CurrentRelease(Box<ReleaseView>),
}

impl Refusal {
    /// `detail` is a full sentence.
    pub fn new(code: ErrorCode, detail: impl Into<String>) -> Self {
        Self { code, detail: detail.into(), remedy: None, evidence: None }
    }

    /// An `InvalidRequest` about the field at `pointer`.
    pub fn invalid(pointer: &str, detail: impl Into<String>) -> Self {
        let message = detail.into();
        let refusal = Self::new(ErrorCode::InvalidRequest, &message);
        let error = FieldError { pointer: pointer.to_owned(), message, ..FieldError::default() };
        refusal.with_evidence(Evidence::Fields(vec![error]))
    }

    /// Adds what the caller can do about it.
    #[must_use]
    pub fn with_remedy(self, remedy: impl Into<String>) -> Self {
        Self { remedy: Some(remedy.into()), ..self }
    }

    #[must_use]
    pub fn with_evidence(self, evidence: Evidence) -> Self {
        Self { evidence: Some(Box::new(evidence)), ..self }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.detail)?;
        self.remedy.iter().try_for_each(|remedy| write!(f, " {remedy}"))
    }
}

impl std::error::Error for Refusal {}
