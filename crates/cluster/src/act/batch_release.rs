//! Carries out one action of a `BatchRelease` and reports how far it got.
//!
//! RBAC: `patch` on `batchreleases` (the finalizer), on workloads and their status, and on `pods`
//! (labels); `list`, `create` and `patch` on `replicasets`; and the permissions for evictions.
//!
//! Patches carry the observed UID and resourceVersion, so a concurrent change causes a conflict and
//! a new reconcile. Pod labels only need the UID.

use engine::action::{PodAction, Victim};
use engine::front::Style;
use engine::front::batch_release::{
    Action, ExtraStatus, HoldBy, Label, Mark, Original, SURPLUS_REVISION, Target,
};
use engine::mover::replica_sets::ReplicaSetWrite as Size;
use engine::mover::surge::Opening;
use engine::quantity::IntOrPercent;
use engine::world::{ApplyRefused, Strategy};
use futures::future::join_all;
use http::Method;
use kube::{Client, ResourceExt};
use objects::cached::{CachedPod, CachedReplicaSet};
use objects::subject::{Front, Subject};
use objects::workload::replica_sets::{self, NAMES};
use objects::workload::{
    HoldChoice, TakeoverParams, extra_status_patch, lowered_min_ready, pause_patch,
    raised_min_ready, surge_patch, window_patch,
};
use resources::rollout::names::{
    BATCH_ID, BATCH_RELEASE_FINALIZER, CONTROLLER_REVISION_HASH, NO_NEED_UPDATE, ROLLOUT_ID,
};
use serde::Deserialize;
use serde_json::{Value, json};
use tracing::warn;

use super::work::{ActionRun, Object, managed, patch, patch_spec};
use super::{ActReport, ApiClient, Proceed, autoscalers, canary};
use crate::act::disrupt::Removal;
use crate::cache::Caches;
use crate::error::Error;
use crate::observe::batch_release::{LiveWorkload, Observed};
use crate::wire::{self, ApiRequest, Content};

/// How many Pods are labelled at once.
const AT_ONCE: usize = 4;

/// Carries out `action`. `proceed` is called before each request; anything but [`Proceed::Yes`] stops
/// the action.
pub async fn act(
    api_client: &ApiClient,
    caches: &Caches,
    observed: &Observed,
    action: &Action,
    proceed: &(dyn Fn() -> Proceed + Send + Sync),
) -> ActReport {
    let subject = Subject::new(Front::BatchRelease, observed.key.clone());
    let mut writer = Writer { work: ActionRun::new(api_client, subject, proceed), observed };
    if let Err(error) = autoscalers::prepare(&mut writer.work, caches, observed, action).await {
        writer.failed(error);
        return writer.work.report;
    }
    match action {
        Action::AddFinalizer => writer.finalizers(true).await,
        Action::RemoveFinalizer => writer.remove_finalizer().await,
        Action::Take { keep, held } => writer.take(*keep, *held).await,
        Action::HandBack { restore } => writer.hand_back(*restore).await,
        Action::Surge(opening) => writer.surge(*opening).await,
        Action::RaiseMinReady { name } => writer.replica_set(name, |_| raised_min_ready()).await,
        Action::Move(PodAction::SetStrategy { strategy } | PodAction::Apply { strategy }) => {
            writer.strategy(*strategy).await;
        }
        Action::Move(PodAction::Open { partition, percent, pods }) => {
            writer.open(caches, *partition, *percent, pods).await;
        }
        Action::Move(PodAction::Evict { pods }) => {
            writer.work.disrupt(caches, pods, Removal::Evict).await;
        }
        Action::Move(PodAction::Delete { pods }) => {
            writer.work.disrupt(caches, pods, Removal::Delete).await;
        }
        Action::Size(Size::Create { size }) => writer.create(*size).await,
        Action::Canary(write) => {
            if let Err(error) = canary::write(&mut writer.work, observed, write).await {
                writer.failed(error);
            }
        }
        Action::Window(to) => writer.window(*to).await,
        Action::Pause(paused) => writer.pause(*paused).await,
        Action::LowerMinReady { name } => writer.replica_set(name, lowered_min_ready).await,
        Action::Publish(counts) => writer.publish(*counts).await,
        Action::Size(Size::Size { name, size }) => writer.size(name, *size).await,
        Action::Size(Size::Unsaturate { name }) => {
            writer.replica_set(name, replica_sets::unsaturate).await;
        }
        Action::Move(PodAction::RestoreRevision { revision }) => {
            writer.restore_revision(revision).await;
        }
        Action::Label { pods } => writer.label(pods).await,
    }
    writer.work.report
}

