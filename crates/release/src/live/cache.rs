//! What is known about one namespace of a cluster.

use std::collections::BTreeMap;
use std::sync::Arc;

use bedrock::ServiceKind;
use engine::world::Pod;
use resources::version::image_version;

use super::{
    AnyRollout, LiveBudget, LiveMetadata, LiveRollout, LiveStatefulsetRollout, LiveWorkload, PodSet,
};
use crate::model::Moment;

/// The objects of one kind by name; `None` until they have been listed.
pub type ObjectIndex<T> = Option<BTreeMap<String, Arc<T>>>;

/// Pods by workload and name.
pub type PodIndex = BTreeMap<String, Arc<BTreeMap<String, Pod>>>;

/// A clone shares the objects, so that long work can do without the caches' lock.
#[derive(Clone, Default)]
pub struct NamespaceCache {
    pub namespace: String,
    pub statefulset_rollouts: ObjectIndex<LiveStatefulsetRollout>,
    pub rollouts: ObjectIndex<LiveRollout>,
    pub statefulsets: ObjectIndex<LiveWorkload>,
    pub deployments: ObjectIndex<LiveWorkload>,
    pub budgets: ObjectIndex<LiveBudget>,
    /// `None` while Pods are not watched.
    pub pods: Option<PodIndex>,
    /// The current error of each watch and of the cluster's probe.
    pub errors: BTreeMap<&'static str, String>,
    /// When everything last worked, or else when the watches were first started.
    pub last_answer: Moment,
    pub silent: bool,
}

/// The objects that share a workload's name.
#[derive(Clone, Copy, Default)]
pub struct WorkloadObjects<'a> {
    pub kind: ServiceKind,
    pub rollout: Option<AnyRollout<'a>>,
    pub workload: Option<&'a LiveWorkload>,
    pub pods: Option<&'a BTreeMap<String, Pod>>,
}

/// The object that has the desired Pod template.
#[derive(Clone, Copy)]
pub struct TemplateSource<'a> {
    pub metadata: &'a LiveMetadata,
    pub set: &'a PodSet,
}

impl TemplateSource<'_> {
    /// Whether the template is the one that a release wrote.
    pub(crate) fn is_as_released(self) -> bool {
        self.metadata.template.as_ref() == Some(&self.set.template)
    }

    /// Whether somebody has changed a release's template under its label.
    pub(crate) fn is_edited(self) -> bool {
        self.metadata.template.is_some() && !self.is_as_released()
    }
}

impl NamespaceCache {
    /// A cache that is still to be filled.
    pub fn new(namespace: &str, now: Moment) -> Self {
        Self { namespace: namespace.to_owned(), last_answer: now, ..Self::default() }
    }

    pub fn is_listed(&self) -> bool {
        self.statefulset_rollouts.is_some()
            && self.rollouts.is_some()
            && self.statefulsets.is_some()
            && self.deployments.is_some()
            && self.budgets.is_some()
    }

    /// Whether the caches can be trusted to be current.
    pub fn answers(&self) -> bool {
        self.is_listed() && self.errors.is_empty()
    }

    pub fn silent_since(&self) -> Option<Moment> {
        self.silent.then_some(self.last_answer)
    }

    pub(crate) fn budget(&self, name: &str) -> Option<&LiveBudget> {
        get(&self.budgets, name)
    }

    pub(crate) fn all_budgets(&self) -> impl Iterator<Item = &LiveBudget> {
        all(&self.budgets)
    }

    pub(crate) fn all_workloads(&self) -> impl Iterator<Item = &LiveWorkload> {
        all(&self.statefulsets).chain(all(&self.deployments))
    }

