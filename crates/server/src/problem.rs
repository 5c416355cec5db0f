//! The error type: an RFC 9457 problem with a code and a remedy.

use std::fmt;
use std::ops::{Deref, DerefMut};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::model::{LaunchPlan, ReleaseView};

macro_rules! error_codes {
    ($($code:ident $status:literal $title:literal,)+) => {
        /// Why a request was refused. Clients treat an unknown code by its HTTP status.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        pub enum ErrorCode {
            $($code,)+
            #[serde(other)]
            Internal,
        }

        impl ErrorCode {
            /// Every code.
            pub const ALL: &[Self] = &[$(Self::$code,)+ Self::Internal];

            /// The HTTP status.
            pub fn status(self) -> u16 {
                match self { $(Self::$code => $status,)+ Self::Internal => 500 }
            }

            /// A heading that is the same for every occurrence.
            pub fn title(self) -> &'static str {
                match self { $(Self::$code => $title,)+ Self::Internal => "The server has a problem" }
            }
        }
    };
}

error_codes! {
    Unreadable 400 "The request can't be read",
    SignInRequired 401 "Sign in first",
    RoleMissing 403 "You don't have the role for this",
    CrossSite 403 "The request came from another site",
    NotFound 404 "Not found",
    MethodNotAllowed 405 "The method is not allowed here",
    PlanChanged 409 "The plan has changed",
    ReleaseInTheWay 409 "Another release is in the way",
    VersionTaken 409 "The version name is taken",
    PhaseChanged 409 "The release is in another phase",
    VersionChanged 409 "The rollback would go to another version",
    NothingReached 409 "No cluster has reached the phase",
    ClusterFailed 409 "A cluster has failed",
    RollingBack 409 "The release is rolling back",
    AlreadyPaused 409 "The release is already paused",
    NotPaused 409 "The release isn't paused",
    NoEarlierVersion 409 "There is no earlier version",
    NotLatest 409 "A newer release was launched",
    NotFailed 409 "There is nothing to retry",
    Finished 409 "The release is over",
    PreconditionFailed 412 "The release has changed",
    TooLarge 413 "The request is too large",
    UnknownHost 421 "The host name is not allowed",
    InvalidRequest 422 "The request has an error",
    InvalidBedrock 422 "bedrock.yaml has an error",
    NoteRequired 422 "This needs a note",
    KeyReused 422 "The idempotency key was used for another request",
    TooManyRequests 429 "Too many requests",
    StoreUnavailable 503 "The database is unavailable",
}

impl fmt::Display for ErrorCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// A refused or failed request. Boxed to keep results small.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Problem(Box<ProblemDetails>);

/// The body of an `application/problem+json` response.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ProblemDetails {
    /// Where the code is explained.
    #[serde(rename = "type")]
    pub kind: String,
    pub title: String,
    pub status: u16,
    pub code: ErrorCode,
    pub request_id: String,
    pub detail: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<FieldError>,
    /// The new plan, with `PlanChanged`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub plan: Option<LaunchPlan>,
    /// The releases in the way, with `ReleaseInTheWay`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub releases: Vec<ReleaseView>,
    /// The release as it is now, with `PhaseChanged` and `VersionChanged`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub release: Option<ReleaseView>,
}

/// A mistake at one place in a request.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FieldError {
    /// A JSON pointer into the request.
    pub pointer: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub column: Option<u32>,
    /// The path inside `bedrock.yaml`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    pub message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
}

impl Problem {
    /// A problem described by a full sentence. The HTTP layer fills in the request id.
    pub fn new(code: ErrorCode, detail: impl Into<String>) -> Self {
        Self(Box::new(ProblemDetails {
            kind: format!("/errors#{code}"),
            title: code.title().to_owned(),
            status: code.status(),
            code,
            request_id: String::new(),
            detail: detail.into(),
            remedy: None,
            errors: Vec::new(),
            plan: None,
            releases: Vec::new(),
            release: None,
        }))
    }

    /// An `InvalidRequest` about the field at `pointer`.
    pub fn invalid(pointer: &str, detail: impl Into<String>) -> Self {
        let mut problem = Self::new(ErrorCode::InvalidRequest, detail);
        let message = problem.detail.clone();
        problem.errors.push(FieldError {
            pointer: pointer.to_owned(),
            message,
            ..FieldError::default()
        });
        problem
    }

    /// Adds what the caller can do about it.
    #[must_use]
    pub fn with_remedy(mut self, remedy: impl Into<String>) -> Self {
        self.remedy = Some(remedy.into());
        self
    }
}

impl Deref for Problem {
    type Target = ProblemDetails;

    fn deref(&self) -> &ProblemDetails {
        &self.0
    }
}

impl DerefMut for Problem {
    fn deref_mut(&mut self) -> &mut ProblemDetails {
        &mut self.0
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.detail)?;
        self.remedy.iter().try_for_each(|remedy| write!(f, " {remedy}"))
    }
}

impl std::error::Error for Problem {}
