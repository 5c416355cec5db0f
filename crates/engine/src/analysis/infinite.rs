//! Infinite samples, such as errors divided by successes that no longer happen.

use std::ops::RangeInclusive;

use super::grid::Tick;
use super::limit::BREACHES_TO_FAIL;
use super::samples::{Grade, PodSamples, Samples};

/// The times at which at least half of the updated Pods are infinitely bad.
#[derive(Clone, Copy)]
pub(super) struct Infinite {
    pub(super) count: usize,
    pub(super) grade: Grade,
}

impl Infinite {
    /// `None` unless the latest time with data is one, or there are three.
    pub(super) fn find(samples: &Samples<'_>, window: &RangeInclusive<Tick>) -> Option<Self> {
        // An idle service or a misspelt denominator shows in the stable Pods too.
        let (infinite, finite) = count(&samples.stable, window);
        if !samples.stable.is_empty() && 10 * infinite >= finite {
            return None;
        }
        let times = window.clone().map(|tick| count(&samples.updated, &(tick..=tick)));
        let breaches: Vec<bool> =
            times.filter(|it| *it != (0, 0)).map(|(infinite, finite)| infinite >= finite).collect();
        let count = breaches.iter().filter(|it| **it).count();
        match (count >= BREACHES_TO_FAIL, breaches.last()?) {
            (true, true) => Some(Self { count, grade: Grade::Bad }),
            (false, false) => None,
            _ => Some(Self { count, grade: Grade::Borderline }),
        }
    }
}

/// The infinite and the finite samples.
fn count(pods: &[PodSamples<'_>], times: &RangeInclusive<Tick>) -> (usize, usize) {
    let infinite = pods.iter().flat_map(|pod| &pod.infinite).filter(|tick| times.contains(tick));
    (infinite.count(), pods.iter().flat_map(|pod| pod.within(times)).count())
}
