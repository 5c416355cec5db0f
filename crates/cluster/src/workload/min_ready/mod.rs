//! Deployments under the MinReadySeconds strategy: held by a `minReadySeconds` that no Pod reaches, and moved
//! by `maxUnavailable`. See [`engine::mover::window`].
//!
//! Kubernetes copies a Deployment's annotations to its ReplicaSet, and `kubectl rollout undo` copies them back.
//! So annotations that arrive with a new template may be from an earlier release.

mod saved;

use api::batches::IntOrString;
use api::batches::names::{
    CONTROL_INFO, CONTROLLED_BY_ADVANCED, HELD_MAX_UNAVAILABLE, IN_PROGRESSING,
    INITIAL_AVAILABILITY, ORIGINAL_MAX_UNAVAILABLE, ORIGINAL_MIN_READY, ORIGINAL_PROGRESS_DEADLINE,
    STABLE_REVISION,
};
use engine::admit::workload::UpdateMode;
use engine::front::batch_release::{
    Availability, Mechanism, MinReadyDeployment, Original, Rolling, TargetWorkload,
};
use engine::mover::replica_sets::Bounds;
use engine::mover::window::with_surge;
use engine::quantity::IntOrPercent;
use jiff::SignedDuration;
use serde_json::{Value, json};

use self::saved::{SavedValues, held_window, is_allowed, parse_count};
use super::deployment::{ADAPTER as DEFAULT, recreates, rolling};
use super::{
    Adapter, Draft, ExtraMetadata, HoldRequest, KeepHeld, OwnedReplicaSets, Ownership, Patcher,
    Reader, Snapshot, TakeoverParams, Variant, WorkloadCounts, annotated, annotation, label, mark,
    marked, number, replica_sets,
};
use crate::cached::CachedReplicaSet;

/// Kubernetes reads this as "no deadline".
const RAISED_DEADLINE: u32 = i32::MAX as u32;
/// The API server requires less than the deadline.
const RAISED_MIN_READY: u32 = RAISED_DEADLINE - 1;
const RAISED: [(&str, u32); 2] =
    [("minReadySeconds", RAISED_MIN_READY), ("progressDeadlineSeconds", RAISED_DEADLINE)];
const WINDOW: &[&str] = &["spec", "strategy", "rollingUpdate", "maxUnavailable"];

pub(super) const ANNOTATIONS: &[&str] = &[
    ORIGINAL_MIN_READY,
    ORIGINAL_PROGRESS_DEADLINE,
    ORIGINAL_MAX_UNAVAILABLE,
    HELD_MAX_UNAVAILABLE,
    INITIAL_AVAILABILITY,
];

pub(super) const VARIANTS: &[Variant] =
    &[Variant { applies, starts, adapter: Adapter { reader: &MinReady, patcher: &MinReady } }];

fn applies(object: &Value) -> bool {
    is_raised(object)
        || (annotated(object, ANNOTATIONS) && label(object, CONTROLLED_BY_ADVANCED).is_none())
}

/// A release that began under one strategy ends under it, whatever the gate says by then.
fn starts(object: &Value, gate: bool) -> bool {
    let held_by_default =
        label(object, CONTROLLED_BY_ADVANCED).is_some() || (marked(object) && is_paused(object));
    is_raised(object) || (gate && !held_by_default)
}

/// The user's values that pace a Deployment's release, if it runs under this strategy.
pub fn min_ready_pace(object: &Value) -> Option<Availability> {
    applies(object).then(|| saved::pace(object))
}

/// How many new Pods it runs beyond a step of `target`, if it runs under this strategy.
pub fn min_ready_surge(object: &Value, target: u32) -> Option<u32> {
    let (pace, replicas) = (min_ready_pace(object)?, number(&object["spec"]["replicas"], 1));
    let bounds = Bounds::of(rolling(&object["spec"])?.max_surge, pace.max_unavailable, replicas);
    Some(with_surge(target, bounds, replicas).saturating_sub(target))
}

struct MinReady;

