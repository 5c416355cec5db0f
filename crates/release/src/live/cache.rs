//! What is known about each cluster, as plain data.

use std::collections::BTreeMap;

use engine::world::Pod;

use super::object::{LiveObject, ObjectKind};
use crate::model::Moment;

pub type FleetCache = BTreeMap<String, ClusterCache>;

/// Pods by workload and name.
pub type PodIndex = BTreeMap<String, BTreeMap<String, Pod>>;

#[derive(Default)]
pub struct ClusterCache {
    pub namespace: String,
    pub context: String,
    pub dc: Option<String>,
    /// A kind is missing until it has been listed.
    pub objects: BTreeMap<ObjectKind, BTreeMap<String, Box<LiveObject>>>,
    /// `None` while Pods are not watched.
    pub pods: Option<PodIndex>,
    /// The cluster doesn't serve StatefulsetRollouts.
    pub lacks_crds: bool,
    /// The current error of each watch and of the probe.
    pub errors: BTreeMap<&'static str, String>,
    /// When everything last worked, or else when the cluster was added.
    pub last_answer: Moment,
    pub silent: bool,
}

/// The objects that share a workload's name.
#[derive(Clone, Copy, Default)]
pub struct WorkloadObjects<'a> {
    pub is_deployment: bool,
    /// The StatefulsetRollout or Rollout.
    pub rollout: Option<&'a LiveObject>,
    /// The StatefulSet or Deployment.
    pub workload: Option<&'a LiveObject>,
    pub pods: Option<&'a BTreeMap<String, Pod>>,
}

impl ClusterCache {
    pub fn is_listed(&self) -> bool {
        self.objects.len() == ObjectKind::ALL.len()
    }

    /// Whether the caches can be trusted to be current.
    pub fn answers(&self) -> bool {
        self.is_listed() && self.errors.is_empty()
    }

    pub fn silent_since(&self) -> Option<Moment> {
        self.silent.then_some(self.last_answer)
    }

    pub fn get(&self, kind: ObjectKind, name: &str) -> Option<&LiveObject> {
        Some(self.objects.get(&kind)?.get(name)?)
    }

    pub fn all(&self, kind: ObjectKind) -> impl Iterator<Item = &LiveObject> {
        self.objects.get(&kind).into_iter().flat_map(BTreeMap::values).map(Box::as_ref)
    }

    pub fn workload(&self, name: &str, is_deployment: bool) -> WorkloadObjects<'_> {
        WorkloadObjects {
            is_deployment,
            rollout: self.get(ObjectKind::rollout(is_deployment), name),
            workload: self.get(ObjectKind::workload(is_deployment), name),
            pods: self.pods.as_ref().and_then(|pods| pods.get(name)),
        }
    }

    /// The workload of this name, of either kind.
    pub fn find(&self, name: &str) -> Option<WorkloadObjects<'_>> {
        [false, true]
            .into_iter()
            .map(|kind| self.workload(name, kind))
            .find(|live| live.source().is_some())
    }
}

impl<'a> WorkloadObjects<'a> {
    /// The object that has the desired Pod template.
    pub fn source(self) -> Option<&'a LiveObject> {
        self.rollout.filter(|_| !self.is_deployment).or(self.workload)
    }

    pub fn version(self) -> Option<&'a str> {
        self.source().map(|source| &*source.version).filter(|version| !version.is_empty())
    }

    /// The desired and the ready number of Pods.
    pub fn size(self) -> (u32, u32) {
        self.workload.or(self.source()).map_or((0, 0), |object| (object.replicas, object.ready))
    }

    pub fn pods(self) -> impl Iterator<Item = &'a Pod> {
        self.pods.into_iter().flat_map(BTreeMap::values)
    }

    /// Whether a Pod has the desired template.
    pub(crate) fn is_updated(self, pod: &Pod) -> bool {
        match self.is_deployment {
            true => self.version() == Some(&pod.version),
            false => self.source().is_some_and(|source| *source.update_revision == pod.revision),
        }
    }
}
