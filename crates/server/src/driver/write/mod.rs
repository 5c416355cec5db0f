//! Brings one cluster's objects to what a target wants. The order of the steps is here, and a
//! [`Writer`] for each resource has what differs.
//!
//! Each step reads first and writes on condition that what it read still holds. So the sequence can
//! be cut off anywhere and repeated, and a request that arrives late can't undo a newer one.

mod check;
mod cluster;
mod error;
mod rollout;
mod statefulset_rollout;

use std::sync::Arc;

use bedrock::{Objects, ServiceKind, Stamp};
use release::decide::write::{self, NextWrite};
use release::decide::{checks, rejected};
use release::live::{
    AnyRollout, CANCELLED_ANNOTATION, FENCE_ANNOTATION, LiveMetadata, LiveObject, LiveWorkload,
    ObjectKind, PodSet, WorkloadObjects,
};
use release::record::{Attempt, ReleaseRecord, TargetRecord, WriteReceipt};
use serde_json::{Value, json};

use crate::Releases;
use cluster::TargetCluster;
pub(super) use error::WriteFailure;
use rollout::RolloutWriter;
use statefulset_rollout::StatefulsetRolloutWriter;

/// What differs between the resources.
trait Writer {
    const SERVICE: ServiceKind;

    /// The pointer to the workload's spec in the object that has the template.
    const WORKLOAD_SPEC: &str;

    type Rollout: LiveObject;

    fn any(rollout: &Self::Rollout) -> AnyRollout<'_>;

    /// The object that a launch writes the Pod template to.
    fn template_holder(found: &Found) -> (ObjectKind, Option<&Value>);

    /// Writes the rollout and its workload. With `has_spec`, they have this attempt's spec already.
    async fn write(
        job: &Job<'_>,
        found: Found,
        desired: Objects,
        attempt: &Attempt,
        has_spec: bool,
    ) -> Result<WriteReceipt, WriteFailure>;
}

/// One try to write one target.
struct Job<'a> {
    service: &'a Releases,
    cluster: TargetCluster<'a>,
    release: &'a ReleaseRecord,
    target: &'a TargetRecord,
}

/// The objects as they were read at the start of a try.
struct Found {
    rollout: Option<Value>,
    workload: Option<Value>,
}

/// Writes the target at `index`. A bare pause has no receipt.
pub(super) async fn deliver(
    service: Releases,
    release: Arc<ReleaseRecord>,
    index: usize,
) -> Result<Option<WriteReceipt>, WriteFailure> {
    let target = &release.targets[index];
    let cluster = TargetCluster::new(&service, &release, target)?;
    let job = Job { service: &service, cluster, release: &release, target };
    match release.details.kind {
        ServiceKind::StatefulSet => job.run::<StatefulsetRolloutWriter>().await,
        ServiceKind::Deployment => job.run::<RolloutWriter>().await,
    }
}

