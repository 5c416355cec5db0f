//! The requests for a target's objects. Each write first checks the lease.

use bedrock::{ATTEMPT_ANNOTATION, ServiceKind, VERSION_ANNOTATIONS};
use release::live::{ObjectKind, TEMPLATE_ANNOTATION, template_hash};
use release::record::{ReleaseRecord, TargetRecord};
use serde_json::{Value, json};
use verbs::change::direct::DirectAbort;
use verbs::find::{FoundRollout, find};
use verbs::name::{NamedKind, RolloutName};
use verbs::patch::PatchRequest;
use verbs::{Session, VerbError};

use super::WriteFailure;
use crate::Releases;
use crate::fleet::collection;

pub(super) struct TargetCluster<'a> {
    service: &'a Releases,
    session: Session,
    /// The name of all the target's objects.
    name: String,
    /// The target has ended, and is only written to in order to stop it.
    is_stopping: bool,
}

impl<'a> TargetCluster<'a> {
    pub(super) fn new(
        service: &'a Releases,
        release: &ReleaseRecord,
        target: &TargetRecord,
    ) -> Result<Self, WriteFailure> {
        // A cluster that has left the settings shows as silent.
        let session = service.fleet().session(&target.cluster, &target.setup.namespace);
        let session = session.ok_or(WriteFailure::NotYet)?;
        Ok(Self {
            service,
            session,
            name: release.workload(),
            is_stopping: target.outcome.is_some(),
        })
    }

    pub(super) async fn get(&self, kind: ObjectKind) -> Result<Option<Value>, WriteFailure> {
        match self.session.find(&self.path(kind), &self.title(kind)).await {
            // There is nothing to stop where Sluice is not installed.
            Err(VerbError::NotServed(_)) if self.is_stopping => Ok(None),
            found => Ok(found?),
        }
    }

    /// Creates an object, or replaces its spec and adds to its labels and annotations. Server-side
    /// apply would keep what an earlier owner set, such as the other limit of a budget.
    pub(super) async fn put(
        &self,
        kind: ObjectKind,
        live: Option<&Value>,
        desired: &Value,
    ) -> Result<Value, WriteFailure> {
        self.put_through(&self.session, kind, live, desired).await
    }

    /// What [`Self::put`] would store.
    pub(super) async fn try_put(
        &self,
        kind: ObjectKind,
        live: Option<&Value>,
        desired: &Value,
    ) -> Result<Value, WriteFailure> {
        self.put_through(&self.session.dry_run(), kind, live, desired).await
    }

    /// Like [`Self::put`], with the hash of the Pod template in the workload's spec at `pointer`.
    pub(super) async fn put_template(
        &self,
        kind: ObjectKind,
        live: Option<&Value>,
        mut desired: Value,
        pointer: &str,
    ) -> Result<Value, WriteFailure> {
        let hash = self.stored_template(kind, live, &desired, pointer).await?;
        desired["metadata"]["annotations"][TEMPLATE_ANNOTATION] = hash.into();
        self.put(kind, live, &desired).await
    }

    /// That hash. Only a dry run can tell what defaults and webhooks will make of the template.
    pub(super) async fn stored_template(
        &self,
        kind: ObjectKind,
        live: Option<&Value>,
        desired: &Value,
        pointer: &str,
    ) -> Result<String, WriteFailure> {
        let stored = self.try_put(kind, live, desired).await?;
        Ok(template_hash(stored.pointer(pointer).map_or(&Value::Null, |spec| &spec["template"])))
    }

    /// `None` if the Deployment has no release to abort, or the server may not read its revisions.
    pub(super) async fn plan_abort(&self) -> Result<Option<DirectAbort>, WriteFailure> {
        let found = self.find_rollout(ServiceKind::Deployment).await?;
        match DirectAbort::plan(&self.session, found).await {
            Err(VerbError::Forbidden(_)) => Ok(None),
            planned => Ok(planned?),
        }
    }

