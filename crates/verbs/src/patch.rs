//! The patches that verbs send, compared with those of `kubectl kruise`.
//!
//! | verb | `kubectl kruise …` sends | here |
//! | --- | --- | --- |
//! | approve | merge patch of the Rollout's `/status`: `currentStepState` | the same, under the resourceVersion that was read |
//! | pause | merge patch of the Rollout: `strategy.paused: true` | the same |
//! | resume | merge patch of the Rollout: `strategy.paused: null` | `false`, which means the same |
//! | undo, a Deployment | JSON patch of `/spec/template` and `/metadata/annotations`, the latter as its ReplicaSet has them | the template, and kubectl's record of it: the other annotations are the release's |
//! | undo, others | strategic merge patch with the data of the ControllerRevision: its template, whole | the same template as a JSON patch |
//! | restart | strategic merge patch of the template's annotation `kubectl.kubernetes.io/restartedAt` | the same as a merge patch |
//!
//! `kubectl kruise` refuses to undo a Deployment that a release has paused; Sluice does not.

use std::collections::BTreeMap;

use cluster::act::borrowed;
use engine::rejection::Rejection;
use jiff::Timestamp;
use objects::ownership::COMMAND_MANAGER;
use objects::{Kind, rollback};
use resources::rollout::names::PAUSED;
use serde_json::{Value, json};
use view::kind;

use crate::error::Failed;
use crate::facts::revision::Revision;
use crate::facts::workload::WorkloadFacts;
use crate::find::FoundRollout;
use crate::permission::Permission;
use crate::{Session, VerbError};

/// A PATCH request.
#[derive(Clone, Debug, PartialEq)]
pub struct PatchRequest {
    format: PatchFormat,
    path: String,
    /// The object's name in errors.
    title: String,
    body: Value,
    /// The object as it was read; `None` for a patch of the status, which is nobody's manifest.
    before: Option<Value>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PatchFormat {
    Merge,
    Json,
}

impl PatchRequest {
    fn of_rollout(found: &FoundRollout, format: PatchFormat, body: Value) -> Self {
        let before = Some(found.raw.clone());
        Self { format, path: found.path(), title: found.title(), body, before }
    }

    fn of_workload(workload: &WorkloadFacts, format: PatchFormat, body: Value) -> Self {
        let path = kind::path_of(workload.kind, &workload.raw);
        Self { format, path, title: workload.title(), body, before: Some(workload.raw.clone()) }
    }

    /// Makes a merge patch fail unless this field of the metadata is still what was read. The other
    /// patches always carry the resourceVersion.
    pub(crate) fn guarded_by(mut self, field: &str) -> Self {
        if let (PatchFormat::Merge, Some(before)) = (self.format, &self.before) {
            self.body["metadata"][field] = before["metadata"][field].clone();
        }
        self
    }

    pub(crate) fn permission(&self) -> Permission {
        Permission::of("patch", &self.path)
    }

    /// The patch itself.
    pub(crate) fn body(&self) -> &Value {
        &self.body
    }

