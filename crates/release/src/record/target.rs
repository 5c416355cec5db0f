//! A release's part in one cluster.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Baseline, CheckStanding, ForeignChange, FreezeStanding, TemplateId};
use crate::model::{CheckView, Moment, ReasonCode, ReleaseOutcome, ReleaseState, StateReason};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TargetRecord {
    pub cluster: String,
    pub from_version: Option<String>,
    /// The hash of the document to write.
    pub objects: String,
    /// The hash of the document that a rollback writes.
    pub earlier_objects: Option<String>,
    pub setup: TargetSetup,
    /// Nothing newer was launched here.
    pub latest: bool,
    /// The version of the newer launch, if a freeze held that and it has written nothing here. Not
    /// stored with the target.
    pub held_successor: Option<String>,
    pub rolling_back: bool,
    pub paused: bool,
    /// Raised whenever the cluster has to be written to.
    pub wanted: i64,
    /// The last `wanted` that the cluster has taken.
    pub written: i64,
    pub observed: TargetProgress,
    pub outcome: Option<ReleaseOutcome>,
    pub finished: Option<Moment>,
    /// Oldest first. Empty while the target waits for its first turn.
    pub attempts: Vec<Attempt>,
}

/// What the plan found in a cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TargetSetup {
    pub namespace: String,
    /// `bedrock.yaml` names the namespace. Otherwise it was the cluster's own.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub names_namespace: bool,
    /// The `service_name` in `bedrock.yaml`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service_name: Option<String>,
    pub context: String,
    pub goes_first: bool,
    /// The service doesn't run here yet, so there is nothing to phase.
    pub first_install: bool,
    /// The Pods have the version already, so there is nothing to phase or to wait for.
    pub already_runs: bool,
    /// The version was the stable one here before the launch, and the way back leads past it.
    pub was_stable: bool,
    /// An earlier release stopped halfway here.
    pub inherits_rollout: bool,
    pub baseline: Baseline,
    /// What other clusters named and the database lacked when somebody retried here.
    pub accepted_doubts: BTreeSet<String>,
    /// In place of `baseline`, version 0.2.0 stored the hash of the Pod spec that the first write may
    /// replace; empty if there was no workload.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    pub at_once: u32,
    pub eviction_interval: u32,
    /// The number of Pods in `bedrock.yaml`.
    pub replicas: Option<u32>,
    /// The number that the stable version had, unless an autoscaler owns it.
    pub earlier_replicas: Option<u32>,
    /// The rollback has said that it returns to that number.
    pub scales_back: bool,
    #[serde(skip_serializing_if = "FreezeStanding::is_empty")]
    pub freeze: FreezeStanding,
    #[serde(skip_serializing_if = "CheckStanding::is_empty")]
    pub checks: CheckStanding,
}

impl TargetSetup {
    pub(crate) fn named_namespace(&self) -> Option<&str> {
        self.names_namespace.then_some(self.namespace.as_str())
    }
}

/// The last known facts about a target.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TargetProgress {
    /// The state and reason that follow from the other fields, ignoring silence.
    pub status: Option<(ReleaseState, StateReason)>,
    pub report: ClusterReport,
    /// The operator has seen the last write.
    pub seen: bool,
    /// Since when a reachable operator could have seen it.
    pub unseen_since: Option<Moment>,
    /// The caches have shown the current attempt, so they no longer lag behind it.
    pub was_cached: bool,
    /// Why the pending write doesn't go through.
    pub refusal: Option<StateReason>,
    pub receipt: Option<WriteReceipt>,
    pub foreign: Option<ForeignChange>,
    pub silent_since: Option<Moment>,
    /// Nobody renews the operator's Lease.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub no_operator: Option<StateReason>,
    /// The server's settings no longer have the cluster, or give it another namespace.
    pub unconfigured: bool,
    /// Why the namespace can't be read, although the cluster answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace_fault: Option<String>,
    /// Somebody has deleted the StatefulSet or Deployment.
    pub lacks_workload: bool,
    /// Somebody has deleted the PodDisruptionBudget.
    pub lacks_budget: bool,
    pub replicas: u32,
    pub updated: u32,
    pub ready: u32,
    /// How many of the updated Pods are ready, and have not just restarted.
    pub updated_ready: u32,
    pub leaked: u32,
    pub restarts: u32,
    pub startup_seconds: Option<u32>,
    /// What was wrong when the rollback was asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rolled_back_for: Option<String>,
    pub slack_url: Option<String>,
    pub domain: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check: Option<CheckView>,
}

