//! Copies a live rollout with everything that decides its course. It only gets and lists.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use engine::traffic::Targets;
use jiff::Timestamp;
use manifests::object::{has_scripts, routing_entries, selects, shared_name, workload_kind};
use objects::kind::RevisionSource;
use objects::traffic::{Lookup, Part, Read, Reader, script};
use objects::{Front, Kind};
use serde_json::Value;
use verbs::commands::Commands;
use verbs::session::escaped;
use verbs::{Session, VerbError, resource};

use crate::files::{Subject, collection, text};
use crate::{Error, MAX_PODS, embedded};

/// A rollout as it was at one moment.
pub(crate) struct Snapshot {
    pub(crate) taken: Timestamp,
    /// As they are stored, without the Nodes.
    pub(crate) objects: Vec<Value>,
    /// `None` if the user may not list them.
    pub(crate) nodes: Option<Vec<Value>>,
    pub(crate) workload: Value,
    /// How suggested commands reach that cluster.
    pub(crate) commands: Commands,
}

impl Snapshot {
    /// `rollout` is `None` if only the files have it. `applied` are the objects of the files.
    pub(crate) async fn take(
        session: &Session,
        subject: &Subject,
        rollout: Option<&Value>,
        workload: Value,
        applied: &[&Value],
    ) -> Result<Self, Error> {
        let mut copy = Copy { session, subject, objects: BTreeMap::new(), pods: 0 };
        copy.keep(rollout.cloned());
        if subject.front == Front::Rollout && rollout.is_some() {
            let releases = resource::collection(Front::BatchRelease, Some(&subject.namespace));
            let path = format!("{releases}/{}", subject.name);
            copy.keep(session.find(&path, &format!("batchrelease {}", subject.name)).await?);
        }
        copy.workload(subject.kind, workload.clone()).await?;
        copy.budgets(&workload, applied).await?;
        copy.owners().await?;
        let routed = rollout.into_iter().chain(applied.iter().copied());
        let mut shared = Vec::new();
        for name in Vec::from_iter(routed.clone().filter_map(shared_name)) {
            let all = resource::collection(Front::TrafficRouting, Some(&subject.namespace));
            match session.find(&format!("{all}/{name}"), &format!("trafficrouting {name}")).await {
                Err(VerbError::NotServed(_)) => {}
                found => shared.extend(found?),
            }
        }
        copy.keep(shared.clone());
        let routed = Vec::from_iter(routed).into_iter().chain(&shared);
        for targets in Vec::from_iter(routed.flat_map(routing_entries)) {
            copy.routing(&targets).await?;
            if !applied.iter().copied().any(has_scripts) {
                copy.scripts(&targets).await?;
            }
        }
        let nodes = match session.list("/api/v1/nodes", "nodes").await {
            Err(VerbError::Forbidden(_)) => None,
            listed => Some(listed?.iter().map(embedded::live_node).collect()),
        };
        let (taken, commands) = (session.now(), session.commands.clone());
        Ok(Self { taken, objects: copy.finish(), nodes, workload, commands })
    }

    /// Takes over the objects of another member's snapshot.
    pub(crate) fn absorb(&mut self, other: &mut Self) {
        let objects = &mut self.objects;
        objects.append(&mut other.objects);
        // A workload that was copied as a neighbour has lost the reference to its rollout.
        objects.sort_by_cached_key(|it| {
            (text(&it["metadata"]["uid"]).to_owned(), Reverse(owners(it).count()))
        });
        objects.dedup_by(|a, b| a["metadata"]["uid"] == b["metadata"]["uid"]);
    }

    pub(crate) fn pods(&self) -> impl Iterator<Item = &Value> {
        self.objects.iter().filter(|it| it["kind"] == "Pod")
    }
}

struct Copy<'a> {
    session: &'a Session,
    subject: &'a Subject,
    /// By UID.
    objects: BTreeMap<String, Value>,
    pods: usize,
}