    pub fn all_rollouts(&self) -> impl Iterator<Item = AnyRollout<'_>> {
        let statefulset_rollouts =
            all(&self.statefulset_rollouts).map(AnyRollout::StatefulsetRollout);
        statefulset_rollouts.chain(all(&self.rollouts).map(AnyRollout::Rollout))
    }

    pub fn workload(&self, name: &str, kind: ServiceKind) -> WorkloadObjects<'_> {
        let (rollout, workload) = match kind {
            ServiceKind::StatefulSet => (
                get(&self.statefulset_rollouts, name).map(AnyRollout::StatefulsetRollout),
                get(&self.statefulsets, name),
            ),
            ServiceKind::Deployment => {
                (get(&self.rollouts, name).map(AnyRollout::Rollout), get(&self.deployments, name))
            }
        };
        let pods = self.pods.as_ref().and_then(|pods| pods.get(name)).map(Arc::as_ref);
        WorkloadObjects { kind, rollout, workload, pods }
    }

    /// The objects of this name, as a StatefulSet and as a Deployment.
    pub(crate) fn workloads(&self, name: &str) -> [WorkloadObjects<'_>; 2] {
        [ServiceKind::StatefulSet, ServiceKind::Deployment].map(|kind| self.workload(name, kind))
    }

    /// The workload of this name, of either kind.
    pub fn find(&self, name: &str) -> Option<WorkloadObjects<'_>> {
        self.workloads(name).into_iter().find(|live| live.source().is_some())
    }

    /// The objects that say whose a name is: those with a Pod template, or else any others.
    pub(crate) fn holders(&self, name: &str) -> Vec<&LiveMetadata> {
        let sources = self.workloads(name).into_iter().filter_map(WorkloadObjects::source);
        let mut holders: Vec<_> = sources.map(|it| it.metadata).collect();
        if holders.is_empty() {
            holders.extend(get(&self.rollouts, name).map(|it| &it.common.metadata));
            holders.extend(self.budget(name).map(|it| &it.metadata));
        }
        holders
    }
}

fn get<'a, T>(index: &'a ObjectIndex<T>, name: &str) -> Option<&'a T> {
    index.as_ref()?.get(name).map(Arc::as_ref)
}

fn all<T>(index: &ObjectIndex<T>) -> impl Iterator<Item = &T> {
    index.iter().flat_map(BTreeMap::values).map(Arc::as_ref)
}

impl<'a> WorkloadObjects<'a> {
    /// A StatefulsetRollout has the template itself. Otherwise the workload has it.
    pub(crate) fn source(self) -> Option<TemplateSource<'a>> {
        match self.rollout {
            Some(AnyRollout::StatefulsetRollout(it)) => {
                Some(TemplateSource { metadata: &it.common.metadata, set: &it.set })
            }
            Some(AnyRollout::Rollout(_)) | None => {
                self.workload.map(|it| TemplateSource { metadata: &it.metadata, set: &it.set })
            }
        }
    }

    pub fn version(self) -> Option<&'a str> {
        self.source()?.set.version.as_deref()
    }

    /// Like [`Self::version`], but after an edit by hand the image says more than the label.
    pub fn running_version(self) -> Option<&'a str> {
        let source = self.source()?;
        let tag = source.is_edited().then(|| image_version(&source.set.image));
        tag.filter(|it| !it.is_empty()).or(source.set.version.as_deref())
    }

    /// The stable revision, if a rollout may have left it without finishing.
    pub fn stable_revision(self) -> Option<&'a str> {
        let rollout = self.rollout?;
        let stable = rollout.common().stable_revision.as_deref()?;
        let is_settled = match rollout {
            AnyRollout::StatefulsetRollout(it) => {
                it.common.metadata.is_current
                    && !it.holds_rejected
                    && it.set.update_revision.as_deref() == Some(stable)
            }
            AnyRollout::Rollout(_) => rollout.is_idle() && !self.workload?.is_held,
        };
        (!is_settled).then_some(stable)
    }

    /// The desired number of Pods.
    pub(crate) fn replicas(self) -> Option<u32> {
        self.counted()?.replicas
    }

    pub(crate) fn ready(self) -> u32 {
        self.counted().map_or(0, |set| set.ready)
    }

    /// The workload's numbers are newer than those that the operator copies.
    fn counted(self) -> Option<&'a PodSet> {
        self.workload.map(|it| &it.set).or(self.source().map(|it| it.set))
    }

    pub(crate) fn leaked(self) -> &'a [String] {
        self.rollout.map_or(&[], AnyRollout::leaked)
    }

    pub(crate) fn pods(self) -> impl Iterator<Item = &'a Pod> {
        self.pods.into_iter().flat_map(BTreeMap::values)
    }

    /// Whether a Pod has the desired template.
    pub(crate) fn is_updated(self, pod: &Pod) -> bool {
        match self.kind {
            ServiceKind::Deployment => self.version() == Some(&pod.version),
            ServiceKind::StatefulSet => {
                self.source().and_then(|it| it.set.update_revision.as_deref())
                    == Some(&pod.revision)
            }
        }
    }
}
