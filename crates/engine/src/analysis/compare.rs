//! Compares the updated Pods with the stable ones.
//!
//! Successive samples of a Pod are correlated, so each Pod gets one score. Pods that run the old version
//! show how much scores differ by chance.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::grid::{self, Tick, WINDOW};
use super::load::Expected;
use super::samples::{Grade, Measured, PodSamples, Samples};
use super::statistics::{is_most, mean, median, ninth_decile, sorted};
use super::{Tolerance, Worse};

/// The history that a Pod needs for a usual value.
const SAMPLES_FOR_USUAL: usize = 10;
/// A score leaves out this many of a Pod's worst samples, so that a spike fails nothing.
const SPIKES: usize = 2;

/// The least tolerance of a ratio that is mostly zero, where a percentage would allow nothing.
const LEAST_FOR_RATIO: f64 = 0.005;

/// How much worse the updated Pods may be, besides noise.
#[derive(Clone, Copy)]
pub(super) struct Margin {
    pub(super) worse: Worse,
    pub(super) tolerance: Tolerance,
    pub(super) is_ratio: bool,
    /// Whether all Pods of a version share one series.
    pub(super) by_version: bool,
    pub(super) expected: Expected,
}

impl Margin {
    /// In the metric's unit, for Pods that are expected at `factor` times the `levels`.
    pub(super) fn tolerance(self, levels: &[f64], factor: f64) -> f64 {
        let levels = || levels.iter().copied();
        match self.tolerance {
            Tolerance::Amount(amount) => amount.get(),
            Tolerance::Percent(percent) => {
                let share =
                    mean(levels()).unwrap_or_default().abs() * factor * percent.get() / 100.0;
                let is_zero = self.is_ratio && percent.get() > 0.0 && median(levels()) == Some(0.0);
                if is_zero { share.max(LEAST_FOR_RATIO) } else { share }
            }
        }
    }

    /// The excess of a Pod at `factor` times the `level`.
    pub(super) fn shift(self, level: f64, factor: f64) -> f64 {
        self.worse.sign() * level.abs() * (factor - 1.0)
    }
}

/// What all looks of a comparison share.
pub(super) struct Comparison {
    pub(super) margin: Margin,
    /// Whether the samples were brought to like load.
    pub(super) is_evened: bool,
    /// The stable Pods' median at each time.
    levels: BTreeMap<Tick, f64>,
    /// How far scores lay from their median in the history.
    past_distances: Vec<f64>,
}

impl Comparison {
    /// Evens out `samples`, and reads their history.
    pub(super) fn new(samples: &mut Samples<'_>, margin: Margin) -> Self {
        let is_evened = even_out(samples, margin.tolerance);
        let levels = levels(&samples.stable);
        let mut this = Self { margin, is_evened, levels, past_distances: Vec::new() };
        for first in grid::history(samples.start).step_by(WINDOW as usize) {
            let third: Vec<Tick> = (first..first + WINDOW).collect();
            let scores: Vec<f64> =
                samples.all().filter_map(|pod| this.score(pod, &third)).collect();
            this.past_distances.extend(distances(&scores));
        }
        this
    }

