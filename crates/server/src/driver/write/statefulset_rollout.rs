//! Writes a StatefulSet's release: one StatefulsetRollout, which holds the set.

use bedrock::{ORDER_ANNOTATIONS, Objects, ServiceKind};
use release::live::{AnyRollout, LiveObject, LiveStatefulsetRollout, ObjectKind};
use release::record::{Attempt, WriteReceipt};
use serde_json::Value;

use super::{Found, Job, WriteFailure, Writer, receipt};

pub(super) struct StatefulsetRolloutWriter;

impl Writer for StatefulsetRolloutWriter {
    const SERVICE: ServiceKind = ServiceKind::StatefulSet;
    const WORKLOAD_SPEC: &str = "/spec/statefulset/spec";

    type Rollout = LiveStatefulsetRollout;

    fn any(rollout: &LiveStatefulsetRollout) -> AnyRollout<'_> {
        AnyRollout::StatefulsetRollout(rollout)
    }

    fn template_holder(found: &Found) -> (ObjectKind, Option<&Value>) {
        (ObjectKind::StatefulsetRollout, found.rollout.as_ref())
    }

    async fn write(
        job: &Job<'_>,
        found: Found,
        desired: Objects,
        attempt: &Attempt,
        has_spec: bool,
    ) -> Result<WriteReceipt, WriteFailure> {
        let desired = merged(desired.rollout, &found, has_spec);
        let (kind, live) = (ObjectKind::StatefulsetRollout, found.rollout.as_ref());
        let written = match has_spec {
            true => job.cluster.put(kind, live, &desired).await?,
            false => job.cluster.put_template(kind, live, desired, Self::WORKLOAD_SPEC).await?,
        };
        let written = LiveStatefulsetRollout::read(&written);
        let metadata = &written.common.metadata;
        receipt(metadata.generation, (metadata, &written.set), attempt)
    }
}

/// Once the cluster has the spec, only the attempt's fields change, so that it lasts if somebody scales by
/// hand or lifts an annotation.
fn merged(mut desired: Value, found: &Found, has_spec: bool) -> Value {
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
    } else {
        keep_immutable(&mut desired["spec"]["statefulset"]["spec"], found);
    }
    desired
}

/// The plan didn't know these fields if the cluster was silent.
fn keep_immutable(spec: &mut Value, Found { rollout, workload }: &Found) {
    if let Some(policy) = workload.as_ref().and_then(|it| it.pointer("/spec/podManagementPolicy")) {
        spec["podManagementPolicy"] = policy.clone();
    }
    let name = rollout.as_ref().and_then(|it| it.pointer("/spec/statefulset/spec/serviceName"));
    if let Some(name) = name.filter(|_| spec["serviceName"].is_null()) {
        spec["serviceName"] = name.clone();
    }
}
