//! What the message of a rollback says of the rejected revision.

use engine::rejection::Rejection;
use slack::ReportState;

/// Adds the hold to the `reason` of a result. A finished message never changes, and a sync starts no other, so
/// it has to say this in advance.
pub(super) fn explain(reason: String, state: ReportState, rejected: Option<&Rejection>) -> String {
    match rejected.filter(|_| matches!(state, ReportState::Done | ReportState::RolledBack)) {
        None => reason,
        Some(rejection) if rejection.held => rejection.message(),
        Some(rejection) => {
            let revision = rejection.title();
            // The reason is last, because a long one is cut short.
            let reason = if reason.is_empty() { reason } else { format!(" Details: {reason}") };
            format!(
                "If Argo CD or Flux applies {revision} again, it is held back until `sluice retry`.{reason}"
            )
        }
    }
}
