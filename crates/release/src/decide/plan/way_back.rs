//! What a rollback would restore: the version that was stable in the cluster.

use std::collections::BTreeMap;

use api::bedrock::pod_version;
use bedrock::Objects;
use serde_json::Value;

use super::Planner;
use crate::decide::adopt::as_found;
use crate::decide::foreign;
use crate::live::{NamespaceCache, WorkloadObjects, template_hash};
use crate::model::{ReasonCode, ReleaseOutcome};
use crate::record::{ReleaseRecord, TargetRecord};

/// The Pod templates of the stable revisions of half-finished rollouts, by cluster and revision.
pub type StableTemplates = BTreeMap<(String, String), Value>;

/// Who knows what was stable in a cluster.
#[derive(Clone, Copy)]
pub(super) enum Origin<'a> {
    /// The cluster is as this release left it.
    Release(&'a ReleaseRecord, &'a TargetRecord),
    /// A rollout that the database does not know is half-finished, and this is its stable template.
    Stable(&'a Value),
    /// The same, but the template can't be read. This is the revision's name.
    Unreadable(&'a str),
    /// What runs is stable.
    Running,
}

impl Origin<'_> {
    /// Whether some Pods may run another version than the stable one.
    pub(super) fn is_halfway(self) -> bool {
        match self {
            Self::Release(_, target) => stopped_halfway(target),
            Self::Stable(_) | Self::Unreadable(_) => true,
            Self::Running => false,
        }
    }
}

impl<'a> Planner<'a> {
    pub(super) fn origin<'b>(
        &self,
        cluster: &str,
        cache: &NamespaceCache,
        live: WorkloadObjects<'b>,
        previous: Option<(&'b ReleaseRecord, &'b TargetRecord)>,
    ) -> Origin<'b>
    where
        'a: 'b,
    {
        if let Some((release, target)) = previous
            && (target.is_touched() || target.earlier_objects.is_some())
            && !(cache.is_listed() && is_replaced(release, target, live))
        {
            return Origin::Release(release, target);
        }
        let Some(revision) = live.stable_revision() else { return Origin::Running };
        let current = live.source().map(|it| &*it.set.template);
        match self.input.stable.get(&(cluster.to_owned(), revision.to_owned())) {
            Some(template) if Some(&*template_hash(template)) == current => Origin::Running,
            Some(template) => Origin::Stable(template),
            None => Origin::Unreadable(revision),
        }
    }

    /// The version and document for a rollback.
    pub(super) fn way_back(
        &mut self,
        cache: &NamespaceCache,
        live: WorkloadObjects<'_>,
        origin: Origin<'_>,
        new: &Objects,
    ) -> Option<(String, String)> {
        let (version, template) = match origin {
            Origin::Release(release, target) => {
                return match target.outcome {
                    Some(ReleaseOutcome::Succeeded) => {
                        Some((release.version.clone(), target.objects.clone()))
                    }
                    _ => target.from_version.clone().zip(target.earlier_objects.clone()),
                };
            }
            Origin::Unreadable(_) => return None,
            Origin::Stable(template) => (pod_version(template).version, Some(template)),
            Origin::Running => (live.source()?.true_version().to_owned(), None),
        };
        let version = if version.is_empty() { "unversioned".to_owned() } else { version };
        let found = as_found(live, cache.budget(&self.name), template, new, &version)?;
        Some((version, self.store(&found)))
    }
}

/// Whether the workload is no longer what the release left. A deleted one has nothing to go back to.
fn is_replaced(release: &ReleaseRecord, target: &TargetRecord, live: WorkloadObjects<'_>) -> bool {
    foreign::evident(&release.id, target, live).is_some_and(|code| {
        let receipt = target.observed.receipt.as_ref().map(|it| it.template_id().template);
        let found = live.source().map(|it| Some(it.set.template.to_string()));
        code != ReasonCode::WorkloadDeleted || (found.is_some() && found != receipt)
    })
}

pub(super) fn stopped_halfway(target: &TargetRecord) -> bool {
    target.is_touched()
        && !matches!(target.outcome, Some(ReleaseOutcome::Succeeded | ReleaseOutcome::RolledBack))
}
