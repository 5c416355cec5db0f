//! Builds the `World` of a `StatefulsetRollout` from the caches.

use std::sync::Arc;

use engine::front::statefulset_rollout::repeat::Repeat;
use engine::front::statefulset_rollout::{Phase, StatefulsetRolloutInput, World};
use engine::rollback::OnFailure;
use engine::world::{ApplyRefused, Claim, Discovery, Outcome, Settings, Uid};
use jiff::Timestamp;
use objects::cached::CachedWorkload;
use objects::key::Key;
use objects::kind::Kind;
use objects::subject::WorkloadKey;
use objects::workload::{Snapshot, rolled_out};
use resources::rollout;
use resources::rollout::names::{CONTROL_INFO, IN_PROGRESSING};
use resources::statefulset_rollout::{self, Desired, OWNER_ANNOTATION, StatefulsetRollout};
use serde::Deserialize;
use serde_json::Value;
use tracing::warn;

use crate::cache::placement::{PlacementBasis, engine_rules};
use crate::cache::readings::{Receipt, SlackReceipt};
use crate::cache::resource::Resource;
use crate::cache::{Caches, Stores};
use resources::notifications::Notifications;

/// An observed rollout: the engine's input, and the data needed to act on its decision.
#[derive(Clone, Debug)]
pub struct Observed {
    /// The rollout.
    pub key: Key,
    /// Its UID.
    pub uid: Uid,
    /// The precondition for the next write: the cached version, or that of our last write if it is
    /// newer.
    pub resource_version: String,
    /// What the next status write records of Slack.
    pub slack: Option<SlackReceipt>,
    /// The same of notifications.
    pub notifications: Option<Receipt<Notifications>>,
    /// The rollout, with the status that goes with `resource_version`.
    pub rollout: Arc<StatefulsetRollout>,
    /// Whether receipts were added to that status, so that it has to be written even if nothing else changes.
    pub new_receipts: bool,
    /// The desired StatefulSet, or why it cannot be built.
    pub desired: Result<Desired, String>,
    /// resourceVersion of the StatefulSet; empty when there is none.
    pub workload_version: String,
    /// Paths of the fields in which the StatefulSet differs from `desired`.
    pub drift: Vec<String>,
    /// The API path of the revision that `onFailure: RollBack` restores. Without one, the rollout holds.
    pub rollback_source: Option<String>,
    /// What the order of its Pods rests on.
    pub basis: PlacementBasis,
    /// The engine's input.
    pub world: World,
}

/// Observes a rollout. `None` if it is missing, unreadable or being deleted (which leaves its
/// StatefulSet alone), or the caches have not synced.
///
/// `outcome` tracks our own recent actions. Entries that the caches now show are removed, so the
/// caller should keep `world.outcome`.
pub fn observe(
    caches: &Caches,
    key: &Key,
    settings: &Settings,
    outcome: Outcome,
) -> Option<Observed> {
    let stores = caches.lock();
    if !stores.waiting_for().is_empty() {
        return None;
    }
    let seen = stores.statefulset_rollouts.get(key)?;
    let mut rollout = Arc::clone(seen.object.as_ref().ok()?);
    if seen.meta.deletion_timestamp.is_some() {
        return None;
    }
    let mut resource_version = seen.meta.resource_version.clone();
    if let Some(written) = stores.written.statefulset_rollouts.newer_than(&seen.meta) {
        resource_version.clone_from(&written.resource_version);
        Arc::make_mut(&mut rollout).status = Some(written.status.clone());
    }
    let uid = Uid(seen.meta.uid.clone());
    let with_receipts =
        rollout.status.as_ref().and_then(|it| stores.readings.with_callbacks(&uid, it));
    let new_receipts = with_receipts.is_some();
    if new_receipts {
        Arc::make_mut(&mut rollout).status = with_receipts;
    }
    let related = related(&stores, seen, &rollout)?;
    let set = related.set.as_ref();
    let workload_version = set.map(|set| set.seen.meta.resource_version.clone());
    let desired = related.desired.clone();
    let drift = related.drift.clone();
    let (mut world, basis) = related.world(rival(&stores, seen), settings, outcome);
    let rollback_source = crate::observe::restorable::revision_path(
        &stores,
        seen.workload.as_ref(),
        world.rollout.on_failure,
        &world.status.history,
    );
    if rollback_source.is_none() {
        world.rollout.on_failure = OnFailure::Hold;
    }
    Some(Observed {
        rollback_source,
        key: key.clone(),
        slack: stores.slack_receipt(&seen.meta.uid),
        notifications: stores.notifications_receipt(&seen.meta.uid),
        uid,
        new_receipts,
        resource_version,
        desired,
        workload_version: workload_version.unwrap_or_default(),
        drift,
        basis,
        world,
        rollout,
    })
}

