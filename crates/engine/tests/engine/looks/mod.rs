//! The task that takes looks, for the small clusters of both fronts. It has no series: a test says how the
//! updated Pods do, and a step can pass ten seconds after it is reached.

use engine::analysis::{CheckResult, Look, Number, Reason, Spec, Verdict};
use engine::checks::{CheckStatus, Checks, Reading, Request};
use jiff::{SignedDuration, Timestamp};
use proptest::prelude::Strategy;

/// What a look finds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Metrics {
    #[default]
    Good,
    /// Fails as soon as there is an updated Pod.
    Bad,
    /// Prometheus has no series.
    Empty,
    /// The same, with `onNoData: Skip`.
    Idle,
    /// Prometheus does not answer.
    Unreachable,
    /// The task hangs, and reports nothing.
    Silent,
}

impl Metrics {
    pub(crate) fn any() -> impl Strategy<Value = Self> {
        use Metrics::{Bad, Good, Silent, Unreachable};
        proptest::sample::select(vec![Good, Good, Good, Good, Bad, Unreachable, Silent])
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Looks {
    pub(crate) metrics: Metrics,
    /// What the front is given.
    pub(crate) checks: Checks,
    pub(crate) taken: u32,
    /// Each pass: the revision, and how many Pods ran it.
    pub(crate) passes: Vec<(String, u32)>,
}

impl Looks {
    /// Those of a rollout that has the annotation.
    pub(crate) fn asked() -> Self {
        let request = Request { name: Some("slo".into()), ..Request::default() };
        Self {
            checks: Checks { request, spec_hash: Some("first".into()), ..Checks::default() },
            ..Self::default()
        }
    }

    fn request(&mut self) -> &mut Request {
        &mut self.checks.request
    }

    pub(crate) fn annotate(&mut self, named: bool) {
        self.request().name = named.then(|| "slo".into());
    }

    pub(crate) fn edit_spec(&mut self) {
        self.checks.spec_hash = Some("edited".into());
    }

    pub(crate) fn skip(&mut self, check: &CheckStatus) {
        self.request().skip = Some(check.watch.id());
        self.request().note = Some("known".into());
    }

    pub(crate) fn clear_skip(&mut self) {
        self.request().skip = None;
    }

    pub(crate) fn retry(&mut self, check: &CheckStatus) {
        self.request().retry = Some(check.watch.since);
    }

    /// Takes a look if the status wants one. `count` counts the Pods of a revision.
    pub(crate) fn tick(
        &mut self,
        check: Option<&CheckStatus>,
        count: impl Fn(&str) -> u32,
        now: Timestamp,
    ) {
        let Some(watch) = check.and_then(CheckStatus::wanted) else { return };
        let updated = count(&watch.pod_revision);
        let ripe = watch.reached_at.is_some_and(|at| at + SignedDuration::from_secs(10) <= now);
        let (verdict, reason) = match self.metrics {
            Metrics::Silent => return,
            Metrics::Unreachable => (Verdict::Inconclusive, Reason::Unreachable),
            Metrics::Bad if updated > 0 => (Verdict::Failed, Reason::WorseThanStable),
            Metrics::Good if ripe => (Verdict::Passed, Reason::WithinLimit),
            Metrics::Empty if ripe => (Verdict::Inconclusive, Reason::NoData),
            Metrics::Idle if ripe => (Verdict::Skipped, Reason::NoData),
            Metrics::Good | Metrics::Bad | Metrics::Empty | Metrics::Idle => {
                (Verdict::Watching, Reason::Collecting)
            }
        };
        if verdict == Verdict::Passed {
            self.passes.push((watch.revision.clone(), updated));
        }
        let message = format!("cpu is {}.", reason.name());
        let result = CheckResult {
            updated: Number::new(updated.into()),
            ..CheckResult::without_numbers("cpu", verdict, reason, message)
        };
        let spec = Spec { duration_seconds: 10, ..Spec::default() };
        let look = Look { at: now, checks: vec![result], ..Look::default() };
        let reading = Reading::new(watch.clone(), &spec, look, now);
        self.checks.reading = Some(Reading { spec_hash: self.checks.spec_hash.clone(), ..reading });
        self.taken += 1;
    }

    /// Whether at least this many Pods of the revision have passed.
    pub(crate) fn has_passed(&self, revision: &str, pods: u32) -> bool {
        self.passes.iter().any(|(passed, count)| passed == revision && *count >= pods)
    }
}

/// Whether a history of these checks, however long, could have a sample of this time.
pub(crate) fn is_history(check: &CheckStatus, at: Timestamp) -> bool {
    let step = check.step([]);
    at < step.started_at && !step.rejected.iter().any(|it| (it.from..=it.until).contains(&at))
}
