//! Deployments in the canary style: held by `paused` alone, with all their Pods and their own strategy. The new
//! Pods belong to a [canary Deployment](copy).

pub mod copy;
pub mod hide;

use engine::admit::workload::UpdateMode;
use engine::front::Style;
use engine::front::batch_release::{CanaryStyle, Mechanism, Original, TargetWorkload};
use resources::rollout::names::{
    CANARY_STYLE, CANARY_TEMPLATE, CONTROL_INFO, CONTROLLED_BY_ADVANCED, PAUSED_BY, STABLE_REVISION,
};
use serde_json::{Value, json};

use super::deployment::{ADAPTER as DEFAULT, own_bounds};
use super::pause::{PausedBy, is_paused};
use super::{
    Adapter, Draft, ExtraMetadata, HoldChoice, HoldRequest, KeepHeld, OwnedReplicaSets, Ownership,
    Patcher, Reader, Snapshot, TakeoverParams, Variant, WorkloadCounts, label, own_availability,
    replica_sets,
};
use crate::cached::CachedReplicaSet;
use crate::template::fingerprint;

pub(super) const VARIANT: Variant =
    Variant { applies, starts, adapter: Adapter { reader: &Canary, patcher: &Canary } };

/// Whether a Deployment is held in the canary style.
pub fn applies(object: &Value) -> bool {
    label(object, CANARY_STYLE).is_some()
}

/// A release ends under the hold that it began with.
fn starts(object: &Value, choice: HoldChoice) -> bool {
    let held_otherwise =
        label(object, CONTROLLED_BY_ADVANCED).is_some() || own_availability(object).is_some();
    applies(object) || (choice.style == Style::Canary && !held_otherwise)
}

struct Canary;

/// Whether the Deployment's own Pods stand for its template: it is the stable one, or the only one that runs.
fn runs_template(snapshot: &Snapshot<'_>) -> bool {
    let template = fingerprint(&snapshot.spec()["template"]);
    let (new, old) = replica_sets::sort(&snapshot.sets, &template);
    let stable = label(&snapshot.object, STABLE_REVISION);
    let alone = |new: &CachedReplicaSet| new.size > 0 && old.iter().all(|set| set.size == 0);
    snapshot.canary.is_none() && new.is_some_and(|new| stable == Some(new.hash()) || alone(new))
}

/// The ReplicaSet of an earlier canary, if the Deployment has adopted it and its stable Pods can take over. It
/// still has that canary's annotations.
fn adopted(snapshot: &Snapshot<'_>) -> Option<String> {
    let stable = label(&snapshot.object, STABLE_REVISION)?;
    let mut active = snapshot.sets.iter().filter(|set| set.size > 0);
    active.clone().find(|set| set.hash() == stable)?;
    let set = active
        .find(|set| set.hash() != stable && set.meta.annotations.contains_key(CANARY_TEMPLATE))?;
    Some(set.meta.name.clone())
}

impl Reader for Canary {
    fn body(&self, snapshot: &Snapshot<'_>, claimed: Ownership) -> TargetWorkload {
        let mut body = DEFAULT.reader.body(snapshot, claimed);
        let revision = replica_sets::hash(&fingerprint(&snapshot.spec()["template"]), 0);
        let needed = !runs_template(snapshot);
        if needed {
            let pods = snapshot.canary_set().map_or(revision.as_str(), CachedReplicaSet::hash);
            let own = std::mem::replace(&mut body.workload.update_revision, pods.to_owned());
            body.aliases.push(own);
        }
        body.mechanism = Mechanism::Canary(CanaryStyle {
            paused: is_paused(&snapshot.object),
            rolling: own_bounds(&snapshot.object),
            revision,
            current: snapshot.canary.as_ref().map(|canary| canary.seen.meta.name.clone()),
            needed,
            adopted: adopted(snapshot),
        });
        body
    }

    fn read(&self, snapshot: &Snapshot<'_>, stable: Option<&str>) -> WorkloadCounts {
        let mut counts = DEFAULT.reader.read(snapshot, stable);
        if !runs_template(snapshot) {
            let set = snapshot.canary_set();
            let hash = set.map(|set| set.hash().to_owned()).unwrap_or_default();
            let own = std::mem::replace(&mut counts.hash, hash);
            counts.own_hash = Some(if own.is_empty() { counts.update.clone() } else { own });
            counts.updated = set.map_or(0, |set| set.pods);
        }
        counts
    }

    fn update_type(&self, object: &Value) -> UpdateMode {
        DEFAULT.reader.update_type(object)
    }

    fn before(&self, sets: &[&CachedReplicaSet], old: &Value, new: &Value) -> OwnedReplicaSets {
        DEFAULT.reader.before(sets, old, new)
    }
}

/// `patch`, and the label of this style unless `object` has it.
fn labelled(mut patch: Value, object: &Value) -> Value {
    if !applies(object) {
        patch["metadata"]["labels"][CANARY_STYLE] = json!("true");
    }
    patch
}

impl Patcher for Canary {
    fn hold(&self, object: &Value, hold: &HoldRequest<'_>) -> Value {
        labelled(DEFAULT.patcher.hold(object, hold), object)
    }

    fn keep_held(&self, old: &Value, new: &Value, keep: KeepHeld) -> Value {
        labelled(DEFAULT.patcher.keep_held(old, new, keep), new)
    }

    fn take(&self, live: &Value, take: &TakeoverParams<'_>) -> Value {
        let mut draft = Draft::default();
        draft.annotate(CONTROL_INFO, take.control);
        draft.label_stable(live, take.stable);
        draft.set(&["spec", "paused"], json!(true));
        labelled(draft.patch(), live)
    }

    fn hand_back(&self, live: &Value, restore: Option<Original>) -> Value {
        let mut draft = Draft::default();
        draft.annotate(CONTROL_INFO, Value::Null);
        if restore.is_some() {
            let ExtraMetadata { annotations, labels } = self.extra_metadata();
            draft.forget_annotations(live, annotations);
            draft.forget_labels(live, labels);
            if PausedBy::of(live) != Some(PausedBy::User) {
                draft.set(&["spec", "paused"], Value::Null);
            }
        }
        draft.patch()
    }

    fn holds(&self, object: &Value) -> bool {
        applies(object)
    }

    fn held_fields(&self, object: &Value) -> &'static [&'static str] {
        if is_paused(object) { &["paused"] } else { &[] }
    }

    fn is_paused(&self, object: &Value) -> bool {
        is_paused(object)
    }

    fn corrupt_annotation(&self, _: &Value) -> Option<String> {
        None
    }

    fn unheld_spec(&self, _: &Value) -> Value {
        json!({"paused": false})
    }

    fn extra_metadata(&self) -> ExtraMetadata {
        ExtraMetadata { annotations: &[PAUSED_BY], labels: &[STABLE_REVISION, CANARY_STYLE] }
    }

    fn lifts_hold(&self) -> String {
        DEFAULT.patcher.lifts_hold()
    }
}
