//! Why a verb failed.
//!
//! An error prints what happened, in words that suit any caller. Advice about flags and commands is for the
//! command line to add, from the error's data.

use cluster::wire::SendError;
use objects::Kind;
use thiserror::Error;
use view::kind;

use crate::commands::Commands;

/// A failed verb. The variants are what callers tell apart: to retry, or to choose an exit code.
#[derive(Debug, Error)]
pub enum VerbError {
    /// The verb does not apply to this rollout now. Nothing was written.
    #[error("{object} {message}")]
    Refused { object: String, reason: RefusalReason, message: String },
    /// The API server rejected a change of a workload because the operator's webhook does not answer.
    #[error(
        "cannot change {}: the operator does not answer, so the change cannot be held. The API server says: \
         {source}",
        source.object
    )]
    WebhookDown {
        source: Box<Rejection>,
        /// The command that can still abort the release.
        abortable: Option<String>,
    },
    /// Another writer changed the object first.
    #[error("cannot {} {}: somebody else has changed it just now; try again ({})", .0.verb, .0.object, .0.message)]
    Conflict(#[source] Box<Rejection>),
    /// The cluster does not serve this kind.
    #[error("cannot {} {}: the cluster at {} does not serve this kind", .0.verb, .0.object, .0.address)]
    NotServed(#[source] Box<Rejection>),
    #[error(transparent)]
    Failed(#[from] Failed),
    #[error(transparent)]
    BadName(#[from] BadName),
    #[error(transparent)]
    NotFound(#[from] Missing),
    #[error(transparent)]
    Forbidden(#[from] Denial),
    #[error(transparent)]
    Unreachable(#[from] Outage),
}

/// An error response of the API server, with the request that got it.
#[derive(Debug, Error)]
#[error("{message}")]
pub struct Rejection {
    /// `get`, `list`, `create` or `patch`.
    pub verb: &'static str,
    pub object: String,
    /// The cluster's address.
    pub address: String,
    /// The HTTP status.
    pub code: u16,
    pub message: String,
    /// How the user reaches that cluster.
    pub commands: Commands,
}

/// A failure that a retry will not cure.
#[derive(Debug, Error)]
pub enum Failed {
    #[error("cannot {} {}: {}", .0.verb, .0.object, .0.message)]
    Rejected(#[source] Box<Rejection>),
    #[error("cannot read {object}: {source}")]
    Undecodable { object: String, source: serde_json::Error },
}

/// A name that does not identify one rollout.
#[derive(Debug, Error)]
pub enum BadName {
    #[error("{object}: invalid name: {source}")]
    Invalid { object: String, source: http::Error },
    /// Both resources have an object of this name.
    #[error("{name} is ambiguous in namespace {namespace}")]
    Ambiguous { namespace: String, name: String },
    /// `rollouts` are their names as arguments.
    #[error("{workload} has several rollouts")]
    SeveralRollouts { workload: String, rollouts: Vec<String> },
}

/// What does not exist.
#[derive(Debug, Error)]
pub enum Missing {
    #[error("{} does not exist: {}", .0.object, .0.message)]
    Object(#[source] Box<Rejection>),
    #[error("namespace {} does not exist", .0.namespace)]
    Namespace(Box<SearchScope>),
    /// The rollout that was asked for, of a known resource.
    #[error("{} does not exist: {}", source.object, source.message)]
    Rollout { place: Box<SearchScope>, source: Box<Rejection> },
    /// A rollout of either resource.
    #[error("neither a statefulsetrollout nor a rollout {}/{name} exists", place.namespace)]
    AnyRollout { place: Box<SearchScope>, name: String },
    /// `namesake` is the kind of the other API group, if that has a workload of this name.
    #[error("{} {namespace}/{name} does not exist", kind::word(*kind))]
    Workload { kind: Kind, namespace: String, name: String, namesake: Option<Kind> },
    /// The StatefulSet to adopt.
    #[error("statefulset {namespace}/{name} does not exist")]
    StatefulSet { namespace: String, name: String },
    #[error("{workload} has no rollout, so its changes are not held")]
    RolloutOfWorkload { workload: String },
    /// `choices` lists the revisions that there are.
    #[error("{rollout} has no revision {number}")]
    Revision { rollout: String, number: i64, choices: String },
}

/// Where something was looked for.
#[derive(Debug)]
pub struct SearchScope {
    pub namespace: String,
    /// How the user reaches the cluster.
    pub commands: Commands,
}

/// Why the API server denies access.
#[derive(Debug, Error)]
pub enum Denial {
    #[error(
        "cannot {} {}: the cluster at {} does not accept the credentials of the kubeconfig ({})",
        .0.verb, .0.object, .0.address, .0.message
    )]
    Credentials(#[source] Box<Rejection>),
    #[error("cannot {} {}: {}", .0.verb, .0.object, .0.message)]
    Permission(#[source] Box<Rejection>),
}

/// The API server is unreachable or overloaded; a retry may succeed.
#[derive(Debug, Error)]
pub enum Outage {
    #[error("cannot reach the cluster at {address}: {}", root_cause(&**source))]
    NoResponse { address: String, source: Box<SendError> },
    #[error(
        "cannot reach the cluster at {address}: the answer about {object} is not JSON ({source})"
    )]
    NotJson { address: String, object: String, source: serde_json::Error },
    #[error("cannot {} {}: the cluster at {} is unavailable: {}", .0.verb, .0.object, .0.address, .0.message)]
    Unavailable(#[source] Box<Rejection>),
}

/// The outer errors only say that the connection failed.
fn root_cause(mut error: &dyn std::error::Error) -> &dyn std::error::Error {
    while let Some(source) = error.source() {
        error = source;
    }
    error
}

/// Why a verb was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RefusalReason {
    /// This resource has no such verb.
    Unsupported,
    /// The rollout is not in a state that the verb applies to.
    WrongState,
    /// The rollout is no longer what its caller saw.
    Changed,
    /// The workload does not exist.
    NoWorkload,
    /// The plan has no such step.
    NoSuchStep,
    /// There is no finished revision to go back to.
    NoStableRevision,
    /// The last change was a rollback already.
    AlreadyRolledBack,
    /// A PodDisruptionBudget allows no eviction at all.
    BudgetNeverAllows,
}
