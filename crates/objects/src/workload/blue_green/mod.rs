//! Deployments and CloneSets in a blue-green release: held by a `minReadySeconds` that no Pod reaches, and moved
//! by `maxSurge`. See [`engine::mover::surge`].
//!
//! A new template closes the workload and leaves `maxSurge` as it is, so that neither old nor new Pods go.

mod fields;

use engine::admit::workload::UpdateMode;
use engine::front::Style;
use engine::front::batch_release::{
    Availability, BlueGreenWorkload, Mechanism, Original, TargetWorkload,
};
use engine::mover::surge::Opening;
use jiff::SignedDuration;
use resources::rollout::names::{
    CONTROL_INFO, CONTROLLED_BY_ADVANCED, HELD_SURGE, IN_PROGRESSING, ORIGINAL_DEPLOYMENT_STRATEGY,
    PAUSED_BY, STABLE_REVISION,
};
use serde_json::{Value, json};

use self::fields::{Layout, OwnValues, record, recorded};
use super::deployment::{self, recreates};
use super::min_ready::{self, RAISED, is_raised, raised_sets};
use super::pause::{self, PausedBy, is_paused};
use super::{
    Adapter, Draft, ExtraMetadata, HoldChoice, HoldRequest, KeepHeld, OwnedReplicaSets, Ownership,
    Patcher, Reader, Snapshot, TakeoverParams, Variant, WorkloadCounts, annotated, cloneset, label,
    mark, replica_sets,
};
use crate::cached::CachedReplicaSet;
use crate::json::annotation;
use crate::kind::Kind;

const ALL_ANNOTATIONS: &[&str] = &[PAUSED_BY, ORIGINAL_DEPLOYMENT_STRATEGY, HELD_SURGE];
/// Those that no other strategy sets.
pub(super) const ANNOTATIONS: &[&str] = ALL_ANNOTATIONS.split_at(1).1;

const DEPLOYMENTS: BlueGreen = BlueGreen { base: deployment::ADAPTER, layout: Layout::Deployment };
const FLAT: BlueGreen =
    BlueGreen { base: cloneset::ADAPTER, layout: Layout::CloneSet(&["updateStrategy"]) };
const NESTED: BlueGreen = BlueGreen {
    base: cloneset::V1BETA1.adapter,
    layout: Layout::CloneSet(&["updateStrategy", "rollingUpdate"]),
};

/// It comes before the MinReadySeconds strategy, which goes by the raised value alone.
pub(super) const DEPLOYMENT: Variant = Variant {
    applies,
    starts: |object, choice| {
        let other = label(object, CONTROLLED_BY_ADVANCED).is_some() || is_raised(object);
        starts(object, choice, other)
    },
    adapter: Adapter { reader: &DEPLOYMENTS, patcher: &DEPLOYMENTS },
};

pub(super) const CLONE_SET_V1BETA1: Variant = Variant {
    applies: |object| cloneset::is_v1beta1(object) && applies(object),
    starts: |object, choice| {
        cloneset::is_v1beta1(object) && starts(object, choice, NESTED.base.patcher.holds(object))
    },
    adapter: Adapter { reader: &NESTED, patcher: &NESTED },
};

pub(super) const CLONE_SET_V1ALPHA1: Variant = Variant {
    applies,
    starts: |object, choice| starts(object, choice, FLAT.base.patcher.holds(object)),
    adapter: Adapter { reader: &FLAT, patcher: &FLAT },
};

/// Whether a blue-green release holds the workload.
pub fn applies(object: &Value) -> bool {
    is_raised(object) && annotated(object, ANNOTATIONS)
}

/// A release that began under another strategy ends under it.
fn starts(object: &Value, choice: HoldChoice, held_otherwise: bool) -> bool {
    applies(object) || (choice.style == Style::BlueGreen && !held_otherwise)
}

/// The user's own values, if a blue-green release holds the workload.
pub(super) fn own_availability(object: &Value) -> Option<Availability> {
    applies(object).then(|| OwnValues::saved(object).unwrap_or_default().availability())
}

/// The patch that sets `maxSurge`, and opens or closes the workload.
pub fn surge_patch(kind: Kind, live: &Value, opening: Opening) -> Value {
    let adapter = match kind {
        Kind::Deployment => DEPLOYMENTS,
        _ if cloneset::is_v1beta1(live) => NESTED,
        _ => FLAT,
    };
    adapter.raise(live, live, opening).patch()
}

