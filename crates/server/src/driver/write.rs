//! Brings one cluster's objects to what a target wants.
//!
//! Each step reads first and writes under the resourceVersion that it read. So the sequence can be
//! cut off anywhere and repeated, and a request that arrives late can't undo a newer one.

use std::sync::Arc;

use api::batches::names::WORKLOAD_TYPE;
use bedrock::{Objects, Stamp};
use release::decide::observe::{WriteError, WriteResult};
use release::live::{IDENTITY, LiveObject, ObjectKind, RELEASE_URL, step_percents};
use release::model::ReasonCode;
use release::record::{Attempt, ReleaseRecord, TargetRecord, WriteReceipt};
use serde_json::{Value, json};
use verbs::change::RolloutVerb;
use verbs::find::{FoundRollout, find};
use verbs::name::{NamedKind, RolloutName};
use verbs::{Session, VerbError, patch};

use crate::Releases;
use crate::fleet::collection;

/// Annotations that describe one version, and must not outlive it.
const VERSION_ANNOTATIONS: &[&str] =
    &["slack.com/bedrock.git.", "sluice.dev/slack-channel", "sluice.dev/notify-level"];

pub(super) async fn deliver(
    service: Releases,
    release: Arc<ReleaseRecord>,
    index: usize,
) -> WriteResult {
    let target = &release.targets[index];
    let mut result = match service.fleet().session(&target.cluster, &target.setup.namespace) {
        Some(session) => {
            TargetWriter {
                service: &service,
                session,
                name: release.workload(),
                release: &release,
                target,
            }
            .write()
            .await
        }
        None => Err(WriteError::NotYet),
    };
    tracing::debug!(release = release.id, cluster = target.cluster, ?result, "write ended");
    // A cluster that doesn't answer at all is reported as silent, not as blocked.
    let answers =
        service.fleet().caches().get(&target.cluster).is_some_and(|cache| cache.answers());
    if !answers && matches!(result, Err(WriteError::Refused(ReasonCode::ApiServerBusy, _))) {
        result = Err(WriteError::NotYet);
    }
    WriteResult { cluster: target.cluster.clone(), wanted: target.wanted, result }
}

struct TargetWriter<'a> {
    service: &'a Releases,
    session: Session,
    name: String,
    release: &'a ReleaseRecord,
    target: &'a TargetRecord,
}

