//! Why a verb failed. Callers map the variants to exit codes or HTTP statuses.

/// A failed verb. Each message names the object and, where there is one, the remedy.
#[derive(Debug, thiserror::Error)]
pub enum VerbError {
    /// The verb does not apply to this rollout now. Nothing was written.
    #[error("{object} {message}")]
    Refused { object: String, reason: RefusalReason, message: String },
    /// The API server rejected a change of a workload because the operator's webhook does not answer.
    #[error(
        "cannot change {object}: the operator does not answer, so the change cannot be held. Start the \
         operator; only `sluice abort` works without it. The API server says: {cause}"
    )]
    WebhookDown { object: String, cause: String },
    /// The API server rejected the request, or an object cannot be decoded.
    #[error("{0}")]
    Failed(String),
    /// Another writer changed the object first.
    #[error("{0}")]
    Conflict(String),
    /// The name is invalid or ambiguous.
    #[error("{0}")]
    BadName(String),
    /// The object does not exist.
    #[error("{0}")]
    NotFound(String),
    /// The cluster does not serve this kind.
    #[error("{0}")]
    NotServed(String),
    /// The credentials or permissions are insufficient.
    #[error("{0}")]
    Forbidden(String),
    /// The API server is unreachable or overloaded; a retry may succeed.
    #[error("{0}")]
    Unreachable(String),
}

/// Why a verb was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RefusalReason {
    /// This resource has no such verb.
    Unsupported,
    /// The rollout is not in a state that the verb applies to.
    WrongState,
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