struct BlueGreen {
    /// The kind's own adapter, which reads revisions and counts.
    base: Adapter,
    layout: Layout,
}

impl BlueGreen {
    fn is_deployment(&self) -> bool {
        self.layout == Layout::Deployment
    }

    /// Saves the user's values that `new` carries, and overrides them. Patches only what differs.
    fn raise(&self, old: &Value, new: &Value, opening: Opening) -> Draft {
        let mut draft = Draft::default();
        let own = self.layout.own_after(old, new);
        if OwnValues::saved(new).as_ref() != Some(&own) {
            draft.annotate(ORIGINAL_DEPLOYMENT_STRATEGY, own.text());
        }
        if recorded(new) != Some(opening) {
            draft.annotate(HELD_SURGE, record(opening));
        }
        for (field, value) in self.layout.held(new, opening) {
            if *self.layout.get(new, field) != value {
                draft.set(&self.layout.path(field), value);
            }
        }
        if self.is_deployment() {
            // Resuming ends the user's pause, but not the hold.
            let by_user = PausedBy::of(old) == Some(PausedBy::User) && is_paused(new);
            let by = if by_user { PausedBy::User } else { PausedBy::Release };
            pause::set(&mut draft, new, (!opening.open).then_some(by));
            if recreates(new) {
                draft.set(&["spec", "strategy", "type"], json!("RollingUpdate"));
            }
        }
        draft
    }

    fn closed(&self, object: &Value) -> Opening {
        Opening { open: false, ..self.layout.opening(object) }
    }

    fn restored_spec(&self, live: &Value) -> Value {
        let (mut draft, own) = (Draft::default(), self.layout.own(live));
        let fields = self.layout.held(live, self.closed(live)).into_iter().map(|(field, _)| field);
        let bounded = |path: &[&str]| path.len() == 2 || !recreates(live);
        for field in fields.filter(|field| bounded(&self.layout.path(field))) {
            draft.set(&self.layout.path(field), own.get(field).clone());
        }
        if self.is_deployment() && is_paused(live) && PausedBy::of(live) != Some(PausedBy::User) {
            draft.set(&["spec", "paused"], Value::Null);
        }
        draft.patch()["spec"].take()
    }
}

impl Reader for BlueGreen {
    fn body(&self, snapshot: &Snapshot<'_>, claimed: Ownership) -> TargetWorkload {
        let live = &snapshot.object;
        let mut body = self.base.reader.body(snapshot, claimed);
        let (own, opening) = (self.layout.own(live), self.layout.opening(live));
        let facts = |set: &&CachedReplicaSet| {
            (set.hash().to_owned(), replica_sets::facts(set, body.workload.replicas))
        };
        let raised = raised_sets(live, &snapshot.sets);
        body.mechanism = Mechanism::BlueGreen(BlueGreenWorkload {
            held: self.raise(live, live, opening).patch()["spec"].is_null(),
            opening,
            own: own.availability(),
            sets: self.is_deployment().then(|| snapshot.sets.iter().map(facts).collect()),
            raised: raised.into_iter().map(|set| set.meta.name.clone()).collect(),
        });
        body.workload.min_ready = SignedDuration::from_secs(own.availability().min_ready.into());
        body.max_unavailable = own.max_unavailable();
        body.corrupt_annotation = self.corrupt_annotation(live);
        body
    }

    fn read(&self, snapshot: &Snapshot<'_>, stable: Option<&str>) -> WorkloadCounts {
        self.base.reader.read(snapshot, stable)
    }

    fn update_type(&self, object: &Value) -> UpdateMode {
        self.base.reader.update_type(object)
    }

    fn before(&self, sets: &[&CachedReplicaSet], old: &Value, new: &Value) -> OwnedReplicaSets {
        self.base.reader.before(sets, old, new)
    }
}

