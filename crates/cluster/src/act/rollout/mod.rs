//! Carries out one action of a Rollout: its writes are tracked until the caches show them.
//!
//! RBAC: `patch` on `rollouts` and workloads; `create`, `patch` and `delete` on `batchreleases`;
//! `get` on BatchRelease and workload before the Rollout's finalizer is removed.

use engine::front::rollout::Action;
use engine::rejection::Rejection;
use engine::traffic::{Routing, Targets};
use engine::world::Uid;
use http::Method;
use kube::ResourceExt;
use objects::rollback;
use objects::subject::{Front, Subject};
use objects::traffic::Owner;
use objects::workload::{HoldChoice, HoldRequest, hand_back, held, lowered_min_ready, marked};
use resources::rejection::{ANNOTATION as REJECTED, RETRY};
use resources::rollout::engine::rollout as convert;
use resources::rollout::names::{PLAN_HASH, ROLLOUT_FINALIZER, WORKLOAD_TYPE};
use serde_json::{Value, json};

use super::work::{ActionRun, Object, managed};
use super::{ActReport, ApiClient, Proceed};
use crate::error::Error;
use crate::observe::rollout::marks::WRITTEN_BY_ROLLOUT;
use crate::observe::rollout::{LiveWorkload, Observed, marks};
use crate::wire::{self, ApiRequest, Content};

/// Carries out `action`. `proceed` is called before each request; anything but [`Proceed::Yes`] stops
/// the action.
pub async fn act(
    api_client: &ApiClient,
    observed: &Observed,
    action: &Action,
    proceed: &(dyn Fn() -> Proceed + Send + Sync),
) -> ActReport {
    let subject = Subject::new(Front::Rollout, observed.key.clone());
    let mut writer = Writer { work: ActionRun::new(api_client, subject, proceed), observed };
    let failed = writer.carry_out(action).await.err();
    ActReport { failed, ..writer.work.report }
}

struct Writer<'a> {
    work: ActionRun<'a>,
    observed: &'a Observed,
}

