//! When a write is tried again. The rule is the same for every resource:
//!
//! - After a failure the subject is reconciled again after a pause. The first few are short, then it doubles
//!   until such a write succeeds. It is at least the server's `Retry-After`.
//! - After a failed action, actions wait for that pause even if an event triggers a reconcile. An urgent action
//!   only waits after its own failure, and only its own failures lengthen that pause.
//!   Nothing waits after a conflict, which the next event resolves.
//! - An action that another client keeps reverting is repeated less and less often.

use std::time::Duration;

use cluster::Error;
use jiff::{SignedDuration, Timestamp};

/// With half of all requests failing, pauses that double from the start would take most of a rollout's time.
const QUICK_RETRIES: u32 = 6;

/// An action, as far as its backoff is concerned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Attempt {
    /// Tells a repeated write from a new one.
    pub(crate) key: String,
    /// Whether Pods keep moving, or a user's change keeps waiting, until it is done.
    pub(crate) urgent: bool,
    /// Whether having to repeat it means that another client reverted it.
    pub(crate) revertible: bool,
}

/// The backoff of one series of writes.
#[derive(Debug)]
pub(crate) struct Backoff {
    pauses: cluster::backoff::Backoff,
    /// Those of actions, which the status write before each does not reset.
    action_pauses: cluster::backoff::Backoff,
    /// The key of the action that failed last, and when its pause ends.
    failed: Option<(String, Timestamp)>,
    repeats: Option<Repeats>,
    patience: Patience,
    /// The key of the urgent action that is failing, and its own pauses.
    urgent: (Option<String>, cluster::backoff::Backoff),
    /// The longest of those pauses, unless the API server refuses the action.
    longest_retry: Duration,
}

/// How a reverted write is repeated.
#[derive(Debug)]
struct Patience {
    /// A write only counts as a repeat within this window.
    window: SignedDuration,
    /// How many repeats in a row are not delayed.
    free: u32,
    longest_pause: SignedDuration,
}

/// The last revertible write.
#[derive(Debug)]
struct Repeats {
    key: String,
    at: Timestamp,
    /// How many times in a row it was repeated.
    times: u32,
}

impl Backoff {
    /// `seed` seeds the jitter.
    pub(crate) fn new(seed: u64) -> Self {
        let pauses = cluster::backoff::Backoff::new(seed).with_quick_retries(QUICK_RETRIES);
        let [window, longest_pause] = [120, 30].map(SignedDuration::from_secs);
        let patience = Patience { window, free: 1, longest_pause };
        Self {
            urgent: (None, pauses.clone()),
            longest_retry: Duration::MAX,
            action_pauses: pauses.clone(),
            pauses,
            failed: None,
            repeats: None,
            patience,
        }
    }

    /// For Services and routes. Every apply of the user's manifests reverts them, and requests go astray until
    /// the repair, so only a client that reverts them without a break is slowed.
    pub(crate) fn for_routes(seed: u64) -> Self {
        let [window, longest_pause] = [3, 2].map(SignedDuration::from_secs);
        Self {
            patience: Patience { window, free: 10, longest_pause },
            longest_retry: Duration::from_secs(1),
            ..Self::new(seed)
        }
    }

    /// Until when `attempt` has to wait; `None` if it may go ahead.
    pub(crate) fn until(&self, attempt: &Attempt, now: Timestamp) -> Option<Timestamp> {
        let failed = self.failed.as_ref().filter(|(key, _)| !attempt.urgent || *key == attempt.key);
        let Patience { free, longest_pause, .. } = self.patience;
        let repeats = self.repeats.as_ref().filter(|it| it.key == attempt.key && it.times >= free);
        let reverted = repeats.map(|it| {
            let pause = SignedDuration::from_secs(2_i64.saturating_pow(it.times));
            after(it.at, pause.min(longest_pause))
        });
        failed.map(|(_, until)| *until).max(reverted).filter(|until| *until > now)
    }

    /// Until when the last write counts as contested: it was reverted at least twice, and recently.
    pub(crate) fn contested_until(&self, now: Timestamp) -> Option<Timestamp> {
        let repeats = self.repeats.as_ref().filter(|it| it.times >= 2)?;
        Some(after(repeats.at, self.patience.window)).filter(|until| *until > now)
    }

    /// Records a write that could not be made yet, and returns when to try again.
    pub(crate) fn postponed(&mut self, now: Timestamp) -> Timestamp {
        after(now, self.pauses.pause())
    }

    /// Records a failed write, and returns when to try again.
    pub(crate) fn write_failed(&mut self, error: &Error, now: Timestamp) -> Timestamp {
        after(now, self.pauses.pause().max(retry_after(error)))
    }

    /// Records a successful write.
    pub(crate) fn write_succeeded(&mut self) {
        self.pauses.reset();
    }

    /// Records a failed action, and returns when to try again.
    pub(crate) fn action_failed(
        &mut self,
        attempt: &Attempt,
        error: &Error,
        now: Timestamp,
    ) -> Timestamp {
        let retry = if attempt.urgent {
            let (key, pauses) = &mut self.urgent;
            if key.replace(attempt.key.clone()).as_ref() != Some(&attempt.key) {
                pauses.reset();
            }
            let longest = if matches!(error, Error::Refused { .. }) {
                Duration::MAX
            } else {
                self.longest_retry
            };
            after(now, pauses.pause().min(longest).max(retry_after(error)))
        } else if error.is_conflict() {
            self.write_failed(error, now)
        } else {
            after(now, self.action_pauses.pause().max(retry_after(error)))
        };
        if !error.is_conflict() {
            self.failed = Some((attempt.key.clone(), retry));
        }
        retry
    }

