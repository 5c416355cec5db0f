//! Counts the operator's requests of one release, and holds them against the limit.

use super::audit::Request;
use super::case::{Case, Driver, Workload};
use super::manifests::owner;
use std::collections::BTreeSet;

/// How many requests a rollout may send beyond those for each Pod and each group.
const SPARE: usize = 40;
const GROUPS_PER_SECOND: f64 = 4.0;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Counts {
    pub(super) evictions: usize,
    /// Of the evictions.
    pub(super) refused: usize,
    pub(super) labels: usize,
    pub(super) statuses: usize,
    /// Of what sets the pace: a partition, a ReplicaSet's size or a window.
    pub(super) patches: usize,
    pub(super) others: usize,
    /// The evictions that follow one status write are a group. Without evictions, each accepted patch is.
    pub(super) groups: usize,
}

impl Counts {
    pub(super) fn of(case: Case, requests: &[Request]) -> Self {
        let paced_by = match (case.workload, case.driver) {
            (Workload::StatefulSet, _) => "statefulsets",
            (Workload::Deployment, Driver::MinReady) => "deployments",
            (Workload::Deployment, _) => "replicasets",
        };
        let mut counts = Self::default();
        let mut accepted_patches = 0;
        // The workloads that have had an eviction since their last announcement.
        let mut evicting = BTreeSet::new();
        for request in requests {
            match (request.verb.as_str(), request.resource.as_str()) {
                _ if request.is_eviction() => {
                    counts.evictions += 1;
                    counts.refused += usize::from(request.is_refused());
                    counts.groups += usize::from(evicting.insert(owner(&request.name)));
                }
                ("patch", "pods") => counts.labels += 1,
                (_, "statefulsetrollouts/status" | "batchreleases/status") => {
                    counts.statuses += 1;
                    evicting.remove(owner(&request.name));
                }
                (_, "rollouts/status") => counts.statuses += 1,
                ("patch" | "create", resource) if resource == paced_by => {
                    counts.patches += 1;
                    accepted_patches += usize::from(!request.is_refused());
                }
                _ => counts.others += 1,
            }
        }
        if counts.evictions == 0 {
            counts.groups = accepted_patches;
        }
        counts
    }

    pub(super) fn total(self) -> usize {
        self.evictions + self.labels + self.statuses + self.patches + self.others
    }

    /// The requests beyond one eviction and one label for each Pod, and one status write and one patch
    /// for each group. Groups that come too fast for a release of `seconds` earn nothing.
    pub(super) fn excess(self, case: Case, seconds: f64) -> usize {
        let most_groups = (seconds * GROUPS_PER_SECOND).ceil() as usize * case.workloads;
        let groups = self.groups.min(most_groups);
        self.evictions.saturating_sub(case.pods())
            + self.labels.saturating_sub(case.pods())
            + self.statuses.saturating_sub(groups)
            + self.patches.saturating_sub(groups)
            + self.others
    }
}

/// The most that [`Counts::excess`] may be.
pub(super) fn limit(case: Case) -> usize {
    SPARE * case.workloads
}

#[cfg(test)]
mod tests {
    use super::*;

    const STATEFULSET: Case = Case::new(Workload::StatefulSet, Driver::Rollout);

    fn requests(lines: &[(&str, &str, &str)]) -> Vec<Request> {
        lines.iter().map(|(verb, resource, name)| Request::at(0.0, verb, resource, name)).collect()
    }

    #[test]
    fn only_its_own_announcement_starts_a_workloads_next_group() {
        let mut requests = requests(&[
            ("update", "batchreleases/status", "web0"),
            ("patch", "statefulsets", "web0"),
            ("create", "pods/eviction", "web0-9"),
            ("update", "rollouts/status", "web0"),
            ("update", "batchreleases/status", "web1"),
            ("patch", "pods", "web0-9"),
            ("create", "pods/eviction", "web0-8"),
            ("update", "batchreleases/status", "web0"),
            ("create", "pods/eviction", "web0-8"),
            ("create", "events", "web0.1"),
        ]);
        requests[6].code = 429;
        let expected = Counts {
            evictions: 3,
            refused: 1,
            labels: 1,
            statuses: 4,
            patches: 1,
            others: 1,
            groups: 2,
        };
        assert_eq!(Counts::of(STATEFULSET, &requests), expected);
    }

    #[test]
    fn without_evictions_each_accepted_patch_is_a_group() {
        let mut requests = requests(&[
            ("create", "replicasets", "web0-a"),
            ("patch", "replicasets", "web0-b"),
            ("patch", "replicasets", "web0-b"),
            ("patch", "deployments", "web0"),
        ]);
        requests[1].code = 409;
        let counts = Counts::of(Case::new(Workload::Deployment, Driver::Rollout), &requests);
        assert_eq!(counts, Counts { patches: 3, groups: 2, others: 1, ..Counts::default() });
    }

    #[test]
    fn repeated_evictions_and_groups_that_come_too_fast_are_excess() {
        let counts = Counts {
            evictions: 103,
            refused: 3,
            labels: 90,
            statuses: 25,
            patches: 20,
            others: 7,
            groups: 20,
        };
        assert_eq!(counts.excess(STATEFULSET, 5.0), 3 + 5 + 7);
        assert_eq!(counts.excess(STATEFULSET, 4.0), 3 + 9 + 4 + 7);
    }
}