    /// `None` unless an updated and a stable Pod have a score.
    pub(super) fn measure<'a>(
        &self,
        samples: &Samples<'a>,
        window: &RangeInclusive<Tick>,
    ) -> Option<Measured<'a>> {
        let excesses = |tick| samples.updated.iter().filter_map(move |pod| self.excess(pod, tick));
        let kept: Vec<Tick> = window.clone().filter(|at| excesses(*at).next().is_some()).collect();
        let named = |pod: &PodSamples<'a>| Some((self.score(pod, &kept)?, pod.name));
        let updated: Vec<(f64, Option<&'a str>)> =
            samples.updated.iter().filter_map(named).collect();
        let stable: Vec<f64> =
            samples.stable.iter().filter_map(|pod| self.score(pod, &kept)).collect();

        let gap = mean(updated.iter().map(|(score, _)| *score))? - median(stable.iter().copied())?;
        let levels: Vec<f64> = kept.iter().map(|tick| self.levels[tick]).collect();
        let level = mean(levels.iter().copied())?;
        let noise = match self.margin.by_version {
            // There are no Pods to differ from each other, so the gap's own scatter has to do.
            true => {
                let gaps = Vec::from_iter(kept.iter().filter_map(|tick| mean(excesses(*tick))));
                ninth_decile(distances(&gaps))? / 2.0
            }
            false => self.noise(updated.len(), &stable)?,
        };
        let (margin, Expected { likely, possible, noise: noisier, .. }) =
            (self.margin, self.margin.expected);
        let room = margin.tolerance(&levels, possible) + 2.0 * noise * possible * noisier;
        let allowance = margin.shift(level, possible) + room * earliness(samples, window)?;
        let good = margin.shift(level, likely) + margin.tolerance(&levels, likely) + noise * likely;
        let grade = Grade::of_gap(gap, mean(excesses(*kept.last()?))?, good, allowance);
        Some(Measured {
            updated: level + margin.worse.sign() * gap,
            stable: Some(level),
            limit: level + margin.worse.sign() * allowance,
            grade,
            pods: (updated.len(), stable.len()),
            worst: updated.iter().max_by(|a, b| a.0.total_cmp(&b.0))?.1,
            breaches: None,
        })
    }

    /// How much worse than the level a Pod is. A sample without a level is missing.
    pub(super) fn excess(&self, pod: &PodSamples<'_>, tick: Tick) -> Option<f64> {
        Some(self.margin.worse.sign() * (pod.at(tick)? - self.levels.get(&tick)?))
    }

    fn score(&self, pod: &PodSamples<'_>, times: &[Tick]) -> Option<f64> {
        score(times.iter().filter_map(|tick| self.excess(pod, *tick)))
    }

    /// The gap that chance explains.
    fn noise(&self, updated: usize, stable: &[f64]) -> Option<f64> {
        let distance = ninth_decile(distances(stable).chain(self.past_distances.iter().copied()))?;
        Some(distance * (1.0 / updated as f64 + 1.0 / stable.len() as f64).sqrt())
    }
}

/// The mean without the spikes.
pub(super) fn score(excesses: impl Iterator<Item = f64>) -> Option<f64> {
    let mut excesses = sorted(excesses);
    excesses.truncate(excesses.len().saturating_sub(SPIKES));
    mean(excesses)
}

/// Early looks need a gap this many times as large, which limits the cost of looking again and again.
pub(super) fn earliness(samples: &Samples<'_>, window: &RangeInclusive<Tick>) -> Option<f64> {
    let first_usable = samples.updated.iter().filter_map(|pod| pod.usable_from).min()?;
    let usable = window.clone().filter(|tick| *tick >= first_usable).count();
    Some((WINDOW as usize - SPIKES) as f64 / usable.checked_sub(SPIKES)? as f64)
}

fn distances(scores: &[f64]) -> impl Iterator<Item = f64> {
    let middle = median(scores.iter().copied()).unwrap_or_default();
    scores.iter().map(move |score| (score - middle).abs())
}

fn levels(stable: &[PodSamples<'_>]) -> BTreeMap<Tick, f64> {
    let mut by_time: BTreeMap<Tick, Vec<f64>> = BTreeMap::new();
    for (tick, value) in stable.iter().flat_map(|pod| &pod.values) {
        by_time.entry(*tick).or_default().push(*value);
    }
    by_time.into_iter().filter_map(|(tick, values)| Some((tick, median(values)?))).collect()
}

/// Brings every Pod with a history to the updated Pods' usual load, if most have one.
fn even_out(samples: &mut Samples<'_>, tolerance: Tolerance) -> bool {
    let is_relative = matches!(tolerance, Tolerance::Percent(_));
    let history = grid::history(samples.start);
    let usual = |pod: &PodSamples<'_>| {
        let past: Vec<f64> = pod.within(&history).map(|(_, value)| value).collect();
        let is_known = past.len() >= SAMPLES_FOR_USUAL;
        median(past).filter(|usual| is_known && (!is_relative || *usual > 0.0))
    };
    let updated: Vec<Option<f64>> = samples.updated.iter().map(usual).collect();
    let stable: Vec<Option<f64>> = samples.stable.iter().map(usual).collect();
    let mostly_known = |all: &[Option<f64>]| is_most(all.iter().flatten().count(), all.len());
    let target = mean(updated.iter().flatten().copied());
    let Some(target) = target.filter(|_| mostly_known(&updated) && mostly_known(&stable)) else {
        return false;
    };
    let pods = samples.updated.iter_mut().chain(&mut samples.stable);
    for (pod, usual) in pods.zip(updated.into_iter().chain(stable)) {
        let Some(usual) = usual else { continue };
        for value in pod.values.values_mut() {
            *value =
                if is_relative { *value * (target / usual) } else { *value + (target - usual) };
        }
    }
    true
}
