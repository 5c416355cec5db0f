//! Two skips that the samples alone would allow, although they are only missing for a while. The analysis cannot
//! know that, because it sees one look.

use jiff::SignedDuration;

use super::follow::STALE_LOOKS;
use super::{CheckStatus, Reading};
use crate::analysis::{CheckResult, Look, Reason, Spec, Step, Verdict};

impl Reading {
    /// The look was taken while the workload lacked Pods. One of those may be the last stable Pod, on its way
    /// back from an eviction, so no comparison is skipped for the lack of one, or passes by the history.
    pub fn hold_for_missing_pods(&mut self, spec: &Spec, step: &Step) {
        if step.pods.iter().any(|pod| !pod.updated) {
            return;
        }
        let (verdict, reason) = match self.earliest_pass {
            Some(at) if at <= self.look.at => (Verdict::Inconclusive, Reason::NoData),
            _ => (Verdict::Watching, Reason::Collecting),
        };
        let waits = |it: &CheckResult| match it.reason {
            Reason::OtherStep | Reason::NoTraffic => false,
            reason => reason == Reason::NoBaseline || it.verdict.lets_step_end(),
        };
        let results = spec.checks.iter().zip(&mut self.look.checks);
        for (_, check) in results.filter(|(asked, it)| asked.is_comparison() && waits(it)) {
            let name = &check.name;
            let message = format!(
                "{name} has no stable Pod to compare with, and waits for the Pods that the workload lacks."
            );
            *check = CheckResult::without_numbers(name, verdict, reason, message);
        }
    }
}

impl CheckStatus {
    /// The look of `reading`, in which `onNoData: Skip` counts only if the whole window was answered. Prometheus
    /// has no samples of the time when it was down, and that may have been while nobody looked.
    pub fn without_outages(&mut self, reading: &Reading) -> Look {
        let mut look = reading.look.clone();
        let interval = |duration: u32| SignedDuration::from_secs((duration / 10).max(1).into());
        let patience = interval(self.duration_seconds.max(reading.duration_seconds));
        let patience = patience * STALE_LOOKS.cast_signed();
        let previous = self.checks.iter().filter_map(|it| Some(it.looks.last()?.at)).max();
        let unbroken = previous.is_some_and(|at| look.at.duration_since(at) <= patience);
        let since = self.answered_since.filter(|_| unbroken).unwrap_or(look.at);
        let unanswered =
            |it: &CheckResult| matches!(it.reason, Reason::Unreachable | Reason::NotConfigured);
        self.answered_since = (!look.checks.iter().any(unanswered)).then_some(since);

        // A window is a look's own time and the nine before.
        let whole = since.checked_add(interval(reading.duration_seconds) * 9).ok();
        let Some(whole) = whole.filter(|at| *at > look.at) else { return look };
        for check in &mut look.checks {
            if (check.verdict, check.reason) == (Verdict::Skipped, Reason::NoData) {
                (check.verdict, check.reason) = (Verdict::Watching, Reason::Collecting);
                check.message += &format!(
                    " Looks were missed or got no answer, so it is not skipped before {whole:.0}."
                );
            }
        }
        look
    }
}
