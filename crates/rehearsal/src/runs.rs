//! Plays a rehearsal once for each seed, on threads of its own.

use std::cmp::Reverse;
use std::num::NonZero;

use crate::harness::in_virtual_time;
use crate::report::{Outcome, Percentiles, Report, Runs, Time};
use crate::{Error, Rehearsal, play};

/// The operator's futures are large in a debug build.
const STACK: usize = 16 << 20;
/// Runs side by side have at most about this many Pods, which bounds the memory.
const PODS_AT_ONCE: usize = 20_000;

/// What is kept of a run.
#[derive(Clone, Copy)]
struct Summary {
    seed: u64,
    outcome: Outcome,
    too_few: bool,
    fewest: u32,
    seconds: Time,
}

impl Rehearsal {
    /// Blocks until all runs are over. Of several, the report is that of the worst.
    pub fn play(&self) -> Result<Report, Error> {
        let (first, runs) = (self.options.seed, self.options.runs);
        if runs <= 1 {
            return self.play_seed(first);
        }
        let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
        let threads = cores.min(PODS_AT_ONCE / self.most_pods().max(1)).max(1);
        let share = |thread: usize| -> Result<Vec<Summary>, Error> {
            let seeds = (0..runs).skip(thread).step_by(threads);
            seeds
                .map(|it| Ok(Summary::of(&self.play_seed(first.wrapping_add(it.into()))?)))
                .collect()
        };
        let mut all: Vec<Summary> = std::thread::scope(|scope| {
            let started: Vec<_> = (0..threads).map(|it| scope.spawn(move || share(it))).collect();
            started
                .into_iter()
                .map(|it| it.join().map_err(|_| crashed())?)
                .collect::<Result<Vec<_>, _>>()
        })?
        .concat();
        all.sort_by_key(|it| (it.outcome, it.too_few, Reverse(it.fewest), it.seconds, it.seed));
        let worst = all.last().map_or(first, |it| it.seed);
        Ok(Report { runs: Some(summarise(&all)), ..self.play_seed(worst)? })
    }

    /// A paused clock needs a runtime, and so a thread, of its own.
    fn play_seed(&self, seed: u64) -> Result<Report, Error> {
        std::thread::scope(|scope| {
            let thread = std::thread::Builder::new().stack_size(STACK);
            let started = thread.spawn_scoped(scope, || in_virtual_time(play::run(self, seed)));
            started
                .map_err(|error| Error::Embedded(error.to_string()))?
                .join()
                .map_err(|_| crashed())?
        })
    }
}

fn crashed() -> Error {
    Error::Embedded("its thread has crashed".to_owned())
}

impl Summary {
    fn of(report: &Report) -> Self {
        let Report { seed, outcome, seconds, .. } = *report;
        Self {
            seed,
            outcome,
            seconds,
            too_few: report.has_too_few(),
            fewest: report.fewest_ready.pods,
        }
    }
}

fn summarise(all: &[Summary]) -> Runs {
    let of = |outcome| all.iter().filter(move |it| it.outcome == outcome);
    let mut seconds: Vec<Time> = of(Outcome::Finishes).map(|it| it.seconds).collect();
    seconds.sort();
    let mut fewest: Vec<u32> = all.iter().map(|it| it.fewest).collect();
    fewest.sort_by_key(|it| Reverse(*it));
    Runs {
        count: all.len(),
        finished: seconds.len(),
        too_few: of(Outcome::Finishes).filter(|it| it.too_few).count(),
        rolled_back: of(Outcome::RolledBack).count(),
        never_finished: of(Outcome::NeverFinishes).count(),
        seconds: percentiles(&seconds),
        fewest_ready: percentiles(&fewest),
    }
}

/// By nearest rank, of values that go from the best to the worst.
fn percentiles<T: Copy>(values: &[T]) -> Option<Percentiles<T>> {
    let at = |percent: usize| {
        values.get((values.len() * percent).div_ceil(100).checked_sub(1)?).copied()
    };
    Some(Percentiles { best: *values.first()?, p50: at(50)?, p90: at(90)?, worst: at(100)? })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_go_by_nearest_rank() {
        let of = |count: u32| {
            percentiles(&Vec::from_iter(1..=count)).map(|it| [it.best, it.p50, it.p90, it.worst])
        };
        assert_eq!([of(0), of(1), of(3)], [None, Some([1; 4]), Some([1, 2, 3, 3])]);
        assert_eq!(of(20), Some([1, 10, 18, 20]));
    }
}