/// What the cluster says about the current attempt.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub enum ClusterReport {
    #[default]
    Moving,
    PodsInTrouble(StateReason),
    Reached,
    Paused,
    Blocked(StateReason),
    Failed(StateReason),
}

/// What a write left in the cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WriteReceipt {
    /// The generation of the StatefulsetRollout or Rollout.
    pub generation: i64,
    /// The hash of the Pod spec, with the API server's defaults.
    pub pod_spec: String,
    pub identity: String,
    /// The hash of the whole Pod template, without them.
    #[serde(default)]
    pub template: Option<String>,
    /// The generation of the object that has the template.
    #[serde(default)]
    pub template_generation: Option<i64>,
}

impl WriteReceipt {
    pub(crate) fn template_id(&self) -> TemplateId {
        TemplateId {
            identity: Some(self.identity.clone()),
            pod_spec: self.pod_spec.clone(),
            template: self.template.clone(),
        }
    }
}

/// One try to bring a target to a phase.
#[derive(Clone, Debug, PartialEq)]
pub struct Attempt {
    pub id: String,
    pub percent: u8,
    pub rolling_back: bool,
    /// Kept by promote. A new one makes the next write replace the objects' specs.
    pub identity: String,
    pub asked: Moment,
    pub seen: Option<Moment>,
    pub ended: Option<Moment>,
    pub result: Option<AttemptResult>,
    /// The operator's callback, as JSON.
    pub callback: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AttemptResult {
    Reached,
    Failed,
    Replaced,
}

impl ClusterReport {
    pub(crate) fn reason(&self) -> Option<&StateReason> {
        match self {
            Self::PodsInTrouble(reason) | Self::Blocked(reason) | Self::Failed(reason) => {
                Some(reason)
            }
            Self::Moving | Self::Reached | Self::Paused => None,
        }
    }
}

impl AttemptResult {
    pub fn name(self) -> &'static str {
        match self {
            Self::Reached => "reached",
            Self::Failed => "failed",
            Self::Replaced => "replaced",
        }
    }
}

impl TargetRecord {
    pub fn attempt(&self) -> Option<&Attempt> {
        self.attempts.last()
    }

    /// The percentage of the current attempt; 0 before the first.
    pub fn percent(&self) -> u8 {
        self.attempt().map_or(0, |attempt| attempt.percent)
    }

    /// What has taken the place of the version with which the target ended.
    pub(crate) fn replacement(&self) -> Option<&ForeignChange> {
        let claims_version =
            matches!(self.outcome, Some(ReleaseOutcome::Succeeded | ReleaseOutcome::RolledBack));
        let foreign = self.observed.foreign.as_ref().filter(|_| claims_version);
        foreign.filter(|it| it.reason.code != ReasonCode::WorkloadDeleted)
    }

    pub(crate) fn shown_outcome(&self) -> Option<ReleaseOutcome> {
        self.replacement().map(|_| ReleaseOutcome::Superseded).or(self.outcome)
    }

    /// Whether the cluster knows of requests that the database lacks.
    pub(crate) fn is_ahead(&self) -> bool {
        self.observed
            .foreign
            .as_ref()
            .is_some_and(|it| it.reason.code == ReasonCode::UnknownRelease)
    }

