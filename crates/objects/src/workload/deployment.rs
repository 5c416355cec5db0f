//! Deployments: held by `paused`, and in release by `paused` and type Recreate, which their own controller
//! does nothing about; moved by the sizes of their ReplicaSets.

use std::collections::BTreeSet;

use engine::admit::workload::UpdateMode;
use engine::front::batch_release::{
    Deployment, ExtraStatus, HoldBy, Mechanism, Original, Rolling, TargetWorkload,
};
use engine::world::Strategy;
use resources::rollout::names::{
    CONTROL_INFO, CONTROLLED_BY_ADVANCED, DEPLOYMENT_EXTRA_STATUS, DEPLOYMENT_STRATEGY,
    IN_PROGRESSING, PAUSED_BY, STABLE_REVISION,
};
use serde_json::{Value, json};

use super::pause::{self, PausedBy, is_paused};
use super::replica_sets::{self, NAMES, revision};
use super::{
    Adapter, Draft, ExtraMetadata, HoldRequest, KeepHeld, OwnedReplicaSets, Ownership, Patcher,
    Reader, Snapshot, TakeoverParams, WorkloadCounts,
};
use super::{annotated, count, engine, label, mark, marked, min_ready, number};
use crate::cached::{CachedPod, CachedReplicaSet};
use crate::json::annotation;
use crate::template::fingerprint;

/// Deployments.
pub(super) const ADAPTER: Adapter = Adapter { reader: &Deployments, patcher: &Deployments };

/// The annotations that only this strategy sets.
pub(super) const ANNOTATIONS: &[&str] = &[DEPLOYMENT_STRATEGY, DEPLOYMENT_EXTRA_STATUS];

struct Deployments;

impl Reader for Deployments {
    fn body(&self, snapshot: &Snapshot<'_>, claimed: Ownership) -> TargetWorkload {
        let Snapshot { object: live, sets, pods, .. } = snapshot;
        let spec = &live["spec"];
        let template = fingerprint(&spec["template"]);
        let replicas = number(&spec["replicas"], 1);
        let (new, old) = replica_sets::sort(sets, &template);
        let update =
            new.map_or_else(|| replica_sets::hash(&template, 0), |set| set.hash().to_owned());
        let stable = stable(live, &old);
        let rolling = rolling(spec);
        let saved = saved(live).as_ref().and_then(bounds);
        let facts = |set: &CachedReplicaSet| replica_sets::facts(set, replicas);
        let stable_set = stable.as_ref().and_then(|hash| old.iter().find(|set| set.hash() == hash));
        TargetWorkload {
            workload: engine(snapshot, replicas, Strategy::RollingUpdate { partition: 0 }, &update),
            aliases: aliases(&template, &update, pods),
            control: claimed.control,
            in_progressing: claimed.in_progressing,
            max_unavailable: saved.or(rolling).map(|rolling| rolling.max_unavailable),
            stopped: PausedBy::of(live) == Some(PausedBy::User),
            corrupt_annotation: self.corrupt_annotation(live),
            mechanism: Mechanism::Deployment(Deployment {
                paused: is_paused(live),
                recreate: recreates(live),
                rolling,
                saved,
                new: new.map(facts),
                extra_status: extra_status(live),
                stable: stable_set.map(|set| set.meta.name.clone()),
                old: old.into_iter().map(facts).collect(),
            }),
            stable_revision: stable,
        }
    }

    /// The update revision is our own hash of the template, which is there as soon as the template is; the
    /// stable one is the label `pod-template-hash` of its Pods.
    fn read(&self, snapshot: &Snapshot<'_>, _: Option<&str>) -> WorkloadCounts {
        let update = fingerprint(&snapshot.spec()["template"]);
        let (new, others): (Vec<&CachedReplicaSet>, Vec<&CachedReplicaSet>) =
            snapshot.sets.iter().partition(|set| set.template == update);
        let new = new.first();
        let hash = new.map(|set| set.hash().to_owned()).unwrap_or_default();
        let labelled = label(&snapshot.object, STABLE_REVISION).filter(|hash| !hash.is_empty());
        let stable = labelled.map(str::to_owned).or_else(|| running(&others));
        WorkloadCounts {
            replicas: number(&snapshot.spec()["replicas"], 1),
            updated: new.map_or(0, |set| set.pods),
            // One that is to have Pods is no less in the way than one that has.
            old: others.iter().map(|set| set.size.max(set.pods)).sum(),
            stable: stable.unwrap_or_else(|| hash.clone()),
            // Every hold writes the label.
            stable_is_guessed: false,
            update,
            hash,
            own_hash: None,
            partition: 0,
        }
    }

