//! What a hold changes in an autoscaler. The autoscaler itself records what to put back, so that outlasts the
//! workload and the release.

use engine::front::Style;
use objects::json::annotation;
use objects::key::Key;
use objects::kind::Kind;
use objects::subject::WorkloadKey;
use objects::workload::unmark;
use serde_json::{Value, json};

use super::load;

/// What OpenKruise Rollouts appends to `scaleTargetRef.name`.
pub const DISABLED: &str = "-DisableByRollout";
/// Annotation with the user's `behavior.scaleUp.selectPolicy`, or `None` if there was no `behavior`.
pub const OWN_SCALE_UP: &str = "sluice.dev/original-scale-up";

/// Annotation for a default `behavior` that has to outlast the hold. Without any, Kubernetes scales to the highest
/// wish of the last five minutes, even to one that the hold has denied.
const ADDED_BEHAVIOR: &str = "sluice.dev/added-behavior";

const NO_BEHAVIOR: &str = "None";
const DEFAULT_POLICY: &str = "Max";
const NO_SCALING: &str = "Disabled";

/// How an autoscaler is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hold {
    /// It names a workload that does not exist.
    Off,
    /// It goes on measuring, and scales up only while a metric is above its target.
    NoGrowth,
}

impl Hold {
    /// The hold that a style needs.
    pub fn of(style: Style) -> Option<Self> {
        match style {
            Style::BlueGreen => Some(Self::Off),
            Style::Canary => Some(Self::NoGrowth),
            Style::Partition => None,
        }
    }

    /// The hold whose mark an autoscaler has.
    pub fn on(autoscaler: &Value) -> Option<Self> {
        let off = target_name(autoscaler).ends_with(DISABLED).then_some(Self::Off);
        off.or(annotation(autoscaler, OWN_SCALE_UP).map(|_| Self::NoGrowth))
    }
}

/// The autoscaler under `hold`, or as its user has it.
pub fn wanted(autoscaler: &Value, hold: Option<Hold>) -> Value {
    let mut it = own(autoscaler);
    match hold {
        Some(Hold::Off) => {
            it["spec"]["scaleTargetRef"]["name"] = json!(format!("{}{DISABLED}", target_name(&it)));
        }
        Some(Hold::NoGrowth) if load::counts_pods(&it) && !load::is_overloaded(&it) => {
            stop_growth(&mut it);
        }
        Some(Hold::NoGrowth) | None => {}
    }
    it
}

/// The workload that it scales when it is not held.
pub(super) fn target(autoscaler: &Value, namespace: &str) -> Option<WorkloadKey> {
    let target = &autoscaler["spec"]["scaleTargetRef"];
    let kind = Kind::of_version(target["apiVersion"].as_str()?, target["kind"].as_str()?)?;
    let name = target_name(autoscaler).trim_end_matches(DISABLED);
    Some(WorkloadKey::new(kind, Key::new(namespace, name)))
}

fn stop_growth(it: &mut Value) {
    let mut saved = policy(it).to_owned();
    if saved == NO_SCALING {
        return;
    }
    if it["spec"]["behavior"].is_null() {
        it["spec"]["behavior"] = default_behavior();
        NO_BEHAVIOR.clone_into(&mut saved);
    }
    it["metadata"]["annotations"][OWN_SCALE_UP] = json!(saved);
    it["spec"]["behavior"]["scaleUp"]["selectPolicy"] = json!(NO_SCALING);
}

/// Takes any hold off, and keeps what the user has changed meanwhile.
fn own(autoscaler: &Value) -> Value {
    let mut it = autoscaler.clone();
    unmark(&mut it, "annotations", OWN_SCALE_UP);
    let spec = &mut it["spec"];
    spec["scaleTargetRef"]["name"] = json!(target_name(autoscaler).trim_end_matches(DISABLED));
    let saved = annotation(autoscaler, OWN_SCALE_UP);
    if let Some(saved) = saved.filter(|_| policy(autoscaler) == NO_SCALING) {
        let policy = if saved == "Min" { saved } else { DEFAULT_POLICY };
        spec["behavior"]["scaleUp"]["selectPolicy"] = json!(policy);
        if saved == NO_BEHAVIOR && load::is_limited(autoscaler) {
            it["metadata"]["annotations"][ADDED_BEHAVIOR] = json!("true");
        } else if saved == NO_BEHAVIOR {
            remove_default_behavior(&mut it);
        }
    }
    it
}

/// The autoscaler once it has forgotten what it wished for during the hold.
pub(super) fn settled(autoscaler: &Value) -> Value {
    let mut it = autoscaler.clone();
    if annotation(&it, ADDED_BEHAVIOR).is_some() && Hold::on(&it).is_none() {
        unmark(&mut it, "annotations", ADDED_BEHAVIOR);
        remove_default_behavior(&mut it);
    }
    it
}

/// Carries an added `behavior` over to an update that has none.
pub(super) fn keep_added_behavior(old: &Value, new: &mut Value) {
    if annotation(old, ADDED_BEHAVIOR).is_some() && new["spec"]["behavior"].is_null() {
        new["metadata"]["annotations"][ADDED_BEHAVIOR] = json!("true");
        new["spec"]["behavior"] = default_behavior();
    }
}

fn remove_default_behavior(it: &mut Value) {
    if let Some(spec) = it["spec"].as_object_mut() {
        spec.retain(|field, value| field != "behavior" || *value != default_behavior());
    }
}

fn target_name(autoscaler: &Value) -> &str {
    autoscaler["spec"]["scaleTargetRef"]["name"].as_str().unwrap_or_default()
}

fn policy(autoscaler: &Value) -> &str {
    autoscaler["spec"]["behavior"]["scaleUp"]["selectPolicy"].as_str().unwrap_or(DEFAULT_POLICY)
}

/// What the API server makes of an empty `behavior`.
fn default_behavior() -> Value {
    let step = |unit: &str, value: u32| json!({"type": unit, "value": value, "periodSeconds": 15});
    json!({
        "scaleUp": {
            "selectPolicy": DEFAULT_POLICY,
            "stabilizationWindowSeconds": 0,
            "policies": [step("Pods", 4), step("Percent", 100)],
        },
        "scaleDown": {"selectPolicy": DEFAULT_POLICY, "policies": [step("Percent", 100)]},
    })
}
