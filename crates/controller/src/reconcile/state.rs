//! Per-rollout state that is kept in memory between reconciles. Losing it in a crash is safe.

use cluster::act::borrowed::Borrowed;
use cluster::{ActReport, PendingWrites};
use engine::traffic::TrafficProblem;
use engine::world::{Labelling, Outcome};
use jiff::Timestamp;

use super::autoscalers::{Autoscalers, LastLook};
use super::definition::DefinitionCheck;
use super::detached::{Detached, Finished};
use crate::backoff::Backoff;
use crate::notices::Notices;
use crate::pace::Pace;

/// The in-memory state of one rollout.
pub(crate) struct ReconcileState {
    /// Results of our actions that the caches do not show yet.
    pub(crate) outcome: Outcome,
    /// Writes that the caches do not show yet.
    pub(crate) unseen: PendingWrites,
    /// Paces the status writes and actions.
    pub(crate) backoff: Backoff,
    /// Paces the writes of labels: the webhook's, or those of a batch.
    pub(crate) label_backoff: Backoff,
    /// Paces the writes of Services and routes.
    pub(crate) route_backoff: Backoff,
    /// Why the API server refused the last of those.
    pub(crate) route_refused: Option<TrafficProblem>,
    /// Whether the CRD can record a Rollout's routing.
    pub(crate) definition: DefinitionCheck,
    /// Fields in which the StatefulSet differed from the spec right after our own apply.
    pub(crate) accepted_drift: Vec<String>,
    /// Progress in writing the RolloutHistory.
    pub(crate) history: History,
    /// Progress in giving borrowed fields back.
    pub(crate) repair: Repair,
    /// The looks at the workload's autoscalers.
    pub(crate) autoscalers: Autoscalers,
    /// The look at them after a release.
    pub(crate) last_look: LastLook,
    /// Notices on their way to becoming Events.
    pub(crate) notices: Notices,
    /// When the status was last written.
    pub(crate) wrote_at: Option<Timestamp>,
    /// Until when nothing is written, because the CRD has dropped a part of the last status.
    pub(crate) outdated_until: Option<Timestamp>,
    /// The end of the `Retry-After` of a status or annotation, which an event must not cut short.
    pub(crate) throttled_until: Option<Timestamp>,
    /// When the counts that are being gathered are written.
    pub(crate) counts_due: Option<Timestamp>,
    /// Paces the reconciles and the groups of Pods.
    pub(crate) pace: Pace,
    /// Requests that the last reconcile left running. The loop takes them over.
    pub(crate) detached: Vec<Detached>,
    /// The results of such requests, for the next reconcile.
    pub(crate) finished: Vec<Finished>,
    /// How many writes to the StatefulSet failed in a row.
    failed_applies: u32,
    /// How many writes of batch labels failed in a row.
    failed_labels: u32,
}

/// Tracks which RolloutHistory writes are done. After a restart they are repeated, which is
/// harmless.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct History {
    /// The id of the current release, once its RolloutHistory exists.
    pub(crate) begun: Option<String>,
    /// Whether the last RolloutHistory is known to be complete.
    pub(crate) settled: bool,
}

/// Paces the writes that give borrowed fields back, apart from the rollout's own.
#[derive(Debug)]
pub(crate) struct Repair {
    /// The cached objects that were repaired last.
    pub(crate) done: Vec<Borrowed>,
    pub(crate) backoff: Backoff,
}

/// Failed StatefulSet writes are reported after this many in a row; one or two are usually
/// transient.
const REPORT_AFTER: u32 = 3;

impl ReconcileState {
    /// An empty state. `seed` seeds the backoff jitter.
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            outcome: Outcome::default(),
            unseen: PendingWrites::default(),
            backoff: Backoff::new(seed),
            label_backoff: Backoff::new(seed),
            route_backoff: Backoff::for_routes(seed),
            route_refused: None,
            definition: DefinitionCheck::default(),
            accepted_drift: Vec::new(),
            history: History::default(),
            repair: Repair { done: Vec::new(), backoff: Backoff::new(seed) },
            autoscalers: Autoscalers::default(),
            last_look: LastLook::default(),
            notices: Notices::default(),
            wrote_at: None,
            outdated_until: None,
            throttled_until: None,
            counts_due: None,
            pace: Pace::default(),
            detached: Vec::new(),
            finished: Vec::new(),
            failed_applies: 0,
            failed_labels: 0,
        }
    }

    /// Records the result of an action.
    pub(crate) fn record(&mut self, mut report: ActReport) {
        self.unseen.add(&report.unseen);
        let failed = report.apply_failed.take();
        if report.requests > 0 {
            self.failed_applies = failed.as_ref().map_or(0, |_| self.failed_applies + 1);
        }
        report.add_to(&mut self.outcome);
        if let Some(failed) = failed.filter(|_| self.failed_applies >= REPORT_AFTER) {
            self.outcome.apply_refused = Some(failed);
        }
    }

    /// Records the end of a batch's labelling. It leaves the results of other actions as they are.
    pub(crate) fn record_labels(&mut self, report: ActReport, now: Timestamp) {
        self.unseen.add(&report.unseen);
        // The engine waits for unseen writes from this time on.
        self.outcome.acted_at = self.outcome.acted_at.max(report.acted_at);
        self.failed_labels = report.apply_failed.as_ref().map_or(0, |_| self.failed_labels + 1);
        let failed = report.apply_failed.filter(|_| self.failed_labels >= REPORT_AFTER);
        self.outcome.hold_until = self.outcome.hold_until.max(report.hold_until);
        let refused = report.apply_refused.or(failed).map(|refused| (now, refused.message));
        self.outcome.labelling = Labelling { running: false, refused };
    }
}

#[cfg(test)]
mod tests {
    use engine::world::ApplyRefused;

    use super::*;

    fn reported(state: &ReconcileState) -> Option<&str> {
        state.outcome.apply_refused.as_ref().map(|refused| refused.message.as_str())
    }

    fn failure() -> ActReport {
        let message = "failed calling webhook".to_owned();
        let failed = ApplyRefused { hash: "hash".to_owned(), invalid: false, message };
        ActReport { requests: 1, apply_failed: Some(failed), ..ActReport::default() }
    }

    #[test]
    fn repeated_write_failures_are_reported_until_a_write_succeeds() {
        let mut state = ReconcileState::new(1);
        for expect in [None, None, Some("failed calling webhook"), Some("failed calling webhook")] {
            state.record(failure());
            assert_eq!(reported(&state), expect);
        }
        state.record(ActReport::default());
        assert_eq!(
            reported(&state),
            Some("failed calling webhook"),
            "nothing was asked in between"
        );
        state.record(ActReport { requests: 1, ..ActReport::default() });
        assert_eq!(reported(&state), None);
        state.record(failure());
        assert_eq!(reported(&state), None, "the count starts anew");
    }
}
