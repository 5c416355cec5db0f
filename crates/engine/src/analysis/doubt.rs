//! What keeps a check from passing or being skipped, although its numbers show no harm.
//!
//! Each of these can have an innocent cause, such as a leader that became a follower, so they hold a step and do
//! not fail it.

use std::ops::RangeInclusive;

use super::grid::{self, Tick};
use super::samples::{PodSamples, Samples};
use super::statistics::{is_most, mean, median};
use super::{Check, Parts, Pod, Reason, Routing, Series, Spec, Step, load, scope};

/// Less than this part of something is next to nothing.
const LITTLE: f64 = 0.1;

pub(super) enum Doubt<'a> {
    Restarted {
        count: usize,
        example: &'a str,
    },
    /// The denominator of a typical updated Pod.
    TooLittleLoad {
        updated: f64,
        expected: f64,
    },
    LabelMissing,
}

impl Doubt<'_> {
    pub(super) fn reason(&self) -> Reason {
        match self {
            Self::Restarted { .. } => Reason::Restarted,
            Self::TooLittleLoad { .. } => Reason::TooLittleLoad,
            Self::LabelMissing => Reason::LabelMissing,
        }
    }
}

/// More than a fifth of the updated Pods have restarted or been unready, and have not had a whole window since.
pub(super) fn restarts<'a>(
    spec: &Spec,
    check: &Check,
    step: &'a Step,
    look: Tick,
) -> Option<Doubt<'a>> {
    let updated = || step.pods.iter().filter(|pod| pod.updated);
    let is_recent =
        |pod: &&Pod| pod.ready_since.is_none_or(|since| spec.collected(check, since) > look);
    let restarted = || updated().filter(|pod| pod.first_ready.is_some()).filter(is_recent);
    let (count, all, example) = (restarted().count(), updated().count(), &restarted().next()?.name);
    (!is_most(all - count, all)).then_some(Doubt::Restarted { count, example })
}

/// The parts of a ratio, for the Pods of the step's sample.
pub(super) struct Ratio<'a> {
    denominator: Samples<'a>,
    unlabelled: Option<Samples<'a>>,
    /// The least part of a stable Pod's load that an updated one should get.
    load: f64,
    uses_history: bool,
}

impl<'a> Ratio<'a> {
    pub(super) fn new(
        spec: &Spec,
        check: &Check,
        step: &'a Step,
        parts: &'a Parts,
    ) -> Option<Self> {
        let read = |series: Option<&'a [Series]>| {
            let mut samples = Samples::of_series(spec, check, step, series?).ok()?;
            let sample = step.sample();
            for side in [&mut samples.updated, &mut samples.stable] {
                side.retain(|pod| sample.iter().any(|it| pod.name == Some(&it.name)));
            }
            Some(samples)
        };
        let load = match step.routing() {
            Some(Routing::Weighted(0) | Routing::Matched) => 0.0,
            _ => load::ratio(step).unwrap_or(1.0).min(1.0),
        };
        Some(Self {
            denominator: read(parts.denominator.as_deref())?,
            unlabelled: read(parts.unlabelled.as_deref()),
            load,
            uses_history: scope::uses_history(check, step),
        })
    }

    pub(super) fn doubt(&self, window: &RangeInclusive<Tick>) -> Option<Doubt<'a>> {
        self.too_little_load(window).or_else(|| self.label_missing(window))
    }

    fn too_little_load(&self, window: &RangeInclusive<Tick>) -> Option<Doubt<'a>> {
        let Samples { updated, stable, start, .. } = &self.denominator;
        let usual =
            |pod: &PodSamples<'_>| median(pod.within(&grid::history(*start)).map(|it| it.1));
        let now = |pod: &PodSamples<'_>| -> Vec<f64> {
            let usable =
                window.clone().filter(|tick| pod.settled_from.is_some_and(|from| *tick >= from));
            usable.map(|tick| pod.at(tick).unwrap_or(0.0)).collect()
        };
        let level = if self.uses_history {
            median(self.denominator.with_earlier().filter_map(usual))
        } else {
            median(stable.iter().flat_map(now))
        }?;
        // A shard that always had little to do is not to blame.
        let expected =
            self.load * median(updated.iter().filter_map(usual)).unwrap_or(level).min(level);
        let updated = median(updated.iter().filter_map(|pod| mean(now(pod))))?;
        (expected > 0.0 && updated < LITTLE * expected)
            .then_some(Doubt::TooLittleLoad { updated, expected })
    }

    fn label_missing(&self, window: &RangeInclusive<Tick>) -> Option<Doubt<'a>> {
        let both = [self.unlabelled.as_ref()?, &self.denominator];
        let [unlabelled, all] = both.map(|it| total(it.updated.iter(), window));
        let [unlabelled_before, all_before] = both.map(|it| {
            if self.uses_history {
                total(it.with_earlier(), &grid::history(it.start))
            } else {
                total(it.stable.iter(), window)
            }
        });
        (unlabelled > all / 2.0 && unlabelled_before < LITTLE * all_before)
            .then_some(Doubt::LabelMissing)
    }
}

fn total<'s, 'a: 's>(
    pods: impl Iterator<Item = &'s PodSamples<'a>>,
    times: &RangeInclusive<Tick>,
) -> f64 {
    pods.flat_map(|pod| pod.within(times)).map(|(_, value)| value).sum()
}
