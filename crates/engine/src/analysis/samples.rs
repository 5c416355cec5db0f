//! Puts a check's answer on the grid, Pod by Pod.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use jiff::{SignedDuration, Timestamp};

use super::grid::{self, Grid, Tick};
use super::load::Dependence;
use super::{Check, Pod, Series, Spec, Step, scope};

/// The samples of one check.
pub(super) struct Samples<'a> {
    /// The first sample time of the release.
    pub(super) start: Tick,
    pub(super) updated: Vec<PodSamples<'a>>,
    /// Those that get requests.
    pub(super) stable: Vec<PodSamples<'a>>,
    /// Stable Pods that are gone or get no requests. Only their history counts.
    pub(super) earlier: Vec<PodSamples<'a>>,
}

pub(super) struct PodSamples<'a> {
    /// `None` for the one series of a whole service.
    pub(super) name: Option<&'a str>,
    /// The first time from the release's start on at which it is usable.
    pub(super) usable_from: Option<Tick>,
    /// The first time from which it is usable without a break.
    pub(super) settled_from: Option<Tick>,
    /// Its history and its usable samples.
    pub(super) values: BTreeMap<Tick, f64>,
    /// The usable times at which it is infinitely bad.
    pub(super) infinite: Vec<Tick>,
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

impl Grade {
    /// Of a comparison, in which `latest` is the excess at the last time.
    pub(super) fn of_gap(gap: f64, latest: f64, good: f64, allowance: f64) -> Self {
        if gap > allowance && latest > allowance {
            Self::Bad
        } else if gap <= good {
            Self::Good
        } else {
            Self::Borderline
        }
    }
}

impl<'a> Samples<'a> {
    pub(super) fn of_series(
        spec: &Spec,
        check: &Check,
        step: &'a Step,
        series: &'a [Series],
    ) -> Result<Self, Ambiguity<'a>> {
        let Some(query) = check.query().filter(|query| query.is_per_pod()) else {
            return match series {
                [] => Ok(Self::of_service(spec, check, step, &[])),
                [one] => Ok(Self::of_service(spec, check, step, &one.points)),
                _ => Err(Ambiguity::SeveralForService(series.len())),
            };
        };
        let names = step.pods.iter().map(|pod| pod.name.as_str()).chain(step.earlier_names());
        let mut by_pod: BTreeMap<&str, Option<&Series>> = names.map(|name| (name, None)).collect();
        for one in series {
            let name = one.labels.get(spec.pod_label_of(query)).filter(|name| !name.is_empty());
            let name = name.ok_or(Ambiguity::NoPodLabel)?.as_str();
            if by_pod.get_mut(name).is_some_and(|slot| slot.replace(one).is_some()) {
                return Err(Ambiguity::TwoForPod(name));
            }
        }
        let (times, has_stable_side) = (Times::new(spec, check, step), step.has_stable_side());
        let read = |name: &'a str, pod: &Pod| {
            times.read(Some(name), pod, by_pod[name].map_or(&[][..], |series| &series.points))
        };
        let mut samples = Self::empty(times.start);
        for pod in &step.pods {
            let side = match pod.updated {
                true => &mut samples.updated,
                false if has_stable_side => &mut samples.stable,
                false => &mut samples.earlier,
            };
            side.push(read(&pod.name, pod));
        }
        samples.earlier.extend(step.earlier_names().map(|name| read(name, &Pod::default())));
        Ok(samples)
    }

    /// One series for the whole service counts as one updated Pod, usable when the first real one is.
    pub(super) fn of_service(
        spec: &Spec,
        check: &Check,
        step: &Step,
        points: &[(Timestamp, f64)],
    ) -> Self {
        let (times, updated) =
            (Times::new(spec, check, step), || step.pods.iter().filter(|pod| pod.updated));
        let service = Pod {
            ready_since: updated().filter_map(|pod| pod.ready_since).min(),
            first_ready: updated().filter_map(|pod| pod.first_ready).min(),
            ..Pod::default()
        };
        Self { updated: vec![times.read(None, &service, points)], ..Self::empty(times.start) }
    }

    fn empty(start: Tick) -> Self {
        Self { start, updated: Vec::new(), stable: Vec::new(), earlier: Vec::new() }
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &PodSamples<'a>> {
        self.updated.iter().chain(&self.stable)
    }

    pub(super) fn with_earlier(&self) -> impl Iterator<Item = &PodSamples<'a>> {
        self.all().chain(&self.earlier)
    }
}

