//! Logs and counts failed writes, and schedules their retries.

use std::time::Duration;

use cluster::{ActReport, Error, Subject};
use jiff::{SignedDuration, Timestamp};
use tracing::{debug, warn};

use crate::context::Reconciler;
use crate::state::ReconcileState;

/// Handles a failed status write. Returns when to retry, or `None` if the object is gone.
pub(super) fn status_failed(
    reconciler: &Reconciler,
    subject: &Subject,
    error: &Error,
    state: &mut ReconcileState,
) -> Option<Timestamp> {
    log_failure(reconciler, subject, error, "cannot write the status");
    if error.is_gone() { None } else { again(reconciler, error, state) }
}

/// Handles a failed request of an action. Returns when to retry.
pub(super) fn action_failed(
    reconciler: &Reconciler,
    subject: &Subject,
    error: &Error,
    state: &mut ReconcileState,
) -> Option<Timestamp> {
    log_failure(reconciler, subject, error, "the action did not complete");
    again(reconciler, error, state)
}

/// Counts an action's disruptions and errors, and logs a failure.
pub(super) fn disrupted(reconciler: &Reconciler, subject: &Subject, report: &ActReport) {
    let metrics = &reconciler.context.metrics;
    metrics.disruptions("accepted", report.accepted.len());
    metrics.disruptions("refused", report.refused.len());
    if report.failed.is_some() || report.error.is_some() {
        metrics.error(report.error.unwrap_or("unknown"));
    }
    if let Some(message) = &report.failed {
        warn!(%subject, message, "the action did not complete");
    }
}

fn log_failure(reconciler: &Reconciler, subject: &Subject, error: &Error, what: &str) {
    reconciler.context.metrics.error(error.name());
    if error.is_conflict() || error.is_gone() {
        debug!(%subject, %error, "{what}");
    } else {
        // This error does not appear in the status, so it has to show in the log.
        warn!(%subject, %error, "{what}");
    }
}

/// When to retry. After a conflict the watch event triggers a reconcile anyway; the timer covers a
/// lost event.
fn again(reconciler: &Reconciler, error: &Error, state: &mut ReconcileState) -> Option<Timestamp> {
    let asked = match error {
        Error::Unknown { retry_after: Some(seconds), .. } => u64::from(*seconds),
        _ => 0,
    };
    later(reconciler.context.clock.now(), state.failed().max(Duration::from_secs(asked)))
}

pub(super) fn later(now: Timestamp, pause: Duration) -> Option<Timestamp> {
    now.checked_add(SignedDuration::try_from(pause).ok()?).ok()
}
