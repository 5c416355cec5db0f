//! Reads the objects around a Rollout.

use engine::front::rollout::{ConditionKind, Phase};
use engine::history::ReleaseHistory;
use engine::reason::Reason;
use engine::rejection::Rejection;
use objects::Front;
use resources::progress::RolloutProgress;
use resources::rollout::Rollout;
use resources::rollout::names::STABLE_REVISION;
use serde_json::Value;
use view::kind;

use super::revision::Revision;
use super::workload::WorkloadFacts;
use crate::read::decoded;
use crate::{Session, VerbError, resource};

/// A Rollout with its workload and BatchRelease.
pub struct RolloutFacts {
    /// The Rollout.
    pub rollout: Rollout,
    /// The object as the API server returned it.
    pub raw: Value,
    /// `None` if the workload is missing or of an unsupported kind.
    pub workload: Option<WorkloadFacts>,
    /// Its BatchRelease, during a release.
    pub release: Option<Value>,
}

impl RolloutFacts {
    /// Reads everything around a Rollout.
    pub async fn fetch(session: &Session, raw: Value) -> Result<Self, VerbError> {
        let rollout: Rollout = decoded(&raw, "rollout")?;
        let namespace = rollout.metadata.namespace.as_deref().unwrap_or(&session.namespace);
        let reference = &rollout.spec.workload_ref;
        let workload = match kind::of(reference) {
            Some(kind) => WorkloadFacts::read(session, kind, namespace, &reference.name).await?,
            None => None,
        };
        let release = release(session, &rollout).await;
        Ok(Self { rollout, raw, workload, release })
    }

    /// The revisions that finished.
    pub(crate) fn history(&self) -> ReleaseHistory {
        let recorded =
            self.rollout.status.as_ref().map(|status| ReleaseHistory::from(&status.history));
        let mut history = recorded.unwrap_or_default();
        // Another operator keeps no record.
        if history.is_empty()
            && let Some(before) = self.before_release()
        {
            history.record(&before.hash, true);
        }
        history
    }

    /// The revision that finished last, if the cluster still has it.
    pub fn stable(&self) -> Option<&Revision> {
        self.workload.as_ref()?.revision(self.history().stable()?)
    }

    /// The rejection that is held, unless the workload shows that it has just ended.
    pub(crate) fn held(&self) -> Option<Rejection> {
        let ended = self.workload.as_ref().is_some_and(|it| view::rejected::has_ended(&it.raw));
        view::rejected::held(&self.raw).filter(|_| !ended)
    }

    /// Whether the Rollout waits to be told which revision is stable.
    pub(crate) fn awaits_target(&self) -> bool {
        RolloutProgress::of(&self.rollout)
            .conditions
            .get(ConditionKind::StableRevisionKnown)
            .is_some_and(|it| it.known_reason() == Some(Reason::StableRevisionUnknown))
    }

    /// The revision that the Pods ran when the last release began.
    pub(crate) fn before_release(&self) -> Option<&Revision> {
        let workload = self.workload.as_ref()?;
        let recorded = RolloutProgress::of(&self.rollout).canary.and_then(|it| it.stable_revision);
        let labelled = workload.raw["metadata"]["labels"][STABLE_REVISION].as_str();
        labelled.into_iter().chain(recorded.as_deref()).find_map(|word| workload.revision(word))
    }
}

/// `deployment web`, as the Rollout names it.
pub fn workload_title(rollout: &Rollout) -> String {
    let reference = &rollout.spec.workload_ref;
    format!("{} {}", kind::named(reference), reference.name)
}

/// Reads the BatchRelease of a release in progress. It only adds detail, so errors are ignored.
pub(crate) async fn release(session: &Session, rollout: &Rollout) -> Option<Value> {
    RolloutProgress::of(rollout).phase.filter(|phase| *phase == Phase::Progressing)?;
    let releases = resource::collection(Front::BatchRelease, rollout.metadata.namespace.as_deref());
    session
        .get(&format!("{releases}/{}", rollout.metadata.name.as_ref()?), "batchrelease")
        .await
        .ok()
}
