//! A summary as `-o json` prints it. Each resource has its own fields, and their names are an interface.

use engine::front::statefulset_rollout::Phase;
use jiff::Timestamp;
use objects::Front;
use resources::rejection::RejectedStatus;
use serde::ser::SerializeMap;
use serde::{Serialize, Serializer};

use super::Summary;
use crate::activity::Activity;

/// A rollout with what it is doing.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ListedRollout {
    #[serde(flatten)]
    pub summary: Summary,
    pub activity: Activity,
    /// Since when it has been stuck, or waiting for an approval.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Timestamp>,
}

impl From<Summary> for ListedRollout {
    fn from(summary: Summary) -> Self {
        Self { activity: summary.activity(), since: summary.since(), summary }
    }
}

impl Serialize for Summary {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let mut map = to.serialize_map(None)?;
        match self.front {
            Front::Rollout => rollout(self, &mut map)?,
            Front::StatefulsetRollout => statefulset_rollout(self, &mut map)?,
            Front::BatchRelease | Front::TrafficRouting => batch_release(self, &mut map)?,
        }
        optional(&mut map, "warnings", Some(&self.warnings).filter(|it| !it.is_empty()))?;
        map.end()
    }
}

fn rollout<M: SerializeMap>(it: &Summary, to: &mut M) -> Result<(), M::Error> {
    to.serialize_entry("kind", it.front.kind())?;
    to.serialize_entry("namespace", &it.namespace)?;
    to.serialize_entry("name", &it.name)?;
    to.serialize_entry("workload", &it.workload)?;
    optional(to, "style", it.style.as_ref())?;
    to.serialize_entry("phase", &it.phase)?;
    to.serialize_entry("stepState", &it.step_state)?;
    to.serialize_entry("step", &it.step)?;
    to.serialize_entry("steps", &it.plan.len())?;
    to.serialize_entry("waitsFor", &it.waits_for)?;
    optional(to, "remedy", it.remedy.as_ref())?;
    to.serialize_entry("reason", &it.message)?;
    to.serialize_entry("current", &it.current)?;
    to.serialize_entry("paused", &it.paused)?;
    to.serialize_entry("disabled", &it.disabled)?;
    to.serialize_entry("replicas", &it.replicas)?;
    to.serialize_entry("targetReplicas", &it.target_replicas)?;
    optional(to, "surgeReplicas", it.surge_replicas.as_ref())?;
    to.serialize_entry("updatedReplicas", &it.updated_replicas)?;
    to.serialize_entry("updatedReadyReplicas", &it.updated_ready_replicas)?;
    to.serialize_entry("readyReplicas", &it.ready_replicas)?;
    optional(to, "traffic", it.traffic.as_ref())?;
    optional(to, "routing", Some(&it.routing).filter(|it| !it.is_empty()))?;
    optional(to, "domain", it.domain.as_ref())?;
    optional(to, "group", it.group.as_ref())?;
    optional(to, "strandedReplicas", it.stranded.as_ref().map(|it| it.count).as_ref())?;
    to.serialize_entry("version", &it.version)?;
    to.serialize_entry("stableRevision", &it.stable_revision)?;
    to.serialize_entry("canaryRevision", &it.canary_revision)?;
    to.serialize_entry("rolloutId", &it.rollout_id)?;
    to.serialize_entry("generation", &it.generation)?;
    to.serialize_entry("observedGeneration", &it.observed_generation)?;
    optional(to, "blocked", it.blocked.as_ref())?;
    optional(to, "check", it.check.as_ref())?;
    optional(to, "rejected", it.rejected.as_ref().map(RejectedStatus::from).as_ref())?;
    to.serialize_entry("created", &it.created)
}

fn statefulset_rollout<M: SerializeMap>(it: &Summary, to: &mut M) -> Result<(), M::Error> {
    to.serialize_entry("kind", it.front.kind())?;
    to.serialize_entry("namespace", &it.namespace)?;
    to.serialize_entry("name", &it.name)?;
    to.serialize_entry("phase", &it.phase)?;
    to.serialize_entry("reason", &it.message)?;
    to.serialize_entry("current", &it.current)?;
    to.serialize_entry("percent", &it.percent)?;
    to.serialize_entry("paused", &(it.phase == Phase::Paused))?;
    to.serialize_entry("replicas", &it.replicas)?;
    to.serialize_entry("targetReplicas", &it.target_replicas)?;
    to.serialize_entry("updatedReplicas", &it.updated_replicas)?;
    to.serialize_entry("readyReplicas", &it.ready_replicas)?;
    to.serialize_entry("availableReplicas", &it.available_replicas)?;
    to.serialize_entry("leakedReplicas", &it.leaked_replicas)?;
    optional(to, "domain", it.domain.as_ref())?;
    optional(to, "group", it.group.as_ref())?;
    optional(to, "strandedReplicas", it.stranded.as_ref().map(|it| it.count).as_ref())?;
    to.serialize_entry("version", &it.version)?;
    to.serialize_entry("rolloutIdentity", &it.rollout_id)?;
    to.serialize_entry("generation", &it.generation)?;
    to.serialize_entry("observedGeneration", &it.observed_generation)?;
    optional(to, "blocked", it.blocked.as_ref())?;
    optional(to, "check", it.check.as_ref())?;
    optional(to, "rejected", it.rejected.as_ref().map(RejectedStatus::from).as_ref())?;
    to.serialize_entry("created", &it.created)
}

fn batch_release<M: SerializeMap>(it: &Summary, to: &mut M) -> Result<(), M::Error> {
    to.serialize_entry("kind", it.front.kind())?;
    to.serialize_entry("namespace", &it.namespace)?;
    to.serialize_entry("name", &it.name)?;
    to.serialize_entry("workload", &it.workload)?;
    to.serialize_entry("phase", &it.phase)?;
    to.serialize_entry("batch", &it.step)?;
    to.serialize_entry("batchState", &it.step_state)?;
    optional(to, "upTo", it.up_to.as_ref())?;
    to.serialize_entry("plan", &it.plan)?;
    to.serialize_entry("reason", &it.message)?;
    to.serialize_entry("current", &it.current)?;
    to.serialize_entry("replicas", &it.replicas)?;
    to.serialize_entry("targetReplicas", &it.target_replicas)?;
    to.serialize_entry("updatedReplicas", &it.updated_replicas)?;
    to.serialize_entry("updatedReadyReplicas", &it.updated_ready_replicas)?;
    optional(to, "domain", it.domain.as_ref())?;
    to.serialize_entry("generation", &it.generation)?;
    to.serialize_entry("observedGeneration", &it.observed_generation)?;
    to.serialize_entry("created", &it.created)
}

fn optional<M: SerializeMap>(
    to: &mut M,
    key: &str,
    value: Option<&impl Serialize>,
) -> Result<(), M::Error> {
    value.map_or(Ok(()), |value| to.serialize_entry(key, value))
}
