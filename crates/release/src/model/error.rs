//! The codes of refused and failed requests.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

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
    ClusterRefused 403 "The cluster does not allow this",
    NotFound 404 "Not found",
    MethodNotAllowed 405 "The method is not allowed here",
    PlanChanged 409 "The plan has changed",
    ReleaseInTheWay 409 "Another release is in the way",
    VersionTaken 409 "The version name is taken",
    PhaseChanged 409 "The release is in another phase",
    VersionChanged 409 "The rollback would go to another version",
    WorkloadChanged 409 "The verb would overwrite another change",
    NothingReached 409 "No cluster has reached the phase",
    ClusterFailed 409 "A cluster has failed",
    RollingBack 409 "The release is rolling back",
    AlreadyPaused 409 "The release is already paused",
    NotPaused 409 "The release isn't paused",
    NoEarlierVersion 409 "There is no earlier version",
    NotLatest 409 "A newer release was launched",
    RanBefore 409 "It ran the version before this launch; name it to roll it back",
    NotOwner 409 "The workload is not the service's",
    NotFailed 409 "There is nothing to retry",
    Frozen 409 "A freeze is in force",
    Finished 409 "The release is over",
    FreezeOver 409 "The freeze is over",
    RolloutChanged 409 "The rollout has changed",
    NotApplicable 409 "This does not apply to the rollout now",
    BelongsToRelease 409 "The rollout belongs to a release",
    PreconditionFailed 412 "The release has changed",
    TooLarge 413 "The request is too large",
    UnknownHost 421 "The host name is not allowed",
    InvalidRequest 422 "The request has an error",
    InvalidBedrock 422 "bedrock.yaml has an error",
    PodSecurityExceeded 422 "The Pods ask for more than the stage allows",
    NoteRequired 422 "This needs a note",
    KeyReused 422 "The idempotency key was used for another request",
    TooManyRequests 429 "Too many requests",
    ClusterUnavailable 503 "The cluster is unavailable",
    StoreUnavailable 503 "The database is unavailable",
}

impl fmt::Display for ErrorCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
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
