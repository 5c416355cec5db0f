//! The shares of requests. They cannot be summed, so each Rollout has series of its own while it releases.

use engine::front::rollout::{ConditionKind, Reason, RolloutInput, Status};
use engine::traffic::{EffectiveShare, Split};
use objects::Key;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

type Labels = Vec<(&'static str, String)>;

/// What one release reports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct TrafficGauges {
    pub(super) share: EffectiveShare,
    /// The percent that the current step asks for, if it is routed.
    pub(super) step: Option<u8>,
    pub(super) diverged: bool,
}

impl TrafficGauges {
    pub(super) fn of(rollout: &RolloutInput, status: &Status) -> Option<Self> {
        let stage = status.condition(ConditionKind::Progressing).map(|it| it.reason);
        let is_stepping = matches!(stage, Some(Reason::InRolling | Reason::Paused));
        let split = status.canary.as_ref().filter(|_| is_stepping).and_then(|canary| {
            *rollout.traffic.as_ref()?.steps.get(canary.current_step.checked_sub(1)? as usize)?
        });
        Some(Self {
            share: status.share?,
            step: split.map(Split::percent),
            diverged: status.condition(ConditionKind::TrafficDiverged).is_some_and(|it| it.holds),
        })
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct TrafficMetrics {
    share: Family<Labels, Gauge>,
    step: Family<Labels, Gauge>,
    diverged: Family<Labels, Gauge>,
}

impl TrafficMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        let r = registry.sub_registry_with_prefix("traffic");
        r.register("share_percent", "Effective share of requests, by side", self.share.clone());
        r.register("step_percent", "Share that the current step asks for", self.step.clone());
        r.register("diverged", "Whether the share departs from the step's", self.diverged.clone());
    }

    /// Sets a Rollout's series, or removes them.
    pub(super) fn set(&self, key: &Key, gauges: Option<TrafficGauges>) {
        // Scraping sets the label `namespace` to the operator's.
        let rollout =
            vec![("rollout_namespace", key.namespace.clone()), ("rollout", key.name.clone())];
        let share = gauges.map(|it| it.share);
        for (side, percent) in [
            ("updated", share.map(|it| it.updated)),
            ("stable", share.map(|it| it.stable)),
            ("abandoned", share.map(|it| it.abandoned)),
            ("otherWorkloads", share.map(|it| it.other_workloads)),
            ("failing", share.map(|it| it.failing)),
        ] {
            let labels = rollout.iter().cloned().chain([("side", side.to_owned())]).collect();
            put(&self.share, &labels, percent);
        }
        put(&self.step, &rollout, gauges.and_then(|it| it.step));
        put(&self.diverged, &rollout, gauges.map(|it| it.diverged.into()));
    }
}

fn put(family: &Family<Labels, Gauge>, labels: &Labels, value: Option<u8>) {
    if let Some(value) = value {
        family.get_or_create(labels).set(value.into());
    } else {
        family.remove(labels);
    }
}
