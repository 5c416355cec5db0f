//! Applies the files, or a made-up new version, as a pipeline would.

use std::collections::BTreeSet;

use manifests::Manifest;
use objects::template::template_differs;
use objects::{Front, rollback};
use resources::rollout::names::{CONTROLLER_REVISION_HASH, POD_TEMPLATE_HASH};
use resources::update_rules::ANNOTATIONS;
use serde_json::{Value, json};
use simcluster::behaviour::View;
use simcluster::object::{self, CONTROLLER_REVISIONS, PODS, REPLICASETS};
use view::workload::replicas;

use crate::files::{as_workload, collection_of, path_of, text};
use crate::harness::{message, send};
use crate::record::Recorder;
use crate::report::{Release, Time};
use crate::stage::{Stage, has_code, remove_check};
use crate::{Error, Rehearsal};

/// What was changed.
pub(crate) struct Change {
    pub(crate) release: Release,
    /// The Pod template that is being released.
    pub(crate) template: Value,
}

impl Stage<'_> {
    /// Starts the recording, and makes the change of each member.
    pub(crate) async fn change(&mut self) -> Result<Change, Error> {
        let (own, change) = (self.rehearsal, self.change_member(true).await?);
        for peer in &own.peers {
            self.rehearsal = peer;
            self.change_member(change.release == Release::MadeUp).await?;
        }
        self.rehearsal = own;
        self.lead();
        Ok(change)
    }

    /// `makes_up` gives it a new image if it has nothing else to release.
    async fn change_member(&mut self, makes_up: bool) -> Result<Change, Error> {
        let Rehearsal { subject, files, options, .. } = self.rehearsal;
        let gone = || Error::Embedded(format!("{} is gone", subject.workload_title()));
        let workload = Value::from(&*self.workload().ok_or_else(gone)?);
        let running = &workload["spec"]["template"];
        let written = match files.template_owner(subject) {
            Some(owner) => Some(self.defaulted_template(owner).await?),
            None => None,
        };
        let (release, template) = match written.filter(|it| differ(it, running)) {
            Some(template) => (Release::Files, template),
            None if makes_up && self.status()?.is_idle => {
                (Release::MadeUp, with_tag(running, "next"))
            }
            None => (Release::Running, running.clone()),
        };
        if self.recording.is_none() {
            self.record(&workload, &template)?;
        }
        for manifest in &files.companions {
            self.apply_companion(manifest).await?;
        }
        let spec = subject.spec();
        let path = format!("{spec}/template");
        let stored = if subject.front == Front::Rollout { self.workload() } else { self.rollout() };
        let stored = Value::from(&*stored.ok_or_else(gone)?);
        let mut owner = files.template_owner(subject).cloned().unwrap_or_else(|| {
            let metadata = json!({"name": stored["metadata"]["name"]});
            let object = json!({
                "apiVersion": stored["apiVersion"], "kind": stored["kind"], "metadata": metadata,
            });
            Manifest::new("the cluster", object).applied(&subject.namespace)
        });
        if release == Release::MadeUp {
            let own = owner.object.pointer(&path).or(stored.pointer(&path)).unwrap_or(running);
            *slot(&mut owner.object, &path) = with_tag(&own.clone(), "next");
        }
        if options.replicas.is_some() && !subject.kind.is_on_nodes() {
            slot(&mut owner.object, spec)["replicas"] = self.rehearsal.replicas.into();
        }
        if subject.front == Front::StatefulsetRollout {
            if let Some(first) = options.phases.first() {
                owner.object["spec"]["percent"] = (*first).into();
            }
        } else if let Some(rollout) = &files.rollout {
            self.apply(rollout, &["/spec/strategy/canary", "/spec/strategy/blueGreen"]).await?;
        }
        if release != Release::Running || files.template_owner(subject).is_some() {
            self.apply(&owner, &[&path]).await?;
        }
        Ok(Change { release, template })
    }

    fn record(&mut self, workload: &Value, template: &Value) -> Result<(), Error> {
        self.read_log()?;
        let subject = &self.rehearsal.subject;
        let view = self.server().view();
        let mut old = BTreeSet::new();
        for collection in [CONTROLLER_REVISIONS, REPLICASETS] {
            for revision in view.list(&collection, Some(&subject.namespace)) {
                if is_other_version(&(&**revision).into(), workload, template) {
                    let labels = [CONTROLLER_REVISION_HASH, POD_TEMPLATE_HASH];
                    let hashes = labels.into_iter().filter_map(|it| object::label(revision, it));
                    old.extend(hashes.chain([object::name(revision)]).map(str::to_owned));
                }
            }
        }
        self.fates.begin(old.clone());
        let pods = view.list(&PODS, Some(&subject.namespace)).map(|it| &**it);
        let (selector, size) =
            (workload["spec"]["selector"].clone(), replicas(subject.kind, workload));
        let mut recorder = Recorder::new(selector.into(), old, size, pods);
        drop(view);
        if size != self.rehearsal.replicas {
            recorder.resize(self.rehearsal.replicas, Time::ZERO);
        }
        self.recording = Some((self.now(), recorder));
        Ok(())
    }

    /// The Pod template of a manifest as the API server would store it.
    pub(crate) async fn defaulted_template(&self, owner: &Manifest) -> Result<Value, Error> {
        let mut workload = as_workload(&owner.object);
        let path = format!("{}?dryRun=All", collection_of(&workload));
        let name = text(&workload["metadata"]["name"]).to_owned();
        if self.workload().is_some() {
            workload["metadata"]["name"] = if name == "copy" { "other" } else { "copy" }.into();
        }
        match send(&self.client, "POST", &path, &workload).await {
            Ok(mut stored) => Ok(stored["spec"]["template"].take()),
            Err(error) => {
                let own = format!("{name:?}");
                Err(Error::at(owner, message(&error).replacen("\"copy\"", &own, 1)))
            }
        }
    }

    /// A budget, a Service or a route.
    pub(crate) async fn apply_companion(&self, manifest: &Manifest) -> Result<(), Error> {
        let is_budget = manifest.object["kind"] == "PodDisruptionBudget";
        if is_budget && manifest.object["apiVersion"] != "policy/v1" {
            return Err(Error::at(
                manifest,
                "Kubernetes no longer serves its apiVersion; write policy/v1",
            ));
        }
        self.apply(manifest, if is_budget { &["/spec"] } else { &[] }).await
    }

    /// Creates the object, or merges into it. The parts that are `replaced` lose what the manifest lacks.
    pub(crate) async fn apply(&self, manifest: &Manifest, replaced: &[&str]) -> Result<(), Error> {
        let mut object = manifest.object.clone();
        remove_check(&mut object);
        let path = path_of(&object);
        let written = match send(&self.client, "GET", &path, &Value::Null).await {
            Err(error) if has_code(&error, 404) => {
                send(&self.client, "POST", &collection_of(&object), &object).await
            }
            Err(error) => Err(error),
            Ok(stored) => {
                for part in replaced {
                    if let (Some(new), Some(old)) = (object.pointer_mut(part), stored.pointer(part))
                    {
                        remove_missing(new, old);
                    }
                }
                if self
                    .rehearsal
                    .files
                    .rollout
                    .as_ref()
                    .is_some_and(|it| path_of(&it.object) == path)
                {
                    for rule in ANNOTATIONS {
                        // Indexing adds a null, which removes what the manifest no longer has.
                        let _ = &mut object["metadata"]["annotations"][rule];
                    }
                }
                send(&self.client, "PATCH", &path, &object).await
            }
        };
        written.map(drop).map_err(|error| Error::at(manifest, message(&error)))
    }
}

