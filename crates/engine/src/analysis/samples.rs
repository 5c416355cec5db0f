//! Puts a check's answer on the grid, Pod by Pod.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use jiff::Timestamp;

use super::grid::{self, Grid, Tick};
use super::{Check, Query, Series, Spec, Step};

/// The samples of one check.
pub(super) struct Samples<'a> {
    /// The first sample time of the release.
    pub(super) start: Tick,
    pub(super) updated: Vec<PodSamples<'a>>,
    pub(super) stable: Vec<PodSamples<'a>>,
}

pub(super) struct PodSamples<'a> {
    /// `None` for the one series of a whole service.
    pub(super) name: Option<&'a str>,
    /// The first time from the release's start on at which it is usable.
    pub(super) usable_from: Option<Tick>,
    /// Its history and its usable samples.
    pub(super) values: BTreeMap<Tick, f64>,
}

/// Why an answer's series cannot be given to Pods.
pub(super) enum Ambiguity<'a> {
    NoPodLabel,
    TwoForPod(&'a str),
    SeveralForService(usize),
}

/// What a rule makes of a window.
pub(super) struct Measured<'a> {
    pub(super) updated: f64,
    pub(super) stable: Option<f64>,
    pub(super) limit: f64,
    pub(super) grade: Grade,
    /// The updated and the stable Pods behind the numbers.
    pub(super) pods: (usize, usize),
    pub(super) worst: Option<&'a str>,
    /// For a fixed limit.
    pub(super) breaches: Option<Breaches>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Grade {
    Good,
    Borderline,
    Bad,
    /// Bad, but so are the stable Pods.
    AllBad,
}

#[derive(Clone, Copy)]
pub(super) struct Breaches {
    pub(super) count: usize,
    /// The times with data.
    pub(super) of: usize,
}

impl<'a> Samples<'a> {
    pub(super) fn of_series(
        spec: &Spec,
        check: &Check,
        step: &'a Step,
        series: &'a [Series],
    ) -> Result<Self, Ambiguity<'a>> {
        if !check.query().is_some_and(Query::is_per_pod) {
            return match series {
                [] => Ok(Self::of_service(spec, check, step, &[])),
                [one] => Ok(Self::of_service(spec, check, step, &one.points)),
                _ => Err(Ambiguity::SeveralForService(series.len())),
            };
        }
        let mut by_pod: BTreeMap<&str, Option<&Series>> =
            step.pods.iter().map(|pod| (pod.name.as_str(), None)).collect();
        for one in series {
            let name = one.labels.get(&spec.pod_label).filter(|name| !name.is_empty());
            let name = name.ok_or(Ambiguity::NoPodLabel)?.as_str();
            if by_pod.get_mut(name).is_some_and(|slot| slot.replace(one).is_some()) {
                return Err(Ambiguity::TwoForPod(name));
            }
        }
        let (grid, settling) = (spec.grid(), spec.settling(check));
        let mut samples = Self::empty(grid, step);
        for pod in &step.pods {
            let points = by_pod[pod.name.as_str()].map_or(&[][..], |series| &series.points);
            let settled = pod.ready_since.map(|since| grid.after_waiting(since, settling));
            let one = PodSamples::new(Some(&pod.name), grid, samples.start, settled, points);
            if pod.updated { samples.updated.push(one) } else { samples.stable.push(one) }
        }
        Ok(samples)
    }

    /// One series for the whole service counts as one updated Pod, usable when the first real one is.
    pub(super) fn of_service(
        spec: &Spec,
        check: &Check,
        step: &Step,
        points: &[(Timestamp, f64)],
    ) -> Self {
        let grid = spec.grid();
        let first = step.pods.iter().filter(|pod| pod.updated).filter_map(|pod| pod.ready_since);
        let settled = first.min().map(|since| grid.after_waiting(since, spec.settling(check)));
        let mut samples = Self::empty(grid, step);
        samples.updated.push(PodSamples::new(None, grid, samples.start, settled, points));
        samples
    }

    fn empty(grid: Grid, step: &Step) -> Self {
        Self { start: grid.at_or_after(step.started_at), updated: Vec::new(), stable: Vec::new() }
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &PodSamples<'a>> {
        self.updated.iter().chain(&self.stable)
    }
}

impl<'a> PodSamples<'a> {
    fn new(
        name: Option<&'a str>,
        grid: Grid,
        start: Tick,
        settled: Option<Tick>,
        points: &[(Timestamp, f64)],
    ) -> Self {
        let usable_from = settled.map(|tick| tick.max(start));
        let mut points = points.to_vec();
        points.sort_by_key(|(time, _)| *time);
        let mut values = BTreeMap::new();
        for (time, value) in points {
            // The last value of an interval is its sample, even if that makes it missing.
            values.insert(grid.at_or_after(time), value);
        }
        values.retain(|tick, value| {
            let is_usable = usable_from.is_some_and(|from| *tick >= from);
            value.is_finite() && (is_usable || grid::history(start).contains(tick))
        });
        Self { name, usable_from, values }
    }

    pub(super) fn at(&self, tick: Tick) -> Option<f64> {
        self.values.get(&tick).copied()
    }

    pub(super) fn within(&self, times: &RangeInclusive<Tick>) -> impl Iterator<Item = (Tick, f64)> {
        times.clone().filter_map(|tick| Some((tick, self.at(tick)?)))
    }
}
