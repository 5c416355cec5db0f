//! How often a subject is reconciled for events, and how often it starts a group of Pods.
//!
//! A reconcile reads only caches, so it follows an event almost at once. A group costs a status write, so the
//! room that appears within one period goes into one group.

use jiff::{SignedDuration, Timestamp};

use crate::backoff::after;

/// The events of one change come in a burst, which one reconcile should cover.
pub(crate) const LEAST_REST: SignedDuration = SignedDuration::from_millis(20);

/// A subject rests this many times as long as it took to decide, so that a large one leaves CPU for others.
const REST_FACTOR: i32 = 9;

/// The least time between the starts of two groups.
pub(crate) const GROUP_PERIOD: SignedDuration = SignedDuration::from_millis(250);

/// The pace of one subject.
#[derive(Debug, Default)]
pub(crate) struct Pace {
    rests_until: Option<Timestamp>,
    next_group: Option<Timestamp>,
}

impl Pace {
    /// The earliest time to reconcile for a watch event. A change of the rollout itself does not wait.
    pub(crate) fn next_look(&self, now: Timestamp) -> Timestamp {
        self.rests_until.map_or(now, |until| until.max(now))
    }

    /// Records a decision that was begun at `began`.
    pub(crate) fn decided(&mut self, began: Timestamp, now: Timestamp, least: SignedDuration) {
        let rest = now.duration_since(began).saturating_mul(REST_FACTOR);
        self.rests_until = Some(after(now, rest.min(SignedDuration::from_secs(2)).max(least)));
    }

    /// Ignores events until `until`.
    pub(crate) fn rest(&mut self, until: Timestamp) {
        self.rests_until = self.rests_until.max(Some(until));
    }

    /// Until when the next group has to wait; `None` if it may start.
    pub(crate) fn group_waits(&self, now: Timestamp) -> Option<Timestamp> {
        self.next_group.filter(|at| *at > now)
    }

    /// Records a group that was decided at `at`.
    pub(crate) fn group_started(&mut self, at: Timestamp, period: SignedDuration) {
        self.next_group = Some(after(at, period));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(millis: i64) -> Timestamp {
        Timestamp::from_millisecond(millis).expect("a time")
    }

    #[test]
    fn a_slow_decision_is_followed_by_a_longer_rest() {
        for (took, next) in [(0, 20), (10, 100), (1000, 3000)] {
            let mut pace = Pace::default();
            assert_eq!(pace.next_look(at(0)), at(0));
            pace.decided(at(0), at(took), LEAST_REST);
            assert_eq!(pace.next_look(at(took)), at(next));
        }
    }
}
