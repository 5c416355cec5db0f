//! Problems that a rollout's phase does not show: a silent operator, changes that are not held, more
//! updated Pods than the step allows.

use engine::front::{batch_release, rollout, statefulset_rollout};
use engine::reason::Reason;
use jiff::Timestamp;
use resources::progress::{
    BatchReleaseProgress, Condition, RolloutProgress, StatefulsetRolloutProgress, Stranded,
};
use serde::Serialize;

use crate::age::age;
use crate::blocked::name_of;

/// The reason of the warning about Pods that are down because of Nodes.
pub const PODS_STRANDED: &str = "PodsStranded";

/// A problem to show beside a rollout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Warning {
    /// `OperatorSilent`, `PodsStranded`, the name of a caveat, or the reason of the condition.
    pub reason: String,
    /// Details and remedy.
    pub message: String,
    /// When the operator last renewed its Lease. Not an age, so that the value stays equal between polls.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub silent_since: Option<Timestamp>,
    /// The command that shows more.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
}

impl Warning {
    pub fn new(reason: &str, message: String) -> Self {
        Self { reason: reason.to_owned(), message, silent_since: None, command: None }
    }

    /// The warning, with its command on a second line.
    pub fn text(&self, now: Timestamp) -> String {
        match &self.command {
            Some(command) => format!("{}. To check it:\n  {command}", self.sentence(now)),
            None => self.sentence(now),
        }
    }

    /// The warning without its command.
    pub fn sentence(&self, now: Timestamp) -> String {
        match self.silent_since {
            Some(since) => {
                format!("the operator has been silent for {}: {}", age(since, now), self.message)
            }
            None => format!("{}: {}", self.reason, self.message),
        }
    }
}

impl<K> From<&Condition<K>> for Warning {
    fn from(condition: &Condition<K>) -> Self {
        Self::new(name_of(condition.reason.as_ref()), condition.message.clone())
    }
}

/// The warnings in the status of a Rollout.
pub(crate) fn of_rollout(status: &RolloutProgress) -> Vec<Warning> {
    use rollout::ConditionKind::{ChangesHeld, RolledBack};
    let warnings = status.conditions.iter().filter(|it| {
        matches!(
            (it.kind.known(), it.status),
            (Some(ChangesHeld), Some(false)) | (Some(RolledBack), Some(true))
        )
    });
    let traffic =
        status.traffic_concerns().into_iter().map(|it| Warning::new(&it.reason, it.message));
    let stranded = stranded(status.stranded(), status.blocked());
    warnings.map(Warning::from).chain(traffic).chain(stranded).collect()
}

/// The warnings among the conditions of a StatefulsetRollout.
pub(crate) fn of_statefulset_rollout(status: &StatefulsetRolloutProgress) -> Vec<Warning> {
    ungated(status).into_iter().chain(stranded(status.stranded(), status.blocked())).collect()
}

/// The warning about stranded Pods, unless a block names them.
fn stranded<K>(pods: Option<Stranded>, blocked: Option<&Condition<K>>) -> Option<Warning> {
    let pods = pods.filter(|pods| !blocked.is_some_and(|it| it.message.contains(&pods.message)))?;
    Some(Warning::new(PODS_STRANDED, pods.message))
}

/// The warnings among the conditions of a BatchRelease.
pub(crate) fn of_release(status: &BatchReleaseProgress) -> Vec<Warning> {
    Vec::from_iter(
        status.conditions.if_true(batch_release::ConditionKind::Surplus).map(Warning::from),
    )
}

/// The warning for a StatefulsetRollout's condition `NotGated`, if a service gates nothing. Admission warns of
/// an integration that the operator lacks.
fn ungated(status: &StatefulsetRolloutProgress) -> Option<Warning> {
    let condition = status.conditions.get(statefulset_rollout::ConditionKind::NotGated)?;
    (condition.known_reason() != Some(Reason::NotConfigured)).then(|| condition.into())
}
