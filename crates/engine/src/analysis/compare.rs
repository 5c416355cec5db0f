//! Compares the updated Pods with the stable ones.
//!
//! Successive samples of a Pod are correlated, so each Pod gets one score. Pods that run the old version
//! show how much scores differ by chance.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::grid::{self, Tick, WINDOW};
use super::samples::{Grade, Measured, PodSamples, Samples};
use super::statistics::{is_most, mean, median, sorted};
use super::{Tolerance, Worse};

/// The history that a Pod needs for a usual value.
const SAMPLES_FOR_USUAL: usize = 10;
/// A score leaves out this many of a Pod's worst samples, so that a spike fails nothing.
const SPIKES: usize = 2;

/// What all looks of a comparison share.
pub(super) struct Comparison {
    worse: Worse,
    tolerance: Tolerance,
    /// Whether the samples were brought to like load.
    pub(super) is_evened: bool,
    /// The stable Pods' median at each time.
    levels: BTreeMap<Tick, f64>,
    /// How far scores lay from their median in the history.
    past_distances: Vec<f64>,
}

impl Comparison {
    /// Evens out `samples`, and reads their history.
    pub(super) fn new(samples: &mut Samples<'_>, worse: Worse, tolerance: Tolerance) -> Self {
        let is_evened = even_out(samples, tolerance);
        let levels = levels(&samples.stable);
        let mut this = Self { worse, tolerance, is_evened, levels, past_distances: Vec::new() };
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
        let level = mean(kept.iter().map(|tick| self.levels[tick]))?;
        let noise = self.noise(updated.len(), &stable);
        let tolerance = match self.tolerance {
            Tolerance::Percent(percent) => level.abs() * percent.get() / 100.0,
            Tolerance::Amount(amount) => amount.get(),
        };
        // Early looks need a much larger gap, which limits the cost of looking again and again.
        let first_usable = samples.updated.iter().filter_map(|pod| pod.usable_from).min()?;
        let usable = window.clone().filter(|tick| *tick >= first_usable).count();
        let earliness = (WINDOW as usize - SPIKES) as f64 / (usable - SPIKES) as f64;
        let allowance = (tolerance + 2.0 * noise) * earliness;

        let latest = mean(excesses(*kept.last()?))?;
        let grade = if gap > allowance && latest > allowance {
            Grade::Bad
        } else if gap <= tolerance + noise {
            Grade::Good
        } else {
            Grade::Borderline
        };
        Some(Measured {
            updated: level + self.worse.sign() * gap,
            stable: Some(level),
            limit: level + self.worse.sign() * allowance,
            grade,
            pods: (updated.len(), stable.len()),
            worst: updated.iter().max_by(|a, b| a.0.total_cmp(&b.0))?.1,
            breaches: None,
        })
    }

    /// How much worse than the level a Pod is. A sample without a level is missing.
    pub(super) fn excess(&self, pod: &PodSamples<'_>, tick: Tick) -> Option<f64> {
        Some(self.worse.sign() * (pod.at(tick)? - self.levels.get(&tick)?))
    }

    fn score(&self, pod: &PodSamples<'_>, times: &[Tick]) -> Option<f64> {
        let mut excesses = sorted(times.iter().filter_map(|tick| self.excess(pod, *tick)));
        excesses.truncate(excesses.len().saturating_sub(SPIKES));
        mean(excesses)
    }

    /// The gap that chance explains. There is at least one `stable` score.
    fn noise(&self, updated: usize, stable: &[f64]) -> f64 {
        let all = sorted(distances(stable).chain(self.past_distances.iter().copied()));
        let distance = all[(9 * all.len()).div_ceil(10) - 1];
        distance * (1.0 / updated as f64 + 1.0 / stable.len() as f64).sqrt()
    }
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