/// The rollout that manages the StatefulSet `set`, and the StatefulSet that it asks for.
pub fn manager(caches: &Caches, set: Key) -> Option<(StatefulsetRolloutInput, Desired)> {
    let stores = caches.lock();
    let set = WorkloadKey::new(Kind::StatefulSet, set);
    let owner = stores.workload(&set)?.meta.annotations.get(OWNER_ANNOTATION)?;
    let mut rollouts = stores.named_by::<StatefulsetRollout>(&set);
    let seen = rollouts.find(|it| it.meta.uid == *owner && it.meta.deletion_timestamp.is_none())?;
    let Related { asked, desired, .. } = related(&stores, seen, seen.object.as_ref().ok()?)?;
    Some((asked, desired.ok()?))
}

/// A rollout under admission review, with its related objects from the caches.
#[derive(Clone, Debug)]
pub struct Candidate {
    /// The input for the verdict. Any other rollout for the same set counts as a rival, even a
    /// younger one.
    pub world: World,
    /// The cached StatefulSet.
    pub live: Option<Value>,
    /// The desired StatefulSet, or why it cannot be built.
    pub desired: Result<Desired, String>,
}

/// Observes `object`, a new or updated rollout that is not stored yet.
///
/// # Errors
/// The object is unreadable, or the caches have not synced.
pub fn candidate(
    caches: &Caches,
    object: &Value,
    settings: &Settings,
) -> Result<Candidate, String> {
    let seen =
        Resource::<StatefulsetRollout>::deserialize(object).map_err(|error| error.to_string())?;
    let rollout = seen.object.clone()?;
    let stores = caches.lock();
    let waiting = stores.waiting_for();
    if !waiting.is_empty() {
        return Err(format!("not yet listed: {}", waiting.join(", ")));
    }
    let related = related(&stores, &seen, &rollout).ok_or("it cannot be rolled out")?;
    let live = related.set.as_ref().map(|set| set.object.clone());
    let desired = related.desired.clone();
    let rival = others(&stores, &seen).min_by_key(|other| age(other)).map(title);
    let (world, _) = related.world(rival, settings, Outcome::default());
    Ok(Candidate { world, live, desired })
}

/// A rollout and its related objects.
struct Related<'a> {
    stores: &'a Stores,
    seen: &'a Resource<StatefulsetRollout>,
    rollout: &'a StatefulsetRollout,
    asked: StatefulsetRolloutInput,
    repeat: Repeat,
    desired: Result<Desired, String>,
    set: Option<Snapshot<'a>>,
    drift: Vec<String>,
}

fn related<'a>(
    stores: &'a Stores,
    seen: &'a Resource<StatefulsetRollout>,
    rollout: &'a StatefulsetRollout,
) -> Option<Related<'a>> {
    let stored = asked(&seen.meta.key(), rollout)?;
    let set = stores.snapshot(seen.workload.as_ref()?);
    let (repeat, instead) = super::repeat::observe(rollout, &stored.0, seen.synced, set.as_ref());
    let (asked, desired) = match instead {
        Some(instead) => asked(&seen.meta.key(), &instead)?,
        None => stored,
    };
    let drift = match (&set, &desired) {
        (Some(set), Ok(desired)) => statefulset_rollout::drift(&set.object, desired.document()),
        // No StatefulSet matches a spec that cannot be applied.
        (Some(_), Err(_)) => vec!["spec.template".to_owned()],
        (None, _) => Vec::new(),
    };
    Some(Related { stores, seen, rollout, asked, repeat, desired, set, drift })
}

