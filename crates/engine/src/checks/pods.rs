//! What the status remembers of the Pods, and the step that the analysis gets.
//!
//! A Pod that has restarted does not say whether it had been ready before, so that is recorded while it is.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

use super::steps::whole;
use super::{CheckStatus, RejectedTime, Release, State, past};
use crate::analysis::{self, Period, Step};
use crate::world::Pod;

/// For how many updated Pods the status has the time.
const RECORDED_PODS: usize = 50;

/// An updated Pod that has been ready.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadyPod {
    /// Its name.
    pub name: String,
    /// When it first was.
    pub at: Timestamp,
}

impl CheckStatus {
    /// The step to judge, for the operator and for `sluice check`. Each of the workload's Pods comes with the
    /// start of its warm-up.
    pub fn step<'a>(&self, pods: impl IntoIterator<Item = (&'a Pod, Option<Timestamp>)>) -> Step {
        let watch = &self.watch;
        // A Pod without a working Node has no data, and that is not its revision's fault.
        let staying = pods.into_iter().filter(|(pod, _)| pod.deletion.is_none() && !pod.is_lost());
        let pods = staying.filter_map(|(pod, since)| {
            let seen = watch.pod(&pod.name, &pod.revision, since)?;
            Some(analysis::Pod { first_ready: self.first_ready(pod, seen.updated), ..seen })
        });
        // No history reaches beyond the start.
        let earlier = self.rejected.iter().filter(|it| it.from < Some(watch.started_at));
        let period = |it: &RejectedTime| Period {
            from: it.from.unwrap_or(Timestamp::UNIX_EPOCH),
            until: it.until.unwrap_or(watch.started_at),
        };
        Step {
            number: Some(watch.step),
            started_at: watch.started_at,
            reached_at: watch.reached_at,
            pods: pods.collect(),
            traffic: watch.observed_traffic(),
            rejected: earlier.map(period).collect(),
            baseline: self.baseline.clone(),
            awaits_approval: watch.awaits_approval,
            when: Some(watch.when),
            runs: self.run_results(),
        }
    }

    fn first_ready(&self, pod: &Pod, updated: bool) -> Option<Timestamp> {
        let watch = &self.watch;
        let restarted_after = |at| pod.restart.as_ref().is_some_and(|it| it.at > at);
        let recorded =
            self.ready_pods.iter().find(|it| it.name == pod.name && pod.created <= it.at);
        if let Some(recorded) = recorded.filter(|_| updated) {
            let at = watch.retried_at.map_or(recorded.at, |at| at.max(recorded.at));
            let is_broken = restarted_after(at) || pod.ready_since.is_none_or(|since| since > at);
            return is_broken.then_some(at);
        }
        // Without a record, a Pod that can get ready is taken to have been so with the rest of its revision.
        let lacks_record = self.baseline.is_none() || self.ready_pods.len() >= RECORDED_PODS;
        let at =
            if updated { watch.reached_at.filter(|_| lacks_record)? } else { watch.started_at };
        let gets_ready = pod.ready_since.is_some() || pod.unready_since > Some(at);
        (gets_ready && pod.created <= at && restarted_after(at)).then_some(at)
    }

    /// Takes in the Pods of a release that goes on.
    pub(crate) fn see_pods(&mut self, release: &Release<'_>, now: Timestamp) {
        let Some(baseline) = &mut self.baseline else { return };
        if baseline.pods.is_empty() {
            baseline.pods = release.baseline_pods();
        }
        if release.superseded_since().is_none() {
            past::end(&mut self.rejected, whole(now));
        }
        if self.state != State::Decided {
            self.record_ready(release, now);
        }
    }

    fn record_ready(&mut self, release: &Release<'_>, now: Timestamp) {
        let oldest = |pods: &[ReadyPod]| pods.iter().map(|it| it.at).min();
        let before = oldest(&self.ready_pods);
        let mut pods = BTreeMap::from_iter(release.updated().map(|pod| (pod.name.as_str(), pod)));
        // A StatefulSet's Pod leaves its name to its successor.
        self.ready_pods.retain(|it| pods.get(&*it.name).is_some_and(|pod| pod.created <= it.at));
        for recorded in &self.ready_pods {
            pods.remove(&*recorded.name);
        }
        let after = oldest(&self.ready_pods);
        let duration = SignedDuration::from_secs(self.duration_seconds.into());
        if after != before && after.is_none_or(|at| now.duration_since(at) < duration) {
            self.replacements = self.replacements.saturating_add(1);
        }

        // A Pod that is updated in place may have been ready for much longer.
        let since = self.watch.since;
        let new = pods.into_values().filter_map(|pod| {
            let at = pod.ready_since?.max(pod.created).max(since);
            Some(ReadyPod { name: pod.name.clone(), at })
        });
        let room = RECORDED_PODS.saturating_sub(self.ready_pods.len());
        self.ready_pods.extend(new.take(room));
    }
}
