//! Converts the spec to engine types, and the status in both directions.
//!
//! A status must survive the round trip unchanged, or every reconcile would write it again.

use engine::front::statefulset_rollout as inner;
use engine::front::statefulset_rollout::{Build, StatefulsetRolloutInput};
use engine::quantity::Percent;
use engine::reason::Reason;
use engine::world::{Applied, PodRow, PodState, Uid};
use jiff::SignedDuration;
use kube::ResourceExt;
use serde_json::Value;

use super::desired::{Desired, DesiredError, desired};
use super::rejected::{self, RejectedRecord};
use super::spec::{StatefulsetRollout, UnhealthyPodPolicy, VersionLeakPolicy};
use super::status::{
    BuildMetadata, PodEntry, RolloutPhase, StatefulsetApplied, StatefulsetRolloutStatus,
    StatusCondition,
};
use crate::narrow;
use crate::step_check::CheckStatus;
use crate::version::pod_version;

/// From this many Pods on, rows of settled Pods omit values that the rest of the status implies. A
/// thousand full rows would take 256 KiB.
const SHORT_ROWS_FROM: usize = 100;

/// Converts the spec for the engine, and builds the desired StatefulSet.
pub fn engine_rollout(
    resource: &StatefulsetRollout,
) -> Result<(StatefulsetRolloutInput, Desired), DesiredError> {
    let desired = desired(resource)?;
    let spec = &resource.spec;
    let rollout = StatefulsetRolloutInput {
        namespace: desired.namespace().to_owned(),
        name: resource.name_any(),
        uid: Uid(resource.uid().unwrap_or_default()),
        generation: resource.metadata.generation.unwrap_or(0),
        workload_name: desired.name().to_owned(),
        percent: Percent::new(spec.percent()).unwrap_or(Percent::ALL),
        rollback: resource.rollback().map(|mark| inner::Rollback {
            is_current: mark.is_current(resource),
            revision: mark.revision,
            generation: mark.generation,
        }),
        pause_requested: resource.is_paused(),
        identity: spec.rollout_identity().to_owned(),
        min_eviction_interval: SignedDuration::from_secs(spec.min_pod_eviction_interval_seconds()),
        progress_deadline: SignedDuration::from_secs(spec.progress_deadline_seconds()),
        on_failure: spec.on_failure.unwrap_or_default().into(),
        unhealthy_pods: match spec.unhealthy_pods.unwrap_or_default() {
            UnhealthyPodPolicy::Report => engine::world::UnhealthyPods::Report,
            UnhealthyPodPolicy::Replace => engine::world::UnhealthyPods::Replace,
        },
        version_leak: spec.version_leak.unwrap_or_default().into(),
        desired_hash: desired.hash().to_owned(),
        replicas: spec.statefulset.replicas().map(narrow),
        channel: spec.channel().map(str::to_owned),
        callback_stage: spec.callback().map(|(_, stage)| stage.to_owned()),
        services: spec.service_names().to_vec(),
        build: build(resource),
    };
    Ok((rollout, desired))
}

/// The resource's own version label outranks the template's and the image.
fn build(resource: &StatefulsetRollout) -> Build {
    let BuildMetadata { branch, commit, origin, mut version } =
        BuildMetadata::of(&resource.metadata);
    if version.is_empty() {
        version = resource.spec.statefulset.template().map(pod_version).unwrap_or_default().version;
    }
    Build { version, branch, commit, origin }
}

