//! The revisions of a rollout's workload, and the recorded releases of a Rollout.

use jiff::Timestamp;
use objects::Front;
use resources::rollout::RolloutHistory;
use resources::rollout::names::ROLLOUT_NAME;
use serde::Serialize;
use view::rejected;

use crate::facts::StatefulsetRolloutFacts;
use crate::facts::revision::Revision;
use crate::facts::rollout::RolloutFacts;
use crate::facts::workload::{WorkloadFacts, rejected_revision};
use crate::find::FoundRollout;
use crate::read::decoded;
use crate::session::escaped;
use crate::{RefusalReason, Session, VerbError};

/// The revisions and recorded releases of a rollout.
#[derive(Debug, Serialize)]
pub struct History {
    /// Newest first.
    pub revisions: Vec<RevisionEntry>,
    /// RolloutHistories, newest first; there are some where the gate of that name is on.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub releases: Vec<ReleaseEntry>,
}

/// One revision.
#[derive(Debug, Serialize)]
pub struct RevisionEntry {
    /// For `sluice undo --to-revision`.
    pub revision: i64,
    pub name: String,
    pub version: String,
    pub image: String,
    /// How many Pods run it.
    pub pods: usize,
    /// Whether it is the update revision.
    pub update: bool,
    /// Whether it is the revision that finished last.
    pub stable: bool,
    /// Whether `onFailure` or an abort took it back, and that is still remembered.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub rejected: bool,
    pub created: Option<Timestamp>,
}

/// One release, as a RolloutHistory has it.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReleaseEntry {
    pub name: String,
    pub rollout_id: String,
    pub version: String,
    /// `completed`, or empty while in progress.
    pub phase: String,
    /// Pods of each step.
    pub steps: Vec<usize>,
    pub created: Option<Timestamp>,
}

/// Reads the history of a rollout.
pub async fn history(session: &Session, found: &FoundRollout) -> Result<History, VerbError> {
    let history = match found.front {
        Front::StatefulsetRollout => {
            let facts = StatefulsetRolloutFacts::fetch(session, found.raw.clone()).await?;
            let stable = facts.stable();
            let rows = facts.workload.as_ref().map(|set| revisions(found, set, stable));
            History { revisions: rows.unwrap_or_default(), releases: Vec::new() }
        }
        Front::Rollout => {
            let facts = RolloutFacts::fetch(session, found.raw.clone()).await?;
            let stable = facts.stable();
            let rows = facts.workload.as_ref().map(|workload| revisions(found, workload, stable));
            History {
                revisions: rows.unwrap_or_default(),
                releases: releases(session, found).await?,
            }
        }
        Front::BatchRelease | Front::TrafficRouting => {
            return found.refuse(
                RefusalReason::Unsupported,
                "has no history; use `kubectl rollout history` on its workload",
            );
        }
    };
    Ok(history)
}

/// The revisions of a workload, newest first.
pub fn revisions(
    found: &FoundRollout,
    workload: &WorkloadFacts,
    stable: Option<&Revision>,
) -> Vec<RevisionEntry> {
    let rejected = rejected::of(&found.raw).and_then(|it| rejected_revision(&it, workload));
    let rows = workload.revisions.iter().map(|revision| RevisionEntry {
        revision: revision.number,
        pods: workload.pods.iter().filter(|pod| pod.revision == revision.hash).count(),
        update: revision.hash == workload.update,
        stable: stable == Some(revision),
        rejected: rejected == Some(revision),
        name: revision.name.clone(),
        version: revision.version.clone(),
        image: revision.image.clone(),
        created: revision.created,
    });
    rows.collect()
}

async fn releases(session: &Session, found: &FoundRollout) -> Result<Vec<ReleaseEntry>, VerbError> {
    let selector = escaped(&format!("{ROLLOUT_NAME}={}", engine::label::value(&found.name)));
    let path = format!(
        "/apis/rollouts.kruise.io/v1alpha1/namespaces/{}/rollouthistories?labelSelector={selector}",
        found.namespace
    );
    let items = match session.list(&path, &format!("rollouthistories of {}", found.title())).await {
        // They are extra: who may not see them, or has none, sees the revisions.
        Err(VerbError::NotServed(_) | VerbError::NotFound(_) | VerbError::Forbidden(_)) => {
            Vec::new()
        }
        other => other?,
    };
    let mut releases = Vec::new();
    for item in items {
        let history: RolloutHistory = decoded(&item, "rollouthistory")?;
        let status = history.status.unwrap_or_default();
        let template = history.spec.workload.and_then(|it| it.data).unwrap_or_default();
        releases.push(ReleaseEntry {
            name: history.metadata.name.unwrap_or_default(),
            rollout_id: history.spec.rollout.map(|it| it.rollout_id).unwrap_or_default(),
            version: resources::version::pod_version(&template["template"]).version,
            phase: status.phase,
            steps: status.canary_steps.iter().map(|step| step.pods.len()).collect(),
            created: history.metadata.creation_timestamp.map(|time| time.0),
        });
    }
    releases.sort_by(|a, b| b.created.cmp(&a.created).then_with(|| a.name.cmp(&b.name)));
    Ok(releases)
}
