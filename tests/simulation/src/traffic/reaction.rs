//! The time that the operator has had to react.

use std::time::Duration;

use simcluster::behaviour::View;
use simcluster::object::Collection;

use crate::testbed::Testbed;

/// How long the operator may take to follow or report what somebody else did.
pub(super) const REACTION: Duration = Duration::from_secs(1);

/// An operator that gets no answer when it takes the Lease only learns at its next try that it leads.
const LEASE_RETRY: Duration = Duration::from_millis(2500);

const LEASES: Collection = Collection::known("coordination.k8s.io", "leases");

/// A clock that stands still while a fault or a restart keeps the operator from seeing or writing.
#[derive(Default)]
pub(super) struct ReactionClock {
    pub(super) now: Duration,
    /// Whether it stood still in the last tick.
    pub(super) is_hindered: bool,
    was_leading: bool,
    seen_faults: usize,
    /// What is left of their cost.
    owed: Duration,
}

impl ReactionClock {
    pub(super) fn advance(&mut self, testbed: &Testbed, tick: Duration) {
        let faults = testbed.faults.log();
        let new_faults = &faults[self.seen_faults..];
        self.owed += new_faults.iter().map(|line| cost(line)).sum();
        let leads = leads(testbed);
        let took_lease = !std::mem::replace(&mut self.was_leading, leads) && leads;
        if took_lease && new_faults.iter().any(|it| it.contains("/leases") && it.contains("PUT")) {
            self.owed += LEASE_RETRY;
        }
        self.seen_faults = faults.len();
        self.is_hindered = !self.owed.is_zero() || !leads;
        self.owed = self.owed.saturating_sub(tick);
        if !self.is_hindered {
            self.now += tick;
        }
    }
}

/// What a fault in the log costs: the longest delay of its request, or the pause before the retry.
fn cost(fault: &str) -> Duration {
    let has = |words: &[&str]| words.iter().any(|it| fault.contains(it));
    // Only `Mishap::MuteOperator` refuses requests, and that must be noticed.
    if has(&["/leases", "/events", "refused"]) {
        Duration::ZERO
    } else if has(&["Slow", "Throttled", " GET "]) {
        Duration::from_secs(2)
    } else {
        Duration::from_millis(500)
    }
}

/// Whether the running operator has the Lease.
fn leads(testbed: &Testbed) -> bool {
    let identity = format!("operator-{}", testbed.starts());
    let view = testbed.recorder.server.view();
    view.list(&LEASES, Some("kube-system"))
        .any(|it| it["spec"]["holderIdentity"] == identity.as_str())
}
