//! The objects of all files, and how they belong together.

use objects::cached::CachedBudget;
use objects::traffic::script;
use objects::{Front, Kind};
use serde_json::Value;

use crate::fields;
use crate::file::ManifestFile;
use crate::manifest::Manifest;
use crate::object::{
    self, as_budget, covers, has_scripts, is_check, is_routing, is_traffic_routing, namespace,
    own_namespace, routing_entries, shared_name, stored, title, workload_kind, workload_spec,
};

/// The files of one command.
#[derive(Clone, Debug, Default)]
pub struct ManifestSet {
    files: Vec<ManifestFile>,
}

impl ManifestSet {
    /// Takes the name and text of each file. One that is malformed has no objects, and `lint` says why.
    pub fn parse(files: Vec<(String, String)>) -> Self {
        Self {
            files: files.into_iter().map(|(name, text)| ManifestFile::parse(name, text)).collect(),
        }
    }

    /// The objects that were rendered from the file `name`.
    pub fn rendered(name: &str, objects: Vec<Value>) -> Self {
        let manifests = objects.into_iter().map(|it| Manifest::new(name, it)).collect();
        let (name, text) = (name.to_owned(), String::new());
        Self { files: vec![ManifestFile { name, text, error: None, services: None, manifests }] }
    }

    /// With `namespace` for the objects that name none.
    pub fn in_namespace(mut self, namespace: &str) -> Self {
        for Manifest { object, .. } in self.manifests_mut() {
            if object["metadata"].is_object()
                && own_namespace(object).is_none()
                && !has_scripts(object)
            {
                object["metadata"]["namespace"] = namespace.into();
            }
        }
        self
    }

    /// With every object [as a cluster would store it](Manifest::applied).
    pub fn applied(mut self, namespace: &str) -> Self {
        for it in self.manifests_mut() {
            *it = it.applied(if has_scripts(&it.object) { script::NAMESPACE } else { namespace });
        }
        self
    }

    pub fn files(&self) -> &[ManifestFile] {
        &self.files
    }

    /// All objects, in the order of the files.
    pub fn manifests(&self) -> impl DoubleEndedIterator<Item = &Manifest> {
        self.files.iter().flat_map(|it| &it.manifests)
    }

    fn manifests_mut(&mut self) -> impl Iterator<Item = &mut Manifest> {
        self.files.iter_mut().flat_map(|it| &mut it.manifests)
    }

    pub(crate) fn objects(&self) -> impl Iterator<Item = &Value> {
        self.manifests().map(|it| &it.object)
    }

    /// The Rollouts and StatefulsetRollouts.
    pub fn rollouts(&self) -> impl Iterator<Item = &Manifest> {
        self.manifests().filter(|it| it.front().is_some())
    }

    /// The RolloutChecks.
    pub fn checks(&self) -> impl Iterator<Item = &Manifest> {
        self.manifests().filter(|it| is_check(&it.object))
    }

    pub fn rollout(&self, front: Front, namespace: &str, name: &str) -> Option<&Manifest> {
        self.last(namespace, name, |it| it.front() == Some(front))
    }

    pub fn workload(&self, kind: Kind, namespace: &str, name: &str) -> Option<&Manifest> {
        self.last(namespace, name, |it| workload_kind(&it.object) == Some(kind))
    }

    fn last(
        &self,
        namespace: &str,
        name: &str,
        is_kind: impl Fn(&Manifest) -> bool,
    ) -> Option<&Manifest> {
        self.manifests().rfind(|it| it.name() == name && it.namespace() == namespace && is_kind(it))
    }

    /// The workload that a Rollout or BatchRelease names, in either version.
    pub fn workload_of(&self, rollout: &Value) -> Option<&Manifest> {
        let stored = stored(rollout)?;
        let reference = &stored["spec"]["workloadRef"];
        self.workload(workload_kind(reference)?, namespace(rollout), reference["name"].as_str()?)
    }

    /// Says so if a Rollout's workload is missing, but one of its kind has no rollout: the name is probably wrong.
    pub fn misnamed_workload(&self, rollout: &Value) -> Option<String> {
        let stored = stored(rollout).filter(|_| self.workload_of(rollout).is_none())?;
        let reference = &stored["spec"]["workloadRef"];
        let (kind, name) = (workload_kind(reference)?, reference["name"].as_str()?);
        let managed = self.managed();
        let free =
            self.objects().filter(|it| workload_kind(it) == Some(kind) && !managed.contains(it));
        let other = title(free.min_by_key(|it| strsim::osa_distance(object::name(it), name))?);
        let kind = kind.word();
        Some(format!(
            "{kind} {name:?} is not in the files, but {other:?} is; check name and namespace"
        ))
    }

    /// The workloads that a Rollout or BatchRelease names.
    pub(crate) fn managed(&self) -> Vec<&Value> {
        self.objects().filter_map(|it| Some(&self.workload_of(it)?.object)).collect()
    }

    /// The budgets that select the Pods of a workload or StatefulsetRollout.
    ///
    /// Their `expected` counts the Pods of all workloads that they select, and is 0 if that is unknown.
    pub fn budgets_of(&self, workload: &Value) -> Vec<CachedBudget> {
        let near = || self.objects().filter(|it| namespace(it) == namespace(workload));
        let counted = |mut budget: CachedBudget| {
            let others = near().filter(|it| *it != workload && covers(&budget, it));
            let pods = others.chain([workload]).try_fold(0_u32, |sum, it| {
                sum.checked_add(workload_spec(it)?["replicas"].as_u64()?.try_into().ok()?)
            });
            budget.budget.expected = pods.unwrap_or(0);
            budget
        };
        // An invalid budget has findings of its own.
        let valid = |it: &Value| {
            as_budget(it).filter(|budget| covers(budget, workload) && fields::budget(it).is_empty())
        };
        near().filter_map(valid).map(counted).collect()
    }

    /// The TrafficRouting that a Rollout names.
    pub fn shared_by(&self, rollout: &Value) -> Option<&Manifest> {
        self.last(namespace(rollout), &shared_name(rollout)?, |it| is_traffic_routing(&it.object))
    }

    /// The Services and routes in the namespace of a Rollout or TrafficRouting, if it routes traffic, and the
    /// TrafficRouting that it names.
    pub fn routes_of(&self, owner: &Value) -> Vec<&Manifest> {
        let near = self.manifests().filter(|it| it.namespace() == namespace(owner));
        let (mut entries, shared) = (routing_entries(owner), self.shared_by(owner));
        entries.extend(shared.iter().flat_map(|it| routing_entries(&it.object)));
        let routes = !entries.is_empty() || shared_name(owner).is_some();
        near.filter(|it| routes && is_routing(&it.object, &entries)).chain(shared).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rollout_finds_its_routes_and_the_last_of_two_workloads() {
        let example = include_str!("../../../examples/traffic-gateway.yaml");
        let more = "{apiVersion: serving.knative.dev/v1, kind: Service, metadata: {name: shop}}\n---\n\
                    {apiVersion: apps/v1, kind: Deployment, metadata: {name: shop, namespace: ''}}";
        let set = ManifestSet::parse(vec![("a".into(), example.into()), ("b".into(), more.into())]);
        let rollout = &set.rollouts().next().unwrap().object;
        assert_eq!(set.workload_of(rollout).unwrap().place(), "b:3");
        let kinds =
            Vec::from_iter(set.routes_of(rollout).iter().map(|it| it.object["kind"].clone()));
        assert_eq!(kinds, ["Service", "HTTPRoute"]);
    }
}