    fn update_type(&self, object: &Value) -> UpdateMode {
        if recreates(object) { UpdateMode::Recreate } else { UpdateMode::Rolling }
    }

    fn before(&self, sets: &[&CachedReplicaSet], _: &Value, new: &Value) -> OwnedReplicaSets {
        let template = fingerprint(&new["spec"]["template"]);
        let others: Vec<_> = sets.iter().copied().filter(|set| set.template != template).collect();
        let active = sets.iter().any(|set| has_pods(set));
        OwnedReplicaSets { running: Some(active), stable: running(&others), misjudged: false }
    }
}

impl Patcher for Deployments {
    fn hold(&self, object: &Value, hold: &HoldRequest<'_>) -> Value {
        let mut draft = Draft::default();
        draft.annotate(IN_PROGRESSING, mark(hold.rollout));
        draft.label_stable(object, hold.stable_revision);
        // `kubectl rollout undo` brings them back from a release under the other strategy.
        draft.forget_annotations(object, min_ready::ANNOTATIONS);
        draft.forget_annotations(object, super::blue_green::ANNOTATIONS);
        if !recreates(object) {
            draft.forget_annotations(object, ANNOTATIONS);
        }
        let by = hold.user_paused.then_some(PausedBy::User).or(PausedBy::of(object));
        pause::record(&mut draft, object, by);
        draft.set(&["spec", "paused"], json!(true));
        draft.patch()
    }

    /// A strategy that is asked for is kept, for when the Deployment is given back.
    fn keep_held(&self, old: &Value, new: &Value, keep: KeepHeld) -> Value {
        let mut draft = Draft::default();
        draft.restore_marks(old, new, keep);
        if keep.mark || keep.control {
            draft.restore_annotations(old, new, &[DEPLOYMENT_STRATEGY]);
            draft.restore_labels(old, new, &[STABLE_REVISION]);
        }
        if keep.control {
            draft.restore_annotations(old, new, &[DEPLOYMENT_EXTRA_STATUS]);
            draft.restore_labels(old, new, &[CONTROLLED_BY_ADVANCED]);
        }
        // Resuming ends the user's pause, but not the hold.
        pause::record(&mut draft, new, PausedBy::of(old).filter(|_| is_paused(new)));
        if (is_paused(old) || keep.restart) && !is_paused(new) {
            draft.set(&["spec", "paused"], json!(true));
        }
        let kept = annotation(new, DEPLOYMENT_STRATEGY).or(annotation(old, DEPLOYMENT_STRATEGY));
        let recreate = |object: &Value| object["spec"]["strategy"]["type"] == "Recreate";
        match (recreate(old), recreate(new), kept) {
            // A manifest may have bounds and leave the type to the server: beside Recreate they are refused.
            (true, still, Some(kept)) if !still || asked_bounds(new).is_object() => {
                draft
                    .set(&["spec", "strategy"], json!({"type": "Recreate", "rollingUpdate": null}));
                if let Some(kept) = with_rolling(kept, asked_bounds(new)) {
                    draft.annotate(DEPLOYMENT_STRATEGY, kept);
                }
            }
            // Recreate is ours where the strategy is kept; else nobody's in a release.
            (false, true, None) => {
                draft.set(&["spec", "strategy"], old["spec"]["strategy"].clone());
            }
            _ => {}
        }
        draft.patch()
    }

