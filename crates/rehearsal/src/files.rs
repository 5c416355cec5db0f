//! Finds the objects of the files that concern one rollout.

use std::collections::BTreeMap;

use cluster::cached::CachedBudget;
use cluster::{Front, Kind};
use resources::rollout::names::GROUP;
use serde::Deserialize;
use serde_json::{Value, json};
use view::kind;

use crate::Error;

/// What a saved object says of the cluster that it came from.
const SERVER_FIELDS: [&str; 7] = [
    "creationTimestamp",
    "finalizers",
    "generation",
    "managedFields",
    "ownerReferences",
    "resourceVersion",
    "uid",
];

/// `apiVersion` and `kind` of what a Rollout with traffic routing reads and writes.
pub(crate) const ROUTING: [(&str, &str); 3] = [
    ("v1", "Service"),
    ("networking.k8s.io/v1", "Ingress"),
    ("gateway.networking.k8s.io/v1", "HTTPRoute"),
];

/// One object of the files.
#[derive(Clone, Debug, PartialEq)]
pub struct Manifest {
    place: String,
    pub(crate) object: Value,
}

impl Manifest {
    /// `place` is its file and line, and `namespace` applies if it names none.
    pub fn new(place: String, mut object: Value, namespace: &str) -> Self {
        if let Some(fields) = object.as_object_mut() {
            fields.remove("status");
        }
        if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
            metadata.retain(|field, value| {
                !SERVER_FIELDS.contains(&field.as_str()) && !value.is_null() && value != ""
            });
            metadata.entry("namespace").or_insert_with(|| namespace.into());
        }
        // Both versions have the same fields.
        if object["kind"] == "HTTPRoute"
            && object["apiVersion"] == "gateway.networking.k8s.io/v1beta1"
        {
            object["apiVersion"] = "gateway.networking.k8s.io/v1".into();
        }
        if front(&object) == Some(Front::Rollout)
            && let Ok(stored) = resources::rollout::to_stored(&object)
        {
            object = stored;
        }
        Self { place, object }
    }

    /// Which resource it is, if it is a rollout that can be rehearsed.
    pub fn front(&self) -> Option<Front> {
        front(&self.object)
    }

    pub fn name(&self) -> &str {
        text(&self.object["metadata"]["name"])
    }

    pub fn namespace(&self) -> &str {
        text(&self.object["metadata"]["namespace"])
    }

    /// Another object that has this one's place in the files.
    pub(crate) fn with(&self, object: Value) -> Self {
        Self { place: self.place.clone(), object }
    }

    pub(crate) fn error(&self, problem: impl Into<String>) -> Error {
        let object = format!("{} {}", text(&self.object["kind"]), self.name());
        Error::Manifest { place: self.place.clone(), object, problem: problem.into() }
    }
}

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
    /// Budgets, Services and routes.
    pub(crate) companions: Vec<Manifest>,
    /// Other workloads under the same budgets.
    pub(crate) neighbours: Vec<Manifest>,
    /// How many objects of each kind play no part.
    pub(crate) ignored: BTreeMap<String, usize>,
}

impl Files {
    /// `live` is the rollout and its workload in the cluster, where the neighbours are then too.
    pub(crate) fn sort(subject: &Subject, all: &[Manifest], live: Option<[&Value; 2]>) -> Self {
        let near = || all.iter().filter(|it| it.namespace() == subject.namespace);
        // As with kubectl, the last of two wins.
        let rollout =
            near().rfind(|it| it.front() == Some(subject.front) && it.name() == subject.name);
        let workload = near().filter(|_| subject.front == Front::Rollout).rfind(|it| {
            workload_kind(&it.object) == Some(subject.kind) && it.name() == subject.workload
        });
        let own = || rollout.into_iter().chain(workload).map(|it| &it.object);
        let own = || own().chain(live.into_iter().flatten());
        let routes = own().next().is_some_and(has_routing);
        let covers = |budget: &Manifest| own().any(|it| selects(&budget.object, it));
        let mut files =
            Self { rollout: rollout.cloned(), workload: workload.cloned(), ..Self::default() };
        for manifest in all.iter().filter(|it| ![rollout, workload].contains(&Some(it))) {
            let object = &manifest.object;
            let is_near = manifest.namespace() == subject.namespace;
            let is_routing =
                ROUTING.contains(&(text(&object["apiVersion"]), text(&object["kind"])));
            // A live budget may be changed so that it no longer selects the Pods.
            let is_budget = is_budget(object) && (live.is_some() || covers(manifest));
            let shares_budget = || near().any(|it| selects(&it.object, object) && covers(it));
            if is_near && (is_budget || (routes && is_routing)) {
                files.companions.push(manifest.clone());
            } else if is_near && live.is_none() && shares_budget() {
                files.neighbours.push(manifest.with(workload_of(object)));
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

fn front(object: &Value) -> Option<Front> {
    let (version, kind) = (text(&object["apiVersion"]), text(&object["kind"]));
    let percent = Front::StatefulsetRollout;
    if (version, kind) == (percent.api_version(), percent.kind()) {
        return Some(percent);
    }
    let is_ours = version.split_once('/').is_some_and(|(group, _)| group == GROUP);
    (is_ours && kind == Front::Rollout.kind()).then_some(Front::Rollout)
}

/// Of an object, or of a reference to one.
pub(crate) fn workload_kind(object: &Value) -> Option<Kind> {
    Kind::of_version(text(&object["apiVersion"]), text(&object["kind"]))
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
pub(crate) fn workload_of(object: &Value) -> Value {
    if front(object) == Some(Front::StatefulsetRollout) {
        statefulset(object)
    } else {
        object.clone()
    }
}

fn is_budget(object: &Value) -> bool {
    object["kind"] == "PodDisruptionBudget"
}

/// Whether the first object is a budget that selects the Pods of the second.
pub(crate) fn selects(budget: &Value, object: &Value) -> bool {
    let has_pods = workload_kind(object).is_some() || front(object).is_some();
    if !is_budget(budget) || !has_pods {
        return false;
    }
    let template = workload_of(object)["spec"]["template"].clone();
    let budget = json!({"metadata": budget["metadata"], "spec": budget["spec"]});
    template.is_object()
        && CachedBudget::deserialize(&budget)
            .is_ok_and(|it| it.selects(&template["metadata"]["labels"]))
}

pub(crate) fn has_routing(rollout: &Value) -> bool {
    let strategy = &rollout["spec"]["strategy"];
    ["canary", "blueGreen"]
        .iter()
        .any(|style| strategy[style]["trafficRoutings"].as_array().is_some_and(|it| !it.is_empty()))
}

/// The path of a kind's collection. Every kind of a rehearsal has a regular plural.
pub(crate) fn collection(api_version: &str, kind: &str, namespace: &str) -> String {
    let root = if api_version.contains('/') { "apis" } else { "api" };
    let ending = if kind.ends_with('s') { "es" } else { "s" };
    format!("/{root}/{api_version}/namespaces/{namespace}/{}{ending}", kind.to_lowercase())
}

pub(crate) fn collection_of(object: &Value) -> String {
    let namespace = text(&object["metadata"]["namespace"]);
    collection(text(&object["apiVersion"]), text(&object["kind"]), namespace)
}

pub(crate) fn path_of(object: &Value) -> String {
    format!("{}/{}", collection_of(object), text(&object["metadata"]["name"]))
}