/// Converts the stored status for the engine. Absent or unknown values become defaults.
pub fn engine_status(status: &StatefulsetRolloutStatus) -> inner::Status {
    let conditions: Vec<inner::Condition> =
        status.conditions.iter().filter_map(condition_in).collect();
    let progressing = conditions.iter().find(|c| c.kind == inner::ConditionKind::Progressing);
    let build = Build {
        version: status.build_metadata.version.clone(),
        branch: status.build_metadata.branch.clone(),
        commit: status.build_metadata.commit.clone(),
        origin: status.build_metadata.origin.clone(),
    };
    inner::Status {
        phase: status.phase.as_ref().and_then(|phase| phase.to_engine().ok()),
        percent_requested: status.percent_requested.and_then(|percent| u8::try_from(percent).ok()),
        reason: status.reason.clone(),
        reason_code: progressing.map(|condition| condition.reason).filter(|it| *it != Reason::None),
        ready_replicas: narrow(status.ready_replicas),
        discovery_ready: status.ready_replicas_service_discovery.map(narrow),
        paused: status.paused,
        deleted: status.deleted,
        pods: status.pods.iter().map(|pod| row_in(pod, status)).collect(),
        reconcile_after: status.reconcile_after,
        last_updated: status.last_updated,
        last_callback_stage: status.last_callback_stage_id.clone(),
        build,
        consul_services: status.consul_services.clone().unwrap_or_default(),
        workload_name: status.statefulset_name.clone(),
        spec_current: status.statefulset_spec_current,
        identity: status.rollout_identity.clone(),
        observed_generation: status.observed_generation,
        conditions,
        update_revision: status.update_revision.clone(),
        stable_revision: status.stable_revision.clone(),
        rollback_generation: status.rollback_generation,
        history: (&status.history).into(),
        check: status.check.as_ref().map(CheckStatus::to_engine),
        rejected: rejected::memory(status),
        replicas: narrow(status.replicas),
        target_replicas: narrow(status.target_replicas),
        updated_replicas: narrow(status.updated_replicas),
        available_replicas: narrow(status.available_replicas),
        leaked_replicas: narrow(status.leaked_replicas),
        evicting: status.evicting.iter().map(|uid| Uid(uid.clone())).collect(),
        domains: status.domain_record.read(status.domain.as_deref()),
        group: status.group.as_ref().map(Into::into),
        last_eviction: status.last_eviction_time,
        last_progress: status.last_progress_time,
        progressed: narrow(status.progressed_replicas),
        awaited_at_replicas: narrow(status.awaited_at_replicas),
        details: status.current_details(),
        paused_seconds: status.paused_seconds,
        stopped_since: status.stopped_since,
        desired_hash: status.statefulset_hash.clone(),
        applied: status.statefulset_applied.as_ref().map(|applied| Applied {
            uid: applied.uid.as_str().into(),
            hash: applied.hash.clone(),
            generation: applied.generation,
        }),
    }
}

/// The status to write. Fields that the engine doesn't know (notices, the Slack message) are copied
/// from the current status.
pub fn status(status: &inner::Status, resource: &StatefulsetRollout) -> StatefulsetRolloutStatus {
    let before = resource.status.as_ref();
    let (updated, target, replicas) =
        (status.updated_replicas, status.target_replicas, status.replicas);
    StatefulsetRolloutStatus {
        phase: status.phase.map(|phase| match phase {
            inner::Phase::Pending => RolloutPhase::RolloutPending,
            inner::Phase::InProgress => RolloutPhase::RolloutInProgress,
            inner::Phase::Paused => RolloutPhase::RolloutPaused,
            inner::Phase::Done => RolloutPhase::RolloutDone,
            inner::Phase::Failed => RolloutPhase::RolloutFailed,
        }),
        percent_requested: status.percent_requested.map(i64::from),
        reason: status.reason.clone(),
        ready_replicas: i64::from(status.ready_replicas),
        ready_replicas_service_discovery: status.discovery_ready.map(i64::from),
        paused: status.paused,
        deleted: status.deleted,
        pods: status.pods.iter().map(|row| row_out(row, status)).collect(),
        reconcile_after: status.reconcile_after,
        last_updated: status.last_updated,
        last_callback_stage_id: status.last_callback_stage.clone(),
        callbacks: before.map(|before| before.callbacks.clone()).unwrap_or_default(),
        build_metadata: BuildMetadata {
            branch: status.build.branch.clone(),
            commit: status.build.commit.clone(),
            origin: status.build.origin.clone(),
            version: status.build.version.clone(),
        },
        notices: before.map(|before| before.notices.clone()).unwrap_or_default(),
        slack_message: before.and_then(|before| before.slack_message.clone()),
        notifications: before.and_then(|before| before.notifications.clone()),
        consul_services: Some(status.consul_services.clone()).filter(|names| !names.is_empty()),
        statefulset_name: status.workload_name.clone(),
        statefulset_spec_current: status.spec_current,
        rollout_identity: status.identity.clone(),
        observed_generation: status.observed_generation,
        conditions: status.conditions.iter().map(condition_out).collect(),
        update_revision: status.update_revision.clone(),
        stable_revision: status.stable_revision.clone(),
        rollback_generation: status.rollback_generation,
        history: (&status.history).into(),
        check: status.check.as_ref().map(CheckStatus::from),
        rejected: status.rejected.record.as_ref().map(|it| (&it.rejection).into()),
        rejected_record: RejectedRecord::of(&status.rejected),
        replicas: i64::from(replicas),
        target_replicas: i64::from(target),
        updated_replicas: i64::from(updated),
        available_replicas: i64::from(status.available_replicas),
        leaked_replicas: i64::from(status.leaked_replicas),
        progress: format!("{updated}/{target}/{replicas}"),
        selector: selector(resource.spec.statefulset.0.pointer("/spec/selector")),
        evicting: status.evicting.iter().map(|uid| uid.0.clone()).collect(),
        domain: status.domains.current.clone(),
        domain_record: (&status.domains).into(),
        group: status.group.as_ref().map(Into::into),
        last_eviction_time: status.last_eviction,
        last_progress_time: status.last_progress,
        progressed_replicas: i64::from(status.progressed),
        awaited_at_replicas: i64::from(status.awaited_at_replicas),
        details: None,
        paused_seconds: status.paused_seconds,
        stopped_since: status.stopped_since,
        statefulset_hash: status.desired_hash.clone(),
        statefulset_applied: status.applied.as_ref().map(|applied| StatefulsetApplied {
            uid: applied.uid.0.clone(),
            hash: applied.hash.clone(),
            generation: applied.generation,
        }),
    }
    .with_details(&status.details)
}