impl TargetWriter<'_> {
    async fn write(&self) -> Result<Option<WriteReceipt>, WriteError> {
        let (target, is_deployment) = (self.target, self.release.details.is_deployment);
        let rollout = self.get(ObjectKind::rollout(is_deployment)).await?;
        let workload = self.get(ObjectKind::workload(is_deployment)).await?;
        let source = rollout
            .as_ref()
            .filter(|_| !is_deployment)
            .or(workload.as_ref())
            .map(LiveObject::read)
            .unwrap_or_default();
        let is_ours = *source.release == self.release.id;

        // A stop goes first and alone, so that nothing else can hold it up.
        let attempt = target.attempt().filter(|_| target.outcome.is_none());
        let runs = rollout.as_ref().is_some_and(|it| !LiveObject::read(it).paused);
        if runs
            && (target.paused || attempt.is_none())
            && (is_ours || target.setup.inherits_rollout)
        {
            self.check_lease()?;
            verbs::change::apply(&self.session, &self.rollout_name(), RolloutVerb::Pause)
                .await
                .map_err(refused)?;
            return if attempt.is_some() { Err(WriteError::NotYet) } else { Ok(None) };
        }
        let Some(attempt) = attempt else {
            if !is_ours && !target.attempts.is_empty() {
                self.fence(if is_deployment { workload } else { rollout }).await?;
            }
            return Ok(None);
        };
        if !is_ours
            && target.setup.replaces.as_ref().is_some_and(|planned| *planned != *source.pod_spec)
        {
            return Err(WriteError::Refused(
                ReasonCode::ChangedSincePlan,
                format!("Somebody changed {} after the plan was made", self.name),
            ));
        }

        let objects = self.objects(attempt).await?;
        let has_spec = *source.identity == attempt.identity;
        if !has_spec {
            let kind = ObjectKind::PodDisruptionBudget;
            self.put(kind, self.get(kind).await?.as_ref(), &objects.budget).await?;
        }
        let (rollout, source) = match objects.deployment {
            Some(deployment) => {
                let live = match workload {
                    Some(live) if has_spec => live,
                    live => {
                        return self
                            .write_deployment(rollout, live, objects.rollout, deployment)
                            .await
                            .and(Err(WriteError::NotYet));
                    }
                };
                (self.write_rollout(rollout, &live, objects.rollout, attempt.percent).await?, live)
            }
            None => {
                let desired = statefulset_rollout(
                    objects.rollout,
                    rollout.as_ref(),
                    workload.as_ref(),
                    has_spec,
                );
                let written =
                    self.put(ObjectKind::StatefulsetRollout, rollout.as_ref(), &desired).await?;
                (written.clone(), written)
            }
        };
        Ok(Some(WriteReceipt {
            generation: LiveObject::read(&rollout).generation,
            pod_spec: LiveObject::read(&source).pod_spec.into(),
            identity: attempt.identity.clone(),
        }))
    }

    /// Raises the resourceVersion, so that a cancelled launch's write fails if it is still under way.
    async fn fence(&self, source: Option<Value>) -> Result<(), WriteError> {
        let Some(mut source) = source else { return Ok(()) };
        let kind = match self.release.details.is_deployment {
            true => ObjectKind::Deployment,
            false => ObjectKind::StatefulsetRollout,
        };
        source["metadata"]["annotations"]["sluice.dev/cancelled-release"] = json!(self.release.id);
        self.put(kind, Some(&source), &source).await.map(drop)
    }

    async fn objects(&self, attempt: &Attempt) -> Result<Objects, WriteError> {
        let hash = self
            .target
            .earlier_objects
            .as_ref()
            .filter(|_| attempt.rolling_back)
            .unwrap_or(&self.target.objects);
        let mut objects =
            self.service.database().objects(hash).await.map_err(|_| WriteError::NotYet)?;
        let settings = self.service.settings();
        let url = settings.release_url(&self.release.id);
        objects.stamp(&Stamp {
            attempt: &attempt.id,
            identity: &attempt.identity,
            percent: attempt.percent,
            paused: self.target.paused,
            bapi_url: Some(settings.callback_url.as_ref().unwrap_or(&settings.public_url)),
            release_url: &url,
            launched_by: &self.release.launch().by,
        });
        for object in std::iter::once(&mut objects.rollout).chain(&mut objects.deployment) {
            object["metadata"]["annotations"][IDENTITY] = json!(attempt.identity);
            object["metadata"]["annotations"][RELEASE_URL] = json!(url);
        }
        Ok(objects)
    }

    /// Changes a Deployment's template, but only once a Rollout is ready to hold the change.
    async fn write_deployment(
        &self,
        rollout: Option<Value>,
        live: Option<Value>,
        mut plan: Value,
        mut desired: Value,
    ) -> Result<(), WriteError> {
        if let Some(live) = &live {
            if !self.target.rolling_back {
                // New steps must not move the version that is being replaced.
                plan["spec"]["strategy"]["paused"] =
                    json!(self.target.paused || LiveObject::read(live).is_held);
                plan["metadata"]["annotations"][IDENTITY] = json!("");
                let rollout = LiveObject::read(
                    &self.put(ObjectKind::Rollout, rollout.as_ref(), &plan).await?,
                );
                check_setup(&rollout)?;
                let holds =
                    rollout.is_current && matches!(&*rollout.phase, "Healthy" | "Progressing");
                if !holds || live["metadata"]["labels"][WORKLOAD_TYPE].is_null() {
                    return Err(WriteError::NotYet);
                }
            }
            keep(&mut desired["spec"], &live["spec"], &["replicas", "paused", "strategy"]);
        }
        self.put(ObjectKind::Deployment, live.as_ref(), &desired).await.map(drop)
    }

    /// Gives the Rollout the attempt, and takes it to the step of `percent`.
    async fn write_rollout(
        &self,
        live: Option<Value>,
        deployment: &Value,
        mut desired: Value,
        percent: u8,
    ) -> Result<Value, WriteError> {
        let deployment = LiveObject::read(deployment);
        if let Some(live) = live.as_ref().filter(|_| deployment.is_held) {
            // Until the operator has seen the template, the status is about the version before.
            let rollout = LiveObject::read(live);
            let seen = live["status"]["canaryStatus"]["observedWorkloadGeneration"].as_i64();
            if rollout.identity != deployment.identity && seen < Some(deployment.generation) {
                return check_setup(&rollout).and(Err(WriteError::NotYet));
            }
        }
        if let Some(live) = &live {
            desired["spec"] = live["spec"].clone();
            desired["spec"]["strategy"]["paused"] = json!(self.target.paused);
        }
        let written = self.put(ObjectKind::Rollout, live.as_ref(), &desired).await?;
        if deployment.is_held && !self.target.paused {
            let found = find(&self.session, &self.rollout_name()).await.map_err(refused)?;
            if let Some(request) = approval(&found, percent)? {
                self.check_lease()?;
                request.send(&self.session).await.map_err(refused)?;
            }
        }
        Ok(written)
    }

    fn rollout_name(&self) -> RolloutName {
        let kind = if self.release.details.is_deployment {
            NamedKind::Rollout
        } else {
            NamedKind::StatefulsetRollout
        };
        RolloutName { kind: Some(kind), name: self.name.clone() }
    }

    fn check_lease(&self) -> Result<(), WriteError> {
        if self.service.is_leader() { Ok(()) } else { Err(WriteError::NotYet) }
    }

    fn path(&self, kind: ObjectKind) -> String {
        format!("{}/{}", collection(kind, &self.session.namespace), self.name)
    }

    fn title(&self, kind: ObjectKind) -> String {
        format!("{kind} {}/{}", self.session.namespace, self.name)
    }

    async fn get(&self, kind: ObjectKind) -> Result<Option<Value>, WriteError> {
        match self.session.find(&self.path(kind), &self.title(kind)).await {
            // There is nothing to stop where Sluice is not installed.
            Err(VerbError::NotServed(_)) if self.target.outcome.is_some() => Ok(None),
            found => found.map_err(refused),
        }
    }

    /// Creates an object, or replaces its spec and adds to its labels and annotations. Server-side
    /// apply would keep what an earlier owner set, such as the other limit of a budget.
    async fn put(
        &self,
        kind: ObjectKind,
        live: Option<&Value>,
        desired: &Value,
    ) -> Result<Value, WriteError> {
        self.check_lease()?;
        let Some(live) = live else {
            return self
                .session
                .create(&collection(kind, &self.session.namespace), desired, &self.title(kind))
                .await
                .map_err(refused);
        };
        let merged = |field: &str| {
            let [mut all, ours] = [live, desired]
                .map(|it| it["metadata"][field].as_object().cloned().unwrap_or_default());
            all.retain(|key, _| !VERSION_ANNOTATIONS.iter().any(|prefix| key.starts_with(prefix)));
            all.extend(ours);
            all
        };
        let operations = json!([
            {"op": "replace", "path": "/metadata/resourceVersion", "value": live["metadata"]["resourceVersion"]},
            {"op": "add", "path": "/metadata/labels", "value": merged("labels")},
            {"op": "add", "path": "/metadata/annotations", "value": merged("annotations")},
            {"op": "add", "path": "/spec", "value": desired["spec"]},
        ]);
        self.session.patch(&self.path(kind), &operations, &self.title(kind)).await.map_err(refused)
    }
}