    /// Records a successful action.
    pub(crate) fn action_succeeded(&mut self, attempt: &Attempt, now: Timestamp) {
        self.write_succeeded();
        self.action_pauses.reset();
        self.failed = None;
        self.urgent.0 = None;
        if attempt.revertible {
            let window = self.patience.window;
            let same = |it: &Repeats| it.key == attempt.key && now.duration_since(it.at) < window;
            let times = self.repeats.take().filter(same).map_or(0, |it| it.times.saturating_add(1));
            self.repeats = Some(Repeats { key: attempt.key.clone(), at: now, times });
        }
    }
}

/// The pause that the server asked for.
pub(crate) fn retry_after(error: &Error) -> Duration {
    match error {
        Error::Unknown { retry_after: Some(seconds), .. } => Duration::from_secs((*seconds).into()),
        _ => Duration::ZERO,
    }
}

/// The time `pause` after `at`.
pub(crate) fn after(at: Timestamp, pause: impl Into<jiff::TimestampArithmetic>) -> Timestamp {
    at.checked_add(pause).unwrap_or(Timestamp::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).expect("a time")
    }

    fn attempt(key: &str) -> Attempt {
        Attempt { key: key.to_owned(), urgent: false, revertible: true }
    }

    fn unavailable(retry_after: Option<u32>) -> Error {
        Error::Unknown { verb: "patch", object: String::new(), message: String::new(), retry_after }
    }

    /// The seconds at which a write is made that is needed again every second.
    fn repeated(backoff: &mut Backoff, attempt: &Attempt, seconds: i64) -> Vec<i64> {
        let made = |second: &i64| {
            let allowed = backoff.until(attempt, at(*second)).is_none();
            if allowed {
                backoff.action_succeeded(attempt, at(*second));
            }
            allowed
        };
        (0..seconds).filter(made).collect()
    }

    #[test]
    fn a_reverted_write_is_repeated_less_and_less_often() {
        let (mut backoff, hold) = (Backoff::new(1), attempt("hold"));
        assert_eq!(repeated(&mut backoff, &hold, 100), [0, 1, 3, 7, 15, 31, 61, 91]);
        assert_eq!(backoff.until(&attempt("label"), at(100)), None, "another one need not wait");
        assert_eq!(backoff.contested_until(at(100)), Some(at(211)));
        backoff.action_succeeded(&hold, at(300));
        assert_eq!(backoff.until(&hold, at(300)), None, "that was long ago");
    }

    #[test]
    fn a_route_is_repaired_at_once_unless_it_is_reverted_without_a_break() {
        let (mut backoff, route) = (Backoff::for_routes(1), attempt("route"));
        for second in (0..100).step_by(4).flat_map(|second| [second; 3]) {
            assert_eq!(backoff.until(&route, at(second)), None, "an apply every 4 s");
            backoff.action_succeeded(&route, at(second));
        }
        let fight = repeated(&mut Backoff::for_routes(1), &route, 17);
        assert_eq!(fight[9..], [9, 10, 12, 14, 16]);
    }

    #[test]
    fn a_write_that_nobody_reverts_may_be_repeated_at_once() {
        let update = Attempt { revertible: false, ..attempt("update") };
        assert_eq!(repeated(&mut Backoff::new(1), &update, 5), [0, 1, 2, 3, 4]);
    }

    #[test]
    fn after_a_failure_every_action_waits_except_an_urgent_one() {
        let mut backoff = Backoff::new(1);
        let hold = Attempt { urgent: true, ..attempt("hold") };
        assert_eq!(backoff.action_failed(&hold, &unavailable(Some(9)), at(0)), at(9));
        assert_eq!(backoff.until(&hold, at(8)), Some(at(9)));
        backoff.action_failed(&attempt("label"), &unavailable(Some(9)), at(0));
        assert_eq!(backoff.until(&hold, at(8)), None);
        assert_eq!(backoff.until(&attempt("remove-finalizer"), at(8)), Some(at(9)));
        assert_eq!(backoff.until(&attempt("remove-finalizer"), at(9)), None);
    }

    #[test]
    fn only_its_own_failures_lengthen_the_pause_of_an_urgent_action() {
        let (mut backoff, error) = (Backoff::new(1), unavailable(None));
        for _ in 0..6 {
            backoff.write_failed(&error, at(0));
        }
        let mut retry =
            |key| backoff.action_failed(&Attempt { urgent: true, ..attempt(key) }, &error, at(0));
        check_pauses(|| retry("hold"));
        check_pauses(|| retry("roll-back"));
    }

    #[test]
    fn a_conflict_sets_a_timer_but_delays_no_action() {
        let (mut backoff, hold) = (Backoff::new(1), attempt("hold"));
        let conflict = Error::Conflict { object: String::new(), message: String::new() };
        assert!(backoff.action_failed(&hold, &conflict, at(0)) > at(0));
        assert_eq!(backoff.until(&hold, at(0)), None);
    }

    #[test]
    fn the_pause_is_short_at_first_and_then_doubles_until_a_write_succeeds() {
        let mut backoff = Backoff::new(1);
        for _ in 0..2 {
            check_pauses(|| backoff.write_failed(&unavailable(None), at(0)));
            backoff.write_succeeded();
        }
    }

    #[test]
    fn a_status_write_does_not_reset_the_pause_of_a_failing_action() {
        let mut backoff = Backoff::new(1);
        check_pauses(|| {
            backoff.write_succeeded();
            backoff.action_failed(&attempt("evict"), &unavailable(None), at(0))
        });
    }

    fn check_pauses(mut fail: impl FnMut() -> Timestamp) {
        for most in [250, 250, 250, 250, 250, 250, 1000, 2000, 4000, 8000] {
            let pause = fail().as_millisecond();
            assert!(most / 2 < pause && pause <= most, "{pause} of {most} ms");
        }
    }
}
