//! Writes a StatefulSet's release: one StatefulsetRollout, which holds the set.

use bedrock::{ORDER_ANNOTATIONS, Objects, ServiceKind};
use release::live::{
    LiveMetadata, LiveObject, LiveStatefulsetRollout, LiveWorkload, ObjectKind, PodSet,
};
use release::record::{Attempt, WriteReceipt};
use serde_json::Value;

use super::{Found, Job, WriteFailure, Writer, receipt};

pub(super) struct StatefulsetRolloutWriter;

impl Writer for StatefulsetRolloutWriter {
    const SERVICE: ServiceKind = ServiceKind::StatefulSet;

    fn is_paused(rollout: &Value) -> bool {
        LiveStatefulsetRollout::read(rollout).common.paused
    }

    fn source(found: &Found) -> Option<(LiveMetadata, PodSet)> {
        match found.rollout.as_ref().map(LiveStatefulsetRollout::read) {
            Some(rollout) => Some((rollout.common.metadata, rollout.set)),
            None => found.workload.as_ref().map(LiveWorkload::read).map(|it| (it.metadata, it.set)),
        }
    }

    fn template_holder(found: Found) -> (ObjectKind, Option<Value>) {
        (ObjectKind::StatefulsetRollout, found.rollout)
    }

    async fn write(
        job: &Job<'_>,
        found: Found,
        desired: Objects,
        attempt: &Attempt,
        has_spec: bool,
    ) -> Result<WriteReceipt, WriteFailure> {
        let desired = merged(desired.rollout, &found, has_spec);
        let written = job
            .cluster
            .put(ObjectKind::StatefulsetRollout, found.rollout.as_ref(), &desired)
            .await?;
        let written = LiveStatefulsetRollout::read(&written);
        receipt(&written.common.metadata, written.set, attempt)
    }
}

/// Once the cluster has the spec, only the attempt's fields change, so that it lasts if somebody scales by
/// hand or lifts an annotation.
fn merged(mut desired: Value, found: &Found, has_spec: bool) -> Value {
    let policy = found.workload.as_ref().and_then(|set| set.pointer("/spec/podManagementPolicy"));
    if let Some(live) = found.rollout.as_ref().filter(|_| has_spec) {
        let ours = std::mem::replace(&mut desired["spec"], live["spec"].clone());
        for field in ["percent", "pauseRequested", "rolloutIdentity", "bapi"] {
            desired["spec"][field] = ours[field].clone();
        }
        if let Some(annotations) = desired["metadata"]["annotations"].as_object_mut() {
            for name in ORDER_ANNOTATIONS {
                match live["metadata"]["annotations"].get(name) {
                    Some(value) => annotations.insert(name.to_owned(), value.clone()),
                    None => annotations.remove(name),
                };
            }
        }
    } else if let Some(policy) = policy {
        // It is immutable, and the plan didn't know it if the cluster was silent.
        desired["spec"]["statefulset"]["spec"]["podManagementPolicy"] = policy.clone();
    }
    desired
}
