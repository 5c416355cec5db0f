//! The samples from before a release. They do not change, so each Pod's are asked for once.

use std::collections::{BTreeMap, BTreeSet};

use engine::analysis::{Answer, Pod, Series};
use jiff::Timestamp;

use crate::range::Range;

/// What earlier looks at one rollout have learnt. It only saves requests, so losing it is harmless.
#[derive(Debug, Default)]
pub struct History {
    /// In the order of the spec's checks.
    pub(crate) checks: Vec<CheckHistory>,
}

/// The history of one check.
#[derive(Debug, Default)]
pub(crate) struct CheckHistory {
    pub(crate) value: QueryHistory,
    pub(crate) denominator: QueryHistory,
    pub(crate) unlabelled: QueryHistory,
}

/// The history of one query.
#[derive(Debug, Default)]
pub(crate) struct QueryHistory {
    /// The query, expanded for no Pod in particular, and its times.
    of: Option<(Vec<String>, Range)>,
    /// The Pods that were asked for, also those without samples.
    asked: BTreeSet<String>,
    samples: Samples,
}

impl QueryHistory {
    /// Those of `pods` that have yet to be asked for. Another query or range starts afresh.
    pub(crate) fn missing(&mut self, query: Vec<String>, range: Range, pods: &[Pod]) -> Vec<Pod> {
        let of = Some((query, range));
        if self.of != of {
            *self = Self { of, ..Self::default() };
        }
        pods.iter().filter(|pod| !self.asked.contains(&pod.name)).cloned().collect()
    }

    /// Adds the samples of `pods`, and returns all that are known.
    pub(crate) fn with(&mut self, pods: Vec<Pod>, samples: Samples) -> Samples {
        let mut all = self.samples.clone();
        all.add(samples);
        // An answer with warnings may be partial.
        if all.warnings.is_empty() && !pods.is_empty() {
            self.asked.extend(pods.into_iter().map(|pod| pod.name));
            self.samples.clone_from(&all);
        }
        all
    }
}

/// The series of several answers. Those with equal labels are one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Samples {
    series: BTreeMap<BTreeMap<String, String>, BTreeMap<Timestamp, f64>>,
    warnings: BTreeSet<String>,
}

impl Samples {
    /// The samples of an answer, or else the answer.
    pub(crate) fn of(answer: Answer) -> Result<Self, Answer> {
        let Answer::Series { series, parts, warnings } = answer else { return Err(answer) };
        // Merged, a series that comes twice would hide one of its values. The analysis refuses it.
        if BTreeSet::from_iter(series.iter().map(|it| &it.labels)).len() < series.len() {
            return Err(Answer::Series { series, parts, warnings });
        }
        let series =
            series.into_iter().map(|it| (it.labels, it.points.into_iter().collect())).collect();
        Ok(Self { series, warnings: warnings.into_iter().collect() })
    }

    pub(crate) fn add(&mut self, other: Self) {
        for (labels, points) in other.series {
            self.series.entry(labels).or_default().extend(points);
        }
        self.warnings.extend(other.warnings);
    }

    /// The samples at the times of `range`.
    pub(crate) fn within(&self, range: Range) -> Self {
        let mut part = self.clone();
        part.series.retain(|_, points| {
            points.retain(|at, _| (range.start..=range.end).contains(at));
            !points.is_empty()
        });
        part
    }

    /// The series. Their warnings are added to `warnings`.
    pub(crate) fn into_series(self, warnings: &mut BTreeSet<String>) -> Vec<Series> {
        warnings.extend(self.warnings);
        let series = self.series.into_iter();
        series.map(|(labels, points)| Series { labels, points: Vec::from_iter(points) }).collect()
    }
}

#[cfg(test)]
mod tests {
    use engine::analysis::Parts;

    use super::*;

    #[test]
    fn a_series_that_comes_twice_in_one_answer_is_not_merged() {
        let labels = BTreeMap::from([("pod".to_owned(), "web-0".to_owned())]);
        let series =
            |value| Series { labels: labels.clone(), points: vec![(Timestamp::UNIX_EPOCH, value)] };
        let answer = Answer::Series {
            series: vec![series(9.0), series(1.0)],
            parts: Parts::default(),
            warnings: Vec::new(),
        };
        assert_eq!(Samples::of(answer.clone()).unwrap_err(), answer);
    }
}