    async fn put_through(
        &self,
        session: &Session,
        kind: ObjectKind,
        live: Option<&Value>,
        desired: &Value,
    ) -> Result<Value, WriteFailure> {
        self.check_lease()?;
        let Some(live) = live else {
            let path = collection(kind, &self.session.namespace);
            return match session.create(&path, desired, &self.title(kind)).await {
                // A new object can lack nothing else.
                Err(VerbError::NotFound(_)) => {
                    Err(WriteFailure::NoNamespace(session.namespace.clone()))
                }
                created => Ok(created?),
            };
        };
        let merged = |field: &str| {
            let [mut all, ours] = [live, desired]
                .map(|it| it["metadata"][field].as_object().cloned().unwrap_or_default());
            all.retain(|key, _| !VERSION_ANNOTATIONS.contains(&key.as_str()));
            all.extend(ours);
            all
        };
        let operations = json!([
            {"op": "replace", "path": "/metadata/resourceVersion", "value": live["metadata"]["resourceVersion"]},
            {"op": "add", "path": "/metadata/labels", "value": merged("labels")},
            {"op": "add", "path": "/metadata/annotations", "value": merged("annotations")},
            {"op": "add", "path": "/spec", "value": desired["spec"]},
        ]);
        Ok(session.patch(&self.path(kind), &operations, &self.title(kind)).await?)
    }

    /// Adds annotations to an object that is still as it was read.
    pub(super) async fn annotate(
        &self,
        kind: ObjectKind,
        live: &Value,
        annotations: &Value,
    ) -> Result<(), WriteFailure> {
        self.check_lease()?;
        let version = &live["metadata"]["resourceVersion"];
        let patch = json!({"metadata": {"resourceVersion": version, "annotations": annotations}});
        self.session.merge(&self.path(kind), &patch, &self.title(kind)).await?;
        Ok(())
    }

    /// Deletes an object that is still as it was read.
    pub(super) async fn delete(&self, kind: ObjectKind, live: &Value) -> Result<(), WriteFailure> {
        self.check_lease()?;
        Ok(self.session.delete(&self.path(kind), live, &self.title(kind)).await?)
    }

    /// Pauses a rollout that is still asked to do what was read.
    pub(super) async fn pause(
        &self,
        service: ServiceKind,
        live: &Value,
    ) -> Result<(), WriteFailure> {
        self.check_lease()?;
        let field = match service {
            ServiceKind::StatefulSet => "/spec/pauseRequested",
            ServiceKind::Deployment => "/spec/strategy/paused",
        };
        let (kind, tests) = (ObjectKind::rollout(service), unchanged_request(live));
        let pause = json!({"op": "add", "path": field, "value": true});
        let operations: Value = tests.iter().cloned().chain([pause]).collect();
        match self.session.patch(&self.path(kind), &operations, &self.title(kind)).await {
            Ok(_) => Ok(()),
            // The API server answers a failed test as it does an invalid object.
            Err(VerbError::Failed(_))
                if self.get(kind).await?.is_none_or(|now| unchanged_request(&now) != tests) =>
            {
                Err(WriteFailure::NotYet)
            }
            Err(error) => Err(error.into()),
        }
    }

    pub(super) async fn find_rollout(
        &self,
        service: ServiceKind,
    ) -> Result<FoundRollout, WriteFailure> {
        Ok(find(&self.session, &self.rollout_name(service)).await?)
    }

    pub(super) async fn send(&self, request: &PatchRequest) -> Result<(), WriteFailure> {
        self.check_lease()?;
        request.send(&self.session).await?;
        Ok(())
    }

    fn rollout_name(&self, service: ServiceKind) -> RolloutName {
        let kind = match service {
            ServiceKind::StatefulSet => NamedKind::StatefulsetRollout,
            ServiceKind::Deployment => NamedKind::Rollout,
        };
        RolloutName { kind: Some(kind), name: self.name.clone() }
    }

    fn check_lease(&self) -> Result<(), WriteFailure> {
        if self.service.is_leader() { Ok(()) } else { Err(WriteFailure::NotYet) }
    }

    fn path(&self, kind: ObjectKind) -> String {
        format!("{}/{}", collection(kind, &self.session.namespace), self.name)
    }

    fn title(&self, kind: ObjectKind) -> String {
        format!("{kind} {}/{}", self.session.namespace, self.name)
    }
}

/// The JSON patch tests that a rollout is the same object, with the same spec and attempt. With its
/// resourceVersion instead, a busy status could keep a pause out.
fn unchanged_request(rollout: &Value) -> Vec<Value> {
    let annotations = "/metadata/annotations";
    let attempt = format!("{annotations}/{}", ATTEMPT_ANNOTATION.replace('/', "~1"));
    let test = |path| Some(json!({"op": "test", "path": path, "value": rollout.pointer(path)?}));
    // No test says that one annotation is absent.
    let attempt = test(attempt.as_str()).or_else(|| test(annotations));
    [test("/metadata/uid"), test("/metadata/generation"), attempt].into_iter().flatten().collect()
}
