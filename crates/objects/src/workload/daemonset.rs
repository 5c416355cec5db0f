//! Native DaemonSets: held by OnDelete, moved by eviction.

use engine::front::batch_release::{HoldBy, Mechanism, Original, TargetWorkload};
use engine::traits::KindTraits;
use engine::world::Strategy;
use resources::rollout::names::{
    CONTROL_INFO, DAEMONSET_ADVANCED_CONTROL, DAEMONSET_ORIGINAL_STRATEGY, DAEMONSET_REVISION,
    IN_PROGRESSING,
};
use serde_json::{Value, json};

use super::{
    Adapter, Draft, ExtraMetadata, HoldRequest, KeepHeld, Ownership, Patcher, Reader, Snapshot,
    TakeoverParams, WorkloadCounts,
};
use super::{annotated, count, mark, number, revisions};
use crate::json::annotation;

/// Native DaemonSets.
pub(super) const ADAPTER: Adapter = Adapter { reader: &DaemonSets, patcher: &DaemonSets };

struct DaemonSets;

impl Reader for DaemonSets {
    fn body(&self, snapshot: &Snapshot<'_>, claimed: Ownership) -> TargetWorkload {
        let strategy = read(kind(&snapshot.object));
        let saved = saved(&snapshot.object).map(read);
        let max_unavailable =
            count(&snapshot.spec()["updateStrategy"]["rollingUpdate"]["maxUnavailable"]);
        let mechanism = Mechanism::Pods { traits: KindTraits::DAEMON_SET, saved };
        let corrupt_annotation = self.corrupt_annotation(&snapshot.object);
        revisions::body(snapshot, strategy, max_unavailable, mechanism, claimed, corrupt_annotation)
    }

    fn read(&self, snapshot: &Snapshot<'_>, stable: Option<&str>) -> WorkloadCounts {
        revisions::read(snapshot, stable, 0)
    }

    /// Those that its status speaks of, as nobody asks for a number.
    fn replicas(&self, old: &Value, _new: &Value) -> u32 {
        number(&old["status"]["desiredNumberScheduled"], 0)
    }
}

impl Patcher for DaemonSets {
    /// `rollingUpdate` stays beside OnDelete, which has no use for it: the user's `maxUnavailable` is read
    /// there.
    fn hold(&self, object: &Value, hold: &HoldRequest<'_>) -> Value {
        let mut draft = Draft::default();
        draft.annotate(IN_PROGRESSING, mark(hold.rollout));
        if saved(object).is_none() {
            draft.annotate(DAEMONSET_ORIGINAL_STRATEGY, kind(object));
            draft.forget_annotations(object, &[DAEMONSET_REVISION]);
        }
        draft.set(&["spec", "updateStrategy", "type"], json!("OnDelete"));
        draft.patch()
    }

    fn keep_held(&self, old: &Value, new: &Value, keep: KeepHeld) -> Value {
        let mut draft = Draft::default();
        draft.restore_marks(old, new, keep);
        if keep.mark || keep.control {
            draft.restore_annotations(old, new, &[DAEMONSET_ORIGINAL_STRATEGY, DAEMONSET_REVISION]);
        }
        if keep.control {
            draft.restore_annotations(old, new, &[DAEMONSET_ADVANCED_CONTROL]);
        }
        if (saved(old).is_some() || keep.restart) && kind(new) != "OnDelete" {
            draft.set(&["spec", "updateStrategy", "type"], json!("OnDelete"));
            // Also where it was `OnDelete` before: somebody asks for something else now.
            draft.annotate(DAEMONSET_ORIGINAL_STRATEGY, kind(new));
        }
        draft.patch()
    }

    fn take(&self, live: &Value, take: &TakeoverParams<'_>) -> Value {
        let mut draft = Draft::default();
        draft.annotate(CONTROL_INFO, take.control);
        if let Some(Original::Strategy(own)) = take.keep {
            let own = if own == Strategy::OnDelete { "OnDelete" } else { "RollingUpdate" };
            draft.annotate(DAEMONSET_ORIGINAL_STRATEGY, own);
        }
        if let (Some(stable), None) = (take.stable, annotation(live, DAEMONSET_REVISION)) {
            let revisions = json!({"canary-revision": take.update, "stable-revision": stable});
            draft.annotate(DAEMONSET_REVISION, revisions.to_string());
        }
        if take.held == HoldBy::Strategy(Strategy::OnDelete) {
            draft.set(&["spec", "updateStrategy", "type"], json!("OnDelete"));
        }
        draft.patch()
    }

    fn hand_back(&self, live: &Value, restore: Option<Original>) -> Value {
        let mut draft = Draft::default();
        draft.annotate(CONTROL_INFO, Value::Null);
        let Some(Original::Strategy(own)) = restore else { return draft.patch() };
        let marks = [DAEMONSET_ORIGINAL_STRATEGY, DAEMONSET_ADVANCED_CONTROL, DAEMONSET_REVISION];
        draft.forget_annotations(live, &marks);
        let own = if own == Strategy::OnDelete { "OnDelete" } else { "RollingUpdate" };
        draft.set(&["spec", "updateStrategy", "type"], json!(own));
        draft.patch()
    }

    fn holds(&self, object: &Value) -> bool {
        annotated(object, &[DAEMONSET_ORIGINAL_STRATEGY, DAEMONSET_ADVANCED_CONTROL])
    }

    fn held_fields(&self, object: &Value) -> &'static [&'static str] {
        if saved(object).is_some() { &["updateStrategy"] } else { &[] }
    }

    fn corrupt_annotation(&self, object: &Value) -> Option<String> {
        let kept = annotation(object, DAEMONSET_ORIGINAL_STRATEGY)?;
        let lost = !["RollingUpdate", "OnDelete"].contains(&kept);
        lost.then(|| DAEMONSET_ORIGINAL_STRATEGY.to_owned())
    }

    fn unheld_spec(&self, _: &Value) -> Value {
        json!({"updateStrategy": {"type": "RollingUpdate"}})
    }

    fn extra_metadata(&self) -> ExtraMetadata {
        let annotations =
            &[DAEMONSET_ORIGINAL_STRATEGY, DAEMONSET_REVISION, DAEMONSET_ADVANCED_CONTROL];
        ExtraMetadata { annotations, labels: &[] }
    }
}

/// The type that was saved. Beside `RollingUpdate`, it is that of an earlier release.
fn saved(object: &Value) -> Option<&str> {
    annotation(object, DAEMONSET_ORIGINAL_STRATEGY).filter(|_| kind(object) == "OnDelete")
}

fn kind(object: &Value) -> &str {
    object["spec"]["updateStrategy"]["type"].as_str().unwrap_or("RollingUpdate")
}

fn read(kind: &str) -> Strategy {
    match kind {
        "OnDelete" => Strategy::OnDelete,
        _ => Strategy::RollingUpdate { partition: 0 },
    }
}
