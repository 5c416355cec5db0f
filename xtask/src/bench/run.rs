//! The figures of one release, and which of several releases stands for a case.

use super::audit::Request;
use super::case::Case;
use super::phases::Phases;
use super::rehearsed::Rehearsed;
use super::requests::Counts;
use super::timeline::{Span, Timeline};
use super::usage::Usage;

#[derive(Debug, Clone)]
pub(super) struct Run {
    pub(super) span: Span,
    pub(super) most_down: i32,
    pub(super) phases: Phases,
    pub(super) counts: Counts,
    /// The operator's, unless it served other cases too.
    pub(super) usage: Option<Usage>,
    /// The operator's, from the change of the template until it rests.
    pub(super) requests: Vec<Request>,
    /// The new Pods, with the time when each was ready.
    pub(super) ready: Vec<(f64, String)>,
    pub(super) rehearsed: Option<Rehearsed>,
}

impl Run {
    /// `None` if the timeline has no release of that revision.
    pub(super) fn new(
        case: Case,
        timeline: &Timeline,
        revision: u32,
        requests: Vec<Request>,
        usage: Option<Usage>,
    ) -> Option<Self> {
        let span = timeline.span(revision)?;
        let ready = timeline.of(revision).filter_map(|pod| Some((pod.ready?, pod.name.clone())));
        Some(Self {
            span,
            most_down: timeline.most_down(revision),
            phases: Phases::mean(case, timeline, &requests, revision, span.start),
            counts: Counts::of(case, &requests),
            usage,
            requests,
            ready: ready.collect(),
            rehearsed: None,
        })
    }

    /// The run with the median time, the slower of two. Its peaks are those of all runs.
    pub(super) fn median(runs: &[Self]) -> Option<Self> {
        let mut by_time: Vec<&Self> = runs.iter().collect();
        by_time.sort_by(|a, b| a.span.seconds().total_cmp(&b.span.seconds()));
        let mut median = (*by_time.get(runs.len() / 2)?).clone();
        for run in runs {
            median.most_down = median.most_down.max(run.most_down);
            if let (Some(peak), Some(usage)) = (&mut median.usage, run.usage) {
                peak.megabytes = peak.megabytes.max(usage.megabytes);
            }
        }
        Some(median)
    }

    /// One Pod that is replaced in so many seconds, without a request.
    #[cfg(test)]
    pub(super) fn lasting(case: Case, seconds: f64, megabytes: f64) -> Self {
        let timeline = Timeline::of_replacements(&[("web0-0", [0.0, 0.0, 0.0, seconds])]);
        let usage = Usage { cpu_seconds: 0.5, megabytes };
        Self::new(case, &timeline, 1, Vec::new(), Some(usage)).expect("it has a release")
    }
}

#[cfg(test)]
mod tests {
    use super::super::case::{Driver, Workload};
    use super::*;

    #[test]
    fn the_median_run_has_the_peaks_of_all() {
        let case = Case::new(Workload::StatefulSet, Driver::Rollout);
        let mut runs = [(9.0, 30.0), (5.0, 33.0), (6.0, 31.0)]
            .map(|(seconds, megabytes)| Run::lasting(case, seconds, megabytes));
        runs[0].most_down = 26;
        let median = Run::median(&runs).unwrap();
        let figures = (median.span.seconds(), median.most_down, median.usage.unwrap().megabytes);
        assert_eq!(figures, (6.0, 26, 33.0));
    }
}
