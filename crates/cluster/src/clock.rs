//! The time source: the wall clock in the operator, virtual time in reproducible tests.

use jiff::{SignedDuration, Timestamp};
use tokio::time::Instant;

/// A clock. Clones show the same time.
#[derive(Clone, Debug)]
pub struct Clock(TimeSource);

#[derive(Clone, Debug)]
enum TimeSource {
    Wall,
    Virtual { epoch: Timestamp, since: Instant },
}

impl Clock {
    /// The machine's clock.
    pub fn system() -> Self {
        Self(TimeSource::Wall)
    }

    /// A clock that shows `epoch` now and goes with tokio's time, which tests pause and advance.
    pub fn starting_at(epoch: Timestamp) -> Self {
        Self(TimeSource::Virtual { epoch, since: Instant::now() })
    }

    /// The time.
    pub fn now(&self) -> Timestamp {
        match &self.0 {
            TimeSource::Wall => wall(),
            TimeSource::Virtual { epoch, since } => {
                let gone = SignedDuration::try_from(since.elapsed()).unwrap_or(SignedDuration::MAX);
                epoch.saturating_add(gone).unwrap_or(Timestamp::MAX)
            }
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "the one place that reads the wall clock")]
fn wall() -> Timestamp {
    Timestamp::now()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_virtual_clock_follows_tokios_paused_time() {
        let epoch: Timestamp = "2026-01-01T00:00:00Z".parse().unwrap();
        let clock = Clock::starting_at(epoch);
        let copy = clock.clone();
        assert_eq!(clock.now(), epoch);
        tokio::time::advance(Duration::from_millis(1500)).await;
        assert_eq!(clock.now(), "2026-01-01T00:00:01.5Z".parse().unwrap());
        assert_eq!(copy.now(), clock.now());
    }
}
