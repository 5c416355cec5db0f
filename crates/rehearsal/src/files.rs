//! Finds the objects of the files that concern one rollout.

use std::collections::BTreeMap;

use manifests::object::{front, has_scripts, is_budget, selects, workload_kind};
use manifests::{Manifest, ManifestSet};
use objects::{Front, Kind};
use resources::rollout::traffic::kinds::NetworkKind;
use serde_json::{Value, json};
use view::kind;

/// The rollout that is rehearsed, and its workload.
#[derive(Clone, Debug)]
pub(crate) struct Subject {
    pub(crate) front: Front,
    pub(crate) namespace: String,
    pub(crate) name: String,
    pub(crate) kind: Kind,
    pub(crate) workload: String,
}

impl Subject {
    /// The error says why its workload cannot be released.
    pub(crate) fn of(front: Front, rollout: &Value) -> Result<Self, String> {
        let metadata = &rollout["metadata"];
        let (kind, workload) = if front == Front::StatefulsetRollout {
            (Kind::StatefulSet, statefulset(rollout)["metadata"]["name"].take())
        } else {
            let reference = &rollout["spec"]["workloadRef"];
            let kind = workload_kind(reference).ok_or_else(|| {
                format!("its workload is a {}, which Sluice cannot release", reference["kind"])
            })?;
            (kind, reference["name"].clone())
        };
        let [namespace, name, workload] =
            [&metadata["namespace"], &metadata["name"], &workload].map(|it| text(it).to_owned());
        Ok(Self { front, namespace, name, kind, workload })
    }

    /// `rollout shop/web`.
    pub(crate) fn title(&self) -> String {
        format!("{} {}/{}", verbs::resource::word(self.front), self.namespace, self.name)
    }

    /// `deployment/web`.
    pub(crate) fn workload_title(&self) -> String {
        format!("{}/{}", kind::word(self.kind), self.workload)
    }

    /// Where the workload's spec is in the object that users change.
    pub(crate) fn spec(&self) -> &'static str {
        if self.front == Front::StatefulsetRollout { "/spec/statefulset/spec" } else { "/spec" }
    }
}

/// The files, sorted by what they mean to one rollout.
#[derive(Clone, Debug, Default)]
pub(crate) struct Files {
    pub(crate) rollout: Option<Manifest>,
    /// A Rollout's workload.
    pub(crate) workload: Option<Manifest>,
    /// Budgets, Services, routes and their scripts.
    pub(crate) companions: Vec<Manifest>,
    /// Other workloads under the same budgets.
    pub(crate) neighbours: Vec<Manifest>,
    /// How many objects of each kind play no part.
    pub(crate) ignored: BTreeMap<String, usize>,
}

impl Files {
    /// `live` is the rollout and its workload in the cluster, where the neighbours are then too.
    pub(crate) fn sort(subject: &Subject, all: &ManifestSet, live: Option<[&Value; 2]>) -> Self {
        let near = || all.manifests().filter(|it| it.namespace() == subject.namespace);
        let rollout = all.rollout(subject.front, &subject.namespace, &subject.name);
        let workload = all
            .workload(subject.kind, &subject.namespace, &subject.workload)
            .filter(|_| subject.front == Front::Rollout);
        let own = || rollout.into_iter().chain(workload).map(|it| &it.object);
        let own = || own().chain(live.into_iter().flatten());
        let routes = own().next().map(|it| all.routes_of(it)).unwrap_or_default();
        let covers = |budget: &Manifest| own().any(|it| selects(&budget.object, it));
        let mut files =
            Self { rollout: rollout.cloned(), workload: workload.cloned(), ..Self::default() };
        for manifest in all.manifests().filter(|it| ![rollout, workload].contains(&Some(it))) {
            let object = &manifest.object;
            let is_near = manifest.namespace() == subject.namespace;
            let (version, kind) = (text(&object["apiVersion"]), text(&object["kind"]));
            let is_retired = NetworkKind::all().any(|it| {
                it.definition.is_none() && it.is(version, kind) && it.api_version != version
            });
            let is_route = !is_retired && routes.contains(&manifest);
            // A live budget may be changed so that it no longer selects the Pods.
            let is_budget = is_budget(object) && (live.is_some() || covers(manifest));
            let shares_budget = || near().any(|it| selects(&it.object, object) && covers(it));
            if (is_near && (is_budget || is_route)) || has_scripts(object) {
                files.companions.push(manifest.clone());
            } else if is_near && live.is_none() && shares_budget() {
                files.neighbours.push(manifest.with(as_workload(object)));
            } else {
                *files.ignored.entry(text(&object["kind"]).to_owned()).or_default() += 1;
            }
        }
        files
    }

    /// What the change applies.
    pub(crate) fn applied(&self) -> impl Iterator<Item = &Manifest> {
        self.rollout.iter().chain(&self.workload).chain(&self.companions)
    }

    /// The object that has the Pod template.
    pub(crate) fn template_owner(&self, subject: &Subject) -> Option<&Manifest> {
        if subject.front == Front::Rollout { self.workload.as_ref() } else { self.rollout.as_ref() }
    }
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The StatefulSet that a StatefulsetRollout describes.
fn statefulset(rollout: &Value) -> Value {
    let set = &rollout["spec"]["statefulset"];
    let name = set["metadata"].get("name").unwrap_or(&rollout["metadata"]["name"]);
    let mut spec = set["spec"].clone();
    spec.as_object_mut().map(|it| it.remove("updateStrategy"));
    json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": name, "namespace": rollout["metadata"]["namespace"]},
        "spec": spec,
    })
}

/// A workload itself, or a StatefulsetRollout's.
pub(crate) fn as_workload(object: &Value) -> Value {
    if front(object) == Some(Front::StatefulsetRollout) {
        statefulset(object)
    } else {
        object.clone()
    }
}

/// A kind's plural in the embedded cluster. For a script's kind any will do, because the operator discovers it.
pub(crate) fn plural(api_version: &str, kind: &str) -> String {
    let ending = if kind.ends_with('s') { "es" } else { "s" };
    let known = NetworkKind::all().find(|it| it.is(api_version, kind));
    known.map_or_else(|| format!("{}{ending}", kind.to_lowercase()), |it| it.plural.to_owned())
}

/// The path of a kind's collection.
pub(crate) fn collection(api_version: &str, kind: &str, namespace: &str) -> String {
    let root = if api_version.contains('/') { "apis" } else { "api" };
    format!("/{root}/{api_version}/namespaces/{namespace}/{}", plural(api_version, kind))
}

pub(crate) fn collection_of(object: &Value) -> String {
    let namespace = text(&object["metadata"]["namespace"]);
    collection(text(&object["apiVersion"]), text(&object["kind"]), namespace)
}

pub(crate) fn path_of(object: &Value) -> String {
    format!("{}/{}", collection_of(object), text(&object["metadata"]["name"]))
}
