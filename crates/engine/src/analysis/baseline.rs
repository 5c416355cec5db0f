//! Compares the updated Pods with the time before the release, when no stable Pod is left or gets requests.
//!
//! The load may have changed since, so it takes a much larger gap to fail than beside stable Pods.

use std::ops::RangeInclusive;

use super::compare::{Margin, earliness, score};
use super::grid::{self, HISTORY, Tick, WINDOW};
use super::samples::{Grade, Measured, Samples};
use super::statistics::{median, ninth_decile};
use super::{Tolerance, Worse};

/// The history that makes a baseline.
const LEAST_SAMPLES: usize = 3;
/// A failure takes this many times the tolerance.
const TOLERANCES_TO_FAIL: f64 = 4.0;
/// The tolerance grows this much once the history is older than it is long.
const AGEING: f64 = 2.0;

pub(super) struct Before {
    margin: Margin,
    /// The Pods' median at the history's last ten times with samples.
    recent: Vec<f64>,
    level: f64,
    /// How far the history strayed from the level.
    noise: f64,
    pods: usize,
}

impl Before {
    /// `None` if the history is too short.
    pub(super) fn new(samples: &Samples<'_>, margin: Margin) -> Option<Self> {
        let history = grid::history(samples.start);
        let at = |tick| median(samples.with_earlier().filter_map(|pod| pod.at(tick)));
        let all: Vec<f64> = history.clone().rev().filter_map(at).collect();
        let recent: Vec<f64> = all.iter().copied().take(WINDOW as usize).collect();
        let level = median(recent.iter().copied()).filter(|_| all.len() >= LEAST_SAMPLES)?;
        // An incident in the history must not excuse a regression of its size.
        let strays = || all.iter().map(|value| (value - level).abs());
        let noise = ninth_decile(strays())?.min(3.0 * median(strays())?);
        let pods = samples.with_earlier().filter(|pod| pod.within(&history).next().is_some());
        Some(Self { margin, recent, level, noise, pods: pods.count() })
    }

    /// `None` unless the updated Pods have a score.
    pub(super) fn measure<'a>(
        &self,
        samples: &Samples<'a>,
        window: &RangeInclusive<Tick>,
    ) -> Option<Measured<'a>> {
        let (Self { margin, level, noise, .. }, sign) = (self, self.margin.worse.sign());
        let at = |tick| {
            samples
                .updated
                .iter()
                .filter_map(move |pod| Some((sign * (pod.at(tick)? - level), pod.name)))
        };
        let excesses: Vec<(Tick, f64)> = window
            .clone()
            .filter_map(|tick| Some((tick, median(at(tick).map(|it| it.0))?)))
            .collect();
        let (gap, (last, latest)) = (score(excesses.iter().map(|it| it.1))?, *excesses.last()?);

        let is_relative = matches!(margin.tolerance, Tolerance::Percent(_));
        let is_old = is_relative && window.end() - samples.start > HISTORY;
        let tolerance =
            |factor| margin.tolerance(&self.recent, factor) * if is_old { AGEING } else { 1.0 };
        let bound = |factor: f64, room: f64| {
            let expected = level.abs() * factor;
            // Half as much is as far down as twice as much is up.
            let is_drop = is_relative && margin.worse == Worse::Lower && expected > 0.0;
            margin.shift(*level, factor)
                + if is_drop { expected * room / (expected + room) } else { room }
        };
        let (likely, possible) = (margin.expected.likely, margin.expected.possible);
        let room = TOLERANCES_TO_FAIL * tolerance(possible) + 2.0 * noise * possible;
        let allowance = bound(possible, room * earliness(samples, window)?);
        let good = bound(likely, tolerance(likely) + noise * likely);
        Some(Measured {
            updated: level + sign * gap,
            stable: Some(*level),
            limit: level + sign * allowance,
            grade: Grade::of_gap(gap, latest, good, allowance),
            pods: (at(last).count(), self.pods),
            worst: at(last).max_by(|a, b| a.0.total_cmp(&b.0))?.1,
            breaches: None,
        })
    }
}