impl Related<'_> {
    fn world(
        self,
        rival: Option<String>,
        settings: &Settings,
        mut outcome: Outcome,
    ) -> (World, PlacementBasis) {
        let Self { stores, seen, rollout, asked, repeat, desired, set, drift } = self;
        let status =
            rollout.status.as_ref().map(statefulset_rollout::engine_status).unwrap_or_default();
        let pods = set.as_ref().map_or_else(Vec::new, |set| {
            stores.engine_pods(set, &set.seen.status.update_revision, &status.history)
        });
        outcome.forget_gone(pods.iter());
        if let Err(message) = &desired {
            // The webhook denies such a rollout. If it got in anyway, report the error in its
            // status.
            outcome.apply_refused = Some(ApplyRefused {
                hash: asked.desired_hash.clone(),
                invalid: true,
                message: message.clone(),
            });
        }
        let set = set.as_ref();
        let labels =
            set.map_or_else(|| seen.template_labels(), |set| set.seen.spec.template_labels());
        let budgets = stores.budgets.in_namespace(&seen.meta.namespace);
        let budgets: Vec<_> = budgets.filter(|budget| budget.selects(labels)).collect();

        let finished = status.phase.is_some_and(Phase::is_final)
            && status.observed_generation == seen.meta.generation;
        let (rules, cached) = (Some(&seen.rules), set.map_or(&[][..], |set| &set.pods));
        let (placement, basis) =
            stores.place(&seen.subject(), rules, cached, &budgets, &status.domains, finished);
        let world = World {
            status,
            workload: set.map(|set| rolled_out(set, &drift, claim(stores, seen, set.seen))),
            revisions: set
                .iter()
                .flat_map(|set| &set.revisions)
                .map(|it| it.meta.name.clone())
                .collect(),
            checkpoint: resources::checkpoint::read(&rollout.metadata),
            rival,
            namesake: namesake(stores, seen),
            rules: engine_rules(rules),
            placement,
            budgets: budgets.iter().map(|seen| seen.budget.clone()).collect(),
            discovery: if asked.services.is_empty() {
                Discovery::NotAsked
            } else if settings.discovery_max_age.is_none() {
                Discovery::NotConfigured
            } else {
                stores.discovery(seen, cached)
            },
            checks: stores.checks(&seen.subject(), &rollout.metadata),
            outcome,
            settings: *settings,
            rollout: asked,
            repeat,
            pods,
        };
        (world, basis)
    }
}

/// The spec for the engine, and the desired StatefulSet or why it cannot be built.
fn asked(
    key: &Key,
    rollout: &StatefulsetRollout,
) -> Option<(StatefulsetRolloutInput, Result<Desired, String>)> {
    let error = match statefulset_rollout::engine_rollout(rollout) {
        Ok((asked, desired)) => return Some((asked, Ok(desired))),
        Err(error) => error,
    };
    // A set in another namespace is never applied, but the status must explain why.
    let mut without = rollout.clone();
    let metadata = without.spec.statefulset.0.get_mut("metadata");
    if let Some(metadata) = metadata.and_then(|metadata| metadata.as_object_mut()) {
        metadata.remove("namespace");
    }
    match statefulset_rollout::engine_rollout(&without) {
        Ok((mut asked, _)) => {
            // Use a different hash, or the error would remain after the user fixes the namespace.
            asked.desired_hash = format!("not-applied-{}", asked.desired_hash);
            Some((asked, Err(error.to_string())))
        }
        Err(_) => {
            // Admission also comes here, outside a reconcile's span.
            warn!(namespace = key.namespace, name = key.name, %error, "cannot build the StatefulSet");
            None
        }
    }
}

