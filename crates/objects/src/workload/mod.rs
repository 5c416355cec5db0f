//! Adapters: how a workload is read, and how it is held and handed back. They are plain functions from JSON to
//! JSON merge patches (RFC 7386). The webhook applies a patch to the incoming object, the controller to the
//! live one.
//!
//! Each kind has one file with one or more adapters, and [`Kind::adapter`] picks among them by looking at the
//! object. No other code matches on a kind. Shared parts: [`partition`] patches all kinds that a partition
//! holds, [`status`] reads those whose status names their revisions, and [`revisions`] those that need their
//! ControllerRevisions for it.
//!
//! Our own writes are recognised by their content, never by a user name: a workload is handed back by the write
//! that removes its control-info or its mark, and a partition is lowered by a write that changes
//! [`HELD_PARTITION`](resources::rollout::names::HELD_PARTITION) with it.

mod advanced_daemonset;
mod advanced_statefulset;
mod blue_green;
pub mod canary;
mod cloneset;
mod daemonset;
mod deployment;
mod draft;
pub mod hand_back;
mod min_ready;
mod partition;
mod pause;
pub mod replica_sets;
mod revisions;
mod snapshot;
mod stale;
mod statefulset;
mod status;
mod units;

pub use blue_green::applies as is_blue_green;
pub use blue_green::surge_patch;
pub use deployment::extra_status_patch;
use draft::Draft;
pub use draft::difference;
pub use min_ready::{lowered_min_ready, min_ready_pace, min_ready_surge, raised_sets};
pub use min_ready::{own_availability, pause_patch, raised_min_ready, window_patch};
pub use snapshot::Snapshot;
pub use statefulset::rolled_out;

use std::collections::BTreeSet;

use engine::admit::workload::UpdateMode;
use engine::front::Style;
use engine::front::batch_release::{Control, HoldBy, Original, TargetWorkload};
use engine::quantity::IntOrPercent;
use engine::world::{Claim, PodManagement, Strategy, Uid, Workload};
use jiff::SignedDuration;
use resources::rollout::names::{CONTROL_INFO, IN_PROGRESSING, WORKLOAD_TYPE};
use serde_json::{Value, json};

use crate::cached::CachedReplicaSet;
use crate::json::annotation;
use crate::kind::Kind;

/// A partition above every ordinal that a set can be scaled to.
pub const ABOVE_ALL: u32 = 32767;

/// What picks the adapter for a new hold.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HoldChoice {
    /// The style of the Rollout or BatchRelease.
    pub style: Style,
    /// The gate `MinReadySecondsStrategy`.
    pub min_ready_gate: bool,
}

/// The parameters of a hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HoldRequest<'a> {
    /// Name of the Rollout that releases it.
    pub rollout: &'a str,
    /// Deployments: pod-template-hash of the ReplicaSet to go back to; `None` where it is not known, and
    /// where there is a label for it already.
    pub stable_revision: Option<&'a str>,
    /// Kinds that have one: the partition. [`ABOVE_ALL`] before anything has moved.
    pub partition: u32,
    /// Which hold.
    pub choice: HoldChoice,
    /// The user has paused the workload, so the release has to wait.
    pub user_paused: bool,
    /// Deployments: all Pods run the template already, and only the rollout id is new.
    pub unchanged: bool,
}

impl<'a> HoldRequest<'a> {
    /// Before anything has moved.
    pub fn before(rollout: &'a str) -> Self {
        Self {
            rollout,
            stable_revision: None,
            partition: ABOVE_ALL,
            choice: HoldChoice::default(),
            user_paused: false,
            unchanged: false,
        }
    }
}

/// The parts of a hold to restore after somebody else's write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KeepHeld {
    /// The template has changed again, so the partition closes completely.
    pub restart: bool,
    /// The in-progressing mark has to stay.
    pub mark: bool,
    /// Control-info and its companion annotations have to stay.
    pub control: bool,
    /// Which hold, if a restart needs a new one.
    pub choice: HoldChoice,
    /// Deployments: its controller would take ready Pods for unhealthy, and remove them before broken ones.
    pub misjudged: bool,
}

/// The parameters with which a BatchRelease takes a workload over.
#[derive(Clone, Copy, Debug)]
pub struct TakeoverParams<'a> {
    /// The value of control-info.
    pub control: &'a str,
    /// The user's own strategy, to be saved in an annotation.
    pub keep: Option<Original>,
    /// How the Pods are held.
    pub held: HoldBy,
    /// The stable revision, if known.
    pub stable: Option<&'a str>,
    /// The update revision.
    pub update: &'a str,
}

