//! Prometheus metrics. Only those of traffic name objects, so rollouts at rest add no series.

mod traffic;

use engine::analysis::Verdict;
use objects::{Front, Key};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::Registry;

use self::traffic::{TrafficGauges, TrafficMetrics};

/// The labels of a series.
type Labels = [(&'static str, String); 2];

/// `value`, which comes from a fixed set, under `name` and under `word`. Queries written for earlier versions
/// select by `word`.
fn labels(name: &'static str, value: &str) -> Labels {
    [(name, value.to_owned()), ("word", value.to_owned())]
}

/// The counters and gauges of the loop; clones share them.
#[derive(Clone, Debug, Default)]
pub struct Metrics {
    passes: Counter,
    status_writes: Counter,
    actions: Family<Labels, Counter>,
    disruptions: Family<Labels, Counter>,
    errors: Family<Labels, Counter>,
    rollouts: Family<Labels, Gauge>,
    releases: Family<Labels, Gauge>,
    blocked: Family<Labels, Gauge>,
    leaked: Gauge,
    awaiting_approval: Gauge,
    queued: Gauge,
    leading: Gauge,
    kruise_manager: Gauge,
    orphans: Gauge,
    admissions: Family<Labels, Counter>,
    verdicts: Family<[(&'static str, &'static str); 1], Counter>,
    traffic: TrafficMetrics,
}

impl Metrics {
    /// Registers everything under `sluice_`.
    pub fn register(&self, registry: &mut Registry) {
        let r = registry.sub_registry_with_prefix("sluice");
        r.register(
            "build",
            "The running version",
            Info::new([("version", env!("CARGO_PKG_VERSION"))]),
        );
        r.register("passes", "Reconciles", self.passes.clone());
        r.register("status_writes", "Successful status writes", self.status_writes.clone());
        r.register("actions", "Actions taken, by kind", self.actions.clone());
        r.register("disruptions", "Evictions and deletes, by result", self.disruptions.clone());
        r.register("errors", "Failed requests of the loop, by kind", self.errors.clone());
        r.register("rollouts", "Rollouts, by phase", self.rollouts.clone());
        r.register("releases", "BatchReleases, by phase", self.releases.clone());
        r.register("rollouts_blocked", "Blocked rollouts, by reason", self.blocked.clone());
        r.register("leaked_pods", "Pods at a revision that no step released", self.leaked.clone());
        r.register(
            "steps_awaiting_approval",
            "Rollouts whose step waits for an approval",
            self.awaiting_approval.clone(),
        );
        r.register("queue_length", "Rollouts in the queue", self.queued.clone());
        r.register("leading", "Whether this process holds the lease", self.leading.clone());
        r.register(
            "workloads_orphaned",
            "Workloads marked by a release whose Rollout and BatchRelease are gone",
            self.orphans.clone(),
        );
        r.register(
            "original_running",
            "Whether the manager of OpenKruise Rollouts runs, so that batches are left to it",
            self.kruise_manager.clone(),
        );
        r.register("admissions", "Admission reviews, by verdict", self.admissions.clone());
        r.register("check_verdicts", "Changes of a step's verdict", self.verdicts.clone());
        self.traffic.register(r);
        // A series that began at 1 would hide the first failure from `increase`.
        for verdict in Verdict::ALL {
            self.verdicts.get_or_create(&[("verdict", verdict.name())]).inc_by(0);
        }
    }

    pub(crate) fn reconcile(&self) {
        self.passes.inc();
    }

    /// `verdict` is the step's, if the write has changed it.
    pub(crate) fn status_write(&self, verdict: Option<Verdict>) {
        self.status_writes.inc();
        if let Some(verdict) = verdict {
            self.verdicts.get_or_create(&[("verdict", verdict.name())]).inc();
        }
    }

    pub(crate) fn action(&self, name: &str) {
        self.actions.get_or_create(&labels("action", name)).inc();
    }

    pub(crate) fn disruptions(&self, result: &str, pods: usize) {
        let pods = u64::try_from(pods).unwrap_or(u64::MAX);
        self.disruptions.get_or_create(&labels("result", result)).inc_by(pods);
    }

    pub(crate) fn error(&self, name: &str) {
        self.errors.get_or_create(&labels("reason", name)).inc();
    }

    pub(crate) fn queue_length(&self, rollouts: usize) {
        self.queued.set(i64::try_from(rollouts).unwrap_or(i64::MAX));
    }

    pub(crate) fn leading(&self, leading: bool) {
        self.leading.set(leading.into());
    }

    pub(crate) fn orphans(&self, workloads: usize) {
        self.orphans.set(i64::try_from(workloads).unwrap_or(i64::MAX));
    }

    pub(crate) fn kruise_manager_runs(&self, runs: bool) {
        self.kruise_manager.set(runs.into());
    }

    pub(crate) fn admission(&self, verdict: &str) {
        self.admissions.get_or_create(&labels("result", verdict)).inc();
    }

    /// Replaces one rollout's contribution to the gauges.
    pub(crate) fn rollouts(&self, key: &Key, before: Option<&Gauges>, after: Option<&Gauges>) {
        let traffic = after.and_then(|it| it.traffic);
        if traffic != before.and_then(|it| it.traffic) {
            self.traffic.set(key, traffic);
        }
        for (gauges, by) in [(before, -1), (after, 1)] {
            let Some(gauges) = gauges else { continue };
            let phases = match gauges.front {
                Front::StatefulsetRollout | Front::Rollout => &self.rollouts,
                Front::BatchRelease => &self.releases,
                Front::TrafficRouting => continue,
            };
            phases.get_or_create(&labels("phase", gauges.phase)).inc_by(by);
            if let Some(reason) = &gauges.blocked {
                self.blocked.get_or_create(&labels("reason", reason)).inc_by(by);
            }
            self.leaked.inc_by(by * i64::from(gauges.leaked));
            self.awaiting_approval.inc_by(by * i64::from(gauges.awaits_approval));
        }
    }
}

/// One rollout's contribution to the gauges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gauges {
    /// The rollout's resource kind.
    pub front: Front,
    /// `status.phase`.
    pub phase: &'static str,
    /// The reason code, if the rollout is blocked.
    pub blocked: Option<String>,
    /// Leaked Pods.
    pub leaked: u32,
    /// Whether the current step is done and waits for an approval.
    pub awaits_approval: bool,
    traffic: Option<TrafficGauges>,
}

impl Gauges {
    /// It adds nothing: its problems count as those of its Rollouts.
    pub(crate) const OF_TRAFFIC_ROUTING: Self = Self {
        front: Front::TrafficRouting,
        phase: "",
        blocked: None,
        leaked: 0,
        awaits_approval: false,
        traffic: None,
    };

    pub(crate) fn of(status: &engine::front::statefulset_rollout::Status) -> Self {
        let blocked = status.reason_code.filter(|reason| reason.blocks());
        Self {
            front: Front::StatefulsetRollout,
            phase: status
                .phase
                .map_or("RolloutPending", engine::front::statefulset_rollout::Phase::name),
            blocked: blocked.map(|reason| reason.name().to_owned()),
            leaked: status.leaked_replicas,
            traffic: None,
            awaits_approval: false,
        }
    }

    pub(crate) fn of_rollout(
        rollout: &engine::front::rollout::RolloutInput,
        status: &engine::front::rollout::Status,
    ) -> Self {
        use engine::front::rollout::{ConditionKind, Pause, Phase, StepState};
        let paused = status.canary.as_ref().filter(|canary| canary.state == StepState::StepPaused);
        let step = paused.and_then(|canary| {
            rollout.steps.as_ref().ok()?.get(canary.current_step.checked_sub(1)? as usize)
        });
        let holds = |kind| status.condition(kind).filter(|condition| condition.holds);
        let blocks = holds(ConditionKind::Blocked).or_else(|| holds(ConditionKind::Stuck));
        Self {
            front: Front::Rollout,
            phase: status.phase.map_or("Initial", Phase::name),
            blocked: blocks.map(|condition| condition.reason.name().to_owned()),
            leaked: 0,
            awaits_approval: status.phase == Some(Phase::Progressing)
                && step.is_some_and(|step| step.pause == Pause::Approval),
            traffic: TrafficGauges::of(rollout, status),
        }
    }

    pub(crate) fn of_release(status: &engine::front::batch_release::Status) -> Self {
        use engine::front::batch_release::{ConditionKind, Phase};
        let holds = |kind| status.condition(kind).filter(|condition| condition.holds);
        let wrong = holds(ConditionKind::Degraded).or_else(|| holds(ConditionKind::Stuck));
        let waits = status.condition(ConditionKind::Progressing).filter(|goes_on| !goes_on.holds);
        let over = status.phase == Some(Phase::Completed);
        let blocked = wrong.or(waits).filter(|_| !over);
        Self {
            front: Front::BatchRelease,
            phase: status.phase.map_or("Initial", Phase::name),
            blocked: blocked.map(|condition| condition.reason.name().to_owned()),
            leaked: 0,
            traffic: None,
            awaits_approval: false,
        }
    }
}

#[cfg(test)]
mod tests;
