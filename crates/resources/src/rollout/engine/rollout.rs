//! Converts a `Rollout` to and from the engine's types, and builds its `BatchRelease`.

use engine::front::Style;
use engine::front::rollout as inner;
use engine::health::Probation;
use engine::world::Uid;
use jiff::SignedDuration;
use kube::ResourceExt;
use serde_json::{Map, Value, json};

use super::super::batch_release::{BatchRelease, ReleasePlanSpec};
use super::super::names::{PAUSED, PLAN_HASH, ROLLBACK_IN_BATCH, ROLLOUT_FINALIZER};
use super::super::plan::{StepPause, StepPlan, plan_hash, release_plan_hash};
use super::super::rollout_status::{CanaryStatus, RolloutCondition, RolloutStatus};
use super::super::spec::Rollout;
use super::super::{blue_green, traffic};
use super::style::ReleaseStyle;
use super::{narrow, says_true, times};
use crate::finding::{Finding, FindingKind};
use crate::replicas::IntOrString;
use crate::statefulset_rollout::PROGRESS_DEADLINE_SECONDS;
use crate::step_check::CheckStatus;

/// Converts the spec for the engine. `rival` names another Rollout that already manages the
/// workload.
pub fn engine_rollout(resource: &Rollout, rival: Option<String>) -> inner::RolloutInput {
    let spec = &resource.spec;
    let annotations = resource.metadata.annotations.as_ref();
    let style = spec.style();
    let mut plan = StepPlan::of_rollout(spec).map_err(|error| error.to_string());
    let unfit = blue_green::refuse_kind(&spec.workload_ref, "spec.workloadRef");
    let read =
        unfit.filter(|_| style == Style::BlueGreen).map_or_else(|| traffic::read(resource), Err);
    let (mut traffic, mut not_served) = (None, None);
    match read {
        Ok(read) => traffic = read,
        Err(Finding { kind: FindingKind::NotServed, path, message, .. }) => {
            not_served = Some(format!("{path}: {message}"));
        }
        Err(Finding { path, message, .. }) => plan = Err(format!("{path}: {message}")),
    }
    let threshold = plan.as_ref().ok().and_then(|plan| plan.failure_threshold);
    inner::RolloutInput {
        namespace: resource.namespace().unwrap_or_default(),
        name: resource.name_any(),
        generation: resource.metadata.generation.unwrap_or(0),
        deleted: resource.metadata.deletion_timestamp.is_some(),
        finalizer: resource.finalizers().iter().any(|it| it == ROLLOUT_FINALIZER),
        workload: format!("{} {}", spec.workload_ref.kind, spec.workload_ref.name),
        disabled: spec.disabled == Some(true),
        paused: spec.strategy.paused == Some(true),
        rollback_in_batch: says_true(annotations, ROLLBACK_IN_BATCH),
        progress_deadline: progress_deadline(resource)
            .unwrap_or(SignedDuration::from_secs(PROGRESS_DEADLINE_SECONDS)),
        on_failure: spec.on_failure.unwrap_or_default().into(),
        steps: plan.map(steps),
        failure_threshold: threshold,
        hash: plan_hash(&spec.strategy),
        marked_hash: annotations.and_then(|all| all.get(PLAN_HASH)).cloned(),
        not_served,
        style,
        traffic,
        rival,
    }
}

/// The Rollout's own deadline, which overrides that of its workload.
pub fn progress_deadline(resource: &Rollout) -> Option<SignedDuration> {
    resource.spec.progress_deadline_seconds.map(|seconds| SignedDuration::from_secs(seconds.max(1)))
}

/// The probation that a Rollout's current step sets for its BatchRelease.
pub fn probation(resource: &Rollout) -> Option<Probation> {
    let canary = canary_in(resource.status.as_ref()?.release()?);
    Some(inner::probation(&engine_rollout(resource, None), &canary))
}

fn steps(plan: StepPlan) -> Vec<inner::Step> {
    let step = |step: super::super::PlanStep| inner::Step {
        replicas: step.replicas,
        pause: match step.pause {
            StepPause::Approval => inner::Pause::Approval,
            StepPause::Seconds(seconds) => inner::Pause::Seconds(seconds),
        },
    };
    plan.steps.into_iter().map(step).collect()
}