    fn take(&self, live: &Value, take: &TakeoverParams<'_>) -> Value {
        let mut draft = Draft::default();
        draft.annotate(CONTROL_INFO, take.control);
        draft.label(CONTROLLED_BY_ADVANCED, "true");
        draft.label_stable(live, take.stable);
        if let Some(Original::Rolling(own)) = take.keep {
            let mut kept = saved_defaults();
            // Without bounds: whose own strategy is Recreate is given that back.
            if !recreates(live) || !live["spec"]["strategy"]["rollingUpdate"].is_null() {
                kept["rollingUpdate"] = written(own);
            }
            if !is_strategy_saved(live) {
                draft.annotate(DEPLOYMENT_STRATEGY, kept.to_string());
            }
        }
        if take.held == HoldBy::Paused {
            draft.set(&["spec", "paused"], json!(true));
            draft.set(&["spec", "strategy"], json!({"type": "Recreate", "rollingUpdate": null}));
        }
        draft.patch()
    }

    fn hand_back(&self, live: &Value, restore: Option<Original>) -> Value {
        let mut draft = Draft::default();
        draft.annotate(CONTROL_INFO, Value::Null);
        let Some(Original::Rolling(own)) = restore else { return draft.patch() };
        draft.forget_annotations(live, self.extra_metadata().annotations);
        draft.forget_labels(live, &[CONTROLLED_BY_ADVANCED, STABLE_REVISION]);
        if PausedBy::of(live) != Some(PausedBy::User) {
            draft.set(&["spec", "paused"], Value::Null);
        }
        let recreate = saved(live).is_some_and(|saved| saved["rollingUpdate"].is_null());
        let strategy = match recreate {
            true => json!({"type": "Recreate", "rollingUpdate": null}),
            false => json!({"type": "RollingUpdate", "rollingUpdate": written(own)}),
        };
        draft.set(&["spec", "strategy"], strategy);
        draft.patch()
    }

    fn holds(&self, object: &Value) -> bool {
        let labelled =
            self.extra_metadata().labels.iter().any(|name| label(object, name).is_some());
        annotated(object, &[DEPLOYMENT_STRATEGY])
            || labelled
            || (marked(object) && is_paused(object))
    }

    fn held_fields(&self, object: &Value) -> &'static [&'static str] {
        if is_strategy_saved(object) {
            return &["strategy", "paused"];
        }
        if marked(object) && is_paused(object) { &["paused"] } else { &[] }
    }

    fn is_paused(&self, object: &Value) -> bool {
        is_paused(object)
    }

    fn corrupt_annotation(&self, object: &Value) -> Option<String> {
        let lost = is_strategy_saved(object) && saved(object).is_none();
        lost.then(|| DEPLOYMENT_STRATEGY.to_owned())
    }

    fn unheld_spec(&self, _: &Value) -> Value {
        json!({"paused": false, "strategy": {"type": "RollingUpdate"}})
    }

    fn extra_metadata(&self) -> ExtraMetadata {
        ExtraMetadata {
            annotations: &[DEPLOYMENT_STRATEGY, DEPLOYMENT_EXTRA_STATUS, PAUSED_BY],
            labels: &[STABLE_REVISION, CONTROLLED_BY_ADVANCED],
        }
    }

    fn lifts_hold(&self) -> String {
        let paused = |object: &str| format!("(has({object}.spec.paused) && {object}.spec.paused)");
        format!(
            "object.spec.strategy != oldObject.spec.strategy || {} != {}",
            paused("object"),
            paused("oldObject")
        )
    }
}

/// The hash of the ReplicaSet to go back to: as the label says, else of the earliest one that has Pods
/// and another template.
fn stable(live: &Value, old: &[&CachedReplicaSet]) -> Option<String> {
    if let Some(marked) = label(live, STABLE_REVISION).filter(|marked| !marked.is_empty()) {
        return Some(marked.to_owned());
    }
    running(old)
}

/// The hash of the earliest of these that has Pods; one without a number is the latest.
fn running(sets: &[&CachedReplicaSet]) -> Option<String> {
    let active = sets.iter().filter(|set| has_pods(set) && !set.hash().is_empty());
    let age = |set: &&&CachedReplicaSet| (revision(set).wrapping_sub(1), set.meta.name.clone());
    active.min_by_key(age).map(|set| set.hash().to_owned())
}

fn has_pods(set: &CachedReplicaSet) -> bool {
    set.size > 0 || set.pods > 0
}