/// Once the cluster has the spec, only the attempt's fields change, so that scaling by hand lasts.
fn statefulset_rollout(
    mut desired: Value,
    live: Option<&Value>,
    set: Option<&Value>,
    has_spec: bool,
) -> Value {
    if let Some(live) = live.filter(|_| has_spec) {
        let ours = std::mem::replace(&mut desired["spec"], live["spec"].clone());
        for field in ["percent", "pauseRequested", "rolloutIdentity", "bapi"] {
            desired["spec"][field] = ours[field].clone();
        }
    } else if let Some(policy) = set.and_then(|set| set.pointer("/spec/podManagementPolicy")) {
        // It is immutable, and the plan didn't know it if the cluster was silent.
        desired["spec"]["statefulset"]["spec"]["podManagementPolicy"] = policy.clone();
    }
    desired
}

/// Copies the fields that `desired` leaves open.
fn keep(desired: &mut Value, live: &Value, fields: &[&str]) {
    for field in fields {
        if let (None, Some(value)) = (desired.get(field), live.get(field)) {
            desired[field] = value.clone();
        }
    }
}

/// Refuses if the operator won't manage this Rollout.
fn check_setup(rollout: &LiveObject) -> Result<(), WriteError> {
    let blocked = rollout.problem("Blocked").filter(|_| rollout.is_current);
    match blocked.map(|it| (ReasonCode::from_operator(&it.reason), &it.message)) {
        Some((code @ (ReasonCode::OwnedByAnother | ReasonCode::InvalidManifest), words)) => {
            Err(WriteError::Refused(code, words.to_string()))
        }
        _ => Ok(()),
    }
}

/// The patch that takes a Rollout to the step of `percent`, unless it is on its way there.
fn approval(found: &FoundRollout, percent: u8) -> Result<Option<patch::PatchRequest>, WriteError> {
    let status = &found.raw["status"];
    let current = status["canaryStatus"]["currentStepIndex"].as_i64().unwrap_or(1);
    let steps = (1..).zip(step_percents(&found.raw));
    let wanted = steps.filter(|(_, size)| *size <= percent).last().map_or(1, |(step, _)| step);
    let conditions = status["conditions"].as_array().map_or(&[][..], Vec::as_slice);
    let progressing = conditions.iter().find(|condition| condition["type"] == "Progressing");
    match progressing.and_then(|condition| condition["reason"].as_str()) {
        Some("Cancelling" | "Finalising") => Ok(None),
        Some("InRolling") if wanted == current + 1 => Ok(Some(patch::approve(found))),
        Some("InRolling") => Ok((wanted > current).then(|| patch::jump(found, wanted))),
        _ if wanted == 1 => Ok(None),
        _ => Err(WriteError::NotYet),
    }
}

#[expect(clippy::needless_pass_by_value, reason = "an argument of map_err")]
fn refused(error: VerbError) -> WriteError {
    let code = match &error {
        VerbError::Conflict(_) => return WriteError::NotYet,
        VerbError::Unreachable(_) => ReasonCode::ApiServerBusy,
        VerbError::NotServed(_) | VerbError::WebhookDown { .. } => ReasonCode::NoOperator,
        VerbError::Failed(_) | VerbError::BadName(_) => ReasonCode::InvalidManifest,
        _ => ReasonCode::WriteRefused,
    };
    WriteError::Refused(code, error.to_string())
}