/// Converts the stored status for the engine, including any edits by users.
pub fn engine_rollout_status(status: &RolloutStatus) -> inner::Status {
    inner::Status {
        observed_generation: status.observed_generation,
        phase: inner::Phase::of(&status.phase),
        message: status.message.clone(),
        conditions: status.conditions.iter().filter_map(condition_in).collect(),
        canary: status.release().map(canary_in),
        inherited_replicas: status.inherited_replicas.map(narrow),
        stable_nodes: status.stable_nodes.map(narrow),
        details: status.current_details(),
        shared: status.shared_routing.clone().map(Into::into),
        share: status.traffic_share.as_ref().map(Into::into),
        traffic_warnings: status.traffic_warnings.iter().map(Into::into).collect(),
        domain: status.domain.clone(),
        last_domain: status.last_domain.clone(),
        group: status.group.as_ref().map(Into::into),
        history: (&status.history).into(),
        rejected: status.rejected.as_ref().map(Into::into),
        rejected_change_id: status.rejected_change_id.clone(),
        check: status.check.as_ref().map(CheckStatus::to_engine),
        traffic: status.traffic.as_ref().map(Into::into),
    }
}

fn canary_in(canary: &CanaryStatus) -> inner::Canary {
    inner::Canary {
        observed_workload_generation: canary.observed_workload_generation,
        observed_rollout_id: canary.observed_rollout_id.clone(),
        rollout_hash: canary.rollout_hash.clone(),
        stable_revision: canary.stable_revision.clone(),
        canary_revision: canary.canary_revision.clone(),
        pod_template_hash: canary.pod_template_hash.clone(),
        canary_replicas: narrow(canary.canary_replicas),
        canary_ready_replicas: narrow(canary.canary_ready_replicas),
        current_step: narrow(canary.current_step_index),
        next_step: canary.next_step_index,
        state: inner::StepState::of(&canary.current_step_state).unwrap_or_default(),
        finalising: inner::Finalising::of(&canary.finalising_step),
        message: canary.message.clone(),
        last_update: canary.last_update_time,
    }
}

/// Words that only 0.10.0 and earlier wrote. They mark the refusals that end by the upgrade alone, once a script for
/// a built-in Ingress class runs.
const LIFTED_BY_SCRIPTS: [&str; 2] =
    ["which Sluice does not run; remove that key", "if it does read them"];

/// `None` for a condition type that we don't own.
fn condition_in(condition: &RolloutCondition) -> Option<inner::Condition> {
    let (updated, since) = times(condition);
    let reason = match inner::Reason::of(&condition.reason) {
        Some(inner::Reason::CannotRoute)
            if LIFTED_BY_SCRIPTS.iter().any(|words| condition.message.contains(words)) =>
        {
            inner::Reason::NotServed
        }
        reason => reason.unwrap_or(inner::Reason::None),
    };
    Some(inner::Condition {
        kind: inner::ConditionKind::of(&condition.type_)?,
        holds: condition.status == "True",
        reason,
        message: condition.message.clone(),
        updated,
        since,
    })
}

/// The status to write. Fields and conditions that the engine doesn't know are copied from
/// `before`. The Rollout's `style` says which field holds the release.
pub fn rollout_status(
    status: &inner::Status,
    before: Option<&RolloutStatus>,
    style: Style,
) -> RolloutStatus {
    let kept = before.cloned().unwrap_or_default();
    let theirs = |it: &RolloutCondition| inner::ConditionKind::of(&it.type_).is_none();
    let mut conditions: Vec<RolloutCondition> =
        kept.conditions.iter().filter(|it| theirs(it)).cloned().collect();
    conditions.extend(status.conditions.iter().map(|condition| {
        let same = |it: &&RolloutCondition| it.type_ == condition.kind.name();
        condition_out(condition, kept.conditions.iter().find(same))
    }));
    let canary = status.canary.as_ref();
    let release = canary.map(|canary| canary_out(canary, kept.release()));
    let (canary_status, blue_green_status) =
        if style == Style::BlueGreen { (None, release) } else { (release, None) };
    RolloutStatus {
        observed_generation: status.observed_generation,
        canary_status,
        blue_green_status,
        traffic: status.traffic.as_ref().map(Into::into),
        shared_routing: status.shared.clone().map(Into::into),
        traffic_share: status.share.as_ref().map(Into::into),
        traffic_warnings: status.traffic_warnings.iter().map(Into::into).collect(),
        inherited_replicas: status.inherited_replicas.map(i64::from),
        stable_nodes: status.stable_nodes.map(i64::from),
        details: None,
        domain: status.domain.clone(),
        last_domain: status.last_domain.clone(),
        group: status.group.as_ref().map(Into::into),
        history: (&status.history).into(),
        rejected: status.rejected.as_ref().map(Into::into),
        rejected_change_id: status.rejected_change_id.clone(),
        check: status.check.as_ref().map(CheckStatus::from),
        conditions,
        phase: status.phase.map(|phase| phase.name().to_owned()).unwrap_or_default(),
        message: status.message.clone(),
        current_step_index: canary.map_or(0, |canary| canary.current_step.into()),
        current_step_state: canary.map(|it| it.state.name().to_owned()).unwrap_or_default(),
        notices: kept.notices,
        slack_message: kept.slack_message,
        notifications: kept.notifications,
        rest: kept.rest,
    }
    .with_details(&status.details)
}

