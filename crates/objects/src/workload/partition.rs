//! The patcher for kinds that a partition holds. Under OnDelete they need no hold: nothing moves until we
//! evict.
//!
//! The user's whole strategy is saved in an annotation. A second annotation repeats the partition, and changes
//! only in our own writes, which lets the webhook recognise them.

use engine::front::batch_release::{HoldBy, Original};
use engine::quantity::IntOrPercent;
use engine::world::Strategy;
use resources::rollout::names::{CONTROL_INFO, HELD_PARTITION, IN_PROGRESSING, ORIGINAL_STRATEGY};
use serde_json::{Map, Value, json};

use super::units::Units;
use super::{ABOVE_ALL, Draft, ExtraMetadata, HoldRequest, KeepHeld, Patcher, TakeoverParams};
use super::{annotated, count, mark, marked};
use crate::json::annotation;

/// A kind that is held by a partition.
#[derive(Debug)]
pub(crate) struct ByPartition {
    /// The field of `spec.updateStrategy` that contains the partition; `None` if it is at the top.
    pub within: Option<&'static str>,
    /// The units of the partition.
    pub(crate) units: Units,
    /// Whether there is a `paused` next to the partition, which has to be false for Pods to move.
    pub pauses: bool,
    /// The default type of the strategy, under which a partition holds.
    pub(crate) rolling_type: &'static str,
    /// Converts a saved strategy, which a write in another API version may have left in another shape.
    pub(crate) reshape: fn(Value) -> Value,
    /// Pods that the object asks for.
    pub replicas: fn(&Value) -> u32,
}

impl Patcher for ByPartition {
    fn hold(&self, object: &Value, hold: &HoldRequest<'_>) -> Value {
        let mut draft = Draft::default();
        draft.annotate(IN_PROGRESSING, mark(hold.rollout));
        // A partition above all Pods was left by a release, so it is not saved as the user's.
        let unsaved = self.saved(object).is_none() && self.partition(object) < ABOVE_ALL;
        if self.is_outdated(object) || (unsaved && self.rolls(object)) {
            draft.annotate(ORIGINAL_STRATEGY, object["spec"]["updateStrategy"].to_string());
        }
        if !self.rolls(object) {
            return draft.patch();
        }
        self.close(&mut draft, self.written(object, hold.partition, None));
        draft.patch()
    }

    fn keep_held(&self, old: &Value, new: &Value, keep: KeepHeld) -> Value {
        let mut draft = Draft::default();
        draft.restore_marks(old, new, keep);
        if keep.mark || keep.control {
            draft.restore_annotations(old, new, &[ORIGINAL_STRATEGY, HELD_PARTITION]);
        }
        if !self.rolls(old) || is_ours(old, new) {
            return draft.patch();
        }
        let above_all = self.written(new, ABOVE_ALL, None);
        let held = if keep.restart { Some(above_all) } else { self.held(old) };
        let Some(held) = held else { return draft.patch() };
        if !self.rolls(new) {
            draft.set(&["spec", "updateStrategy", "type"], self.rolling_type_of(old));
        }
        let replicas = (self.replicas)(new);
        let lowered = || self.partition(new) < self.units.read(&held, replicas);
        if keep.restart {
            self.close(&mut draft, held);
        } else if lowered() || !self.rolls(new) {
            draft.set(&self.path("partition"), held);
        }
        if self.is_pause_saved(new) && !self.paused(old) {
            draft.set(&self.path("paused"), json!(false));
        }
        if let Some(asked) = self.asked(old, new, keep.restart) {
            draft.annotate(ORIGINAL_STRATEGY, asked);
        }
        draft.patch()
    }

    fn take(&self, live: &Value, take: &TakeoverParams<'_>) -> Value {
        let mut draft = Draft::default();
        draft.annotate(CONTROL_INFO, take.control);
        if let Some(Original::Strategy(own)) = take.keep {
            draft.annotate(ORIGINAL_STRATEGY, self.kept(live, own).to_string());
        } else if self.is_outdated(live) {
            draft.annotate(ORIGINAL_STRATEGY, live["spec"]["updateStrategy"].to_string());
        }
        match take.held {
            HoldBy::Strategy(Strategy::RollingUpdate { partition }) => {
                self.close(&mut draft, self.written(live, partition, None));
            }
            _ if self.rolls(live) => self.close(&mut draft, self.stored_partition(live)),
            // A CloneSet honours its partition under OnDelete too: evicted Pods would come back old.
            _ if self.partition(live) > 0 => draft.set(&self.path("partition"), json!(0)),
            _ => {}
        }
        if self.is_pause_saved(live) || (take.keep.is_some() && self.paused(live)) {
            draft.set(&self.path("paused"), json!(false));
        }
        draft.patch()
    }

