//! Words what `verbs` and the clusters refuse.

use std::time::Duration;

use release::model::RolloutKey;
use release::{ErrorCode, Refusal};
use verbs::error::Denial;
use verbs::permission::Permission;
use verbs::{RefusalReason, VerbError};

use super::sentence;

/// How long a person waits for a read.
pub(super) const PATIENCE: Duration = Duration::from_secs(10);
pub(super) const GRANT: &str = "Grant that permission to the account that Sluice uses there.";

pub(super) fn of(error: &VerbError) -> Refusal {
    let refusal = |code| Refusal::new(code, sentence(&error.to_string()));
    match error {
        VerbError::Refused { reason: RefusalReason::Changed, .. } | VerbError::Conflict(_) => {
            refusal(ErrorCode::RolloutChanged).with_remedy("Look at it again before you decide.")
        }
        VerbError::Refused { .. } => {
            refusal(ErrorCode::NotApplicable).with_remedy("Look at it again for what it offers.")
        }
        VerbError::NotFound(_) | VerbError::BadName(_) => refusal(ErrorCode::NotFound),
        VerbError::Forbidden(Denial::Permission(_)) => {
            refusal(ErrorCode::ClusterRefused).with_remedy(GRANT)
        }
        VerbError::Forbidden(Denial::Credentials(_)) => {
            refusal(ErrorCode::ClusterRefused).with_remedy("Renew the kubeconfig's credentials.")
        }
        VerbError::NotServed(_) | VerbError::Failed(_) => refusal(ErrorCode::ClusterRefused),
        VerbError::WebhookDown { .. } => {
            refusal(ErrorCode::ClusterUnavailable).with_remedy("Check the operator, and try again.")
        }
        VerbError::Unreachable(_) => refusal(ErrorCode::ClusterUnavailable)
            .with_remedy("Look at it again when the cluster answers: a change may have arrived."),
    }
}

/// What a view lacks because of an error, with the permission that it takes.
pub(super) fn lack(what: &str, permission: &str, error: &VerbError) -> String {
    let cause = sentence(&error.to_string());
    match error {
        VerbError::Forbidden(Denial::Permission(_)) => {
            format!("{what} the permission to {permission}. {cause} {GRANT}")
        }
        _ => cause,
    }
}

/// What a review has found, without the remedy.
pub(super) fn missing(denied: &[&Permission], key: &RolloutKey) -> String {
    let mut names = Vec::from_iter(denied.iter().map(|it| format!("`{it}`")));
    // Several objects of one kind need one rule.
    names.dedup();
    let names = names.join(" and ");
    let RolloutKey { cluster, namespace, .. } = key;
    format!("The permission to {names} in the namespace {namespace} of {cluster} is missing.")
}

pub(super) fn silent(cluster: &str) -> Refusal {
    Refusal::new(ErrorCode::ClusterUnavailable, format!("The cluster {cluster} does not answer."))
        .with_remedy("Try again when it does.")
}

/// A read that somebody waits for.
pub(super) async fn within<T>(
    cluster: &str,
    read: impl Future<Output = Result<T, Refusal>>,
) -> Result<T, Refusal> {
    tokio::time::timeout(PATIENCE, read).await.unwrap_or_else(|_| Err(silent(cluster)))
}