impl Reader for MinReady {
    fn body(&self, snapshot: &Snapshot<'_>, claimed: Ownership) -> TargetWorkload {
        let live = &snapshot.object;
        let mut body = DEFAULT.reader.body(snapshot, claimed);
        let Availability { min_ready, max_unavailable, .. } = saved::pace(live);
        let (bounds, replicas) = (rolling(&live["spec"]), body.workload.replicas);
        let sets = snapshot.sets.iter();
        body.workload.min_ready = SignedDuration::from_secs(min_ready.into());
        body.max_unavailable = Some(max_unavailable);
        body.corrupt_annotation = None;
        body.mechanism = Mechanism::MinReady(MinReadyDeployment {
            held: is_intact(live),
            window: bounds.map(|it| it.max_unavailable),
            rolling: Rolling { max_unavailable, ..bounds.unwrap_or_default() },
            restore: saved::to_restore(live),
            error: SavedValues::of(live).parse(live).err(),
            sets: sets
                .map(|set| (set.hash().to_owned(), replica_sets::facts(set, replicas)))
                .collect(),
        });
        body
    }

    fn read(&self, snapshot: &Snapshot<'_>, stable: Option<&str>) -> WorkloadCounts {
        DEFAULT.reader.read(snapshot, stable)
    }

    fn update_type(&self, object: &Value) -> UpdateMode {
        DEFAULT.reader.update_type(object)
    }

    fn before(&self, sets: &[&CachedReplicaSet], new: &Value) -> OwnedReplicaSets {
        DEFAULT.reader.before(sets, new)
    }
}

impl Patcher for MinReady {
    fn hold(&self, object: &Value, hold: &HoldRequest<'_>) -> Value {
        let mut draft = raise(object, object, KeepHeld { restart: true, ..KeepHeld::default() });
        draft.annotate(IN_PROGRESSING, mark(hold.rollout));
        draft.label_stable(object, hold.stable_revision);
        draft.patch()
    }

    fn keep_held(&self, old: &Value, new: &Value, keep: KeepHeld) -> Value {
        let mut draft = raise(old, new, keep);
        draft.restore_marks(old, new, keep);
        draft.restore_labels(old, new, &[STABLE_REVISION]);
        draft.patch()
    }

    fn refusal(&self, old: &Value, new: &Value) -> Option<String> {
        if recreates(new) && !recreates(old) {
            return Some(
                "the strategy Recreate replaces all Pods at once: keep spec.strategy.type at RollingUpdate, or \
                 end the release first"
                    .to_owned(),
            );
        }
        // The API server only gets to validate the raised values.
        SavedValues::of(old).parse(old).ok()?;
        let error = SavedValues::after(old, new, old).parse(new).err()?;
        let repaired = SavedValues::after(old, new, new).parse(new).is_ok();
        (!repaired).then(|| {
            format!("its own settings could not be restored afterwards ({error}): correct them")
        })
    }

    fn take(&self, live: &Value, take: &TakeoverParams<'_>) -> Value {
        let mut draft = raise(live, live, KeepHeld::default());
        draft.annotate(CONTROL_INFO, take.control);
        draft.label_stable(live, take.stable);
        draft.patch()
    }

    fn release(&self, live: &Value, restore: Option<Original>) -> Value {
        let mut draft = Draft::default();
        if let Some(Original::Availability(own)) = restore {
            draft.set(&["spec"], restored_spec(live, own));
            draft.forget_annotations(live, ANNOTATIONS);
            draft.forget_labels(live, &[STABLE_REVISION]);
        } else {
            draft = raise(live, live, KeepHeld::default());
        }
        draft.annotate(CONTROL_INFO, Value::Null);
        draft.patch()
    }

    fn holds(&self, object: &Value) -> bool {
        applies(object)
    }

    /// Damaged annotations stop the release instead: see [`MinReadyDeployment::error`].
    fn corrupt_annotation(&self, _: &Value) -> Option<String> {
        None
    }

    fn unheld_spec(&self, object: &Value) -> Value {
        restored_spec(object, saved::to_restore(object))
    }

    fn extra_metadata(&self) -> ExtraMetadata {
        ExtraMetadata { annotations: ANNOTATIONS, labels: &[STABLE_REVISION] }
    }

    /// The default adapter's condition already covers `strategy` and `paused`.
    fn lifts_hold(&self) -> String {
        let raised = |object: &str| {
            let is = |(field, value)| {
                format!("has({object}.spec.{field}) && {object}.spec.{field} == {value}")
            };
            RAISED.map(is).join(" && ")
        };
        format!("({} && !({}))", raised("oldObject"), raised("object"))
    }
}

