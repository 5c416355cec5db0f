//! The RolloutCheck and the Pods, as `-f` and `--pods` read them and `--save` writes them.

use std::collections::BTreeSet;
use std::path::Path;

use api::checks::{API_VERSION, KIND, RolloutCheck};
use engine::analysis::{Pod, Spec, Step};
use jiff::{SignedDuration, Timestamp};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use super::as_usage;
use crate::exit::Failure;
use crate::manifests;

/// A valid RolloutCheck.
pub(super) struct ValidCheck {
    /// With its name and spec alone.
    pub(super) manifest: RolloutCheck,
    pub(super) spec: Spec,
}

impl ValidCheck {
    pub(super) fn of(object: &Value) -> Result<Self, Failure> {
        let name = object["metadata"]["name"].as_str().unwrap_or("check");
        let invalid = |why: String| Failure::Usage(format!("{KIND} {name} is invalid: {why}"));
        let spec = Deserialize::deserialize(&object["spec"]);
        let manifest = RolloutCheck::new(name, spec.map_err(|error| invalid(error.to_string()))?);
        let spec = manifest.spec.to_engine();
        let spec = spec.map_err(|error| invalid(format!("{}: {}", error.path, error.message)))?;
        Ok(Self { manifest, spec })
    }
}

/// The only RolloutCheck of a file.
pub(super) fn rollout_check(path: &Path) -> Result<ValidCheck, Failure> {
    let file = [(manifests::name(path), manifests::read(path).map_err(as_usage)?)];
    crate::command::lint::require_valid(&file).map_err(as_usage)?;
    let [(name, text)] = file;
    let mut objects = api::parse(&text).unwrap_or_default();
    objects.retain(|object| object["apiVersion"] == API_VERSION && object["kind"] == KIND);
    match objects.as_slice() {
        [one] => ValidCheck::of(one),
        all => {
            let found = crate::show::counted(all.len(), KIND);
            Err(Failure::Usage(format!("{name} holds {found}; -f takes a file with one")))
        }
    }
}

/// The file of `--pods`. Unknown keys are refused, because a misspelt `readySince` would read as "not ready".
#[derive(Debug, Serialize, Deserialize)]
#[serde(
    rename_all = "camelCase",
    deny_unknown_fields,
    expecting = "an object with startedAt, endAt and pods"
)]
pub(super) struct PodsFile {
    started_at: Timestamp,
    reached_at: Option<Timestamp>,
    pub(super) end_at: Timestamp,
    #[serde(default, deserialize_with = "seconds")]
    pause_seconds: u32,
    pods: Vec<PodEntry>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(
    rename_all = "camelCase",
    deny_unknown_fields,
    expecting = "an object with name, updated and readySince"
)]
struct PodEntry {
    name: String,
    updated: bool,
    ready_since: Option<Timestamp>,
}

/// Also takes null, and `60.0` as scripts write it.
fn seconds<'de, D: Deserializer<'de>>(from: D) -> Result<u32, D::Error> {
    let value = Value::deserialize(from)?;
    let number = if value.is_null() { Some(0.0) } else { value.as_f64() };
    number.and_then(|it| it.to_string().parse().ok()).ok_or_else(|| {
        Error::custom(format!("pauseSeconds must be a whole number from 0, but is {value}"))
    })
}

impl PodsFile {
    pub(super) fn read(path: &Path) -> Result<Self, Failure> {
        let invalid = |why: String| Failure::Usage(format!("{}: {why}", manifests::name(path)));
        let text = manifests::read(path).map_err(as_usage)?;
        let file: Self = serde_json::from_str(&text).map_err(|error| invalid(error.to_string()))?;
        let mut seen = BTreeSet::new();
        for (index, PodEntry { name, .. }) in file.pods.iter().enumerate() {
            // Such a name would match no series, and the Pod would silently drop out of the judgement.
            let is_odd = |c: char| !c.is_ascii_alphanumeric() && !"-._".contains(c);
            if name.is_empty() || name.contains(is_odd) {
                return Err(invalid(format!("pods[{index}].name: {name:?} is no Pod's name")));
            }
            if !seen.insert(name) {
                return Err(invalid(format!("pods[{index}]: {name} is listed twice; keep one")));
            }
        }
        Ok(file)
    }

    /// A step that may not end before `end_at`, so that a replay goes on to that look.
    pub(super) fn until(step: &Step, end_at: Timestamp) -> Self {
        let entry = |Pod { name, updated, ready_since }| PodEntry { name, updated, ready_since };
        let pause = step.reached_at.map(|reached_at| end_at.duration_since(reached_at).as_secs());
        Self {
            started_at: step.started_at,
            reached_at: step.reached_at,
            end_at,
            pause_seconds: pause.and_then(|it| it.try_into().ok()).unwrap_or_default(),
            pods: step.pods.iter().cloned().map(entry).collect(),
        }
    }

    pub(super) fn pause(&self) -> SignedDuration {
        SignedDuration::from_secs(self.pause_seconds.into())
    }

    pub(super) fn into_step(self) -> Step {
        let pod = |PodEntry { name, updated, ready_since }| Pod { name, updated, ready_since };
        let pods = self.pods.into_iter().map(pod).collect();
        Step { started_at: self.started_at, reached_at: self.reached_at, pods }
    }
}
