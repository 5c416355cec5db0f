//! A release that is checked, as either front sees it.

use jiff::Timestamp;

use super::Past;
use crate::analysis::BASELINE_PODS;
use crate::label::is_of_revision;
use crate::world::Pod;

pub(crate) struct Release<'a> {
    pub(crate) revision: &'a str,
    pub(crate) pod_revision: &'a str,
    pub(crate) stable_revision: &'a str,
    /// The workload's Pods, of any revision.
    pub(crate) pods: Vec<&'a Pod>,
    /// Whether the release before it was rolled back or superseded, with or without checks.
    pub(crate) follows_rejection: bool,
    /// What the checkpoint says of the last checked release.
    pub(crate) stored: Option<&'a Past>,
}

impl Release<'_> {
    pub(super) fn updated(&self) -> impl Iterator<Item = &Pod> {
        self.pods.iter().copied().filter(|pod| self.is_updated(pod) && pod.deletion.is_none())
    }

    /// When the oldest Pod of a third revision was created, if any still runs.
    pub(super) fn superseded_since(&self) -> Option<Timestamp> {
        self.others().filter(|pod| !self.is_stable(pod)).map(|pod| pod.created).min()
    }

    /// Since when all stable Pods have been there. Any rollback was over by then.
    pub(super) fn stable_since(&self) -> Option<Timestamp> {
        self.stable().map(|pod| pod.ready_since.unwrap_or(pod.created)).max()
    }

    /// The stable Pods with the longest history.
    pub(super) fn baseline_pods(&self) -> Vec<String> {
        let mut pods = Vec::from_iter(self.stable());
        pods.sort_by_key(|pod| (pod.ready_since.is_none(), pod.ready_since, &pod.name));
        pods.iter().take(BASELINE_PODS).map(|pod| pod.name.clone()).collect()
    }

    fn stable(&self) -> impl Iterator<Item = &Pod> {
        self.others().filter(|pod| self.is_stable(pod))
    }

    fn others(&self) -> impl Iterator<Item = &Pod> {
        self.pods.iter().copied().filter(|pod| !self.is_updated(pod) && !pod.is_lost())
    }

    fn is_updated(&self, pod: &Pod) -> bool {
        is_of_revision(&pod.revision, self.pod_revision)
    }

    /// A rollout that has just adopted its workload does not know the stable revision yet.
    fn is_stable(&self, pod: &Pod) -> bool {
        self.stable_revision.is_empty() || is_of_revision(&pod.revision, self.stable_revision)
    }
}
