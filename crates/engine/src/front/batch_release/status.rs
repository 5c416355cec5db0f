//! The status of a `BatchRelease`: all that a restart needs.

use jiff::Timestamp;

use super::world::TargetWorkload;
use crate::account::announces_more;
use crate::explain::StatusDetails;
use crate::inputs::DomainRecord;
use crate::names::names;
use crate::quantity::IntOrPercent;
use crate::reason::Reason;
use crate::world::Uid;

names!(
    /// `status.phase`; `Initial` and others of earlier versions are none.
    Phase {
        /// The workload is being taken over and held.
        Preparing,
        /// Batch after batch, as far as `batchPartition` allows.
        Progressing,
        /// The workload is being handed back.
        Finalizing,
        /// The workload has been handed back; nothing is left to do.
        Completed,
    }
);

names!(
    /// `status.canaryStatus.batchState`.
    BatchState {
        /// Pods of the batch are still to be moved or labelled.
        Upgrading,
        /// All have moved, and not enough are ready.
        Verifying,
        /// Enough Pods of the batch are ready.
        Ready,
    }
);

/// `status` as decisions read and write it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Status {
    /// `phase`; `None` before the first reconcile.
    pub phase: Option<Phase>,
    /// `message`, a sentence.
    pub message: String,
    /// `canaryStatus.batchState`.
    pub batch_state: Option<BatchState>,
    /// `canaryStatus.currentBatch`, from 0.
    pub current_batch: u32,
    /// `canaryStatus.batchReadyTime`.
    pub batch_ready_time: Option<Timestamp>,
    /// `canaryStatus.updatedReplicas`.
    pub updated: u32,
    /// `canaryStatus.updatedReadyReplicas`.
    pub updated_ready: u32,
    /// `canaryStatus.noNeedUpdateReplicas`.
    pub no_need_update: Option<u32>,
    /// `stableRevision`.
    pub stable_revision: String,
    /// `updateRevision`: the revision that this release is of.
    pub update_revision: String,
    /// `observedGeneration`.
    pub observed_generation: i64,
    /// `observedRolloutID`.
    pub observed_rollout_id: String,
    /// `observedWorkloadReplicas`; `None` is -1.
    pub observed_replicas: Option<u32>,
    /// `observedReleasePlanHash`.
    pub plan_hash: String,
    /// `conditions`.
    pub conditions: Vec<Condition>,
    /// `details`.
    pub details: StatusDetails,
    /// `evicting`: UIDs of Pods whose eviction is about to be asked for, or was.
    pub evicting: Vec<Uid>,
    /// `domain` and `domainRecord`.
    pub domains: DomainRecord,
    /// `lastEvictionTime`.
    pub last_eviction: Option<Timestamp>,
    /// `lastProgressTime`: when the batch last made progress; `None` while not waiting.
    pub last_progress: Option<Timestamp>,
    /// `progressedReplicas`: the progress at `lastProgressTime`.
    pub progressed: u32,
    /// `None` before the first batch, and in a status that another operator wrote.
    pub baseline: Option<Baseline>,
    /// `verifiedBatch`: the last batch that had Pods, if they came up.
    pub verified_batch: Option<u32>,
    /// `scaledSinceReady`: the workload was scaled, and the batch has not been ready since.
    pub scaled: bool,
    /// `updateFailing`: too many updated Pods are failing, or were and none has been available since.
    pub failing: bool,
}

/// Where a release started, and how far it has been approved since.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Baseline {
    /// `initialReplicas`: the size of the workload when the release began.
    pub replicas: u32,
    /// `approvedReplicas`: the largest batch allowed so far. A jump back does not lower it.
    pub approved: IntOrPercent,
    /// `revertsToStable`: whether the stable revision is known well enough to send Pods back to it.
    pub reverts: bool,
}

impl Status {
    /// The revision before this release: as recorded at its start, or until then as the workload reports it.
    pub(super) fn stable<'a>(&'a self, body: &'a TargetWorkload) -> Option<&'a String> {
        let noted = Some(&self.stable_revision).filter(|noted| !noted.is_empty());
        noted.or(body.stable_revision.as_ref())
    }

    /// Classifies the difference between `old` and `self`.
    pub fn change(&self, old: &Self) -> Change {
        if self == old {
            return Change::None;
        }
        let announces = announces_more(&self.evicting, &old.evicting);
        let ready = |status: &Self| status.batch_state == Some(BatchState::Ready);
        let same = Self {
            message: old.message.clone(),
            batch_state: old.batch_state,
            updated: old.updated,
            updated_ready: old.updated_ready,
            conditions: old.conditions.clone(),
            evicting: old.evicting.clone(),
            last_progress: old.last_progress,
            progressed: old.progressed,
            failing: self.failing || old.failing,
            ..self.clone()
        };
        let said = self.conditions.iter().map(Condition::key);
        let same_conditions = said.eq(old.conditions.iter().map(Condition::key));
        if announces || same != *old || ready(self) != ready(old) || !same_conditions {
            return Change::State;
        }
        Change::Numbers
    }

    /// The condition of a kind, if it is known.
    pub fn condition(&self, kind: ConditionKind) -> Option<&Condition> {
        self.conditions.iter().find(|condition| condition.kind == kind)
    }
}

/// How significant a status change is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Change {
    /// Nothing: it is not written.
    None,
    /// Counts, messages and batch progress. Nothing depends on them, so a large release may act first and
    /// write them only every few seconds.
    Numbers,
    /// The release's state or pending evictions. Written before any action.
    State,
}

/// One of `status.conditions`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// `type`.
    pub kind: ConditionKind,
    /// `True` or `False`.
    pub holds: bool,
    /// The reason code.
    pub reason: Reason,
    /// A sentence.
    pub message: String,
    /// `lastTransitionTime`: when `holds` last changed.
    pub since: Timestamp,
    /// `lastUpdateTime`: when reason or message last changed.
    pub updated: Timestamp,
}

impl Condition {
    /// The part of the condition that counts as state: excludes the message and a running release's current
    /// activity.
    fn key(&self) -> (ConditionKind, bool, Reason) {
        let word = match self.kind {
            ConditionKind::Progressing if self.holds => Reason::None,
            _ => self.reason,
        };
        (self.kind, self.holds, word)
    }
}

names!(
    /// The conditions of a release: `conditions[].type`.
    ConditionKind {
        /// Whether the release advances without intervention.
        Progressing,
        /// Whether a batch has taken too long without progress.
        Stuck,
        /// Whether it cannot do its work at all until somebody changes something.
        Degraded,
        /// Whether more Pods run the new revision than the batch asks for.
        Surplus,
        /// Whether the user's saved strategy is lost.
        StrategyLost,
        /// Under the MinReadySeconds strategy: how many Pods the batch updates, including the surge.
        StrategyBatching,
    }
);