struct Writer<'a> {
    work: ActionRun<'a>,
    observed: &'a Observed,
}

impl Writer<'_> {
    async fn remove_finalizer(&mut self) {
        let left = match self.observed.world.release.style {
            Style::Canary => canary::left_over(&self.work.api_client.client, self.observed).await,
            Style::Partition | Style::BlueGreen => Ok(None),
        };
        match left {
            Ok(None) => self.finalizers(false).await,
            Ok(why) => self.work.report.postponed = why,
            Err(error) => self.failed(error),
        }
    }

    async fn finalizers(&mut self, stands: bool) {
        let observed = self.observed;
        let others =
            observed.release.finalizers().iter().filter(|one| *one != BATCH_RELEASE_FINALIZER);
        let mut finalizers: Vec<&str> = others.map(String::as_str).collect();
        finalizers.extend(stands.then_some(BATCH_RELEASE_FINALIZER));
        let object = Object::of(&self.work.subject, &observed.uid.0, &observed.resource_version);
        self.patch(&object, json!({"metadata": {"finalizers": finalizers}})).await;
    }

    async fn take(&mut self, keep: Option<Original>, held: HoldBy) {
        let observed = self.observed;
        let (Some(live), Target::Found(body)) = (&observed.workload, &observed.world.target) else {
            return;
        };
        let take = TakeoverParams {
            control: &observed.reference().to_string(),
            keep,
            held,
            stable: body.stable_revision.as_deref(),
            update: &body.workload.update_revision,
        };
        let style = observed.world.release.style;
        let choice = HoldChoice { style, min_ready_gate: observed.min_ready_gate };
        let adapter = live.workload.kind.holding_adapter(&live.object, choice);
        let patch = adapter.patcher.take(&live.object, &take);
        self.patch(&object(live), patch).await;
    }

    async fn hand_back(&mut self, restore: Option<Original>) {
        let Some(live) = &self.observed.workload else { return };
        let patch =
            live.workload.kind.adapter(&live.object).patcher.hand_back(&live.object, restore);
        self.patch(&object(live), patch).await;
    }

    async fn strategy(&mut self, strategy: Strategy) {
        let Some(live) = &self.observed.workload else { return };
        let patcher = live.workload.kind.adapter(&live.object).patcher;
        let Some(patch) = patcher.set_strategy(&live.object, strategy, None) else { return };
        self.patch(&object(live), patch).await;
    }

    async fn open(
        &mut self,
        caches: &Caches,
        partition: u32,
        percent: Option<u32>,
        pods: &[Victim],
    ) {
        let observed = self.observed;
        let (Some(live), Target::Found(body)) = (&observed.workload, &observed.world.target) else {
            return;
        };
        let patcher = live.workload.kind.adapter(&live.object).patcher;
        let strategy = Strategy::RollingUpdate { partition };
        let Some(opening) = patcher.set_strategy(&live.object, strategy, percent) else { return };
        if pods.is_empty() {
            // The workload's controller picks the Pods, and the partition was computed from its status.
            return self.patch(&object(live), opening).await;
        }
        let generation = self.patch_spec(&object(live), body.workload.generation, opening).await;
        self.work.evict_opened(caches, &live.workload, generation, pods).await;
    }

    async fn window(&mut self, to: IntOrPercent) {
        let Some(live) = &self.observed.workload else { return };
        self.patch(&object(live), window_patch(&live.object, to)).await;
    }

    async fn surge(&mut self, opening: Opening) {
        let Some(live) = &self.observed.workload else { return };
        self.patch(&object(live), surge_patch(live.workload.kind, &live.object, opening)).await;
    }

    async fn pause(&mut self, paused: bool) {
        let Some(live) = &self.observed.workload else { return };
        self.patch(&object(live), pause_patch(&live.object, paused)).await;
    }

    async fn publish(&mut self, counts: ExtraStatus) {
        let Some(live) = &self.observed.workload else { return };
        let Target::Found(body) = &self.observed.world.target else { return };
        self.patch_spec(&object(live), body.workload.generation, extra_status_patch(counts)).await;
    }

    async fn restore_revision(&mut self, revision: &str) {
        let Some(live) = &self.observed.workload else { return };
        let status = Object { path: format!("{}/status", live.path), ..object(live) };
        self.patch(&status, json!({"status": {"currentRevision": revision}})).await;
    }

    async fn replica_set(&mut self, name: &str, patch: impl FnOnce(&Value) -> Value) {
        let Some(live) = &self.observed.workload else { return };
        let Some(set) = live.sets.get(name) else { return };
        self.patch(&Object::replica_set(set), patch(&live.object)).await;
    }

    /// Shrinking relies on the ReplicaSet's count of available Pods; growing only on sizes.
    async fn size(&mut self, name: &str, size: u32) {
        let Some(live) = &self.observed.workload else { return };
        let Some(set) = live.sets.get(name) else { return };
        let (object, body) = (Object::replica_set(set), replica_sets::size(&live.object, size));
        if size > set.size {
            self.patch_spec(&object, set.meta.generation, body).await;
        } else {
            self.patch(&object, body).await;
        }
    }

    /// Creates the new ReplicaSet under the first free name.
    ///
    /// It lists the ReplicaSets first, once per release. The Deployment controller may have created
    /// one just before the hold that the caches don't show yet, and we must not create a duplicate.
    async fn create(&mut self, size: u32) {
        let Some(live) = &self.observed.workload else { return };
        if !self.work.may() {
            return;
        }
        match existing_set(&self.work.api_client.client, self.replica_sets(), live).await {
            Ok(None) => {}
            Ok(Some(name)) => {
                let message = format!("ReplicaSet {name} already exists");
                return self.failed(Error::Conflict { object: name, message });
            }
            Err(error) => return self.failed(error),
        }
        for nth in 0..NAMES {
            if !self.work.may() {
                return;
            }
            let set = live.new_set(size, nth);
            let name = set["metadata"]["name"].as_str().unwrap_or_default();
            let object = format!("ReplicaSet {}/{name}", self.observed.key.namespace);
            let ask = ApiRequest {
                verb: "create",
                object: &object,
                method: Method::POST,
                path: managed(&self.replica_sets()),
                content: Content::Json,
                body: Some(&set),
            };
            let made = wire::request_json(&self.work.api_client.client, &ask).await;
            let taken = matches!(&made, Err(Error::Conflict { .. })) && nth + 1 < NAMES;
            if !taken {
                return self.note(CachedReplicaSet::SOURCE.title, made);
            }
        }
    }

    fn replica_sets(&self) -> String {
        let source = CachedReplicaSet::SOURCE;
        let served = source.served.first().copied().unwrap_or_default();
        source.collection(served, Some(&self.observed.key.namespace))
    }

    /// Labels Pods in concurrent chunks, and stops after a chunk with a failure.
    async fn label(&mut self, pods: &[Label]) {
        let namespace = &self.observed.key.namespace;
        for some in pods.chunks(AT_ONCE) {
            let some: Vec<&Label> = some.iter().take_while(|_| self.work.may()).collect();
            let client = &self.work.api_client.client;
            let writes = some.iter().map(async |label| {
                let object = Object {
                    title: CachedPod::SOURCE.title,
                    words: format!("Pod {namespace}/{}", label.name),
                    path: format!("/api/v1/namespaces/{namespace}/pods/{}", label.name),
                    uid: &label.uid.0,
                    resource_version: "",
                };
                patch(client, &object, labels(&label.mark)).await
            });
            for written in join_all(writes).await {
                match written {
                    // The Pod was replaced or deleted.
                    Err(Error::Conflict { .. } | Error::Gone { .. }) => {}
                    written => self.note(CachedPod::SOURCE.title, written),
                }
            }
            let ActReport { stopped, failed, apply_refused, .. } = &self.work.report;
            if stopped.is_some() || failed.is_some() || apply_refused.is_some() {
                return;
            }
        }
    }

    async fn patch(&mut self, object: &Object<'_>, body: Value) {
        if let Err(error) = self.work.patch(object, body).await {
            self.failed(error);
        }
    }

    /// Returns the generation that came of it.
    async fn patch_spec(
        &mut self,
        object: &Object<'_>,
        generation: i64,
        body: Value,
    ) -> Option<i64> {
        if !self.work.may() {
            return None;
        }
        let written = patch_spec(&self.work.api_client.client, object, generation, body).await;
        let generation = written.as_ref().ok().and_then(|it| it["metadata"]["generation"].as_i64());
        self.note(object.title, written);
        generation
    }

    /// Records the result of a write.
    fn note(&mut self, title: &'static str, written: Result<Value, Error>) {
        match written {
            Ok(object) => self.work.note(title, &object),
            Err(error) => self.failed(error),
        }
    }

    fn failed(&mut self, error: Error) {
        let words = |message: &str, invalid| ApplyRefused {
            hash: self.observed.world.release.plan_hash.clone(),
            invalid,
            message: message.to_owned(),
        };
        match &error {
            Error::Refused { message, code, .. } => {
                warn!(error = message, "the API server rejected a write");
                self.work.report.apply_refused = Some(words(message, matches!(code, 400 | 422)));
            }
            Error::Unknown { message, retry_after, .. } => {
                self.work.report.apply_failed = Some(words(message, false));
                if retry_after.is_some() {
                    self.work.hold(*retry_after);
                }
                self.work.report.failed = Some(error);
            }
            Error::Conflict { .. }
            | Error::Gone { .. }
            | Error::Unreadable { .. }
            | Error::OutdatedDefinition { .. } => {
                self.work.report.failed = Some(error);
            }
        }
    }
}