/// Which BatchRelease controls a workload, and whether a Rollout has marked it.
#[derive(Clone, Debug)]
pub struct Ownership {
    pub control: Control,
    pub in_progressing: bool,
}

/// The counts and revisions that a Rollout needs of its workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkloadCounts {
    /// Desired Pods.
    pub replicas: u32,
    /// Pods at the update revision.
    pub updated: u32,
    /// Pods that have yet to move.
    pub old: u32,
    /// The stable revision.
    pub stable: String,
    /// Whether neither a mark nor the workload's status tells the stable revision from the template's.
    pub stable_is_guessed: bool,
    /// The update revision.
    pub update: String,
    /// The revision label of updated Pods.
    pub hash: String,
    /// While those are a canary Deployment's: the label of the workload's own Pods of the template, or else `update`.
    pub own_hash: Option<String>,
    /// The partition that holds all Pods that have not moved; 0 for kinds without one.
    pub partition: u32,
}

/// A Deployment's ReplicaSets, as far as the webhook needs them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OwnedReplicaSets {
    /// Whether any of them has Pods.
    pub running: Option<bool>,
    /// pod-template-hash of the ReplicaSet to go back to.
    pub stable: Option<String>,
    /// See [`KeepHeld::misjudged`].
    pub misjudged: bool,
}

/// Metadata that a release puts on a workload, besides the marks that all kinds have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExtraMetadata {
    /// Annotations.
    pub annotations: &'static [&'static str],
    /// Labels.
    pub labels: &'static [&'static str],
}

