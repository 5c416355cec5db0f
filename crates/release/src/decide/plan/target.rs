//! Where a launch starts from in one cluster.

use bedrock::ServiceKind;

use super::Planner;
use super::way_back::{Origin, stopped_halfway};
use crate::decide::{foreign, pods};
use crate::live::{AnyRollout, NamespaceCache, WorkloadObjects};
use crate::record::{TargetProgress, TargetRecord, TargetSetup};

impl Planner<'_> {
    pub(super) fn target(
        &self,
        cluster: &str,
        cache: &NamespaceCache,
        live: WorkloadObjects<'_>,
        previous: Option<&TargetRecord>,
        origin: Origin<'_>,
    ) -> TargetRecord {
        let orchestration = &self.stage.orchestration;
        let known = live.replicas().or(previous.map(|it| it.observed.replicas));
        let fixed = self.stage.replicas_in(cluster);
        let replicas = fixed.or(known).unwrap_or(1);
        let inherits_rollout = origin.is_halfway();
        let never_came_up = live.ready() == 0
            && matches!(origin, Origin::Release(_, it) if it.setup.first_install && stopped_halfway(it));
        let first_install = cache.answers() && (live.source().is_none() || never_came_up);
        let ordered = live.workload.is_some_and(|it| {
            it.metadata.manifest()["spec"]["podManagementPolicy"] == "OrderedReady"
        });
        let at_once = match (first_install, live.kind) {
            (true, _) => replicas,
            (false, ServiceKind::Deployment) => self.service.replaced_at_once(replicas),
            (false, ServiceKind::StatefulSet) => {
                self.service.allowed_disruptions(replicas).min(if ordered { 1 } else { replicas })
            }
        };
        // A launch without phases must not replace a finished release that the caches lack.
        let before = previous.filter(|_| inherits_rollout || !first_install);
        let baseline = foreign::baseline(cache.is_listed().then_some(live), before);
        let earlier_replicas = match origin {
            Origin::Release(_, it)
                if inherits_rollout && !it.setup.was_stable && it.setup.replicas == known =>
            {
                it.setup.earlier_replicas
            }
            _ => known.filter(|_| !is_autoscaled(live)),
        };
        TargetRecord {
            cluster: cluster.to_owned(),
            latest: true,
            // The rollout that it inherits is paused until this cluster's turn comes.
            wanted: inherits_rollout.into(),
            setup: TargetSetup {
                namespace: cache.namespace.clone(),
                names_namespace: self.service.namespace.is_some(),
                service_name: self.service.service_name.clone(),
                context: self.input.fleet[cluster].context.clone(),
                goes_first: orchestration.first_clusters.iter().any(|name| name == cluster),
                first_install,
                inherits_rollout,
                baseline,
                checks: self.check_standing(live, previous),
                replicas: fixed,
                earlier_replicas,
                at_once,
                eviction_interval: orchestration
                    .min_pod_eviction_interval_seconds
                    .filter(|_| !first_install)
                    .unwrap_or(0),
                ..TargetSetup::default()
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
}

fn is_autoscaled(live: WorkloadObjects<'_>) -> bool {
    matches!(live.rollout, Some(AnyRollout::StatefulsetRollout(it))
        if it.common.metadata.manifest()["spec"]["statefulset"]["spec"]["replicas"].is_null())
}
