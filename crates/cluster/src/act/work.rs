//! The parts of an action that all fronts share: the check before each request, conditional
//! patches and the report.

use http::Method;
use kube::Client;
use objects::cached::CachedReplicaSet;
use objects::ownership::FIELD_MANAGER;
use objects::subject::{Subject, WorkloadKey};
use serde_json::{Value, json};
use tracing::{debug, info};

use super::{ActReport, ApiClient, Proceed};
use crate::act::borrowed;
use crate::error::Error;
use crate::wire::{self, ApiRequest, Content};

/// The object to patch, with its preconditions.
pub(super) struct Object<'a> {
    /// The title of its watch.
    pub(super) title: &'static str,
    /// Its name in error messages.
    pub(super) words: String,
    pub(super) path: String,
    pub(super) uid: &'a str,
    /// Empty where any version will do.
    pub(super) resource_version: &'a str,
}

impl<'a> Object<'a> {
    /// One of our own resources.
    pub(super) fn of(subject: &Subject, uid: &'a str, resource_version: &'a str) -> Self {
        let (words, path) = (subject.to_string(), subject.path());
        Self { title: subject.front.plural(), words, path, uid, resource_version }
    }

    /// A ReplicaSet, as it was observed.
    pub(super) fn replica_set(set: &'a CachedReplicaSet) -> Self {
        Self {
            title: CachedReplicaSet::SOURCE.title,
            words: format!("ReplicaSet {}", set.meta.key()),
            path: set.path(),
            uid: &set.meta.uid,
            resource_version: &set.meta.resource_version,
        }
    }

    /// A workload.
    pub(super) fn workload(
        workload: &WorkloadKey,
        path: &str,
        uid: &'a str,
        resource_version: &'a str,
    ) -> Self {
        let (title, words) = (workload.kind.facts().source.title, workload.to_string());
        Self { title, words, path: path.to_owned(), uid, resource_version }
    }
}

/// Sends a merge patch with the observed UID and resourceVersion as preconditions.
pub(super) async fn patch(
    client: &Client,
    object: &Object<'_>,
    mut body: Value,
) -> Result<Value, Error> {
    body["metadata"]["uid"] = json!(object.uid);
    if !object.resource_version.is_empty() {
        body["metadata"]["resourceVersion"] = json!(object.resource_version);
    }
    send_patch(client, object, Content::MergePatch, &body).await
}

/// Like [`patch`], for a write that stays right if only the status has changed since `generation`.
pub(super) async fn patch_spec(
    client: &Client,
    object: &Object<'_>,
    generation: i64,
    body: Value,
) -> Result<Value, Error> {
    let operations = crate::act::spec_patch::at_generation(object.uid, generation, &body);
    match send_patch(client, object, Content::JsonPatch, &operations).await {
        Err(Error::Refused { code: 422, .. }) => patch(client, object, body).await,
        written => written,
    }
}

async fn send_patch(
    client: &Client,
    object: &Object<'_>,
    content: Content,
    body: &Value,
) -> Result<Value, Error> {
    let request = ApiRequest {
        verb: "patch",
        object: &object.words,
        method: Method::PATCH,
        path: managed(&object.path),
        content,
        body: Some(body),
    };
    wire::request_json(client, &request).await
}

/// Adds our field manager to a request path.
pub(super) fn managed(path: &str) -> String {
    format!("{path}?fieldManager={FIELD_MANAGER}")
}

/// An action in progress.
pub(super) struct ActionRun<'a> {
    pub(super) api_client: &'a ApiClient,
    /// Whose action it is.
    pub(super) subject: Subject,
    proceed: &'a (dyn Fn() -> Proceed + Send + Sync),
    pub(super) report: ActReport,
}

impl<'a> ActionRun<'a> {
    pub(super) fn new(
        api_client: &'a ApiClient,
        subject: Subject,
        proceed: &'a (dyn Fn() -> Proceed + Send + Sync),
    ) -> Self {
        Self { api_client, subject, proceed, report: ActReport::default() }
    }

    /// Checks whether the next request may be made, and counts it if so.
    pub(super) fn may(&mut self) -> bool {
        match (self.proceed)() {
            Proceed::Yes => {
                self.report.acted_at = Some(self.api_client.clock.now());
                self.report.requests += 1;
                true
            }
            stop => {
                info!(?stop, "action interrupted");
                self.report.stopped = Some(stop);
                false
            }
        }
    }

    /// `None` if the object does not exist or the action was stopped.
    pub(super) async fn read(&mut self, path: &str, what: &str) -> Result<Option<Value>, Error> {
        if !self.may() {
            return Ok(None);
        }
        let object = format!("{what} of {}", self.subject);
        match wire::get(&self.api_client.client, &object, path).await {
            Err(Error::Gone { .. }) => Ok(None),
            read => read.map(Some),
        }
    }

    /// Sends a conditional merge patch, unless the action has to stop.
    pub(super) async fn patch(&mut self, object: &Object<'_>, body: Value) -> Result<(), Error> {
        if !self.may() {
            return Ok(());
        }
        let written = patch(&self.api_client.client, object, body).await?;
        self.note(object.title, &written);
        Ok(())
    }

    /// Restores the revision at the path `source` with one of the patches of [`objects::rollback`], which `patch`
    /// builds from the whole object and the revision. The caches keep too little of either.
    pub(super) async fn restore(
        &mut self,
        source: &str,
        object: &Object<'_>,
        patch: impl FnOnce(&Value, &Value) -> Value,
    ) -> Result<(), Error> {
        let (client, name) = (&self.api_client.client, object.words.as_str());
        let revision = wire::get(client, &format!("the stable revision of {name}"), source).await?;
        let live = wire::get(client, name, &object.path).await?;
        if live["metadata"]["resourceVersion"] != object.resource_version {
            let message = "the rollback was decided on an earlier version".to_owned();
            return Err(Error::Conflict { object: name.to_owned(), message });
        }
        if !self.may() {
            return Ok(());
        }
        let body = patch(&live, &revision);
        let written = send_patch(client, object, Content::JsonPatch, &body).await?;
        self.note(object.title, &written);
        match borrowed::give_back(client, name, &object.path, &live, written).await {
            Ok(returned) => self.note(object.title, &returned),
            Err(error) => {
                debug!(%error, "the next reconcile gives the fields back");
            }
        }
        Ok(())
    }

    /// Tracks a write until the caches show it. An immediate deletion returns no version; a
    /// reconcile on a stale cache repeats it and gets a harmless 404.
    pub(super) fn note(&mut self, title: &'static str, written: &Value) {
        let version = written["metadata"]["resourceVersion"].as_str().unwrap_or_default();
        debug!(title, version, "written");
        if !version.is_empty() {
            self.report.unseen.note(title, version);
        }
    }

    /// Backs off from an overloaded server.
    pub(super) fn hold(&mut self, seconds: Option<u32>) {
        self.report.hold(seconds, self.api_client.clock.now());
    }
}