impl Job<'_> {
    async fn run<W: Writer>(&self) -> Result<Option<WriteReceipt>, WriteFailure> {
        let Self { cluster, target, .. } = self;
        let found = Found {
            rollout: cluster.get(ObjectKind::rollout(W::SERVICE)).await?,
            workload: cluster.get(ObjectKind::workload(W::SERVICE)).await?,
        };
        let (attempt, has_spec, replicas) = match self.decide::<W>(&found) {
            NextWrite::Nothing if target.setup.checks.retired => {
                return self.retire_check(found.rollout.as_ref()).await.map(|()| None);
            }
            NextWrite::Nothing => return Ok(None),
            NextWrite::Pause => {
                if let Some(rollout) = &found.rollout {
                    cluster.pause(W::SERVICE, rollout).await?;
                }
                return Err(WriteFailure::NotYet);
            }
            NextWrite::Fence(mark) => {
                self.fence(W::template_holder(&found), &mark).await?;
                return Err(WriteFailure::NotYet);
            }
            NextWrite::Refuse(code, found) => return Err(WriteFailure::Foreign(code, found)),
            NextWrite::Doubt(cluster) => return Err(WriteFailure::Doubt(cluster)),
            NextWrite::Progress(attempt) => (attempt, true, None),
            NextWrite::Spec(attempt, replicas) => (attempt, false, replicas),
        };
        let mut desired = self.desired(attempt).await?;
        let rollout = found.rollout.as_ref().map(W::Rollout::read);
        checks::stamp(&mut desired, target, rollout.as_ref().map(W::any));
        if let Some((raw, read)) = found.rollout.as_ref().zip(rollout.as_ref())
            && target.rolling_back
        {
            self.exempt_rollback(&mut desired, raw, W::any(read)).await?;
        }
        self.write_check(&desired).await?;
        let holder = desired.deployment.as_mut().unwrap_or(&mut desired.rollout);
        if let Some((live, rollout)) = W::template_holder(&found).1.zip(found.rollout.as_ref())
            && !has_spec
        {
            rejected::lift(holder, target, live, rollout);
        }
        if let Some(spec) = holder.pointer_mut(W::WORKLOAD_SPEC) {
            // Without a number, an autoscaler owns it.
            let is_fixed = !spec["replicas"].is_null() || target.setup.scales_back;
            if let Some(replicas) = replicas.filter(|_| is_fixed) {
                spec["replicas"] = replicas.into();
            }
        }
        if !target.paused {
            let kind = ObjectKind::PodDisruptionBudget;
            let budget = cluster.get(kind).await?;
            if !has_spec || budget.is_none() {
                cluster.put(kind, budget.as_ref(), &desired.budget).await?;
            }
        }
        W::write(self, found, desired, attempt, has_spec).await.map(Some)
    }

    fn decide<W: Writer>(&self, found: &Found) -> NextWrite<'_> {
        let rollout = found.rollout.as_ref().map(W::Rollout::read);
        let workload = found.workload.as_ref().map(LiveWorkload::read);
        let live = WorkloadObjects {
            kind: W::SERVICE,
            rollout: rollout.as_ref().map(W::any),
            workload: workload.as_ref(),
            pods: None,
        };
        write::next(self.release, self.target, live)
    }

    /// Also raises the resourceVersion, so that a write fails if it is still under way.
    async fn fence(
        &self,
        (kind, object): (ObjectKind, Option<&Value>),
        mark: &str,
    ) -> Result<(), WriteFailure> {
        let Some(object) = object else { return Ok(()) };
        let Self { release, target, .. } = self;
        let mut annotations = json!({FENCE_ANNOTATION: mark});
        if target.outcome.is_some() {
            annotations[CANCELLED_ANNOTATION] = json!(release.id);
        }
        self.cluster.annotate(kind, object, &annotations).await
    }

    /// The stored objects, with the attempt written into them.
    async fn desired(&self, attempt: &Attempt) -> Result<Objects, WriteFailure> {
        let earlier = self.target.earlier_objects.as_ref().filter(|_| attempt.rolling_back);
        let mut objects =
            self.service.database().objects(earlier.unwrap_or(&self.target.objects)).await?;
        let settings = self.service.settings();
        objects.stamp(&Stamp {
            attempt: &attempt.id,
            identity: &attempt.identity,
            percent: attempt.percent,
            paused: self.target.paused,
            bapi_url: Some(settings.callback_url.as_ref().unwrap_or(&settings.public_url)),
            release_url: &settings.release_url(&self.release.id),
            launched_by: &self.release.launch().by,
        });
        Ok(objects)
    }
}

/// `source` is the object that has the template.
fn receipt(
    generation: Option<i64>,
    (source, set): (&LiveMetadata, &PodSet),
    attempt: &Attempt,
) -> Result<WriteReceipt, WriteFailure> {
    Ok(WriteReceipt {
        generation: generation.ok_or(WriteFailure::NoGeneration)?,
        pod_spec: set.pod_spec.to_string(),
        identity: attempt.identity.clone(),
        template: Some(set.template.to_string()),
        template_generation: source.generation,
    })
}
