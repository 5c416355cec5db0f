//! A Deployment's `maxSurge`: the only part of its strategy that `bedrock.yaml` sets.

use bedrock::SURGE_ANNOTATION;
use resources::rollout::names::DEPLOYMENT_STRATEGY;
use serde_json::{Value, json};

const DEFAULT_SURGE: &str = "25%";

/// A Deployment's own bounds, also while a Rollout has put them aside.
#[derive(Clone, Debug)]
pub struct LiveSurge {
    /// Null under the strategy Recreate, like `max_unavailable`.
    pub(crate) max_surge: Value,
    max_unavailable: Value,
    /// A launch has set it. Otherwise it is the default, or somebody's own.
    is_from_file: bool,
}

impl LiveSurge {
    /// `None` for other kinds.
    pub fn read(object: &Value) -> Option<Self> {
        let (strategy, annotations) =
            (&object["spec"]["strategy"], &object["metadata"]["annotations"]);
        let is_recreate = strategy["type"].as_str()? == "Recreate";
        let saved = annotations[DEPLOYMENT_STRATEGY].as_str().filter(|_| is_recreate);
        let saved: Option<Value> = saved.and_then(|it| serde_json::from_str(it).ok());
        let bounds = &saved.as_ref().unwrap_or(strategy)["rollingUpdate"];
        Some(Self {
            max_surge: bounds["maxSurge"].clone(),
            max_unavailable: bounds["maxUnavailable"].clone(),
            is_from_file: annotations[SURGE_ANNOTATION].is_string(),
        })
    }

    /// The `maxSurge` that a write of the Deployment `desired` sets, if it changes it.
    pub(crate) fn change(&self, desired: &Value) -> Option<Value> {
        let asked = desired.pointer("/spec/strategy/rollingUpdate/maxSurge").cloned();
        let dropped = self.is_from_file && !self.max_surge.is_null();
        asked.or_else(|| dropped.then(|| DEFAULT_SURGE.into())).filter(|it| *it != self.max_surge)
    }

    /// The strategy to write with `desired`, unless the live one stays.
    pub fn strategy(&self, desired: &Value) -> Option<Value> {
        let mut strategy = rolling_update(&self.change(desired)?);
        if !self.max_unavailable.is_null() {
            strategy["rollingUpdate"]["maxUnavailable"] = self.max_unavailable.clone();
        }
        Some(strategy)
    }

    /// The strategy that brings this surge back. The default needs none.
    pub(crate) fn restoring(&self) -> Option<Value> {
        (!self.max_surge.is_null() && self.max_surge != DEFAULT_SURGE)
            .then(|| rolling_update(&self.max_surge))
    }
}

fn rolling_update(max_surge: &Value) -> Value {
    json!({"type": "RollingUpdate", "rollingUpdate": {"maxSurge": max_surge}})
}
