//! Deployments under the MinReadySeconds strategy: held by a `minReadySeconds` that no Pod reaches, and moved
//! by `maxUnavailable`. See [`engine::mover::window`].

mod saved;
mod superseded;

pub use superseded::raised_min_ready;
pub use superseded::{lowered_min_ready, raised_sets};

use engine::admit::workload::UpdateMode;
use engine::front::Style;
use engine::front::batch_release::{
    Availability, Mechanism, MinReadyDeployment, Original, Rolling, TargetWorkload,
};
use engine::mover::replica_sets::Bounds;
use engine::mover::window::with_surge;
use engine::quantity::IntOrPercent;
use jiff::SignedDuration;
use resources::replicas::IntOrString;
use resources::rollout::names::{
    CONTROL_INFO, CONTROLLED_BY_ADVANCED, HELD_MAX_UNAVAILABLE, IN_PROGRESSING,
    INITIAL_AVAILABILITY, ORIGINAL_MAX_UNAVAILABLE, ORIGINAL_MIN_READY, ORIGINAL_PROGRESS_DEADLINE,
    PAUSED_BY, STABLE_REVISION, UNCHANGED_TEMPLATE,
};
use serde_json::{Value, json};

use self::saved::{SavedValues, held_window, is_allowed, parse_count};
use super::deployment::{self, ADAPTER as DEFAULT, recreates, rolling};
use super::pause::{self, PausedBy, is_paused};
use super::{
    Adapter, Draft, ExtraMetadata, HoldChoice, HoldRequest, KeepHeld, OwnedReplicaSets, Ownership,
    Patcher, Reader, Snapshot, TakeoverParams, Variant, WorkloadCounts, annotated, blue_green,
    label, mark, marked, number, replica_sets,
};
use crate::cached::CachedReplicaSet;
use crate::json::annotation;
use crate::template::fingerprint;

/// Kubernetes reads this as "no deadline".
pub(super) const RAISED_DEADLINE: u32 = i32::MAX as u32;
/// The API server requires less than the deadline.
pub(super) const RAISED_MIN_READY: u32 = RAISED_DEADLINE - 1;
pub(super) const RAISED: [(&str, u32); 2] =
    [("minReadySeconds", RAISED_MIN_READY), ("progressDeadlineSeconds", RAISED_DEADLINE)];
pub(super) const DEFAULT_DEADLINE: u32 = 600;
const WINDOW: &[&str] = &["spec", "strategy", "rollingUpdate", "maxUnavailable"];

/// The annotations that a release under this strategy may set.
const ALL_ANNOTATIONS: &[&str] = &[
    PAUSED_BY,
    ORIGINAL_MIN_READY,
    ORIGINAL_PROGRESS_DEADLINE,
    ORIGINAL_MAX_UNAVAILABLE,
    HELD_MAX_UNAVAILABLE,
    INITIAL_AVAILABILITY,
    UNCHANGED_TEMPLATE,
];
/// Those that the default strategy does not share.
pub(super) const ANNOTATIONS: &[&str] = ALL_ANNOTATIONS.split_at(1).1;

pub(super) const VARIANT: Variant =
    Variant { applies, starts, adapter: Adapter { reader: &MinReady, patcher: &MinReady } };

fn applies(object: &Value) -> bool {
    is_raised(object)
        || (annotated(object, ANNOTATIONS) && label(object, CONTROLLED_BY_ADVANCED).is_none())
}

/// A release that began under one strategy ends under it, whatever the gate says by then.
fn starts(object: &Value, choice: HoldChoice) -> bool {
    let gate = choice.min_ready_gate && choice.style == Style::Partition;
    let held_by_default =
        label(object, CONTROLLED_BY_ADVANCED).is_some() || (marked(object) && is_paused(object));
    is_raised(object) || (gate && !held_by_default)
}

/// The user's values that pace a Deployment's release, if it runs under this strategy.
pub fn min_ready_pace(object: &Value) -> Option<Availability> {
    (applies(object) && !blue_green::applies(object)).then(|| saved::pace(object))
}