impl Writer<'_> {
    async fn carry_out(&mut self, action: &Action) -> Result<(), Error> {
        let observed = self.observed;
        match action {
            Action::AddFinalizer => {
                let mut finalizers = observed.rollout.finalizers().to_vec();
                finalizers.push(ROLLOUT_FINALIZER.to_owned());
                self.patch_rollout(json!({
                    "finalizers": finalizers,
                    "annotations": { PLAN_HASH: observed.world.rollout.hash },
                }))
                .await
            }
            Action::UpdatePlanHash => {
                let hash = &observed.world.rollout.hash;
                self.patch_rollout(json!({ "annotations": { PLAN_HASH: hash } })).await
            }
            Action::Route(entries, routing) => self.route(entries, routing).await,
            Action::RollBack(rejection) => self.roll_back(rejection.as_ref()).await,
            Action::Retry => {
                let Some(live) = &observed.live else { return Ok(()) };
                let retry = json!({ "metadata": { "annotations": { REJECTED: RETRY } } });
                self.patch_workload(live, retry).await
            }
            Action::RemoveFinalizer => self.remove_finalizer().await,
            Action::Label => {
                let Some(live) = &observed.live else { return Ok(()) };
                let kind = live.workload.kind.facts().label;
                let labels = json!({ "metadata": { "labels": { WORKLOAD_TYPE: kind } } });
                self.patch_workload(live, labels).await
            }
            Action::Hold => {
                let Some(live) = &observed.live else { return Ok(()) };
                let stable = observed.world.workload.as_ref().map(|it| it.stable_revision.as_str());
                let by = HoldRequest {
                    stable_revision: stable.filter(|stable| !stable.is_empty()),
                    partition: live.partition,
                    choice: HoldChoice {
                        style: observed.world.rollout.style,
                        min_ready_gate: observed.world.settings.min_ready_gate,
                    },
                    ..HoldRequest::before(&observed.key.name)
                };
                let patch = live.workload.kind.hold(&live.object, &by);
                self.patch_workload(live, patch).await
            }
            Action::Create(plan) => {
                self.create_release(&convert::new_release(&observed.rollout, plan)).await
            }
            Action::Update(plan) => {
                let present = &observed.release_pod_metadata;
                self.patch_release(convert::release_patch(&observed.rollout, plan, present)).await
            }
            Action::Promote(policy) => self.patch_release(convert::promotion(*policy)).await,
            Action::Delete(uid) => self.delete_release(uid).await,
            Action::HandBack { freeze } => {
                let Some(live) = &observed.live else { return Ok(()) };
                // Without a BatchRelease, as in a paused Rollout, nobody has done this yet.
                if let Some(set) = &live.miscounting {
                    if set.is_observed() {
                        let lowered = lowered_min_ready(&live.object);
                        return self.work.patch(&Object::replica_set(set), lowered).await;
                    }
                    self.work.report.postponed =
                        Some(format!("ReplicaSet {} is not observed yet", set.meta.key()));
                    return Ok(());
                }
                let patch =
                    hand_back::patch(live.workload.kind, &live.object, live.restore, *freeze);
                self.patch_workload(live, patch).await
            }
        }
    }

    /// An entry that fails does not keep the others from their writes, which may be those of a rollback.
    async fn route(&mut self, entries: &[Targets], routing: &Routing) -> Result<(), Error> {
        let Observed { world, rollout, scripts, .. } = self.observed;
        let mut outcome = Ok(());
        for (index, targets) in entries.iter().enumerate() {
            // A repair of one entry must not take another's Service from the release that has it.
            if world
                .network
                .as_ref()
                .and_then(|it| it.entries.get(index))
                .is_none_or(|it| !it.taken)
            {
                let written =
                    self.work.route(Owner::Rollout(rollout), scripts, targets, routing).await;
                outcome = outcome.and(written);
            }
        }
        outcome
    }

    async fn roll_back(&mut self, rejection: Option<&Rejection>) -> Result<(), Error> {
        let observed = self.observed;
        let (Some(live), Some(source)) = (&observed.live, &observed.rollback_source) else {
            return Ok(());
        };
        let LiveWorkload { workload, path, uid, resource_version, .. } = live;
        let skip_steps =
            observed.world.rollout.rollback_in_batch && workload.kind.facts().rolls_back_in_batches;
        let object = Object::workload(workload, path, uid, resource_version);
        let patch = |live: &Value, revision: &Value| {
            rollback::workload(live, &rollback::template(revision), skip_steps, rejection)
        };
        self.work.restore(source, &object, patch).await
    }

    /// Patches the Rollout's metadata at the observed version, because a patch replaces the whole
    /// finalizer list.
    async fn patch_rollout(&mut self, metadata: Value) -> Result<(), Error> {
        let observed = self.observed;
        let object = Object::of(&self.work.subject, &observed.uid.0, &observed.resource_version);
        self.work.patch(&object, json!({ "metadata": metadata })).await
    }

    async fn patch_workload(&mut self, live: &LiveWorkload, body: Value) -> Result<(), Error> {
        let LiveWorkload { workload, path, uid, resource_version, .. } = live;
        self.work.patch(&Object::workload(workload, path, uid, resource_version), body).await
    }

    async fn patch_release(&mut self, body: Value) -> Result<(), Error> {
        let observed = self.observed;
        let Some(release) = &observed.world.release else { return Ok(()) };
        let object = Object::of(&self.release(), &release.uid.0, &observed.release_version);
        self.work.patch(&object, body).await
    }

    async fn create_release(&mut self, body: &Value) -> Result<(), Error> {
        let (front, namespace) = (Front::BatchRelease, &self.observed.key.namespace);
        let (version, plural) = (front.api_version(), front.plural());
        let path = managed(&format!("/apis/{version}/namespaces/{namespace}/{plural}"));
        let mut body = body.clone();
        body["metadata"]["annotations"][WRITTEN_BY_ROLLOUT] = json!("true");
        self.write("create", Method::POST, path, &body).await
    }

    async fn delete_release(&mut self, uid: &Uid) -> Result<(), Error> {
        let body = json!({
            "apiVersion": "v1",
            "kind": "DeleteOptions",
            "preconditions": { "uid": uid.0 },
        });
        match self.write("delete", Method::DELETE, self.release().path(), &body).await {
            // Already deleted, or replaced by a newer one.
            Err(Error::Gone { .. } | Error::Conflict { .. }) => Ok(()),
            other => other,
        }
    }

    /// Creates or deletes the BatchRelease.
    async fn write(
        &mut self,
        verb: &'static str,
        method: Method,
        path: String,
        body: &Value,
    ) -> Result<(), Error> {
        if !self.work.may() {
            return Ok(());
        }
        let (object, content) = (self.release().to_string(), Content::Json);
        let ask = ApiRequest { verb, object: &object, method, path, content, body: Some(body) };
        let answer = wire::request_json(&self.work.api_client.client, &ask).await?;
        self.work.note(Front::BatchRelease.plural(), &answer);
        Ok(())
    }

    /// Removes the finalizer once the API server confirms that nothing is left to hand back. The
    /// caches may lag, and there is no later reconcile to catch a mistake.
    async fn remove_finalizer(&mut self) -> Result<(), Error> {
        if let Some(why) = self.left_over().await? {
            self.work.report.postponed = Some(why);
            return Ok(());
        }
        if self.work.report.stopped.is_some() {
            return Ok(());
        }
        let finalizers = self.observed.rollout.finalizers().iter();
        let others: Vec<&String> = finalizers.filter(|it| *it != ROLLOUT_FINALIZER).collect();
        match self.patch_rollout(json!({ "finalizers": others })).await {
            Err(Error::Gone { .. }) => Ok(()),
            other => other,
        }
    }

    async fn left_over(&mut self) -> Result<Option<String>, Error> {
        let Some(release) = self.work.read(&self.release().path(), "BatchRelease").await? else {
            return self.still_held().await;
        };
        let owners = release["metadata"]["ownerReferences"].as_array();
        let ours = |owner: &Value| owner["uid"] == self.observed.uid.0.as_str();
        if owners.is_some_and(|owners| owners.iter().any(ours)) {
            return Ok(Some(format!("{} is still there", self.release())));
        }
        self.still_held().await
    }

    async fn still_held(&mut self) -> Result<Option<String>, Error> {
        let world = &self.observed.world;
        let live = self.observed.live.as_ref().filter(|_| world.rollout.rival.is_none());
        let Some(LiveWorkload { workload: named, path, .. }) = live else { return Ok(None) };
        let Some(object) = self.work.read(path, named.kind.word()).await? else {
            return Ok(None);
        };
        let freeze = world.settings.freeze_on_deletion;
        // A hold that belongs to another live release is not ours to lift.
        let is_held = world.workload.as_ref().is_some_and(|workload| workload.held)
            || (held(named.kind, &object) && !marks::controlled(&object));
        let left = marked(&object) || (is_held && !freeze);
        Ok(left.then(|| format!("{named} is still held")))
    }

    fn release(&self) -> Subject {
        Subject::new(Front::BatchRelease, self.observed.key.clone())
    }
}
