//! Where a launch starts from in one cluster, and what a rollback would restore.

use bedrock::{Objects, ServiceKind};

use super::Planner;
use crate::decide::adopt::as_found;
use crate::decide::pods;
use crate::live::{ClusterCache, WorkloadObjects};
use crate::model::ReleaseOutcome;
use crate::record::{ReleaseRecord, TargetProgress, TargetRecord, TargetSetup};

impl Planner<'_> {
    pub(super) fn target(
        &self,
        cluster: &str,
        cache: &ClusterCache,
        live: WorkloadObjects<'_>,
        previous: Option<&TargetRecord>,
    ) -> TargetRecord {
        let orchestration = &self.stage.orchestration;
        let known = live.replicas().or(previous.map(|it| it.observed.replicas));
        let replicas = self.stage.replicas.or(known).unwrap_or(1);
        let inherits_rollout = previous.is_some_and(stopped_halfway);
        let never_came_up = inherits_rollout
            && live.ready() == 0
            && previous.is_some_and(|it| it.setup.first_install);
        let first_install = cache.answers() && (live.source().is_none() || never_came_up);
        let ordered = live.workload.is_some_and(|it| {
            it.metadata.manifest()["spec"]["podManagementPolicy"] == "OrderedReady"
        });
        let at_once = match (first_install, live.kind) {
            (true, _) => replicas,
            // The default maxSurge and maxUnavailable.
            (false, ServiceKind::Deployment) => replicas.div_ceil(4) + replicas / 4,
            (false, ServiceKind::StatefulSet) => {
                self.service.allowed_disruptions(replicas).min(if ordered { 1 } else { replicas })
            }
        };
        let replaces = match previous {
            // Our own last write may still be on its way.
            Some(previous)
                if !is_cached(previous, live) && (inherits_rollout || !first_install) =>
            {
                None
            }
            Some(previous) if !cache.is_listed() => {
                previous.observed.receipt.as_ref().map(|it| it.pod_spec.clone())
            }
            _ => Some(live.source().map(|it| it.set.pod_spec.to_string()).unwrap_or_default()),
        };
        TargetRecord {
            cluster: cluster.to_owned(),
            latest: true,
            // The rollout that it inherits is paused until this cluster's turn comes.
            wanted: inherits_rollout.into(),
            setup: TargetSetup {
                namespace: cache.namespace.clone(),
                context: cache.context.clone(),
                goes_first: orchestration.first_clusters.iter().any(|name| name == cluster),
                first_install,
                inherits_rollout,
                replaces,
                at_once,
                eviction_interval: orchestration
                    .min_pod_eviction_interval_seconds
                    .filter(|_| !first_install)
                    .unwrap_or(0),
            },
            observed: TargetProgress {
                replicas,
                ready: live.ready(),
                silent_since: cache.silent_since(),
                startup_seconds: pods::startup_seconds(live)
                    .or(previous.and_then(|it| it.observed.startup_seconds)),
                ..TargetProgress::default()
            },
            ..TargetRecord::default()
        }
    }

    /// The version and document for a rollback: what last succeeded here, or else what runs.
    pub(super) fn way_back(
        &mut self,
        cache: &ClusterCache,
        live: WorkloadObjects<'_>,
        previous: Option<(&ReleaseRecord, &TargetRecord)>,
        new: &Objects,
    ) -> Option<(String, String)> {
        if let Some((release, target)) = previous {
            let written = target.observed.receipt.as_ref().filter(|receipt| {
                is_cached(target, live)
                    && target.attempt().is_some_and(|it| it.identity == receipt.identity)
            });
            let changed_by_hand = written
                .zip(live.source())
                .is_some_and(|(written, live)| written.pod_spec != *live.set.pod_spec);
            match target.outcome {
                _ if changed_by_hand && !stopped_halfway(target) => {}
                Some(ReleaseOutcome::Succeeded) => {
                    return Some((release.version.clone(), target.objects.clone()));
                }
                _ if !target.is_touched() && target.earlier_objects.is_none() => {}
                _ => return target.from_version.clone().zip(target.earlier_objects.clone()),
            }
        }
        let version = live.version().unwrap_or("unversioned");
        let found = as_found(live, cache.budget(&self.name), new, version)?;
        Some((version.to_owned(), self.store(&found)))
    }
}

/// Whether the caches have caught up with a target's last attempt, which a callback may have ended.
fn is_cached(target: &TargetRecord, live: WorkloadObjects<'_>) -> bool {
    match target.attempt() {
        Some(attempt) => {
            target.observed.was_cached
                || live.source().is_some_and(|it| it.metadata.has_identity(&attempt.identity))
        }
        None => !target.setup.inherits_rollout,
    }
}

fn stopped_halfway(target: &TargetRecord) -> bool {
    target.is_touched()
        && !matches!(target.outcome, Some(ReleaseOutcome::Succeeded | ReleaseOutcome::RolledBack))
}