fn canary_out(canary: &inner::Canary, before: Option<&CanaryStatus>) -> CanaryStatus {
    CanaryStatus {
        observed_workload_generation: canary.observed_workload_generation,
        observed_rollout_id: canary.observed_rollout_id.clone(),
        rollout_hash: canary.rollout_hash.clone(),
        stable_revision: canary.stable_revision.clone(),
        canary_revision: canary.canary_revision.clone(),
        pod_template_hash: canary.pod_template_hash.clone(),
        canary_replicas: canary.canary_replicas.into(),
        canary_ready_replicas: canary.canary_ready_replicas.into(),
        current_step_index: canary.current_step.into(),
        next_step_index: canary.next_step,
        current_step_state: canary.state.name().to_owned(),
        finalising_step: canary.finalising.map(|it| it.name().to_owned()).unwrap_or_default(),
        message: canary.message.clone(),
        last_update_time: canary.last_update,
        rest: before.map(|before| before.rest.clone()).unwrap_or_default(),
    }
}

fn condition_out(
    condition: &inner::Condition,
    before: Option<&RolloutCondition>,
) -> RolloutCondition {
    RolloutCondition {
        type_: condition.kind.name().to_owned(),
        status: if condition.holds { "True" } else { "False" }.to_owned(),
        last_update_time: Some(condition.updated),
        last_transition_time: Some(condition.since),
        reason: condition.reason.name().to_owned(),
        message: condition.message.clone(),
        rest: before.map(|before| before.rest.clone()).unwrap_or_default(),
    }
}

/// The BatchRelease of a Rollout, as the engine sees it.
pub fn written_release(release: &BatchRelease, rollout: &Rollout) -> inner::OwnedRelease {
    let plan = &release.spec.release_plan;
    let status = release.status.clone().unwrap_or_default();
    let (uid, owner) = (release.uid().unwrap_or_default(), rollout.uid());
    let ours = release
        .owner_references()
        .iter()
        .any(|it| it.controller == Some(true) && Some(&it.uid) == owner.as_ref());
    let asked = read_plan(release, plan);
    let as_written = asked.is_some()
        && release.spec.workload_ref.as_ref() == Some(&rollout.spec.workload_ref)
        && ReleaseStyle::of(rollout).is_in(plan);
    inner::OwnedRelease {
        uid: Uid(uid),
        ours,
        deleting: release.metadata.deletion_timestamp.is_some(),
        generation: release.metadata.generation.unwrap_or(0),
        observed_generation: status.observed_generation,
        plan: asked.unwrap_or_else(unreadable),
        as_written,
        plan_seen: status.observed_release_plan_hash == release_plan_hash(plan),
        phase: inner::ReleasePhase::of(&status.phase),
        batch_state: inner::BatchState::of(&status.canary_status.batch_state),
        current_batch: narrow(status.canary_status.current_batch),
        updated: narrow(status.canary_status.updated_replicas),
        updated_ready: narrow(status.canary_status.updated_ready_replicas),
        last_progress: status.last_progress_time,
        stuck: condition(&status.conditions, "Stuck", "True").is_some(),
        held: held(&status.conditions),
        details: status.current_details(),
        baseline: super::batch_release::baseline(&status),
        surplus: condition(&status.conditions, "Surplus", "True")
            .or_else(|| condition(&status.conditions, "StrategyBatching", "True"))
            .map(|it| it.message.clone()),
        domain: status.domain,
        last_domain: status.domain_record.last,
        observed_rollout_id: status.observed_rollout_id,
        message: status.message,
    }
}

/// Why the BatchRelease is blocked, unless it is just waiting for its Rollout.
fn held(conditions: &[RolloutCondition]) -> Option<(inner::Reason, String)> {
    let goes_on = condition(conditions, "Progressing", "False")?;
    Some((
        inner::Reason::of(&goes_on.reason)
            .filter(|reason| reason.blocks() || reason.stops_deadline())?,
        goes_on.message.clone(),
    ))
}

fn condition<'a>(
    all: &'a [RolloutCondition],
    kind: &str,
    status: &str,
) -> Option<&'a RolloutCondition> {
    all.iter().find(|it| it.type_ == kind && it.status == status)
}