/// The user's values, if this strategy or blue-green has raised them.
pub fn own_availability(object: &Value) -> Option<Availability> {
    blue_green::own_availability(object).or_else(|| min_ready_pace(object))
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
        let (sets, raised) = (snapshot.sets.iter(), raised_sets(live, &snapshot.sets));
        body.workload.min_ready = SignedDuration::from_secs(min_ready.into());
        body.max_unavailable = Some(max_unavailable);
        body.corrupt_annotation = None;
        body.mechanism = Mechanism::MinReady(MinReadyDeployment {
            held: is_intact(live),
            paused: PausedBy::of(live) == Some(PausedBy::Release),
            raised: raised.into_iter().map(|set| set.meta.name.clone()).collect(),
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

    fn before(&self, sets: &[&CachedReplicaSet], old: &Value, new: &Value) -> OwnedReplicaSets {
        let misjudged = superseded::would_remove_ready_pods(sets, old, new);
        OwnedReplicaSets { misjudged, ..DEFAULT.reader.before(sets, old, new) }
    }
}

impl Patcher for MinReady {
    fn hold(&self, object: &Value, hold: &HoldRequest<'_>) -> Value {
        let keep = KeepHeld { restart: true, ..KeepHeld::default() };
        let mut draft;
        if hold.unchanged && !is_raised(object) {
            // Raised, the value would reach the running ReplicaSet and make all its Pods unavailable.
            draft = save(object, object, keep);
            draft.annotate(UNCHANGED_TEMPLATE, fingerprint(&object["spec"]["template"]));
        } else {
            draft = raise(object, object, keep);
        }
        if hold.user_paused {
            draft.set(&["spec", "paused"], json!(true));
            pause::record(&mut draft, object, Some(PausedBy::User));
        }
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
        (!repaired).then(|| cannot_restore(error))
    }

    fn take(&self, live: &Value, take: &TakeoverParams<'_>) -> Value {
        let mut draft = raise(live, live, KeepHeld::default());
        draft.annotate(CONTROL_INFO, take.control);
        draft.label_stable(live, take.stable);
        draft.patch()
    }

    fn hand_back(&self, live: &Value, restore: Option<Original>) -> Value {
        let mut draft = Draft::default();
        if let Some(Original::Availability(own)) = restore {
            draft.set(&["spec"], restored_spec(live, own));
            draft.forget_annotations(live, ALL_ANNOTATIONS);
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

    fn held_fields(&self, object: &Value) -> &'static [&'static str] {
        let fields = &["strategy", "paused", "minReadySeconds", "progressDeadlineSeconds"];
        if is_raised(object) { fields } else { &[] }
    }

    fn is_paused(&self, object: &Value) -> bool {
        is_paused(object)
    }

    /// Damaged annotations stop the release instead: see [`MinReadyDeployment::error`].
    fn corrupt_annotation(&self, _: &Value) -> Option<String> {
        None
    }

    fn unheld_spec(&self, object: &Value) -> Value {
        restored_spec(object, saved::to_restore(object))
    }

    fn extra_metadata(&self) -> ExtraMetadata {
        ExtraMetadata { annotations: ALL_ANNOTATIONS, labels: &[STABLE_REVISION] }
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

/// The refusal of values that the API server would not take back.
pub(super) fn cannot_restore(error: impl std::fmt::Display) -> String {
    format!("its own settings could not be restored afterwards ({error}): correct them")
}

/// The patch that moves the window.
pub fn window_patch(live: &Value, window: IntOrPercent) -> Value {
    let mut draft = raise(live, live, KeepHeld::default());
    draft.set(WINDOW, IntOrString::from(window).0);
    draft.annotate(HELD_MAX_UNAVAILABLE, window.to_string());
    draft.patch()
}

/// The patch that begins or ends the release's own pause.
pub fn pause_patch(live: &Value, paused: bool) -> Value {
    let mut draft = Draft::default();
    pause::set(&mut draft, live, paused.then_some(PausedBy::Release));
    draft.patch()
}

/// Whether an update replaces more than single fields, so that its annotations say nothing.
fn replaces(keep: KeepHeld) -> bool {
    keep.restart || keep.mark || keep.control
}

/// Saves the user's values that `new` carries. Patches only what differs.
fn save(old: &Value, new: &Value, keep: KeepHeld) -> Draft {
    let mut draft = Draft::default();
    draft.forget_annotations(new, deployment::ANNOTATIONS);
    draft.forget_annotations(new, blue_green::ANNOTATIONS);
    // An edit of the annotations alone stands, because that is how they are repaired.
    let values = SavedValues::after(old, new, if replaces(keep) { old } else { new });
    values.save(&mut draft, new);

    let before = annotation(old, INITIAL_AVAILABILITY).map(str::to_owned);
    let current = values.parse(new).is_ok().then(|| values.to_initial());
    let initial = if keep.restart { current.or(before) } else { before.or(current) };
    if initial.as_deref() != annotation(new, INITIAL_AVAILABILITY) {
        draft.annotate(INITIAL_AVAILABILITY, json!(initial));
    }
    draft
}

/// Saves the user's values and overrides them.
fn raise(old: &Value, new: &Value, keep: KeepHeld) -> Draft {
    let mut draft = save(old, new, keep);
    // Under Recreate, unpausing would replace all Pods.
    if !recreates(new) {
        pause::set(&mut draft, new, paused_by(old, new, keep));
    }
    if is_unchanged(old, new) {
        draft.restore_annotations(old, new, &[UNCHANGED_TEMPLATE]);
        return draft;
    }
    draft.forget_annotations(new, &[UNCHANGED_TEMPLATE]);
    for (field, value) in RAISED.into_iter().filter(|(field, value)| new["spec"][field] != *value) {
        draft.set(&["spec", field], json!(value));
    }
    let Some(live) = max_unavailable(new) else { return draft };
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

/// Who has the Deployment paused after an update. Only the operator changes `paused` and its annotation together.
fn paused_by(old: &Value, new: &Value, keep: KeepHeld) -> Option<PausedBy> {
    let resumed = !is_paused(new) && !annotated(new, &[PAUSED_BY]) && !replaces(keep);
    match PausedBy::of(old) {
        Some(PausedBy::User) if is_paused(new) => Some(PausedBy::User),
        Some(PausedBy::Release) => (!resumed).then_some(PausedBy::Release),
        _ if keep.restart && keep.misjudged => Some(PausedBy::Release),
        _ => PausedBy::of(new).filter(|by| *by == PausedBy::Release),
    }
}

/// Whether `old` is in a release of a new rollout id alone, and `new` still has that template.
fn is_unchanged(old: &Value, new: &Value) -> bool {
    let same = |hash: &str| hash == fingerprint(&new["spec"]["template"]);
    !is_raised(new) && annotation(old, UNCHANGED_TEMPLATE).is_some_and(same)
}

/// The window after an update: the operator's new one, or else the old one unless it was tampered with.
fn open_window(old: &Value, new: &Value) -> Option<IntOrPercent> {
    let recorded = Some(new).filter(|new| annotated(new, &[HELD_MAX_UNAVAILABLE]));
    let source = recorded.into_iter().chain([old]).find(|it| is_raised(it) && is_intact(it))?;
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
        if is_paused(live) && PausedBy::of(live) != Some(PausedBy::User) {
            spec["paused"] = Value::Null;
        }
    }
    spec
}

/// Whether [`raise`] would leave the spec as it is.
fn is_intact(object: &Value) -> bool {
    let raised = RAISED.iter().all(|(field, value)| object["spec"][field] == *value);
    let windowed = max_unavailable(object) == held_window(object);
    let stray_pause = is_paused(object) && PausedBy::of(object).is_none();
    (raised && (recreates(object) || (windowed && !stray_pause))) || is_unchanged(object, object)
}

pub(super) fn is_raised(object: &Value) -> bool {
    object["spec"]["minReadySeconds"] == RAISED_MIN_READY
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