/// The times whose samples count for a check.
struct Times<'a> {
    check: &'a Check,
    grid: Grid,
    settling: SignedDuration,
    start: Tick,
    /// The first time of the release that counts; `None` if none does yet.
    first: Option<Tick>,
    /// The first time at which the routing cannot be why a denominator is zero.
    first_infinite: Option<Tick>,
    rejected: Vec<RangeInclusive<Tick>>,
}

impl<'a> Times<'a> {
    fn new(spec: &Spec, check: &'a Check, step: &Step) -> Self {
        let (grid, settling) = (spec.grid(), spec.settling(check));
        let start = grid.at_or_after(step.started_at);
        let steady =
            step.steady_since().map(|since| grid.after_waiting(since, settling).max(start));
        let first = if scope::needs_steady_load(check, step) { steady } else { Some(start) };
        // A Pod without requests still uses CPU.
        let may_be_idle = step.is_preview() || Dependence::of(check) == Dependence::Inverse;
        let first_infinite =
            if step.traffic.is_some() { steady } else { first }.filter(|_| !may_be_idle);
        let rejected = step.rejected.iter();
        let rejected =
            rejected.map(|it| grid.at_or_after(it.from)..=grid.after_waiting(it.until, settling));
        Self { check, grid, settling, start, first, first_infinite, rejected: rejected.collect() }
    }

    fn read<'p>(
        &self,
        name: Option<&'p str>,
        pod: &Pod,
        points: &[(Timestamp, f64)],
    ) -> PodSamples<'p> {
        let settled = |since| Some(self.grid.after_waiting(since, self.settling).max(self.first?));
        let settled_from = pod.ready_since.and_then(settled);
        // A stable Pod that is down would lower the bar of a comparison.
        let first_ready = pod.first_ready.filter(|_| pod.updated || !self.check.is_comparison());
        let usable_from = first_ready.and_then(settled).into_iter().chain(settled_from).min();
        // A cold Pod is no match for warm ones. A limit holds at all times, and may be one on restarts.
        let cold = pod.ready_since.zip(settled_from).filter(|_| self.check.is_comparison());
        let cold = cold.map_or(0..0, |(since, settled)| self.grid.at_or_after(since)..settled);
        let is_usable =
            |tick: &Tick| usable_from.is_some_and(|from| *tick >= from) && !cold.contains(tick);

        let mut points = points.to_vec();
        points.sort_by_key(|(time, _)| *time);
        let mut values = BTreeMap::new();
        for (time, value) in points {
            // The last value of an interval is its sample, even if that makes it missing.
            values.insert(self.grid.at_or_after(time), value);
        }
        let sign = self.check.rule().worse().sign();
        let infinite = values
            .iter()
            .filter(|(_, value)| sign * **value == f64::INFINITY)
            .map(|(tick, _)| *tick);
        let infinite = infinite
            .filter(is_usable)
            .filter(|tick| self.first_infinite.is_some_and(|first| *tick >= first))
            .collect();
        values
            .retain(|tick, value| value.is_finite() && (is_usable(tick) || self.is_history(*tick)));
        PodSamples { name, usable_from, settled_from, values, infinite }
    }

    fn is_history(&self, tick: Tick) -> bool {
        grid::history(self.start).contains(&tick)
            && !self.rejected.iter().any(|it| it.contains(&tick))
    }
}

impl PodSamples<'_> {
    pub(super) fn at(&self, tick: Tick) -> Option<f64> {
        self.values.get(&tick).copied()
    }

    pub(super) fn within(&self, times: &RangeInclusive<Tick>) -> impl Iterator<Item = (Tick, f64)> {
        times.clone().filter_map(|tick| Some((tick, self.at(tick)?)))
    }
}
