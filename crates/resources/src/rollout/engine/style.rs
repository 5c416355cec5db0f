//! The fields through which a Rollout passes its style on to its BatchRelease.

use engine::front::Style;
use serde_json::{Map, Value};

use crate::rollout::batch_release::ReleasePlanSpec;
use crate::rollout::spec::Rollout;

/// `rollingStyle`, `enableExtraWorkloadForCanary` and `patchPodTemplateMetadata`.
pub(super) struct ReleaseStyle {
    style: Style,
    /// Only its labels and annotations, and only for a canary Deployment.
    pod_metadata: Option<Value>,
}

impl ReleaseStyle {
    pub(super) fn of(rollout: &Rollout) -> Self {
        let style = rollout.spec.style();
        let canary = rollout.spec.strategy.canary.as_ref().filter(|_| style == Style::Canary);
        let asked = canary.and_then(|it| serde_json::to_value(it).ok()).unwrap_or_default();
        let maps = ["annotations", "labels"].into_iter().filter_map(|name| {
            let map = &asked["patchPodTemplateMetadata"][name];
            map.as_object().filter(|it| !it.is_empty()).map(|_| (name.to_owned(), map.clone()))
        });
        let maps: Map<String, Value> = maps.collect();
        Self { style, pod_metadata: (!maps.is_empty()).then_some(Value::Object(maps)) }
    }

    pub(super) fn name(&self) -> &'static str {
        match self.style {
            Style::Partition => "Partition",
            Style::Canary => "Canary",
            Style::BlueGreen => "BlueGreen",
        }
    }

    pub(super) fn is_canary(&self) -> bool {
        self.style == Style::Canary
    }

    pub(super) fn is_in(&self, plan: &ReleasePlanSpec) -> bool {
        plan.rolling_style.as_deref() == Some(self.name())
            && plan.enable_extra_workload_for_canary == Some(self.is_canary())
            && plan.patch_pod_template_metadata == self.pod_metadata
    }

    /// The merge patch that replaces `present` as a whole.
    pub(super) fn pod_metadata_patch(&self, present: &Value) -> Value {
        replacing(present, self.pod_metadata.clone().unwrap_or_default())
    }
}

fn replacing(present: &Value, mut wanted: Value) -> Value {
    if let (Some(present), Some(wanted)) = (present.as_object(), wanted.as_object_mut()) {
        for (key, value) in present {
            let entry = wanted.entry(key).or_insert(Value::Null);
            *entry = replacing(value, entry.take());
        }
    }
    wanted
}
