//! One time axis for the watches and the audit log: seconds since the benchmark began.

use std::time::{SystemTime, UNIX_EPOCH};

const DAY: f64 = 86_400.0;

/// It goes by the time of day in UTC. A benchmark is shorter than a day, so no date is needed.
#[derive(Debug, Clone, Copy)]
pub(super) struct Clock {
    began: f64,
}

impl Clock {
    pub(super) fn start() -> Self {
        Self { began: time_of_day() }
    }

    pub(super) fn now(self) -> f64 {
        self.since(time_of_day())
    }

    /// Reads a timestamp of the API server, such as `2026-01-31T12:00:00.500000Z`.
    pub(super) fn read(self, timestamp: &str) -> Option<f64> {
        let (_, time) = timestamp.strip_suffix('Z')?.split_once('T')?;
        let (hours, rest) = time.split_once(':')?;
        let (minutes, seconds) = rest.split_once(':')?;
        let number = |text: &str| text.parse::<f64>().ok();
        Some(self.since(number(hours)? * 3600.0 + number(minutes)? * 60.0 + number(seconds)?))
    }

    fn since(self, time_of_day: f64) -> f64 {
        (time_of_day - self.began).rem_euclid(DAY)
    }

    #[cfg(test)]
    pub(super) const MIDNIGHT: Self = Self { began: 0.0 };
}

#[expect(clippy::disallowed_methods, reason = "the audit log has the wall clock's times")]
fn time_of_day() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64() % DAY
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_of_a_whole_day_are_read_across_midnight() {
        let began = 86_000;
        let clock = Clock { began: f64::from(began) };
        for later in (0..86_400).step_by(97) {
            let time = (began + later) % 86_400;
            let (hours, minutes, seconds) = (time / 3600, time / 60 % 60, time % 60);
            let text = format!("2026-01-31T{hours:02}:{minutes:02}:{seconds:02}.250000Z");
            assert_eq!(clock.read(&text), Some(f64::from(later) + 0.25), "{text}");
        }
    }

    #[test]
    fn other_text_is_no_timestamp() {
        for text in ["", "2026-01-31", "2026-01-31T12:00Z", "2026-01-31T12:00:00+01:00"] {
            assert_eq!(Clock::MIDNIGHT.read(text), None, "{text}");
        }
    }
}
