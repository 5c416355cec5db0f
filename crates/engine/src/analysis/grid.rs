//! The times of looks and samples: the multiples of the interval in Unix time.

use std::ops::RangeInclusive;

use jiff::{SignedDuration, Timestamp};

/// A time on the grid, in intervals since 1970.
pub(super) type Tick = i64;

/// The sample times of a full window.
pub(super) const WINDOW: Tick = 10;
/// The sample times of the history.
pub(super) const HISTORY: Tick = 30;

#[derive(Clone, Copy, Debug)]
pub(super) struct Grid {
    pub(super) interval: SignedDuration,
}

impl Grid {
    pub(super) fn at_or_before(self, time: Timestamp) -> Tick {
        narrow(time.as_nanosecond().div_euclid(self.interval.as_nanos()))
    }

    pub(super) fn at_or_after(self, time: Timestamp) -> Tick {
        self.after_waiting(time, SignedDuration::ZERO)
    }

    /// The first tick at or after `time + wait`.
    pub(super) fn after_waiting(self, time: Timestamp, wait: SignedDuration) -> Tick {
        let nanoseconds = time.as_nanosecond() + wait.as_nanos();
        narrow(-(-nanoseconds).div_euclid(self.interval.as_nanos()))
    }

    pub(super) fn time(self, tick: Tick) -> Timestamp {
        let beyond = if tick < 0 { Timestamp::MIN } else { Timestamp::MAX };
        Timestamp::from_second(tick.saturating_mul(self.interval.as_secs())).unwrap_or(beyond)
    }
}

/// Leaves room to add a window to any tick.
fn narrow(tick: i128) -> Tick {
    Tick::try_from(tick).unwrap_or(Tick::MAX).min(Tick::MAX / 2)
}

/// The sample times before the release's first, `start`.
pub(super) fn history(start: Tick) -> RangeInclusive<Tick> {
    start - HISTORY..=start - 1
}

/// A look's own time and the nine before, without those before `start`.
pub(super) fn window(start: Tick, look: Tick) -> RangeInclusive<Tick> {
    start.max(look - (WINDOW - 1))..=look
}