/// Which resource owns the set, by its annotation. A claim by a deleted rollout is ignored.
fn claim(stores: &Stores, seen: &Resource<StatefulsetRollout>, set: &CachedWorkload) -> Claim {
    let owner = set.meta.annotations.get(OWNER_ANNOTATION).map(String::as_str).unwrap_or_default();
    if owner.is_empty() {
        // A running batch release would revert our writes.
        let holder = held_by(stores, seen, set);
        return holder.map_or(Claim::Free, |owner| Claim::Other { owner });
    }
    if owner == seen.meta.uid {
        return Claim::Ours;
    }
    // The owner must be in the same namespace. One with our name is our predecessor, whose deletion
    // the watch has not shown yet.
    let living = stores.statefulset_rollouts.in_namespace(&seen.meta.namespace);
    let mut others = living.into_iter().filter(|other| other.meta.name != seen.meta.name);
    match others.find(|other| other.meta.uid == owner) {
        // A rollout that now names another set has given this one up.
        Some(other) if other.workload == seen.workload => Claim::Other { owner: title(other) },
        _ => Claim::Free,
    }
}

/// The Advanced StatefulSet of the same name, whose Pod names would collide.
fn namesake(stores: &Stores, seen: &Resource<StatefulsetRollout>) -> Option<String> {
    let key = seen.workload.as_ref()?.key.clone();
    let other = WorkloadKey::new(Kind::AdvancedStatefulSet, key);
    stores.workload(&other).map(|_| format!("{} {}", other.kind.word(), other.key.name))
}

/// The Rollout or BatchRelease that is releasing the set right now. Between releases the set can be
/// taken over.
fn held_by(
    stores: &Stores,
    seen: &Resource<StatefulsetRollout>,
    set: &CachedWorkload,
) -> Option<String> {
    let bears = |mark: &str| set.meta.annotations.contains_key(mark);
    let workload = seen.workload.as_ref()?;
    let mut rollouts = stores.named_by::<rollout::Rollout>(workload);
    let rollout = rollouts.next().filter(|_| bears(IN_PROGRESSING) || bears(CONTROL_INFO));
    if let Some(rollout) = rollout {
        return Some(format!("Rollout/{}", rollout.meta.name));
    }
    let release = stores
        .named_by::<rollout::BatchRelease>(workload)
        .next()
        .filter(|_| bears(CONTROL_INFO))?;
    Some(format!("BatchRelease/{}", release.meta.name))
}

/// The oldest other living rollout that names the same set, if it came before this one.
fn rival(stores: &Stores, seen: &Resource<StatefulsetRollout>) -> Option<String> {
    let older = others(stores, seen).filter(|other| age(other) < age(seen));
    older.min_by_key(|other| age(other)).map(title)
}

/// The other rollouts for the same set, except those being deleted.
fn others<'a>(
    stores: &'a Stores,
    seen: &Resource<StatefulsetRollout>,
) -> impl Iterator<Item = &'a Resource<StatefulsetRollout>> {
    let (key, uid) = (seen.meta.key(), seen.meta.uid.clone());
    let named =
        seen.workload.iter().flat_map(|workload| stores.named_by::<StatefulsetRollout>(workload));
    named.filter(move |other| {
        let same = other.meta.uid == uid || other.meta.key() == key;
        !same && other.meta.deletion_timestamp.is_none()
    })
}

fn age(rollout: &Resource<StatefulsetRollout>) -> (Option<Timestamp>, String, String) {
    (rollout.meta.creation_timestamp, rollout.meta.name.clone(), rollout.meta.uid.clone())
}

fn title(rollout: &Resource<StatefulsetRollout>) -> String {
    format!("StatefulsetRollout/{}", rollout.meta.name)
}