    /// When the new version first reached `percent` or more, unless it has been replaced.
    pub fn reached(&self, percent: u8) -> Option<Moment> {
        if self.observed.foreign.is_some() {
            return None;
        }
        let mut forward =
            self.attempts.iter().filter(|it| !it.rolling_back && it.percent >= percent);
        forward.find(|it| it.result == Some(AttemptResult::Reached))?.ended
    }

    /// The state when the cluster last answered.
    pub(crate) fn known_state(&self) -> ReleaseState {
        self.observed.status.as_ref().map_or(ReleaseState::Held, |(state, _)| *state)
    }

    pub(crate) fn known_reason(&self) -> Option<&StateReason> {
        self.observed.status.as_ref().map(|(_, reason)| reason)
    }

    /// What was wrong when the cluster last answered, in a few words.
    pub(crate) fn trouble(&self) -> Option<String> {
        let (state, reason) = self.observed.status.as_ref()?;
        (*state <= ReleaseState::Blocked || reason.code.is_pod_trouble())
            .then(|| reason.label.clone())
    }

    pub(crate) fn has_ever_failed(&self) -> bool {
        self.attempts.iter().any(|it| it.result == Some(AttemptResult::Failed))
    }

    /// Silence hides every state but a failure and the end.
    pub fn state(&self) -> ReleaseState {
        match self.known_state() {
            state @ (ReleaseState::Failed | ReleaseState::Done) => state,
            _ if self.observed.silent_since.is_some() => ReleaseState::Silent,
            state => state,
        }
    }

    /// Whether there are no old Pods to replace.
    pub(crate) fn has_no_phases(&self) -> bool {
        self.setup.first_install || self.setup.already_runs
    }

    /// Whether the cluster may have anything but the earlier version.
    pub(crate) fn is_touched(&self) -> bool {
        !self.attempts.is_empty() || self.setup.inherits_rollout
    }

    pub(crate) fn is_abandoned(&self) -> bool {
        self.latest && self.outcome == Some(ReleaseOutcome::Cancelled) && self.is_touched()
    }

    /// Whether no newer release has a say in what runs here.
    pub(crate) fn is_current(&self) -> bool {
        self.latest || self.held_successor.is_some()
    }

    /// The release that can still be rolled back here, because this one has written nothing.
    pub fn follows(&self) -> Option<&str> {
        self.setup.freeze.follows.as_deref().filter(|_| self.wanted == 0)
    }

    pub(crate) fn is_paused_by_person(&self) -> bool {
        self.paused && !self.setup.freeze.paused && !self.setup.checks.paused
    }

    /// Whether the cluster may have a RolloutCheck from this release, or one that it was to remove.
    pub(crate) fn may_have_check(&self) -> bool {
        self.setup.checks.applies || (self.setup.checks.dropped && self.observed.receipt.is_none())
    }

    pub fn needs_write(&self) -> bool {
        self.latest
            && self.written < self.wanted
            && (matches!(self.outcome, None | Some(ReleaseOutcome::Cancelled))
                || self.setup.checks.retired)
    }

    /// Whether the write was refused for a reason that repeating it won't change.
    pub fn write_waits_for_person(&self) -> bool {
        let code = self.observed.refusal.as_ref().map(|reason| reason.code);
        code == Some(ReasonCode::InvalidManifest) && self.outcome.is_none() && !self.paused
    }

    pub(crate) fn request_write(&mut self) {
        self.wanted += 1;
        self.observed.seen = false;
    }

    /// Ends the current attempt, unless it already has this result.
    pub(crate) fn end_attempt(&mut self, result: AttemptResult, now: Moment) {
        let Some(attempt) = self.attempts.last_mut() else { return };
        if attempt.result.is_none_or(|old| old != result && result != AttemptResult::Replaced) {
            (attempt.result, attempt.ended) = (Some(result), Some(now));
        }
    }
}
