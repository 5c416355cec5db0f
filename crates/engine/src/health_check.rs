//! Whether the updated Pods are healthy enough for a release to go on.

use jiff::{SignedDuration, Timestamp};

use crate::explain::{Cause, Explain, Hold, PodProblem};
use crate::health::{Probation, tolerated};
use crate::quantity::IntOrPercent;
use crate::remedy::Remedy;
use crate::stranded;
use crate::world::{ObjectName, Pod, PodPhase};

/// Whether an updated Pod keeps the deadline running while old Pods shut down. An unscheduled one does not: it
/// may need the room that they still take.
pub(crate) fn is_unproven(pod: &Pod, now: Timestamp) -> bool {
    pod.node.is_some()
        && !stranded::is_stranded(pod, now)
        && (pod.ready_since.is_none() || Probation::is_recovering(pod, now))
}

/// A Pod in a crash loop, even if it is ready right now.
pub fn crash_loop(namespace: &str, pods: &[Pod], now: Timestamp) -> Option<Hold> {
    let pods = pods
        .iter()
        .filter(|pod| pod.deletion.is_none() && pod.phase == PodPhase::Running)
        .collect();
    let check = HealthCheck {
        namespace,
        pods,
        min_ready: SignedDuration::ZERO,
        failure_threshold: None,
        max_unavailable: None,
    };
    check.restarts(Probation::DEFAULT, now).filter(|hold| hold.reason().blocks())
}

/// The updated Pods of a release, and the limits they are checked against.
pub(crate) struct HealthCheck<'a> {
    pub(crate) namespace: &'a str,
    pub(crate) pods: Vec<&'a Pod>,
    pub(crate) min_ready: SignedDuration,
    pub(crate) failure_threshold: Option<IntOrPercent>,
    pub(crate) max_unavailable: Option<IntOrPercent>,
}

impl<'a> HealthCheck<'a> {
    /// Holds the release if too many Pods are on probation.
    pub(crate) fn restarts(&self, probation: Probation, now: Timestamp) -> Option<Hold> {
        let failing = self.too_many(now, |pod| probation.covers(pod, self.min_ready, now))?;
        // One restart that the Pod has recovered from delays a release, but should not fail a pipeline.
        let crashing = |pod: &Pod| {
            pod.ready_since.is_none() || pod.restart.as_ref().is_some_and(|it| it.count > 1)
        };
        let worst = failing.iter().min_by_key(|pod| (!crashing(pod), pod.ready_since.is_some()))?;
        let cause = Cause::Restarted {
            failing: failing.len(),
            updated: self.pods.len(),
            seconds: probation.period.max(self.min_ready).as_secs(),
            crashing: crashing(worst),
            pod: PodProblem::of(worst),
        };
        let restart = worst.restart.as_ref()?;
        let pod = ObjectName {
            container: Some(restart.container.clone()),
            ..ObjectName::new("Pod", self.namespace, &worst.name)
        };
        // The log of a container that the kubelet killed does not say why.
        let killed = restart.warning.is_some() && restart.looks_killed();
        let remedy = if killed { Remedy::DescribePod } else { Remedy::ReadCrashLog };
        Some(cause.about(pod).since(worst.ready_since.max(Some(restart.at))).remedy(remedy))
    }

    /// Holds the release if too many Pods are down: not ready, and not just `starting`.
    pub(crate) fn outage(&self, now: Timestamp, starting: impl Fn(&Pod) -> bool) -> Option<Hold> {
        let down =
            |pod: &Pod| pod.ready_since.is_none() && (pod.trouble.is_some() || !starting(pod));
        let failing = self.too_many(now, down)?;
        let worst =
            failing.iter().min_by_key(|pod| (pod.trouble.is_none(), pod.warning.is_none()))?;
        let cause = Cause::PodsDown {
            failing: failing.len(),
            updated: self.pods.len(),
            pod: PodProblem::of(worst),
        };
        Some(
            cause
                .about(ObjectName::new("Pod", self.namespace, &worst.name))
                .since(worst.unready_since)
                .with_remedy(),
        )
    }

    /// The failing Pods, if they exceed the threshold or leave no healthy one. Stranded Pods are not judged.
    fn too_many(&self, now: Timestamp, fails: impl Fn(&Pod) -> bool) -> Option<Vec<&'a Pod>> {
        let judged: Vec<&Pod> =
            self.pods.iter().copied().filter(|pod| !stranded::is_stranded(pod, now)).collect();
        let failing: Vec<&Pod> = judged.iter().copied().filter(|pod| fails(pod)).collect();
        let count = |pods: &[&Pod]| u32::try_from(pods.len()).unwrap_or(u32::MAX);
        let updated = count(&judged);
        let tolerated = tolerated(self.failure_threshold, self.max_unavailable, updated);
        (count(&failing) > tolerated.min(updated.saturating_sub(1))).then_some(failing)
    }
}