    fn hand_back(&self, live: &Value, restore: Option<Original>) -> Value {
        let mut draft = Draft::default();
        draft.annotate(CONTROL_INFO, Value::Null);
        let Some(Original::Strategy(own)) = restore else { return draft.patch() };
        draft.forget_annotations(live, &[ORIGINAL_STRATEGY, HELD_PARTITION]);
        let replicas = (self.replicas)(live);
        let back = self.saved(live).filter(|saved| self.read(saved, replicas) == own);
        let mut back = back.unwrap_or_else(|| self.kept(live, own));
        // A merge patch needs an explicit null for each field that the release added.
        let stands = self.bounds(&live["spec"]["updateStrategy"]).as_object();
        if let Some(within) = self.within
            && !back[within].is_object()
        {
            if stands.is_some() {
                back[within] = Value::Null;
            }
        } else {
            let back = self.bounds_mut(&mut back);
            for field in stands.into_iter().flat_map(Map::keys) {
                let field = &mut back[field];
                *field = field.take();
            }
        }
        if self.stopped(live) {
            // The user paused it during the release, which outranks the saved strategy.
            self.bounds_mut(&mut back)["paused"] = json!(true);
        }
        draft.set(&["spec", "updateStrategy"], back);
        draft.patch()
    }

    fn set_strategy(
        &self,
        live: &Value,
        strategy: Strategy,
        percent: Option<u32>,
    ) -> Option<Value> {
        let mut draft = Draft::default();
        match strategy {
            Strategy::RollingUpdate { partition } => {
                draft.set(&["spec", "updateStrategy", "type"], self.rolling_type_of(live));
                if self.is_pause_saved(live) {
                    draft.set(&self.path("paused"), json!(false));
                }
                self.close(&mut draft, self.written(live, partition, percent));
            }
            Strategy::OnDelete => {
                let on_delete = json!({"type": "OnDelete", "rollingUpdate": null});
                draft.set(&["spec", "updateStrategy"], on_delete);
                draft.annotate(HELD_PARTITION, Value::Null);
            }
        }
        Some(draft.patch())
    }

    fn holds(&self, object: &Value) -> bool {
        annotated(object, self.extra_metadata().annotations)
            || (marked(object) && self.partition(object) >= ABOVE_ALL)
    }

    fn held_fields(&self, object: &Value) -> &'static [&'static str] {
        let stamped = annotated(object, &[HELD_PARTITION]) && !self.is_outdated(object);
        let held = stamped || (marked(object) && self.partition(object) >= ABOVE_ALL);
        if held { &["updateStrategy"] } else { &[] }
    }

    fn is_paused(&self, object: &Value) -> bool {
        self.paused(object)
    }

    fn corrupt_annotation(&self, object: &Value) -> Option<String> {
        let lost = annotation(object, ORIGINAL_STRATEGY).is_some() && self.noted(object).is_none();
        lost.then(|| ORIGINAL_STRATEGY.to_owned())
    }

    fn unheld_spec(&self, _: &Value) -> Value {
        let bounds = json!({"partition": 0});
        let strategy = self.within.map_or(bounds.clone(), |within| json!({within: bounds}));
        json!({"updateStrategy": strategy})
    }

    fn extra_metadata(&self) -> ExtraMetadata {
        ExtraMetadata { annotations: &[ORIGINAL_STRATEGY, HELD_PARTITION], labels: &[] }
    }
}

impl ByPartition {
    /// The current strategy.
    pub(crate) fn strategy(&self, live: &Value) -> Strategy {
        self.read(&live["spec"]["updateStrategy"], (self.replicas)(live))
    }

    /// The saved strategy.
    pub(crate) fn own(&self, live: &Value) -> Option<Strategy> {
        let replicas = (self.replicas)(live);
        self.saved(live).map(|saved| self.read(&saved, replicas))
    }