impl Patcher for BlueGreen {
    fn hold(&self, object: &Value, hold: &HoldRequest<'_>) -> Value {
        let mut draft = self.raise(object, object, self.closed(object));
        draft.annotate(IN_PROGRESSING, mark(hold.rollout));
        if self.is_deployment() {
            draft.label_stable(object, hold.stable_revision);
            // `kubectl rollout undo` brings them back from a release under another strategy.
            draft.forget_annotations(object, min_ready::ANNOTATIONS);
            draft.forget_annotations(object, deployment::ANNOTATIONS);
            if hold.user_paused {
                pause::record(&mut draft, object, Some(PausedBy::User));
            }
        }
        draft.patch()
    }

    fn keep_held(&self, old: &Value, new: &Value, keep: KeepHeld) -> Value {
        // Only the operator changes the record, and never in a write that replaces the object.
        let asked = recorded(new).filter(|_| !keep.mark && !keep.control);
        let opening = match keep.restart {
            true => self.closed(old),
            false => asked.unwrap_or_else(|| self.layout.opening(old)),
        };
        let mut draft = self.raise(old, new, opening);
        draft.restore_marks(old, new, keep);
        draft.restore_labels(old, new, &[STABLE_REVISION]);
        draft.patch()
    }

    fn refusal(&self, old: &Value, new: &Value) -> Option<String> {
        let strategy = &new["spec"]["updateStrategy"];
        let types = [
            &new["spec"]["strategy"]["type"],
            &strategy["type"],
            &strategy["rollingUpdate"]["podUpdatePolicy"],
        ];
        let mut types = types.into_iter().filter_map(Value::as_str);
        if let Some(own) = types.find(|it| ["Recreate", "OnDelete", "InPlaceOnly"].contains(it)) {
            return Some(format!(
                "the strategy {own} runs no new Pods beside the old ones, as blue-green needs: choose another \
                 strategy, or disable the Rollout first"
            ));
        }
        // Values that are damaged already must not keep out every write.
        let error = self.layout.own_after(old, new).error()?;
        self.layout.own_after(old, old).error().is_none().then(|| min_ready::cannot_restore(error))
    }

    fn take(&self, live: &Value, take: &TakeoverParams<'_>) -> Value {
        let mut draft = self.raise(live, live, self.layout.opening(live));
        draft.annotate(CONTROL_INFO, take.control);
        draft.label_stable(live, take.stable.filter(|_| self.is_deployment()));
        draft.patch()
    }

    fn hand_back(&self, live: &Value, restore: Option<Original>) -> Value {
        let mut draft = Draft::default();
        if restore.is_some() {
            draft.set(&["spec"], self.restored_spec(live));
            draft.forget_annotations(live, self.extra_metadata().annotations);
            draft.forget_labels(live, self.extra_metadata().labels);
        }
        draft.annotate(CONTROL_INFO, Value::Null);
        draft.patch()
    }

    fn holds(&self, object: &Value) -> bool {
        applies(object)
    }

    fn held_fields(&self, _: &Value) -> &'static [&'static str] {
        &["strategy", "updateStrategy", "paused", "minReadySeconds", "progressDeadlineSeconds"]
    }

    fn is_paused(&self, object: &Value) -> bool {
        self.base.patcher.is_paused(object)
    }

    fn corrupt_annotation(&self, object: &Value) -> Option<String> {
        let lost = annotation(object, HELD_SURGE).is_some()
            && OwnValues::saved(object).is_none_or(|own| own.error().is_some());
        lost.then(|| ORIGINAL_DEPLOYMENT_STRATEGY.to_owned())
    }

    fn unheld_spec(&self, object: &Value) -> Value {
        self.restored_spec(object)
    }

    fn extra_metadata(&self) -> ExtraMetadata {
        match self.layout {
            Layout::Deployment => {
                ExtraMetadata { annotations: ALL_ANNOTATIONS, labels: &[STABLE_REVISION] }
            }
            Layout::CloneSet(_) => ExtraMetadata { annotations: ANNOTATIONS, labels: &[] },
        }
    }

    /// The kind's own adapter already covers its strategy, and a Deployment's other ones the raised values.
    fn lifts_hold(&self) -> String {
        if self.is_deployment() {
            return self.base.patcher.lifts_hold();
        }
        let lowered = |(field, value)| {
            let is =
                |object| format!("has({object}.spec.{field}) && {object}.spec.{field} == {value}");
            format!("({} && !({}))", is("oldObject"), is("object"))
        };
        RAISED.map(lowered).join(" || ")
    }
}
