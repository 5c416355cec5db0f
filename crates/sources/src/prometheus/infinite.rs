//! A ratio has no point where its denominator has no series, as with successes that never happened. If the
//! numerator is positive there, the ratio is infinite.

use std::collections::BTreeSet;
use std::iter::successors;

use engine::analysis::{Pod, Series};
use jiff::{SignedDuration, Timestamp};

use crate::range::Range;

/// A Pod's name, or `None` for the whole service, and a time.
pub(crate) type SampleKey = (Option<String>, Timestamp);

/// Tells series apart by a Pod's label alone, because a division drops or changes the others.
#[derive(Clone, Copy)]
pub(crate) struct ByPod<'a> {
    /// `None` for a query about the whole service.
    pub(crate) label: Option<&'a str>,
}

impl ByPod<'_> {
    /// Whether one of the updated `pods` lacks a point in the `window`, once it has settled.
    pub(crate) fn has_gap(
        self,
        ratio: &[Series],
        pods: &[Pod],
        settling: SignedDuration,
        window: Range,
    ) -> bool {
        pods.iter().filter(|pod| pod.updated).any(|pod| {
            let Some(ready) = pod.first_ready.or(pod.ready_since) else { return false };
            let known = self.times(ratio, self.label.map(|_| &pod.name));
            successors(Some(window.start), |at| at.checked_add(window.step).ok())
                .take_while(|at| *at <= window.end)
                .any(|at| at.duration_since(ready) >= settling && !known.contains(&at))
        })
    }

    /// Where the `series` are above zero.
    pub(crate) fn positive(self, series: &[Series]) -> BTreeSet<SampleKey> {
        let mut places = BTreeSet::new();
        for one in series.iter().filter(|it| self.label.is_none() || self.owner(it).is_some()) {
            let points = one.points.iter().filter(|(_, value)| *value > 0.0);
            places.extend(points.map(|(at, _)| (self.owner(one).cloned(), *at)));
        }
        places
    }

    /// Removes the `places` at which the `series` have a point.
    pub(crate) fn remove_covered(self, places: &mut BTreeSet<SampleKey>, series: &[Series]) {
        for one in series {
            for (at, _) in &one.points {
                places.remove(&(self.owner(one).cloned(), *at));
            }
        }
    }

    pub(crate) fn make_infinite(self, ratio: &mut Vec<Series>, places: BTreeSet<SampleKey>) {
        for (name, at) in places {
            let point = (at, f64::INFINITY);
            if let Some(series) = ratio.iter_mut().find(|it| self.owner(it) == name.as_ref()) {
                series.points.insert(series.points.partition_point(|it| it.0 < at), point);
            } else {
                let labels = self.label.map(str::to_owned).zip(name).into_iter().collect();
                ratio.push(Series { labels, points: vec![point] });
            }
        }
    }

    fn times(self, series: &[Series], name: Option<&String>) -> BTreeSet<Timestamp> {
        let own = series.iter().filter(|it| self.owner(it) == name);
        own.flat_map(|it| &it.points).map(|(at, _)| *at).collect()
    }

    fn owner(self, series: &Series) -> Option<&String> {
        series.labels.get(self.label?)
    }
}