/// Other words for the revision: what it would be called before its ReplicaSet is made, and what another
/// manager has labelled its Pods with.
fn aliases(template: &str, update: &str, pods: &[&CachedPod]) -> Vec<String> {
    let planned = (0..NAMES).map(|nth| replica_sets::hash(template, nth));
    let of_it = pods.iter().filter(|pod| pod.pod.revision == update);
    let labelled = of_it.map(|pod| pod.aliases.clone()).filter(|label| !label.is_empty());
    let words: BTreeSet<String> = planned.chain(labelled).filter(|word| word != update).collect();
    words.into_iter().collect()
}

/// The user's own bounds, whether they stand there or are saved.
pub(super) fn own_bounds(live: &Value) -> Rolling {
    let own = saved(live).as_ref().and_then(bounds).or_else(|| rolling(&live["spec"]));
    own.unwrap_or_default()
}

fn extra_status(live: &Value) -> Option<ExtraStatus> {
    let counts: Value = serde_json::from_str(annotation(live, DEPLOYMENT_EXTRA_STATUS)?).ok()?;
    Some(ExtraStatus {
        ready: number(&counts["updatedReadyReplicas"], 0),
        expected: number(&counts["expectedUpdatedReplicas"], 0),
    })
}

/// The patch that publishes a batch's counts.
pub fn extra_status_patch(ExtraStatus { ready, expected }: ExtraStatus) -> Value {
    let counts = json!({"updatedReadyReplicas": ready, "expectedUpdatedReplicas": expected});
    let mut draft = Draft::default();
    draft.annotate(DEPLOYMENT_EXTRA_STATUS, counts.to_string());
    draft.patch()
}

/// Beside a strategy of the user's own, the annotation is that of an earlier release.
fn is_strategy_saved(live: &Value) -> bool {
    recreates(live) && annotated(live, &[DEPLOYMENT_STRATEGY])
}

/// The strategy that was saved.
fn saved(live: &Value) -> Option<Value> {
    let saved = annotation(live, DEPLOYMENT_STRATEGY).filter(|_| is_strategy_saved(live))?;
    serde_json::from_str(saved).ok().filter(Value::is_object)
}

/// The bounds of `strategy.rollingUpdate`, while the type is RollingUpdate.
pub(super) fn rolling(spec: &Value) -> Option<Rolling> {
    let strategy = &spec["strategy"];
    (strategy["type"] != "Recreate").then(|| bounds(strategy).unwrap_or_default())
}

/// `rollingUpdate` of a strategy; what is missing is as the API server fills it in.
fn bounds(strategy: &Value) -> Option<Rolling> {
    let rolling = strategy.get("rollingUpdate").filter(|rolling| rolling.is_object())?;
    let absent = Rolling::default();
    Some(Rolling {
        max_surge: count(&rolling["maxSurge"]).unwrap_or(absent.max_surge),
        max_unavailable: count(&rolling["maxUnavailable"]).unwrap_or(absent.max_unavailable),
    })
}

fn written(rolling: Rolling) -> Value {
    let count = |count| resources::replicas::IntOrString::from(count).0;
    json!({
        "maxSurge": count(rolling.max_surge),
        "maxUnavailable": count(rolling.max_unavailable),
    })
}

pub(super) fn recreates(live: &Value) -> bool {
    live["spec"]["strategy"]["type"] == "Recreate"
}

/// `rollingUpdate`, null where there is none.
fn asked_bounds(object: &Value) -> &Value {
    &object["spec"]["strategy"]["rollingUpdate"]
}

/// The kept strategy with these bounds; `None` where it has them. One that cannot be read is mended by it.
fn with_rolling(kept: &str, rolling: &Value) -> Option<String> {
    let strategy = serde_json::from_str(kept).ok().filter(Value::is_object);
    let mut strategy = strategy.unwrap_or_else(saved_defaults);
    if !rolling.is_object() || strategy["rollingUpdate"] == *rolling {
        return None;
    }
    strategy["rollingUpdate"] = rolling.clone();
    Some(strategy.to_string())
}

/// What is saved, but for the bounds.
fn saved_defaults() -> Value {
    json!({"rollingStyle": "Partition", "paused": false, "partition": 0})
}
