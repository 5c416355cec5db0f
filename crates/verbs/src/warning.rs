//! Problems that a rollout's phase does not show: a silent operator, changes that are not held, more
//! updated Pods than the step allows.

use cluster::elector;
use cluster::lease::{Durations, LeaseRecord};
use engine::front::{batch_release, rollout, statefulset_rollout};
use engine::reason::Reason;
use jiff::Timestamp;
use resources::progress::{
    BatchReleaseProgress, Condition, RolloutProgress, StatefulsetRolloutProgress, Stranded,
};
use serde::Serialize;
use serde_json::Value;

use crate::commands::Commands;
use crate::find::FoundRollout;
use crate::view::age::age;
use crate::view::name_of;
use crate::{Session, VerbError};

/// Where `sluice install` puts the operator.
const DEFAULT_NAMESPACE: &str = "sluice-system";

/// The reason of the warning about Pods that are down because of Nodes.
pub const PODS_STRANDED: &str = "PodsStranded";

/// A problem to show beside a rollout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Warning {
    /// `OperatorSilent`, `PodsStranded`, the name of a [caveat](crate::caveat), or the reason of the condition.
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
    pub(crate) fn new(reason: &str, message: String) -> Self {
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
pub(crate) fn of_percent(status: &StatefulsetRolloutProgress) -> Vec<Warning> {
    ungated(status).into_iter().chain(stranded(status.stranded(), status.blocked())).collect()
}

/// The warning about stranded Pods, unless a block names them.
fn stranded<K>(pods: Option<Stranded>, blocked: Option<&Condition<K>>) -> Option<Warning> {
    let pods = pods.filter(|pods| !blocked.is_some_and(|it| it.message.contains(&pods.message)))?;
    Some(Warning::new(PODS_STRANDED, pods.message))
}

/// The same for a rollout of any resource.
pub(crate) fn stranded_of(found: &FoundRollout) -> Option<Warning> {
    stranded::<()>(found.stranded(), None)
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

/// Reads the Leases, and warns if the operator of this namespace is silent.
pub(crate) async fn operator_silence(session: &Session, namespace: &str) -> Option<Warning> {
    OperatorLeases::read(session).await.silence(namespace)
}

/// The leader election Leases of the cluster's operators.
pub struct OperatorLeases {
    leases: Vec<Value>,
    commands: Commands,
    now: Timestamp,
}

impl OperatorLeases {
    /// Reads those that the user may see.
    pub(crate) async fn read(session: &Session) -> Self {
        Self::read_for(session, &[session.namespace.as_str()]).await
    }

    /// The same for the rollouts of these namespaces, each of which may have an operator of its own.
    pub async fn read_for(session: &Session, served: &[&str]) -> Self {
        let (group, name) = ("/apis/coordination.k8s.io/v1", elector::NAME);
        let path = format!("{group}/leases?fieldSelector=metadata.name%3D{name}");
        let (mut leases, homes) = match session.operator_namespace.as_deref() {
            Some(home) => (Vec::new(), vec![home]),
            None => match session.list(&path, "leases").await {
                Err(VerbError::Forbidden(_)) => {
                    (Vec::new(), [served, &[DEFAULT_NAMESPACE]].concat())
                }
                listed => (listed.unwrap_or_default(), Vec::new()),
            },
        };
        for namespace in homes {
            let path = format!("{group}/namespaces/{namespace}/leases/{name}");
            leases.extend(session.get(&path, "lease").await);
        }
        Self { leases, commands: session.commands.clone(), now: session.now() }
    }

    /// A warning if the Lease of this namespace's operator has expired. Without a Lease nothing is known.
    pub fn silence(&self, namespace: &str) -> Option<Warning> {
        let leases = self.leases.iter().filter_map(|raw| {
            let (home, lease) = (raw["metadata"]["namespace"].as_str()?, LeaseRecord::read(raw));
            // A Lease does not say what its holder serves; one elsewhere may be another team's.
            let usual = [namespace, DEFAULT_NAMESPACE].contains(&home);
            Some((usual, lease.renewed.parse::<Timestamp>().ok()?, lease.seconds, home))
        });
        let (_, renewed, seconds, home) = leases.max()?;
        // A leader that stops shortens its Lease to a second; its successor needs longer.
        let limit = seconds.max(Durations::default().lease.as_secs());
        (self.now.duration_since(renewed).as_secs() > limit).then(|| Warning {
            reason: "OperatorSilent".to_owned(),
            message: "no rollout advances until it is back".to_owned(),
            command: Some(self.commands.kubectl(home, &["get", "pods"])),
            silent_since: Some(renewed),
        })
    }
}