/// `None` if the plan contains an invalid count.
fn read_plan(release: &BatchRelease, plan: &ReleasePlanSpec) -> Option<inner::ReleasePlan> {
    let annotations = release.metadata.annotations.as_ref();
    let batches = plan.batches.iter().flatten();
    let batches = batches.map(|batch| batch.canary_replicas.read().ok());
    let threshold = plan
        .failure_threshold
        .as_ref()
        .map(|it| it.read().ok())
        .map_or(Some(None), |threshold| threshold.map(Some))?;
    Some(inner::ReleasePlan {
        batches: batches.collect::<Option<_>>()?,
        partition: plan.batch_partition.map(narrow),
        rollout_id: plan.rollout_id.clone().unwrap_or_default(),
        failure_threshold: threshold,
        policy: match plan.finalizing_policy.as_deref() {
            Some("WaitResume") => Some(inner::Policy::WaitResume),
            Some("Immediate") => Some(inner::Policy::Immediate),
            _ => None,
        },
        rollback_in_batch: says_true(annotations, ROLLBACK_IN_BATCH),
        paused: says_true(annotations, PAUSED),
    })
}

/// A placeholder for an unreadable plan. It matches no step and keeps the workload held.
fn unreadable() -> inner::ReleasePlan {
    inner::ReleasePlan {
        batches: Vec::new(),
        partition: Some(0),
        rollout_id: String::new(),
        failure_threshold: None,
        policy: None,
        rollback_in_batch: false,
        paused: false,
    }
}

/// The BatchRelease to be created for a Rollout.
pub fn new_release(rollout: &Rollout, plan: &inner::ReleasePlan) -> Value {
    json!({
        "apiVersion": "rollouts.kruise.io/v1beta1",
        "kind": "BatchRelease",
        "metadata": {
            "namespace": rollout.namespace(),
            "name": rollout.name_any(),
            "annotations": without_nulls(annotations(plan)),
            "ownerReferences": [{
                "apiVersion": "rollouts.kruise.io/v1beta1",
                "kind": "Rollout",
                "name": rollout.name_any(),
                "uid": rollout.uid(),
                "controller": true,
                "blockOwnerDeletion": true,
            }],
        },
        "spec": {
            "workloadRef": rollout.spec.workload_ref,
            "releasePlan": without_nulls(release_plan(rollout, plan, &Value::Null)),
        },
    })
}

/// The merge patch that sets a BatchRelease to this plan. `pod_metadata` is its present
/// `patchPodTemplateMetadata`.
pub fn release_patch(rollout: &Rollout, plan: &inner::ReleasePlan, pod_metadata: &Value) -> Value {
    json!({
        "metadata": { "annotations": annotations(plan) },
        "spec": {
            "workloadRef": rollout.spec.workload_ref,
            "releasePlan": release_plan(rollout, plan, pod_metadata),
        },
    })
}

/// The merge patch that makes a BatchRelease hand its workload back.
pub fn promotion(policy: inner::Policy) -> Value {
    json!({
        "metadata": { "annotations": { PAUSED: null } },
        "spec": { "releasePlan": {
            "batchPartition": null,
            "finalizingPolicy": policy_name(policy),
        } },
    })
}

fn policy_name(policy: inner::Policy) -> &'static str {
    match policy {
        inner::Policy::WaitResume => "WaitResume",
        inner::Policy::Immediate => "Immediate",
    }
}

/// Unset values are null, so that a merge patch removes them.
fn annotations(plan: &inner::ReleasePlan) -> Value {
    let said = |said: bool| if said { json!("true") } else { Value::Null };
    json!({ ROLLBACK_IN_BATCH: said(plan.rollback_in_batch), PAUSED: said(plan.paused) })
}

/// Unset values are null, so that a merge patch removes them.
fn release_plan(rollout: &Rollout, plan: &inner::ReleasePlan, pod_metadata: &Value) -> Value {
    let style = ReleaseStyle::of(rollout);
    let batches: Vec<Value> = plan
        .batches
        .iter()
        .map(|batch| json!({ "canaryReplicas": IntOrString::from(*batch) }))
        .collect();
    let id = Some(&plan.rollout_id).filter(|id| !id.is_empty());
    json!({
        "batches": batches,
        "batchPartition": plan.partition,
        "rolloutID": id,
        "failureThreshold": plan.failure_threshold.map(IntOrString::from),
        "finalizingPolicy": plan.policy.map(policy_name),
        "patchPodTemplateMetadata": style.pod_metadata_patch(pod_metadata),
        "rollingStyle": style.name(),
        "enableExtraWorkloadForCanary": style.is_canary(),
    })
}

fn without_nulls(value: Value) -> Map<String, Value> {
    let Value::Object(map) = value else { return Map::new() };
    map.into_iter().filter(|(_, value)| !value.is_null()).collect()
}

#[cfg(test)]
mod tests;
