//! A version-independent view of a raw Rollout, for validation.

use engine::front::Style;
use serde_json::Value;

use crate::rollout::convert::Version;
use crate::rollout::names::ROLLING_STYLE;
use crate::rollout::spec::{BLUE_GREEN, CANARY, WorkloadRef};

pub(super) struct View<'a> {
    pub(super) root: &'a Value,
    pub(super) version: Version,
}

impl<'a> View<'a> {
    /// The value at a dotted path; `None` if it is missing or null.
    pub(super) fn at(&self, path: &str) -> Option<&'a Value> {
        path.split('.').try_fold(self.root, |value, key| value.get(key)).filter(|v| !v.is_null())
    }

    pub(super) fn list(&self, path: &str) -> &'a [Value] {
        self.at(path).and_then(Value::as_array).map_or(&[], Vec::as_slice)
    }

    pub(super) fn workload_path(&self) -> &'static str {
        match self.version {
            Version::V1alpha1 => "spec.objectRef.workloadRef",
            Version::V1beta1 => "spec.workloadRef",
        }
    }

    /// `None` if the reference is missing or incomplete.
    pub(super) fn workload(&self) -> Option<WorkloadRef> {
        let found = self.at(self.workload_path())?.clone();
        let found: WorkloadRef = serde_json::from_value(found).ok()?;
        (!found.kind.is_empty() && !found.name.is_empty()).then_some(found)
    }

    pub(super) fn annotation(&self, key: &str) -> &'a str {
        // The key itself has dots.
        let all = self.at("metadata.annotations");
        all.and_then(|all| all.get(key)).and_then(Value::as_str).unwrap_or_default()
    }

    /// The requested style, regardless of the workload kind.
    pub(super) fn style(&self) -> Style {
        let is_canary = match self.version {
            Version::V1beta1 => {
                self.at("spec.strategy.canary.enableExtraWorkloadForCanary")
                    == Some(&Value::Bool(true))
            }
            Version::V1alpha1 => !self.annotation(ROLLING_STYLE).eq_ignore_ascii_case("partition"),
        };
        match (self.at(BLUE_GREEN).is_some(), is_canary) {
            (true, _) => Style::BlueGreen,
            (false, true) => Style::Canary,
            (false, false) => Style::Partition,
        }
    }

    /// Canary only applies to Deployments; other kinds are released in batches anyway.
    pub(super) fn style_in_effect(&self) -> Style {
        match self.style() {
            Style::Canary if !self.workload().is_some_and(|it| it.is_deployment()) => {
                Style::Partition
            }
            style => style,
        }
    }

    /// The path of a field of the strategy, which is `blueGreen` or `canary`.
    pub(super) fn setting(&self, key: &str) -> String {
        format!("{}.{key}", self.settings_path())
    }

    pub(super) fn settings_path(&self) -> &'static str {
        if self.style() == Style::BlueGreen { BLUE_GREEN } else { CANARY }
    }

    pub(super) fn steps(&self) -> &'a [Value] {
        self.list(&self.setting("steps"))
    }

    pub(super) fn routings(&self) -> &'a [Value] {
        self.list(&self.setting("trafficRoutings"))
    }

    /// The namespace and name.
    pub(super) fn place(&self) -> (&'a str, &'a str) {
        let text = |path| self.at(path).and_then(Value::as_str).unwrap_or_default();
        (text("metadata.namespace"), text("metadata.name"))
    }

    pub(super) fn phase(&self) -> &'a str {
        self.at("status.phase").and_then(Value::as_str).unwrap_or_default()
    }
}
