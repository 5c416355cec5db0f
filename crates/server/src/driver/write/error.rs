//! Why a write did not complete, and how a release shows that.

use cluster::chain;
use release::decide::observe::WriteError;
use release::live::LiveCondition;
use release::model::ReasonCode;
use release::record::{FoundWorkload, WriteReceipt};
use tokio::task::JoinError;
use verbs::VerbError;

use crate::store::StoreError;

#[derive(Debug, thiserror::Error)]
pub(crate) enum WriteFailure {
    /// The next try should get further, or the next leader's.
    #[error("not yet")]
    NotYet,
    #[error("the template is written, the rest not yet")]
    Halfway(WriteReceipt),
    #[error("the workload is not what the release has seen")]
    Foreign(ReasonCode, Box<FoundWorkload>),
    #[error(
        "{0} has seen requests that the server has no record of, and they may have withdrawn this \
         version; the database may have been restored from a backup"
    )]
    Doubt(String),
    /// The operator won't manage the Rollout.
    #[error("{}", .0.message)]
    Unmanaged(LiveCondition),
    #[error("The cluster has no namespace {0}")]
    NoNamespace(String),
    #[error("{0}")]
    ChecksUnavailable(String),
    #[error(transparent)]
    Cluster(#[from] VerbError),
    #[error("The release server can't load the objects to write")]
    Store(#[from] StoreError),
    #[error("The stored objects lack the Deployment")]
    NoDeployment,
    #[error("The API server returned the rollout without a generation")]
    NoGeneration,
    #[error("The release server failed while writing")]
    Panicked(#[source] JoinError),
}

impl WriteFailure {
    /// Whether the fault is the server's own, and so belongs in its log.
    pub(crate) fn is_internal(&self) -> bool {
        match self {
            Self::Store(_) | Self::NoDeployment | Self::NoGeneration | Self::Panicked(_) => true,
            Self::NotYet
            | Self::Halfway(_)
            | Self::Foreign(..)
            | Self::Doubt(_)
            | Self::Unmanaged(_)
            | Self::NoNamespace(_)
            | Self::ChecksUnavailable(_)
            | Self::Cluster(_) => false,
        }
    }

    /// What the release records. `cluster_answers` says whether the cluster's watches work.
    pub(crate) fn for_release(&self, cluster_answers: bool) -> WriteError {
        let code = match self {
            Self::NotYet | Self::Store(StoreError::Request(_)) => return WriteError::NotYet,
            Self::Cluster(error) => return cluster_error(error, cluster_answers),
            Self::Halfway(receipt) => return WriteError::Halfway(receipt.clone()),
            Self::Foreign(code, found) => return WriteError::Foreign(*code, found.clone()),
            Self::Doubt(_) => ReasonCode::UnknownRelease,
            Self::NoNamespace(_) => ReasonCode::NamespaceUnavailable,
            Self::ChecksUnavailable(_) => ReasonCode::ChecksUnavailable,
            Self::Unmanaged(condition) => condition.code,
            Self::Store(_) | Self::NoDeployment | Self::NoGeneration | Self::Panicked(_) => {
                ReasonCode::Other
            }
        };
        WriteError::Refused(code, chain(self))
    }
}

fn cluster_error(error: &VerbError, cluster_answers: bool) -> WriteError {
    let code = match error {
        VerbError::Conflict(_) => return WriteError::NotYet,
        // A cluster that doesn't answer at all is reported as silent, not as blocked.
        VerbError::Unreachable(_) if !cluster_answers => return WriteError::NotYet,
        VerbError::Unreachable(_) => ReasonCode::ApiServerBusy,
        VerbError::NotServed(_) | VerbError::WebhookDown { .. } => ReasonCode::NoOperator,
        VerbError::Failed(_) | VerbError::BadName(_) => ReasonCode::InvalidManifest,
        VerbError::Refused { .. } | VerbError::NotFound(_) | VerbError::Forbidden(_) => {
            ReasonCode::WriteRefused
        }
    };
    WriteError::Refused(code, error.to_string())
}