/// Whether a ControllerRevision or ReplicaSet is of another version than `template`. A second
/// Deployment of the release may add labels and annotations to its Pods.
fn is_other_version(revision: &Value, workload: &Value, template: &Value) -> bool {
    let own = rollback::template(revision);
    let mut owners = revision["metadata"]["ownerReferences"].as_array().into_iter().flatten();
    if owners.any(|it| it["uid"] == workload["metadata"]["uid"]) {
        return differ(&own, template);
    }
    differ(&json!({"spec": own["spec"]}), &json!({"spec": template["spec"]}))
}

pub(crate) fn differ(a: &Value, b: &Value) -> bool {
    let [a, b] = [a, b].map(|template| json!({"spec": {"template": template}}));
    template_differs(&a, &b)
}

pub(crate) fn has_image(template: &Value) -> bool {
    template["spec"]["containers"][0]["image"].is_string()
}

/// Another version of a Pod template: its first container has another tag.
pub(crate) fn with_tag(template: &Value, tag: &str) -> Value {
    let mut template = template.clone();
    if let Some(image) = template.pointer_mut("/spec/containers/0/image") {
        let name = text(image).split('@').next().unwrap_or_default();
        let repository = name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/'));
        let other = format!("{}:{tag}", repository.map_or(name, |(it, _)| it));
        *image = if *image == other { format!("{other}-2") } else { other }.into();
    }
    template
}

/// The value at a pointer, with the maps that lead there.
fn slot<'a>(object: &'a mut Value, pointer: &str) -> &'a mut Value {
    pointer.split('/').skip(1).fold(object, |value, field| &mut value[field])
}

/// Makes `patch` a merge patch that replaces `stored`.
fn remove_missing(patch: &mut Value, stored: &Value) {
    let (Some(patch), Some(stored)) = (patch.as_object_mut(), stored.as_object()) else { return };
    for (field, value) in stored {
        remove_missing(patch.entry(field).or_insert(Value::Null), value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_version_has_another_image() {
        for (image, expect) in [
            ("web", "web:next"),
            ("registry:5000/web", "registry:5000/web:next"),
            ("registry:5000/web:v1@sha256:abc", "registry:5000/web:next"),
            ("web:next", "web:next-2"),
        ] {
            let template = with_tag(&json!({"spec": {"containers": [{"image": image}]}}), "next");
            assert_eq!(template["spec"]["containers"][0]["image"], expect);
        }
    }
}
