//! The times that a query asks for.

use jiff::{SignedDuration, Timestamp};

/// The sample times of a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Range {
    /// The first.
    pub start: Timestamp,
    /// The last.
    pub end: Timestamp,
    /// The time between two, in whole seconds.
    pub step: SignedDuration,
}

impl Range {
    /// How many intervals it spans.
    pub(crate) fn length(self) -> i64 {
        self.end.duration_since(self.start).as_secs() / self.step.as_secs()
    }
}