/// The revision and version that a short row implies.
fn at_rest<'a>(
    state: PodState,
    update: &'a str,
    stable: &'a str,
    version: &'a str,
) -> (&'a str, &'a str) {
    match state {
        PodState::Updated => (update, version),
        PodState::Old => (stable, ""),
        _ => ("", ""),
    }
}

fn row_out(row: &PodRow, status: &inner::Status) -> PodEntry {
    let mut pod = PodEntry {
        name: row.name.clone(),
        uid: row.uid.0.clone(),
        node: row.node.clone(),
        revision: row.revision.clone(),
        version: row.version.clone(),
        ready: row.ready,
        service_discovery_ready: row.discovery_ready,
        state: row.state.name().to_owned(),
        since: row.since,
        leaked: row.leaked,
    };
    if status.pods.len() >= SHORT_ROWS_FROM {
        let rest = at_rest(
            row.state,
            &status.update_revision,
            &status.stable_revision,
            &status.build.version,
        );
        if (row.revision.as_str(), row.version.as_str()) == rest {
            pod.revision.clear();
            pod.version.clear();
        } else if row.revision == rest.0 && row.version.is_empty() == rest.1.is_empty() {
            pod.revision.clear();
        }
    }
    pod
}

pub(crate) fn row_in(pod: &PodEntry, status: &StatefulsetRolloutStatus) -> PodRow {
    let state = PodState::of(&pod.state).unwrap_or(PodState::Missing);
    let (mut revision, mut version) = (pod.revision.clone(), pod.version.clone());
    if status.pods.len() >= SHORT_ROWS_FROM && revision.is_empty() {
        let rest = at_rest(
            state,
            &status.update_revision,
            &status.stable_revision,
            &status.build_metadata.version,
        );
        revision = rest.0.to_owned();
        if version.is_empty() {
            version = rest.1.to_owned();
        }
    }
    PodRow {
        name: pod.name.clone(),
        uid: Uid(pod.uid.clone()),
        node: pod.node.clone(),
        revision,
        version,
        ready: pod.ready,
        discovery_ready: pod.service_discovery_ready,
        state,
        since: pod.since,
        leaked: pod.leaked,
    }
}

fn condition_out(condition: &inner::Condition) -> StatusCondition {
    StatusCondition {
        type_: condition.kind.name().to_owned(),
        status: if condition.holds { "True" } else { "False" }.to_owned(),
        reason: condition.reason.name().to_owned(),
        message: condition.message.clone(),
        last_transition_time: Some(condition.since),
        observed_generation: condition.observed_generation,
    }
}

fn condition_in(condition: &StatusCondition) -> Option<inner::Condition> {
    Some(inner::Condition {
        kind: inner::ConditionKind::of(&condition.type_)?,
        holds: condition.status == "True",
        reason: Reason::of(&condition.reason).unwrap_or(Reason::None),
        message: condition.message.clone(),
        since: condition.last_transition_time?,
        observed_generation: condition.observed_generation,
    })
}

/// A label selector as text, for the scale subresource: `app=web,tier in (a,b),!old`.
pub fn selector(selector: Option<&Value>) -> String {
    let Some(selector) = selector else { return String::new() };
    let mut parts = Vec::new();
    for (key, value) in selector.get("matchLabels").and_then(Value::as_object).into_iter().flatten()
    {
        parts.push(format!("{key}={}", value.as_str().unwrap_or_default()));
    }
    let expressions = selector.get("matchExpressions").and_then(Value::as_array);
    for expression in expressions.into_iter().flatten() {
        let key = expression["key"].as_str().unwrap_or_default();
        let values: Vec<&str> = expression["values"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .collect();
        let values = values.join(",");
        parts.push(match expression["operator"].as_str() {
            Some("In") => format!("{key} in ({values})"),
            Some("NotIn") => format!("{key} notin ({values})"),
            Some("DoesNotExist") => format!("!{key}"),
            _ => key.to_owned(),
        });
    }
    parts.join(",")
}

impl From<VersionLeakPolicy> for engine::front::statefulset_rollout::VersionLeak {
    fn from(policy: VersionLeakPolicy) -> Self {
        match policy {
            VersionLeakPolicy::Ignore => Self::Ignore,
            VersionLeakPolicy::Report => Self::Report,
            VersionLeakPolicy::Pause => Self::Pause,
            VersionLeakPolicy::Prevent => Self::Prevent,
        }
    }
}

#[cfg(test)]
mod tests;