/// The patch that moves the window.
pub(crate) fn window_patch(live: &Value, window: IntOrPercent) -> Value {
    let mut draft = raise(live, live, KeepHeld::default());
    draft.set(WINDOW, IntOrString::from(window).0);
    draft.annotate(HELD_MAX_UNAVAILABLE, window.to_string());
    draft.patch()
}

/// Saves the user's values that `new` carries and overrides them. Patches only what differs.
fn raise(old: &Value, new: &Value, keep: KeepHeld) -> Draft {
    let mut draft = Draft::default();
    draft.forget_annotations(new, DEFAULT.patcher.extra_metadata().annotations);
    // An edit of the annotations alone stands, because that is how they are repaired.
    let replaced = keep.restart || keep.mark || keep.control;
    let values = SavedValues::after(old, new, if replaced { old } else { new });
    values.save(&mut draft, new);

    let before = annotation(old, INITIAL_AVAILABILITY).map(str::to_owned);
    let current = values.parse(new).is_ok().then(|| values.to_initial());
    let initial = if keep.restart { current.or(before) } else { before.or(current) };
    if initial.as_deref() != annotation(new, INITIAL_AVAILABILITY) {
        draft.annotate(INITIAL_AVAILABILITY, json!(initial));
    }

    for (field, value) in RAISED.into_iter().filter(|(field, value)| new["spec"][field] != *value) {
        draft.set(&["spec", field], json!(value));
    }
    // Under Recreate there is no window, and unpausing would replace all Pods.
    let Some(live) = max_unavailable(new) else { return draft };
    if is_paused(new) {
        draft.set(&["spec", "paused"], Value::Null);
    }
    let closed = IntOrPercent::Int((!has_surge(new)).into());
    let window = open_window(old, new).filter(|_| !keep.restart).unwrap_or(closed);
    let text = window.to_string();
    if live != text {
        draft.set(WINDOW, IntOrString::from(window).0);
    }
    if annotation(new, HELD_MAX_UNAVAILABLE) != Some(&text) {
        draft.annotate(HELD_MAX_UNAVAILABLE, text);
    }
    draft
}

/// The window after an update: the operator's new one, or else the old one unless it was tampered with.
fn open_window(old: &Value, new: &Value) -> Option<IntOrPercent> {
    let recorded = Some(new).filter(|new| annotated(new, &[HELD_MAX_UNAVAILABLE]));
    let source = recorded.into_iter().chain([old]).find(|object| is_intact(object))?;
    parse_count(&max_unavailable(source)?).filter(|window| is_allowed(*window, new))
}

fn restored_spec(live: &Value, own: Availability) -> Value {
    let mut spec = json!({
        "minReadySeconds": (own.min_ready > 0).then_some(own.min_ready),
        "progressDeadlineSeconds": own.deadline,
    });
    if !recreates(live) {
        spec["strategy"]["rollingUpdate"]["maxUnavailable"] =
            IntOrString::from(own.max_unavailable).0;
    }
    spec
}

/// Whether [`raise`] would leave the spec as it is.
fn is_intact(object: &Value) -> bool {
    RAISED.iter().all(|(field, value)| object["spec"][field] == *value)
        && (recreates(object)
            || (!is_paused(object) && max_unavailable(object) == held_window(object)))
}

fn is_raised(object: &Value) -> bool {
    object["spec"]["minReadySeconds"] == RAISED_MIN_READY
}

fn is_paused(object: &Value) -> bool {
    object["spec"]["paused"] == true
}

fn has_surge(object: &Value) -> bool {
    rolling(&object["spec"]).is_none_or(|it| it.max_surge.of(1) > 0)
}

/// `maxUnavailable` as text, valid or not; `None` under Recreate.
fn max_unavailable(object: &Value) -> Option<String> {
    match &object["spec"]["strategy"]["rollingUpdate"]["maxUnavailable"] {
        _ if recreates(object) => None,
        Value::Null => Some(Rolling::default().max_unavailable.to_string()),
        Value::String(text) => Some(text.clone()),
        number => Some(number.to_string()),
    }
}