    /// Sends the request, gives the fields that it changed back to their owners, and returns the patched object.
    pub async fn send(&self, session: &Session) -> Result<Value, VerbError> {
        let Self { path, title, body, .. } = self;
        let written = match self.format {
            PatchFormat::Merge => session.merge(path, body, title).await?,
            PatchFormat::Json => session.patch(path, body, title).await?,
        };
        if let Some(before) =
            self.before.as_ref().filter(|_| session.field_manager == COMMAND_MANAGER)
        {
            // The verb has taken effect. If this fails, the operator gives the fields back.
            let _ =
                borrowed::give_back(session.client(), title, path, before, written.clone()).await;
        }
        Ok(written)
    }
}

/// A merge patch of a rollout.
pub fn merge(found: &FoundRollout, body: Value) -> PatchRequest {
    PatchRequest::of_rollout(found, PatchFormat::Merge, body)
}

/// A merge patch of its workload.
pub(crate) fn merge_workload(
    found: &FoundRollout,
    kind: Kind,
    workload: &Value,
    body: Value,
) -> PatchRequest {
    let name = workload["metadata"]["name"].as_str().unwrap_or_default();
    PatchRequest {
        format: PatchFormat::Merge,
        path: kind::path_of(kind, workload),
        title: format!("{} {}/{name}", kind::word(kind), found.namespace),
        body,
        before: Some(workload.clone()),
    }
}

/// Sets annotations of a rollout.
pub(crate) fn annotate(
    found: &FoundRollout,
    annotations: &BTreeMap<String, String>,
) -> PatchRequest {
    merge(found, json!({"metadata": {"annotations": annotations}}))
}

/// A JSON patch of a rollout, guarded by the resourceVersion that was read.
pub fn replace(found: &FoundRollout, fields: &[(&str, Value)]) -> PatchRequest {
    PatchRequest::of_rollout(found, PatchFormat::Json, rollback::guarded(found.version(), fields))
}

/// Takes all Pods of a StatefulsetRollout, whose StatefulSet is `set`, back to a revision.
pub(crate) fn restore(
    found: &FoundRollout,
    set: &WorkloadFacts,
    to: &Revision,
    despite_pause: bool,
    rejection: Option<&Rejection>,
) -> PatchRequest {
    let to =
        rollback::Target { revision: &to.name, template: &to.template, despite_pause, rejection };
    let body = rollback::statefulset_rollout(&found.raw, &set.raw, to);
    PatchRequest::of_rollout(found, PatchFormat::Json, body)
}

/// Goes on from a step that waits.
pub fn approve(found: &FoundRollout) -> PatchRequest {
    status(found, &json!({"currentStepState": "StepReady"}))
}

/// Goes on with another step than the next.
pub fn jump(found: &FoundRollout, step: i64) -> PatchRequest {
    status(found, &json!({"nextStepIndex": step}))
}

/// Begins a step although the current one has not finished. Unlike a jump, it may be the next one.
pub(crate) fn enter(found: &FoundRollout, step: i64, is_last: bool) -> PatchRequest {
    let next = if is_last { -1 } else { step + 1 };
    let state = "BeforeStepUpgrade";
    status(
        found,
        &json!({"currentStepIndex": step, "nextStepIndex": next, "currentStepState": state}),
    )
}

/// Tells a Rollout that has lost the record of its stable revision which one to go to.
pub(crate) fn stable_revision(found: &FoundRollout, revision: &str) -> PatchRequest {
    status(found, &json!({"stableRevision": revision}))
}

fn status(found: &FoundRollout, canary: &Value) -> PatchRequest {
    let body = json!({
        // What has gone on since is not approved unseen.
        "metadata": {"resourceVersion": found.version()},
        "status": {resources::rollout::release_field(&found.raw["status"]): canary},
    });
    PatchRequest {
        format: PatchFormat::Merge,
        path: format!("{}/status", found.path()),
        title: found.title(),
        body,
        before: None,
    }
}

/// Pauses or resumes a Rollout.
pub fn pause(found: &FoundRollout, paused: bool) -> PatchRequest {
    merge(found, json!({"spec": {"strategy": {"paused": paused}}}))
}

/// Pauses or resumes a standalone BatchRelease.
pub fn pause_release(found: &FoundRollout, paused: bool) -> PatchRequest {
    // A string, as annotations are; none is the same as one that says nothing.
    let value = if paused { json!("true") } else { Value::Null };
    merge(found, json!({"metadata": {"annotations": {PAUSED: value}}}))
}

/// Whether a standalone BatchRelease is paused.
pub fn is_release_paused(found: &FoundRollout) -> bool {
    found.raw["metadata"]["annotations"][PAUSED] == "true"
}

/// Replaces the workload's template. `skip_steps` overrides the Rollout's `rollback-in-batch`.
pub fn template(
    workload: &WorkloadFacts,
    template: &Value,
    skip_steps: bool,
    rejection: Option<&Rejection>,
) -> PatchRequest {
    let body = rollback::workload(&workload.raw, template, skip_steps, rejection);
    PatchRequest::of_workload(workload, PatchFormat::Json, body)
}

/// Restores a template and hands the workload back, in one update that needs no operator.
pub fn abort(
    workload: &WorkloadFacts,
    template: &Value,
    rejection: Option<&Rejection>,
) -> Result<PatchRequest, VerbError> {
    let body =
        objects::workload::hand_back::abort(workload.kind, &workload.raw, template, rejection)
            .map_err(|source| Failed::Undecodable { object: workload.title(), source })?;
    Ok(PatchRequest::of_workload(workload, PatchFormat::Merge, body))
}

/// Changes the workload's template so that every Pod is recreated.
pub fn restart(workload: &WorkloadFacts, now: Timestamp) -> PatchRequest {
    let body = json!({"spec": {"template": restarted(now)}});
    PatchRequest::of_workload(workload, PatchFormat::Merge, body)
}

/// The annotation that `kubectl rollout restart` adds to a template.
pub fn restarted(now: Timestamp) -> Value {
    let now = now.strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
    json!({"metadata": {"annotations": {"kubectl.kubernetes.io/restartedAt": now}}})
}
