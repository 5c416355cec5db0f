//! What a rollback would restore: the version that was stable in the cluster.

use std::collections::BTreeMap;

use bedrock::VERSION_LABEL;
use resources::version::{image_version, pod_version};
use serde_json::Value;

use super::Planner;
use super::repeat::ClusterAtLaunch;
use crate::decide::adopt::{as_found, workload_of};
use crate::decide::foreign;
use crate::decide::history::as_found_name;
use crate::live::{NamespaceCache, WorkloadObjects, template_hash};
use crate::model::{ReasonCode, ReleaseOutcome};
use crate::record::{ReleaseRecord, TargetRecord};

/// The Pod templates of the stable revisions of half-finished rollouts, by cluster and revision.
pub type StableTemplates = BTreeMap<(String, String), Value>;

/// The images of a service's versions, by version and by their names in `bedrock.yaml`.
pub type KnownImages = BTreeMap<String, BTreeMap<String, String>>;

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

    /// Gives the target the version and document for a rollback. That is never its own version.
    pub(super) fn set_way_back(
        &mut self,
        ClusterAtLaunch { cache, live, objects: new, .. }: ClusterAtLaunch<'_, '_>,
        origin: Origin<'_>,
        target: &mut TargetRecord,
    ) {
        let (mut version, template) = match origin {
            Origin::Release(release, last) => {
                (target.from_version, target.earlier_objects) = left_stable(release, last).unzip();
                if target.from_version.as_ref() == Some(&self.release.version) {
                    self.input.history.lead_past(
                        &self.release.version,
                        &self.release.stage,
                        target,
                    );
                }
                return;
            }
            Origin::Unreadable(_) => return,
            Origin::Stable(template) => (self.name_of_stable(template), Some(template)),
            Origin::Running => (self.name_of_running(live), None),
        };
        if version == self.release.version {
            let running = live.source().map(|it| it.set.template.to_string());
            let found = template.map(template_hash).or(running);
            target.setup.was_stable =
                found == Some(template_hash(&workload_of(new)["spec"]["template"]));
            if self.input.history.restore_way_back(&self.release.stage, target)
                || target.setup.was_stable
            {
                return;
            }
            version = as_found_name(&version);
        }
        if version.is_empty() {
            "unversioned".clone_into(&mut version);
        }
        if let Some(found) = as_found(live, cache.budget(&self.name), template, new, &version) {
            (target.from_version, target.earlier_objects) =
                (Some(version), Some(self.store(&found)));
        }
    }

    /// The revisions of a StatefulSet that a release wrote have no version label.
    fn name_of_stable(&self, template: &Value) -> String {
        let found = pod_version(template);
        let has_label = template["metadata"]["labels"][VERSION_LABEL].is_string();
        self.built_as(&found.image).filter(|_| !has_label).map_or(found.version, str::to_owned)
    }

    /// After an edit by hand, the label only counts as far as the image bears it out.
    fn name_of_running(&self, live: WorkloadObjects<'_>) -> String {
        let Some(source) = live.source() else { return String::new() };
        let (label, image) = (live.version().unwrap_or_default(), &*source.set.image);
        let tag = image_version(image);
        match self.built_as(image) {
            _ if !source.is_edited() => label,
            Some(version) => version,
            None if label.strip_prefix('v') == Some(tag) => label,
            None => tag,
        }
        .to_owned()
    }

    /// The only known version that has this image.
    fn built_as(&self, image: &str) -> Option<&'a str> {
        let known = self.input.images.iter();
        let mut versions = known.filter(|(_, images)| images.values().any(|it| it == image));
        versions.next().filter(|_| versions.next().is_none()).map(|(name, _)| name.as_str())
    }
}

/// The version and document that were stable when a release ended, or are while it goes on.
fn left_stable(release: &ReleaseRecord, target: &TargetRecord) -> Option<(String, String)> {
    let stays = target.setup.was_stable && !target.rolling_back;
    match stays || target.outcome == Some(ReleaseOutcome::Succeeded) {
        true => Some((release.version.clone(), target.objects.clone())),
        false => target.from_version.clone().zip(target.earlier_objects.clone()),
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
