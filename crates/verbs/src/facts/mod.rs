//! Reads the objects around a rollout: its workload, Pods, revisions and budgets.
//!
//! [`StatefulsetRolloutFacts`] describe a StatefulsetRollout, [`rollout::RolloutFacts`] a Rollout. Both contain
//! [`workload::WorkloadFacts`].

pub mod any;
pub mod revision;
pub mod rollout;
pub mod workload;

use engine::history::ReleaseHistory;
use engine::rejection::Rejection;
use resources::statefulset_rollout::StatefulsetRollout;
use serde_json::Value;

use self::revision::Revision;
use self::workload::WorkloadFacts;
use crate::read::decoded;
use crate::{Session, VerbError};

/// A StatefulsetRollout with its StatefulSet.
pub struct StatefulsetRolloutFacts {
    /// The rollout.
    pub rollout: StatefulsetRollout,
    /// The object as the API server returned it.
    pub raw: Value,
    /// Its StatefulSet with Pods, revisions and budgets; `None` while there is none.
    pub workload: Option<WorkloadFacts>,
}

impl StatefulsetRolloutFacts {
    /// Reads everything around a rollout that may not be stored (yet).
    pub async fn fetch(session: &Session, raw: Value) -> Result<Self, VerbError> {
        let rollout: StatefulsetRollout = decoded(&raw, "statefulsetrollout")?;
        let namespace = rollout.metadata.namespace.as_deref().unwrap_or(&session.namespace);
        let own = rollout.metadata.name.as_deref().unwrap_or_default();
        let name = rollout.spec.statefulset.name().unwrap_or(own);
        let kind = objects::Kind::StatefulSet;
        let workload = WorkloadFacts::read(session, kind, namespace, name).await?;
        Ok(Self { rollout, raw, workload })
    }

    /// The revisions that finished.
    pub(crate) fn history(&self) -> ReleaseHistory {
        let Some(status) = &self.rollout.status else { return ReleaseHistory::default() };
        let mut history = ReleaseHistory::from(&status.history);
        // An older operator keeps no record, and after a rollback its stableRevision is the rejected one.
        let mut pods = self.workload.iter().flat_map(|workload| &workload.pods);
        if history.is_empty()
            && pods.any(|pod| pod.revision == status.stable_revision && pod.ready_since.is_some())
        {
            history.record(&status.stable_revision, true);
        }
        history
    }

    /// The revision that finished last, if the cluster still has it.
    pub fn stable(&self) -> Option<&Revision> {
        self.workload.as_ref()?.revision(self.history().stable()?)
    }

    /// Whether the rollout asks for `revision` on all Pods already.
    pub(crate) fn asks_all_for(&self, revision: &Revision) -> bool {
        let applied = self.workload.as_ref().is_some_and(|set| set.update == revision.hash);
        let marked = self.rollout.rollback().is_some_and(|mark| {
            mark.revision == revision.name && (applied || mark.is_current(&self.rollout))
        });
        self.current() == Some(revision)
            && (marked || self.held().is_some() || self.rollout.spec.percent() == 100)
    }

    /// The rejection whose template the spec has.
    pub(crate) fn held(&self) -> Option<Rejection> {
        let is_seen =
            self.raw["status"]["observedGeneration"] == self.raw["metadata"]["generation"];
        view::rejected::held(&self.raw).filter(|_| is_seen)
    }

    /// The revision that is rolled out; `None` while the template is new.
    pub(crate) fn current(&self) -> Option<&Revision> {
        if self.held().is_some() {
            return self.stable();
        }
        self.workload.as_ref()?.revision_of(self.rollout.spec.statefulset.template()?)
    }
}
