//! `status.callbacks`: the results to report to `spec.bapi`.
//!
//! A result is queued by the status write that ends its rollout, so neither a crash nor the next rollout can
//! lose it.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{RolloutPhase, StatefulsetRollout, StatefulsetRolloutStatus, StatusCondition, schema};
use crate::canonical::fingerprint;

/// Bounds the status while the receiver is down. The oldest results are dropped first.
const CAPACITY: usize = 16;

/// The condition that reports a failed delivery.
pub const NOT_CALLED_BACK: &str = "NotCalledBack";

/// One result and its delivery.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::without_defaults)]
pub struct Callback {
    /// The receiver.
    pub bapi_url: String,
    /// The stage that the result belongs to.
    pub stage_id: String,
    /// When the callback was queued.
    #[schemars(schema_with = "schema::date_time")]
    pub time: Option<Timestamp>,
    /// The status when the rollout ended.
    pub report: CallbackReport,
    /// Pending, Delivered or Abandoned.
    pub state: CallbackState,
    /// Why the last attempt failed.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub error: String,
}

/// The fields of the status that a callback reports.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(transform = schema::without_defaults)]
pub struct CallbackReport {
    /// The rollout's identity.
    pub rollout_identity: String,
    /// RolloutDone or RolloutFailed.
    pub phase: Option<RolloutPhase>,
    /// The explanation of the phase.
    pub reason: String,
    /// The requested percentage.
    pub percent: i64,
    /// Desired number of Pods.
    pub replicas: i64,
    /// Pods that ran the update revision.
    pub updated_replicas: i64,
    /// The revision that was rolled out.
    pub update_revision: String,
}

/// Whether a callback is still to be sent.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq, JsonSchema)]
pub enum CallbackState {
    #[default]
    Pending,
    Delivered,
    Abandoned,
}

impl Callback {
    /// `success` or `failure`.
    pub fn result(&self) -> &'static str {
        if self.report.phase == Some(RolloutPhase::RolloutDone) { "success" } else { "failure" }
    }

    /// Identifies the result. It is a hash because tenants' text may not be valid in a header.
    pub fn idempotency_key(&self) -> String {
        let CallbackReport { rollout_identity, update_revision, percent, .. } = &self.report;
        fingerprint(&json!([
            self.stage_id,
            rollout_identity,
            update_revision,
            percent,
            self.result()
        ]))
    }

    /// Whether both are the same entry of the queue, in any state.
    pub fn is_same(&self, other: &Self) -> bool {
        (self.time, &self.bapi_url, &self.stage_id, &self.report)
            == (other.time, &other.bapi_url, &other.stage_id, &other.report)
    }
}

/// Updates the queue and its condition in `status`, which is about to replace that of `resource`.
pub fn queue_callback(status: &mut StatefulsetRolloutStatus, resource: &StatefulsetRollout) {
    let Some((url, stage)) = resource.spec.callback() else {
        status.callbacks.clear();
        return;
    };
    let before = resource.status.as_ref();
    let fresh = |stage_id: &str, report| Callback {
        bapi_url: url.to_owned(),
        stage_id: stage_id.to_owned(),
        time: status.last_updated,
        report,
        ..Callback::default()
    };
    let mut queue = status.callbacks.clone();
    for callback in &mut queue {
        // A corrected address also gets what the wrong one did not accept.
        if callback.state != CallbackState::Delivered && callback.bapi_url != url {
            *callback = fresh(&callback.stage_id, callback.report.clone());
        }
    }
    if let Some(mut due) = report(status).map(|report| fresh(stage, report))
        && queue.last().is_none_or(|last| !covers(last, &due, status))
    {
        // A resource taken over from another operator records nothing but the stage.
        let ended_earlier = before.and_then(report).is_some_and(|it| {
            (it.percent, &it.rollout_identity) == (due.report.percent, &due.report.rollout_identity)
        });
        if queue.is_empty() && ended_earlier && status.last_callback_stage_id == stage {
            due.state = CallbackState::Delivered;
        }
        queue.push(due);
    }
    // The newest entry always stays, or its result would be queued again.
    let newest = queue.pop();
    queue.retain(|callback| callback.state == CallbackState::Pending);
    queue.extend(newest);
    status.callbacks = queue.split_off(queue.len().saturating_sub(CAPACITY));
    status.conditions.extend(condition(status, before));
}

/// Whether `last` has reported the result that is `due`. A rejection fails a stage once, whatever identity and
/// percent a sync brings.
fn covers(last: &Callback, due: &Callback, status: &StatefulsetRolloutStatus) -> bool {
    let same_rejection = status.rejected.as_ref().is_some_and(|it| last.time >= Some(it.since))
        && [last, due].iter().all(|it| it.report.phase == Some(RolloutPhase::RolloutFailed))
        && last.stage_id == due.stage_id
        && last.report.update_revision == due.report.update_revision;
    same_rejection || last.idempotency_key() == due.idempotency_key()
}

fn report(status: &StatefulsetRolloutStatus) -> Option<CallbackReport> {
    let ended =
        matches!(status.phase.as_ref()?, RolloutPhase::RolloutDone | RolloutPhase::RolloutFailed);
    ended.then(|| CallbackReport {
        rollout_identity: status.rollout_identity.clone(),
        phase: status.phase.clone(),
        reason: status.reason.clone(),
        percent: status.percent_requested.unwrap_or_default(),
        replicas: status.replicas,
        updated_replicas: status.updated_replicas,
        update_revision: status.update_revision.clone(),
    })
}

fn condition(
    status: &StatefulsetRolloutStatus,
    before: Option<&StatefulsetRolloutStatus>,
) -> Option<StatusCondition> {
    let failed = status.callbacks.iter().find(|callback| !callback.error.is_empty())?;
    let (reason, next) = match failed.state {
        CallbackState::Abandoned => ("CallbackAbandoned", "will not be retried"),
        _ => ("CallbackRetrying", "will be retried"),
    };
    let known = before.and_then(|it| it.conditions.iter().find(|it| it.type_ == NOT_CALLED_BACK));
    Some(StatusCondition {
        type_: NOT_CALLED_BACK.to_owned(),
        status: "True".to_owned(),
        reason: reason.to_owned(),
        message: format!("the callback for stage {} {next}: {}", failed.stage_id, failed.error),
        last_transition_time: known.map_or(status.last_updated, |it| it.last_transition_time),
        observed_generation: status.observed_generation,
    })
}
