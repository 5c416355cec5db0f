//! The progress deadline of every front: a stopwatch that progress sets back to zero.
//!
//! A front says what counts as progress and when the clock stands still, and stores it in its own fields:
//!
//! | front | fields of the status |
//! | --- | --- |
//! | StatefulsetRollout | `lastProgressTime`, `pausedSeconds` and `stoppedSince` |
//! | BatchRelease | `lastProgressTime` |
//! | Rollout | the condition `Stuck`, and `check.stall` |

use jiff::{SignedDuration, Timestamp};

/// The time that a release has waited without progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Deadline {
    /// How long it may wait.
    pub(crate) limit: SignedDuration,
    /// What the clock showed when it last stopped.
    pub(crate) counted: SignedDuration,
    /// `None` while it stands still. It is in the future while old Pods shut down.
    pub(crate) running_since: Option<Timestamp>,
}

impl Deadline {
    /// A clock at zero.
    pub(crate) fn new(limit: SignedDuration, running_since: Option<Timestamp>) -> Self {
        Self { limit, counted: SignedDuration::ZERO, running_since }
    }

    /// Stops the clock, if it runs.
    pub(crate) fn stopped(self, at: Timestamp) -> Self {
        let Some(since) = self.running_since else { return self };
        let counted = self.counted.saturating_add(at.max(since).duration_since(since));
        Self { counted, running_since: None, ..self }
    }

    /// Lets the clock go on, if it stands still.
    pub(crate) fn resumed(self, at: Timestamp) -> Self {
        Self { running_since: self.running_since.or(Some(at)), ..self }
    }

    /// When the limit is reached; `None` while the clock stands still.
    pub(crate) fn due_at(self) -> Option<Timestamp> {
        self.running_since?.checked_add(self.limit.checked_sub(self.counted)?).ok()
    }

    pub(crate) fn has_passed(self, now: Timestamp) -> bool {
        self.due_at().is_some_and(|at| at <= now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    #[test]
    fn only_the_time_in_which_the_clock_runs_counts() {
        let deadline = Deadline::new(SignedDuration::from_secs(60), Some(at(100)));
        assert!(!deadline.has_passed(at(159)) && deadline.has_passed(at(160)));
        assert_eq!(deadline.resumed(at(130)), deadline);

        let stopped = deadline.stopped(at(120)).stopped(at(150));
        assert!(!stopped.has_passed(at(999)));
        assert_eq!(stopped.resumed(at(500)).due_at(), Some(at(540)));

        let never_ran = deadline.stopped(at(90));
        assert_eq!(never_ran.resumed(at(500)).due_at(), Some(at(560)));
    }
}
