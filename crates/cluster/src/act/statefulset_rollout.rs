//! Carries out one action of a `StatefulsetRollout` and reports how far it got.
//!
//! Stopping partway is normal: the next reconcile starts from the actual state.

use engine::action::{PodAction, Victim};
use engine::rejection::Rejection;
use engine::world::{Applied, ApplyRefused, Strategy};
use objects::key::Key;
use objects::kind::Kind;
use objects::rollback;
use objects::subject::{Front, Subject, WorkloadKey};
use serde_json::Value;
use tracing::warn;

use super::work::{ActionRun, Object};
use super::{ActReport, ApiClient, Proceed};
use crate::act::apply::{self, ApplyResult};
use crate::act::disrupt::Removal;
use crate::cache::Caches;
use crate::cache::pending::PendingWrites;
use crate::observe::statefulset_rollout::Observed;

/// Carries out `action`. `proceed` is called before each request; anything but [`Proceed::Yes`] stops
/// the action.
pub async fn act(
    api_client: &ApiClient,
    caches: &Caches,
    observed: &Observed,
    action: &PodAction,
    proceed: &(dyn Fn() -> Proceed + Send + Sync),
) -> ActReport {
    let subject = Subject::new(Front::StatefulsetRollout, observed.key.clone());
    let mut writer = Writer { work: ActionRun::new(api_client, subject, proceed), observed };
    match action {
        PodAction::Apply { strategy } => {
            writer.write(Part::Whole(*strategy)).await;
        }
        PodAction::SetStrategy { strategy } => {
            writer.write(Part::Strategy(*strategy)).await;
        }
        PodAction::Open { partition, pods, .. } => writer.open(caches, *partition, pods).await,
        PodAction::RestoreRevision { revision } => {
            writer.write(Part::CurrentRevision(revision)).await;
        }
        PodAction::Evict { pods } => writer.work.disrupt(caches, pods, Removal::Evict).await,
        PodAction::Delete { pods } => writer.work.disrupt(caches, pods, Removal::Delete).await,
    }
    writer.work.report
}

/// Puts the stable template back into the rollout's spec, and records why.
///
/// # Errors
/// The revision cannot be read, or the rollout cannot be patched.
pub async fn roll_back(
    api_client: &ApiClient,
    observed: &Observed,
    revision: &str,
    cause: &str,
    proceed: &(dyn Fn() -> Proceed + Send + Sync),
) -> Result<(), crate::Error> {
    let Some(source) = &observed.rollback_source else { return Ok(()) };
    let subject = Subject::new(Front::StatefulsetRollout, observed.key.clone());
    let object = Object::of(&subject, &observed.uid.0, &observed.resource_version);
    let set = apply::read(&api_client.client, observed).await?;
    let rejection = Rejection::new(revision, cause, api_client.clock.now());
    let patch = |live: &Value, revision: &Value| {
        let to = rollback::Target {
            revision: revision["metadata"]["name"].as_str().unwrap_or_default(),
            template: &rollback::template(revision),
            despite_pause: false,
            rejection: Some(&rejection),
        };
        rollback::statefulset_rollout(live, &set, to)
    };
    ActionRun::new(api_client, subject, proceed).restore(source, &object, patch).await
}

/// Removes the annotations of a rollback that another revision has replaced, and returns the write for tracking.
///
/// # Errors
/// The rollout cannot be patched.
pub async fn clear_rollback(
    api_client: &ApiClient,
    observed: &Observed,
    proceed: &(dyn Fn() -> Proceed + Send + Sync),
) -> Result<PendingWrites, crate::Error> {
    let subject = Subject::new(Front::StatefulsetRollout, observed.key.clone());
    let object = Object::of(&subject, &observed.uid.0, &observed.resource_version);
    let mut work = ActionRun::new(api_client, subject, proceed);
    work.patch(&object, rollback::clear()).await?;
    Ok(work.report.unseen)
}

#[derive(Clone, Copy)]
enum Part<'a> {
    Whole(Strategy),
    Strategy(Strategy),
    Partition(u32),
    CurrentRevision(&'a str),
}

struct Writer<'a> {
    work: ActionRun<'a>,
    observed: &'a Observed,
}

impl Writer<'_> {
    async fn open(&mut self, caches: &Caches, partition: u32, pods: &[Victim]) {
        let Observed { key, world, .. } = self.observed;
        let set = Key::new(key.namespace.as_str(), world.rollout.workload_name.as_str());
        let set = WorkloadKey::new(Kind::StatefulSet, set);
        let generation = self.write(Part::Partition(partition)).await;
        self.work.evict_opened(caches, &set, generation, pods).await;
    }

    /// One write to the StatefulSet. Returns the generation that came of it.
    async fn write(&mut self, part: Part<'_>) -> Option<i64> {
        if !self.work.may() {
            return None;
        }
        let client = &self.work.api_client.client;
        let write = match part {
            Part::Whole(strategy) => apply::apply(client, self.observed, strategy).await,
            Part::Strategy(strategy) => apply::set_strategy(client, self.observed, strategy).await,
            Part::Partition(partition) => apply::open(client, self.observed, partition).await,
            Part::CurrentRevision(name) => {
                apply::restore_revision(client, self.observed, name).await
            }
        };
        match write {
            ApplyResult::Done { uid, generation } => {
                let hash = match part {
                    Part::Whole(_) => Some(self.observed.world.rollout.desired_hash.clone()),
                    Part::Strategy(_) | Part::Partition(_) | Part::CurrentRevision(_) => {
                        self.applied_hash()
                    }
                };
                self.work.report.applied = hash.map(|hash| Applied { uid, hash, generation });
                return Some(generation);
            }
            ApplyResult::Refused(refused) => {
                warn!(error = refused.message, "cannot write the StatefulSet");
                self.work.report.apply_refused = Some(refused);
            }
            ApplyResult::Failed(error) => {
                if let crate::Error::Unknown { message, retry_after, .. } = &error {
                    if retry_after.is_some() {
                        self.work.hold(*retry_after);
                    }
                    self.work.report.apply_failed = Some(ApplyRefused {
                        hash: self.observed.world.rollout.desired_hash.clone(),
                        invalid: false,
                        message: message.clone(),
                    });
                }
                self.work.report.failed = Some(error);
            }
        }
        None
    }

    /// The last applied hash, if the set still matches it. A strategy patch carries it over to the
    /// new generation, but must not hide someone else's edit.
    fn applied_hash(&self) -> Option<String> {
        let world = &self.observed.world;
        let workload = world.workload.as_ref()?;
        let applied = [&world.outcome.applied, &world.status.applied];
        let applied = applied.into_iter().flatten().find(|applied| applied.uid == workload.uid)?;
        let stands = workload.matches || workload.generation <= applied.generation;
        stands.then(|| applied.hash.clone())
    }
}
