//! What a repository holds: a workload with its Rollout, or a StatefulsetRollout.

use serde_json::{Value, json};

use super::syncer::Manifests;
use crate::env::{CLONESETS, Kind, RELEASED, ROLLOUTS, SETS};
use crate::kinds::put_over;

/// The image that is installed first.
pub const STABLE: &str = "app:v1";
/// An image that never gets ready, so that `onFailure` rejects it.
pub const BROKEN: &str = "app:broken";
/// The image that follows a rejected one.
pub const FIXED: &str = "app:v3";

/// The manifests of an application, but for its name, image and size.
#[derive(Clone, Debug)]
pub struct Shape {
    /// The kind of its workload.
    pub workload: Kind,
    /// The kind of its rollout.
    pub resource: Kind,
    /// The annotations of its rollout.
    pub annotations: Value,
    workload_spec: Value,
    rollout_spec: Value,
}

impl Shape {
    /// A Rollout whose first step of one Pod waits for an approval.
    pub fn steps(workload: Kind) -> Self {
        let (field, usual) = workload.facts().strategy;
        let steps = json!([{"replicas": 1}, {"replicas": "100%", "pause": {"duration": 0}}]);
        Self {
            workload,
            resource: RELEASED,
            annotations: json!({}),
            workload_spec: json!({field: usual()}),
            rollout_spec: json!({"strategy": {"canary": {"steps": steps}}}),
        }
    }

    /// The same under `OnDelete`.
    pub fn on_delete(workload: Kind) -> Self {
        let on_delete = workload.facts().on_delete.expect("the kind has this strategy");
        Self { workload_spec: on_delete(), ..Self::steps(workload) }
    }

    /// The same with a canary Deployment.
    pub fn canary(workload: Kind) -> Self {
        let mut shape = Self::steps(workload);
        shape.rollout_spec["strategy"]["canary"]["enableExtraWorkloadForCanary"] = json!(true);
        shape
    }

    /// A blue-green Rollout whose only step waits for an approval.
    pub fn blue_green(workload: Kind) -> Self {
        let rollout_spec = json!({"strategy": {"blueGreen": {"steps": [{"replicas": "100%"}]}}});
        Self { rollout_spec, ..Self::steps(workload) }
    }

    /// A StatefulsetRollout with this `versionLeak`. It gives one Pod to any version but the fixed one.
    pub fn percent(leak: &str) -> Self {
        let (workload_spec, rollout_spec) = (json!({}), json!({"versionLeak": leak}));
        Self { resource: ROLLOUTS, workload_spec, rollout_spec, ..Self::steps(SETS) }
    }

    /// The kind of the object whose Pod template is in the repository.
    pub fn template_owner(&self) -> Kind {
        if self.resource == ROLLOUTS { ROLLOUTS } else { self.workload }
    }

    /// A `v1alpha1` CloneSet under `OnDelete` gets a new generation with each apply, also without an operator.
    pub(super) fn survives_conversion(&self) -> bool {
        self.workload != CLONESETS || self.workload_spec["updateStrategy"]["type"] != "OnDelete"
    }

    pub(super) fn manifests(&self, name: &str, image: &str, pods: usize) -> Manifests {
        let mut workload = self.workload.manifest(name, pods);
        put_over(&mut workload["spec"], &self.workload_spec);
        workload["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
        // A slow machine must not fail a good version.
        let deadline = if image == BROKEN { 15 } else { 600 };
        let mut rollout = json!({
            "apiVersion": self.resource.api_version(),
            "metadata": {"name": name, "annotations": self.annotations},
            "spec": {"onFailure": "RollBack", "progressDeadlineSeconds": deadline},
        });
        put_over(&mut rollout["spec"], &self.rollout_spec);
        if self.resource == ROLLOUTS {
            rollout["kind"] = json!("StatefulsetRollout");
            rollout["spec"]["percent"] = json!(if image == FIXED { 100 } else { 25 });
            rollout["spec"]["statefulset"] = workload;
            return vec![(ROLLOUTS, rollout)];
        }
        let label = self.workload.facts().name.to_lowercase();
        workload["metadata"]["labels"] = json!({"rollouts.kruise.io/workload-type": label});
        rollout["kind"] = json!("Rollout");
        rollout["spec"]["workloadRef"] = self.workload.named(name);
        vec![(self.workload, workload), (RELEASED, rollout)]
    }
}