    /// The user's own `maxUnavailable`.
    pub(crate) fn max_unavailable(&self, live: &Value) -> Option<IntOrPercent> {
        count(&self.bounds(&live["spec"]["updateStrategy"])["maxUnavailable"])
    }

    /// The current partition, in Pods.
    pub(crate) fn partition(&self, object: &Value) -> u32 {
        let partition = &self.bounds(&object["spec"]["updateStrategy"])["partition"];
        self.units.read(partition, (self.replicas)(object))
    }

    /// Whether a partition means anything.
    pub(crate) fn rolls(&self, object: &Value) -> bool {
        object["spec"]["updateStrategy"]["type"] != "OnDelete"
    }

    /// The saved strategy. If it is lost or unreadable and the current partition is ours, assume partition 0:
    /// handing ours back would leave Pods behind in every later change.
    fn saved(&self, live: &Value) -> Option<Value> {
        let saved = self.noted(live);
        let stamped = self.rolls(live) && annotation(live, HELD_PARTITION).is_some();
        saved.or_else(|| {
            let mut whole =
                stamped.then(|| self.kept(live, Strategy::RollingUpdate { partition: 0 }))?;
            // A plain 0, not our "0%".
            self.bounds_mut(&mut whole)["partition"] = json!(0);
            Some(whole)
        })
    }

    /// Whether the user's strategy has replaced the hold that the annotations describe.
    fn is_outdated(&self, object: &Value) -> bool {
        annotation(object, HELD_PARTITION).is_some_and(|held| {
            let ours = held == words(&self.stored_partition(object));
            !self.rolls(object) || !(ours || self.partition(object) >= ABOVE_ALL)
        })
    }

    /// The saved strategy, if its annotation can be read.
    fn noted(&self, object: &Value) -> Option<Value> {
        let noted = annotation(object, ORIGINAL_STRATEGY)?;
        serde_json::from_str(noted).ok().filter(Value::is_object).map(self.reshape)
    }

    /// The type of the object's strategy if a partition holds under it, else the default.
    fn rolling_type_of(&self, object: &Value) -> Value {
        let own = object["spec"]["updateStrategy"]["type"].as_str().filter(|_| self.rolls(object));
        json!(own.unwrap_or(self.rolling_type))
    }

    fn read(&self, strategy: &Value, replicas: u32) -> Strategy {
        match strategy["type"].as_str() {
            Some("OnDelete") => Strategy::OnDelete,
            _ => {
                let partition = self.units.read(&self.bounds(strategy)["partition"], replicas);
                Strategy::RollingUpdate { partition }
            }
        }
    }

    /// The current strategy with the type and partition of `own`.
    fn kept(&self, live: &Value, own: Strategy) -> Value {
        let mut kept = live["spec"]["updateStrategy"].clone();
        let Strategy::RollingUpdate { partition } = own else {
            return if self.rolls(live) { json!({"type": "OnDelete"}) } else { kept };
        };
        if !kept.is_object() {
            kept = json!({});
        }
        kept["type"] = self.rolling_type_of(live);
        // Keep the user's spelling if it means the same.
        let same = self.read(&kept, (self.replicas)(live)) == own;
        let bounds = self.bounds_mut(&mut kept);
        if !bounds.is_object() {
            *bounds = json!({});
        }
        if !same || bounds["partition"].is_null() {
            bounds["partition"] = json!(partition);
        }
        kept
    }

    /// A partition as it is written on this object.
    fn written(&self, object: &Value, pods: u32, percent: Option<u32>) -> Value {
        self.units.written(pods, percent, (self.replicas)(object))
    }

    /// Sets the partition, and the annotation that marks it as ours.
    fn close(&self, draft: &mut Draft, partition: Value) {
        draft.annotate(HELD_PARTITION, words(&partition));
        draft.set(&self.path("partition"), partition);
    }