impl Copy<'_> {
    fn keep(&mut self, objects: impl IntoIterator<Item = Value>) {
        for object in objects {
            let is_pod = object["kind"] == "Pod";
            let before = self.objects.insert(text(&object["metadata"]["uid"]).to_owned(), object);
            self.pods += usize::from(is_pod && before.is_none());
        }
    }

    /// The items of a list do not say what they are.
    async fn list(
        &self,
        api_version: &str,
        kind: &str,
        selector: Option<&Value>,
    ) -> Result<Vec<Value>, VerbError> {
        let namespace = &self.subject.namespace;
        let mut path = collection(api_version, kind, namespace);
        let words = format!("{} in {namespace}", path.rsplit('/').next().unwrap_or_default());
        if selector.is_some() {
            path += "?labelSelector=";
            path += &escaped(&resources::statefulset_rollout::convert::selector(selector));
        }
        let (mut items, _) = self.session.list_first(&path, &words, MAX_PODS as usize + 1).await?;
        for item in &mut items {
            (item["apiVersion"], item["kind"]) = (api_version.into(), kind.into());
        }
        Ok(items)
    }

    async fn pods(&mut self, selector: &Value) -> Result<(), Error> {
        let pods = self.list("v1", "Pod", Some(selector)).await?;
        self.keep(pods.into_iter().map(embedded::live_pod));
        if self.pods <= MAX_PODS as usize {
            return Ok(());
        }
        Err(Error::TooManyPods {
            object: format!("with its neighbours, {}", self.subject.title()),
            pods: self.pods as u64,
            remedy: "rehearse its manifests alone, with -f and --replicas",
        })
    }

    /// A workload with its revisions and Pods.
    async fn workload(&mut self, kind: Kind, workload: Value) -> Result<(), Error> {
        let revision = match kind.facts().owns {
            RevisionSource::ReplicaSets => "ReplicaSet",
            RevisionSource::Pods | RevisionSource::Revisions => "ControllerRevision",
        };
        let selector = workload["spec"]["selector"].clone();
        self.keep([workload]);
        let revisions = self.list("apps/v1", revision, Some(&selector)).await?;
        self.keep(revisions);
        self.pods(&selector).await
    }

    /// The budgets that select its Pods before or after the change, and all Pods that they count.
    async fn budgets(&mut self, workload: &Value, applied: &[&Value]) -> Result<(), Error> {
        let covers =
            |budget: &Value| applied.iter().chain([&workload]).any(|it| selects(budget, it));
        let mut live = self.list("policy/v1", "PodDisruptionBudget", None).await?;
        live.retain(covers);
        for budget in live.iter().chain(applied.iter().copied().filter(|it| covers(it))) {
            let selector = &budget["spec"]["selector"];
            if *selector != workload["spec"]["selector"] {
                self.pods(selector).await?;
            }
        }
        self.keep(live);
        Ok(())
    }

    /// The workloads behind the other Pods: a budget counts their replicas.
    async fn owners(&mut self) -> Result<(), Error> {
        let (session, namespace) = (self.session, &self.subject.namespace);
        let mut tried = BTreeSet::new();
        loop {
            let is_missing = |owner: &&Value| {
                let uid = text(&owner["uid"]);
                owner["controller"] == true
                    && !self.objects.contains_key(uid)
                    && !tried.contains(uid)
            };
            let Some(owner) = self.objects.values().flat_map(owners).find(is_missing).cloned()
            else {
                return Ok(());
            };
            tried.insert(text(&owner["uid"]).to_owned());
            let name = text(&owner["name"]);
            if let Some(kind) = workload_kind(&owner) {
                let found = verbs::read::workload(session, kind, namespace, name).await?;
                if let Some(workload) = found {
                    self.workload(kind, workload).await?;
                }
            } else if owner["kind"] == "ReplicaSet" {
                let path = format!("{}/{name}", collection("apps/v1", "ReplicaSet", namespace));
                self.keep(session.find(&path, &format!("replicaset {namespace}/{name}")).await?);
            }
        }
    }

    /// The Services and routes of one entry.
    async fn routing(&mut self, targets: &Targets) -> Result<(), Error> {
        let mut reader = Reader::new(&self.subject.namespace, targets);
        while let Some(Read { path, title }) = reader.wanted() {
            reader.store(match self.session.find(&path, &title).await {
                Err(VerbError::NotServed(_)) => None,
                read => read?,
            });
        }
        if let Some(problem) = reader.refusal {
            let (place, object) = ("the cluster".to_owned(), self.subject.title());
            return Err(Error::Manifest { place, object, problem });
        }
        // No Gateway is there to confirm a route, and nobody waits for one that never has.
        self.keep(reader.objects.into_values().map(|mut it| {
            it.as_object_mut().map(|it| it.remove("status"));
            it
        }));
        Ok(())
    }

    /// The ConfigMap with the scripts. Few users may read it, and a built-in Ingress class does without.
    async fn scripts(&mut self, targets: &Targets) -> Result<(), Error> {
        if Lookup::all(targets).all(|it| it != Lookup::Scripts) {
            return Ok(());
        }
        let is_needed = Part::references(targets).any(|it| matches!(it, Part::Scripted(_)))
            || targets.ingress.as_ref().is_some_and(|it| it.class().is_none());
        let Read { path, title } = script::config_map();
        match self.session.find(&path, &title).await {
            Err(VerbError::Forbidden(_)) if is_needed => {
                let why =
                    format!("you may not read the scripts in {title}; add a copy of it with -f");
                return Err(Error::Option(why));
            }
            Err(VerbError::Forbidden(_)) => {}
            found => self.keep(found?),
        }
        Ok(())
    }

    /// Drops the references to owners that were not copied, or the garbage collector would follow them.
    fn finish(self) -> Vec<Value> {
        let copied: BTreeSet<String> = self.objects.keys().cloned().collect();
        let mut objects: Vec<Value> = self.objects.into_values().collect();
        for object in &mut objects {
            drop_null_times(object);
            if let Some(Value::Array(owners)) = object["metadata"].get_mut("ownerReferences") {
                owners.retain(|owner| copied.contains(text(&owner["uid"])));
            }
        }
        objects
    }
}

/// Older API servers write `creationTimestamp: null` into templates. The embedded one drops it at the
/// next write, which would make a template differ from its revision.
fn drop_null_times(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|field, value| field != "creationTimestamp" || !value.is_null());
            fields.values_mut().for_each(drop_null_times);
        }
        Value::Array(items) => items.iter_mut().for_each(drop_null_times),
        _ => {}
    }
}

fn owners(object: &Value) -> impl Iterator<Item = &Value> {
    object["metadata"]["ownerReferences"].as_array().into_iter().flatten()
}