fn object(live: &LiveWorkload) -> Object<'_> {
    let uid = live.object["metadata"]["uid"].as_str().unwrap_or_default();
    Object::workload(&live.workload, &live.path, uid, &live.resource_version)
}

fn labels(mark: &Mark) -> Value {
    let labels = match mark {
        Mark::Batch { rollout_id, batch } => {
            json!({ROLLOUT_ID: rollout_id, BATCH_ID: batch.to_string()})
        }
        Mark::Surplus => json!({CONTROLLER_REVISION_HASH: SURPLUS_REVISION}),
        Mark::NoNeedUpdate { rollout_id } => json!({NO_NEED_UPDATE: rollout_id}),
    };
    json!({"metadata": {"labels": labels}})
}

/// Asks the API server for a ReplicaSet of the Deployment that already has its template.
async fn existing_set(
    client: &Client,
    path: String,
    live: &LiveWorkload,
) -> Result<Option<String>, Error> {
    let object = format!("ReplicaSets of {}", live.workload);
    let (verb, method, content) = ("list", Method::GET, Content::Json);
    // Use only `matchLabels`, which needs no escaping. Expressions would merely narrow the list.
    let labels = live.object["spec"]["selector"]["matchLabels"].as_object();
    let labels = labels.into_iter().flatten();
    let labels = labels.map(|(key, value)| format!("{key}={}", value.as_str().unwrap_or_default()));
    let path = format!("{path}?labelSelector={}", labels.collect::<Vec<_>>().join(","));
    let ask = ApiRequest { verb, object: &object, method, path, content, body: None };
    let list = wire::request_json(client, &ask).await?;
    let template = objects::template::fingerprint(&live.object["spec"]["template"]);
    let uid = live.object["metadata"]["uid"].as_str().unwrap_or_default();
    let sets = list["items"].as_array().into_iter().flatten();
    let existing_set = sets.filter_map(|set| CachedReplicaSet::deserialize(set).ok()).find(|set| {
        let ours = set.meta.owner.as_ref().is_some_and(|owner| owner.uid == uid);
        ours && set.template == template
    });
    Ok(existing_set.map(|set| set.meta.name))
}