    /// The strategy that an update asks for, if it differs from the saved one. `restart`: the update also
    /// changes the template.
    fn asked(&self, old: &Value, new: &Value, restart: bool) -> Option<String> {
        let mut asked = new["spec"]["updateStrategy"].clone();
        if asked == old["spec"]["updateStrategy"] {
            return None;
        }
        // An unchanged partition is our hold, and so is one above all Pods that comes with a new template.
        // Neither is the user's wish.
        let kept = self.noted(old).unwrap_or_default();
        let kept = self.bounds(&kept);
        let above_all = restart && self.partition(new) >= ABOVE_ALL;
        let holds = self.stored_partition(new) == self.stored_partition(old) || above_all;
        if self.rolls(new) && holds {
            let own = kept.get("partition").filter(|own| !own.is_null());
            self.bounds_mut(&mut asked)["partition"] = own.cloned().unwrap_or(json!(0));
        }
        if self.pauses {
            self.ask_for_pause(old, new, kept, &mut asked);
        }
        let asked = asked.to_string();
        (annotation(new, ORIGINAL_STRATEGY) != Some(asked.as_str())).then_some(asked)
    }

    /// Carries `paused` over from the saved strategy, unless the update removes the field.
    fn ask_for_pause(&self, old: &Value, new: &Value, kept: &Value, asked: &mut Value) {
        let said =
            |object: &Value| !self.bounds(&object["spec"]["updateStrategy"])["paused"].is_null();
        // During a release the field is either our `false` or the user's pause.
        let taken_out = said(old) && !said(new);
        if let Some(paused) = kept.get("paused").filter(|_| !taken_out) {
            self.bounds_mut(asked)["paused"] = paused.clone();
        } else if let Some(bounds) = self.bounds_mut(asked).as_object_mut() {
            // A pause in mid-release stays on the live object and is not saved.
            bounds.retain(|field, value| field != "paused" || *value != true);
        }
    }

    /// The partition of our hold, or the current one if that is lower.
    fn held(&self, object: &Value) -> Option<Value> {
        let said = annotation(object, HELD_PARTITION)?;
        let said = said.parse().map_or_else(|_| json!(said), |pods: u32| json!(pods));
        let replicas = (self.replicas)(object);
        let readable = said.is_number() || (self.units != Units::Count && count(&said).is_some());
        if !readable {
            return None;
        }
        let lower = self.units.read(&said, replicas) <= self.partition(object);
        Some(if lower { said } else { self.stored_partition(object) })
    }

    /// The partition as it is written there; 0 where there is none.
    fn stored_partition(&self, object: &Value) -> Value {
        let stands = &self.bounds(&object["spec"]["updateStrategy"])["partition"];
        if stands.is_null() { json!(0) } else { stands.clone() }
    }

    /// Whether the user has paused the workload itself in mid-release.
    pub(crate) fn stopped(&self, object: &Value) -> bool {
        let held = annotation(object, HELD_PARTITION).is_some();
        held && self.paused(object) && !self.is_pause_saved(object)
    }

    /// Whether the pause dates from before the release. Then it belongs to the saved strategy, and applying
    /// the manifest again must not stop the release.
    fn is_pause_saved(&self, object: &Value) -> bool {
        let before = |saved: Value| self.bounds(&saved)["paused"] == true;
        self.paused(object) && self.noted(object).is_some_and(before)
    }

    fn paused(&self, object: &Value) -> bool {
        let strategy = &object["spec"]["updateStrategy"];
        self.pauses && self.rolls(object) && self.bounds(strategy)["paused"] == true
    }

    /// The part of a strategy that contains the partition.
    fn bounds<'a>(&self, strategy: &'a Value) -> &'a Value {
        self.within.map_or(strategy, |within| &strategy[within])
    }

    fn bounds_mut<'a>(&self, strategy: &'a mut Value) -> &'a mut Value {
        match self.within {
            Some(within) => &mut strategy[within],
            None => strategy,
        }
    }

    fn path(&self, field: &'static str) -> Vec<&'static str> {
        let mut path = vec!["spec", "updateStrategy"];
        path.extend(self.within);
        path.push(field);
        path
    }
}

/// Whether the update is a BatchRelease's own: it takes control, or moves the held partition.
fn is_ours(old: &Value, new: &Value) -> bool {
    let differs = |name| annotation(old, name) != annotation(new, name);
    annotation(new, CONTROL_INFO).is_some() && (differs(HELD_PARTITION) || differs(CONTROL_INFO))
}

fn words(partition: &Value) -> String {
    partition.as_str().map_or_else(|| partition.to_string(), str::to_owned)
}