/// The half of an adapter that reads.
pub trait Reader: Sync {
    /// The workload as a BatchRelease sees it.
    fn body(&self, snapshot: &Snapshot<'_>, claimed: Ownership) -> TargetWorkload;

    /// The workload as a Rollout sees it. `stable` is the revision that the current release began with.
    fn read(&self, snapshot: &Snapshot<'_>, stable: Option<&str>) -> WorkloadCounts;

    /// Desired Pods of an object under admission.
    fn replicas(&self, _old: &Value, new: &Value) -> u32 {
        number(&new["spec"]["replicas"], 1)
    }

    /// How the workload's own controller rolls out a change.
    fn update_type(&self, object: &Value) -> UpdateMode {
        match object["spec"]["updateStrategy"]["type"].as_str() {
            Some("OnDelete") => UpdateMode::OnDelete,
            _ => UpdateMode::Rolling,
        }
    }

    /// The workload's ReplicaSets before `old` becomes `new`.
    fn before(&self, _sets: &[&CachedReplicaSet], _old: &Value, _new: &Value) -> OwnedReplicaSets {
        OwnedReplicaSets::default()
    }
}

/// The half of an adapter that writes. Patches are JSON merge patches.
pub trait Patcher: Sync {
    /// Holds a change: sets the mark and keeps every Pod where it is.
    fn hold(&self, object: &Value, hold: &HoldRequest<'_>) -> Value;

    /// Restores the hold that an update from `old` to `new` would lift. A strategy that the update asks for is
    /// saved for the hand back.
    fn keep_held(&self, old: &Value, new: &Value, keep: KeepHeld) -> Value;

    /// Why an update can be neither allowed nor held, with the remedy.
    fn refusal(&self, _old: &Value, _new: &Value) -> Option<String> {
        None
    }

    /// Puts the workload under a BatchRelease's control and holds its Pods.
    fn take(&self, live: &Value, take: &TakeoverParams<'_>) -> Value;

    /// Hands the workload back. Without `restore` it stays held, under nobody's control.
    fn hand_back(&self, live: &Value, restore: Option<Original>) -> Value;

    /// Changes only the strategy; `None` if this adapter does not move Pods that way. `percent` gives the
    /// partition as a percentage, so that it keeps its share when the workload is scaled.
    fn set_strategy(
        &self,
        _live: &Value,
        _strategy: Strategy,
        _percent: Option<u32>,
    ) -> Option<Value> {
        None
    }

    /// Whether the hold or any of its annotations is left, apart from control-info.
    fn holds(&self, object: &Value) -> bool;

    /// The fields of the spec that still have a release's values. Without any, a saved strategy is out of date.
    fn held_fields(&self, object: &Value) -> &'static [&'static str];

    /// Whether the workload's own `paused` is set, by whomever.
    fn is_paused(&self, _object: &Value) -> bool {
        false
    }

    /// The name of the annotation with the saved strategy, if that cannot be parsed.
    fn corrupt_annotation(&self, object: &Value) -> Option<String>;

    /// A patch of the spec that lifts the hold, for users to apply by hand.
    fn unheld_spec(&self, object: &Value) -> Value;

    /// The annotations and labels that this adapter adds.
    fn extra_metadata(&self) -> ExtraMetadata;

    /// CEL on `object` and `oldObject` that is true for updates that could lift the hold.
    fn lifts_hold(&self) -> String {
        let strategy = |object: &str| {
            format!("(has({object}.spec.updateStrategy) ? {object}.spec.updateStrategy : {{}})")
        };
        format!("{} != {}", strategy("object"), strategy("oldObject"))
    }
}

/// One way to read and patch workloads of a kind.
#[derive(Clone, Copy)]
pub struct Adapter {
    pub reader: &'static dyn Reader,
    pub patcher: &'static dyn Patcher,
}

/// An adapter for only some objects of a kind: those of another API version, or under another strategy.
struct Variant {
    /// Must give the same answer from the hold to the hand back, unless the adapters understand each other's
    /// annotations.
    applies: fn(&Value) -> bool,
    /// Whether it sets a new hold on this object.
    starts: fn(&Value, HoldChoice) -> bool,
    adapter: Adapter,
}

impl Kind {
    /// The kind's default adapter, and its variants.
    fn adapters(self) -> (Adapter, &'static [Variant]) {
        match self {
            Self::Deployment => (
                deployment::ADAPTER,
                &[canary::VARIANT, blue_green::DEPLOYMENT, min_ready::VARIANT],
            ),
            Self::StatefulSet => (statefulset::ADAPTER, &[]),
            Self::DaemonSet => (daemonset::ADAPTER, &[]),
            Self::CloneSet => (
                cloneset::ADAPTER,
                &[blue_green::CLONE_SET_V1BETA1, cloneset::V1BETA1, blue_green::CLONE_SET_V1ALPHA1],
            ),
            Self::AdvancedStatefulSet => (advanced_statefulset::ADAPTER, &[]),
            Self::AdvancedDaemonSet => (advanced_daemonset::ADAPTER, &[]),
        }
    }

    /// The adapter for this object: the first variant that applies, or the default.
    pub fn adapter(self, object: &Value) -> Adapter {
        self.first_adapter(|variant| (variant.applies)(object))
    }

    /// The adapter that holds this object, or else the one that would start to.
    pub fn holding_adapter(self, object: &Value, choice: HoldChoice) -> Adapter {
        self.first_adapter(|it| (it.applies)(object) || (it.starts)(object, choice))
    }

    fn first_adapter(self, fits: impl Fn(&&Variant) -> bool) -> Adapter {
        let (default, variants) = self.adapters();
        variants.iter().find(fits).map_or(default, |variant| variant.adapter)
    }

    /// The distinct answers of all adapters, for the webhook's configuration, which has to fit every object.
    fn of_all_adapters<T: PartialEq>(self, ask: fn(&dyn Patcher) -> Vec<T>) -> Vec<T> {
        let (default, variants) = self.adapters();
        let mut all = ask(default.patcher);
        for answer in variants.iter().flat_map(|variant| ask(variant.adapter.patcher)) {
            if !all.contains(&answer) {
                all.push(answer);
            }
        }
        all
    }

    /// The patch that holds a change.
    pub fn hold(self, object: &Value, by: &HoldRequest<'_>) -> Value {
        let adapter = self.first_adapter(|variant| (variant.starts)(object, by.choice));
        let mut patch = adapter.patcher.hold(object, by);
        // Without the label, the next write could remove the hold and the webhook would not see it.
        if label(object, WORKLOAD_TYPE).is_none() {
            patch["metadata"]["labels"][WORKLOAD_TYPE] = json!(self.facts().label);
        }
        patch
    }

    /// The patch that restores the hold that an update from `old` to `new` would lift.
    pub fn keep_held(self, old: &Value, new: &Value, keep: KeepHeld) -> Value {
        // A new template needs a new hold if it arrives between the hand-back and the removal of the mark.
        let choice = if keep.restart { keep.choice } else { HoldChoice::default() };
        self.holding_adapter(old, choice).patcher.keep_held(old, new, keep)
    }

    /// Why an update that has to be held must be refused instead, with the remedy.
    pub fn refusal(self, old: &Value, new: &Value, choice: HoldChoice) -> Option<String> {
        self.holding_adapter(old, choice).patcher.refusal(old, new)
    }

    /// Whether `new`, which is about to be held, is paused by its user. A pause that comes with a release's mark
    /// is that release's hold.
    pub fn is_paused_by_user(self, old: &Value, new: &Value) -> bool {
        let paused = |object| self.adapter(object).patcher.is_paused(object);
        paused(new) && (paused(old) || !marked(new)) && !held(self, old)
    }

    /// Desired Pods of an object under admission.
    pub fn replicas(self, old: &Value, new: &Value) -> u32 {
        self.adapter(old).reader.replicas(old, new)
    }

    /// How the workload's own controller rolls out a change.
    pub fn update_type(self, object: &Value) -> UpdateMode {
        self.adapter(object).reader.update_type(object)
    }

    /// The annotations that a release may leave on one, besides the marks that all kinds have.
    pub fn extra_annotations(self) -> Vec<&'static str> {
        self.of_all_adapters(|patcher| patcher.extra_metadata().annotations.to_vec())
    }

    /// The same for labels.
    pub fn extra_labels(self) -> Vec<&'static str> {
        self.of_all_adapters(|patcher| patcher.extra_metadata().labels.to_vec())
    }

    /// A patch of the spec that lifts the hold, for users to apply by hand.
    pub fn unheld_spec(self, object: &Value) -> Value {
        self.adapter(object).patcher.unheld_spec(object)
    }

    /// CEL on `object` and `oldObject` that is true for updates that could lift the hold.
    pub fn lifts_hold(self) -> String {
        self.of_all_adapters(|patcher| vec![patcher.lifts_hold()]).join(" || ")
    }
}

/// The fields of the engine's workload that all kinds share.
fn engine(snapshot: &Snapshot<'_>, replicas: u32, strategy: Strategy, update: &str) -> Workload {
    let meta = &snapshot.seen.meta;
    let min_ready = number(&snapshot.spec()["minReadySeconds"], 0);
    Workload {
        uid: Uid(meta.uid.clone()),
        generation: meta.generation,
        observed_generation: snapshot.seen.status.observed_generation,
        replicas,
        first_ordinal: 0,
        reserved: BTreeSet::new(),
        management: PodManagement::Parallel,
        strategy,
        min_ready: SignedDuration::from_secs(min_ready.into()),
        update_revision: update.to_owned(),
        current_revision: String::new(),
        matches: true,
        template_matches: true,
        claim: Claim::Free,
        terminating: meta.deletion_timestamp.is_some(),
        create_failure: snapshot.create_failure.clone(),
    }
}

/// Whether the workload has the in-progressing mark.
pub fn marked(object: &Value) -> bool {
    annotation(object, IN_PROGRESSING).is_some()
}

/// Whether the hold or any of its annotations is left.
pub fn held(kind: Kind, object: &Value) -> bool {
    annotation(object, CONTROL_INFO).is_some() || kind.adapter(object).patcher.holds(object)
}

fn annotated(object: &Value, names: &[&str]) -> bool {
    names.iter().any(|name| annotation(object, name).is_some())
}

/// A count or a percentage, where there is one that can be read.
fn count(value: &Value) -> Option<IntOrPercent> {
    resources::replicas::count(value).ok()
}

/// A number of Pods, of seconds or of a generation; `absent` where there is none.
fn number(value: &Value, absent: u32) -> u32 {
    value.as_u64().and_then(|number| u32::try_from(number).ok()).unwrap_or(absent)
}

/// The value of the in-progressing mark.
pub fn mark(rollout: &str) -> String {
    json!({"rolloutName": rollout}).to_string()
}

/// A label of a raw object.
pub fn label<'a>(object: &'a Value, name: &str) -> Option<&'a str> {
    object.get("metadata")?.get("labels")?.get(name)?.as_str()
}

/// Removes an entry of a raw object's `labels` or `annotations`. An emptied map goes too, as in the API server.
pub fn unmark(object: &mut Value, map: &str, name: &str) {
    let Some(metadata) = object["metadata"].as_object_mut() else { return };
    let Some(marks) = metadata.get_mut(map).and_then(Value::as_object_mut) else { return };
    if marks.remove(name).is_some() && marks.is_empty() {
        metadata.remove(map);
    }
}

#[cfg(test)]
mod tests;
