//! Exponential backoff with jitter, reproducible from a seed.

use std::time::Duration;

/// The first delay, before jitter.
const FIRST: Duration = Duration::from_secs(1);
/// The delay before a quick retry.
const QUICK: Duration = Duration::from_millis(250);
/// The default maximum delay.
const LONGEST: Duration = Duration::from_secs(30);

/// Doubles from 1 s to 30 s; each pause is shortened by up to a fifth.
#[derive(Clone, Debug)]
pub struct Backoff {
    rng: fastrand::Rng,
    failures: u32,
    longest: Duration,
    /// How many failures in a row are retried after [`QUICK`].
    quick: u32,
}

impl Backoff {
    /// `seed` seeds the jitter.
    pub fn new(seed: u64) -> Self {
        Self { rng: fastrand::Rng::with_seed(seed), failures: 0, longest: LONGEST, quick: 0 }
    }

    /// Sets another maximum delay.
    #[must_use]
    pub fn up_to(self, longest: Duration) -> Self {
        Self { longest, ..self }
    }

    /// Retries this many failures quickly before the doubling begins.
    #[must_use]
    pub fn with_quick_retries(self, quick: u32) -> Self {
        Self { quick, ..self }
    }

    /// How long to wait after one more failure.
    pub fn pause(&mut self) -> Duration {
        let grown = self.failures.checked_sub(self.quick).map_or(QUICK, |doublings| {
            FIRST.saturating_mul(2u32.saturating_pow(doublings)).min(self.longest)
        });
        self.failures = self.failures.saturating_add(1);
        grown.mul_f64(1.0 - 0.2 * self.rng.f64())
    }

    /// Starts over after a success.
    pub fn reset(&mut self) {
        self.failures = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_half_a_minute_and_begin_again_after_a_success() {
        let mut backoff = Backoff::new(1);
        for grown in [1, 2, 4, 8, 16, 30, 30, 30] {
            let (pause, most) = (backoff.pause(), Duration::from_secs(grown));
            assert!(pause <= most && pause >= most.mul_f64(0.8), "{pause:?} of {most:?}");
        }
        backoff.reset();
        assert!(backoff.pause() <= Duration::from_secs(1));
    }

    #[test]
    fn the_same_seed_gives_the_same_pauses() {
        let pauses = |seed| {
            let mut backoff = Backoff::new(seed);
            (0..5).map(|_| backoff.pause()).collect::<Vec<_>>()
        };
        assert_eq!(pauses(7), pauses(7));
        assert_ne!(pauses(7), pauses(8));
    }
}
