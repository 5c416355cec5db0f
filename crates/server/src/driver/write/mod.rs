//! Brings one cluster's objects to what a target wants. The order of the steps is here, and a
//! [`Writer`] for each resource has what differs.
//!
//! Each step reads first and writes under the resourceVersion that it read. So the sequence can be
//! cut off anywhere and repeated, and a request that arrives late can't undo a newer one.

mod cluster;
mod error;
mod rollout;
mod statefulset_rollout;

use std::sync::Arc;

use bedrock::{Objects, ServiceKind, Stamp};
use release::live::{LiveMetadata, ObjectKind, PodSet};
use release::record::{Attempt, ReleaseRecord, TargetRecord, WriteReceipt};
use serde_json::{Value, json};

use crate::Releases;
use cluster::TargetCluster;
pub(super) use error::WriteFailure;
use rollout::RolloutWriter;
use statefulset_rollout::StatefulsetRolloutWriter;

/// Names the release whose cancellation last wrote to the object.
const CANCELLED_RELEASE: &str = "sluice.dev/cancelled-release";

/// What differs between the resources.
trait Writer {
    const SERVICE: ServiceKind;

    fn is_paused(rollout: &Value) -> bool;

    /// The object that has the desired Pod template.
    fn source(found: &Found) -> Option<(LiveMetadata, PodSet)>;

    /// The object that a launch writes the Pod template to.
    fn template_holder(found: Found) -> (ObjectKind, Option<Value>);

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
        let (metadata, set) = W::source(&found).unzip();
        let written_by = metadata.as_ref().and_then(|it| it.release.as_deref());
        let is_ours = written_by == Some(&self.release.id);

        // A stop goes first and alone, so that nothing else can hold it up.
        let attempt = target.attempt().filter(|_| target.outcome.is_none());
        let runs = found.rollout.as_ref().is_some_and(|it| !W::is_paused(it));
        if runs
            && (target.paused || attempt.is_none())
            && (is_ours || target.setup.inherits_rollout)
        {
            cluster.pause(W::SERVICE).await?;
            return if attempt.is_some() { Err(WriteFailure::NotYet) } else { Ok(None) };
        }
        let Some(attempt) = attempt else {
            if !is_ours && !target.attempts.is_empty() {
                self.fence(W::template_holder(found)).await?;
            }
            return Ok(None);
        };
        if !is_ours && !target.setup.may_replace(set.as_ref().map(|it| &*it.pod_spec)) {
            return Err(WriteFailure::ChangedSincePlan { workload: self.release.workload() });
        }

        let desired = self.desired(attempt).await?;
        let has_spec = metadata.is_some_and(|it| it.has_identity(&attempt.identity));
        if !has_spec {
            let kind = ObjectKind::PodDisruptionBudget;
            cluster.put(kind, cluster.get(kind).await?.as_ref(), &desired.budget).await?;
        }
        W::write(self, found, desired, attempt, has_spec).await.map(Some)
    }

    /// Raises the resourceVersion, so that a cancelled launch's write fails if it is still under way.
    async fn fence(&self, (kind, object): (ObjectKind, Option<Value>)) -> Result<(), WriteFailure> {
        let Some(mut object) = object else { return Ok(()) };
        object["metadata"]["annotations"][CANCELLED_RELEASE] = json!(self.release.id);
        self.cluster.put(kind, Some(&object), &object).await.map(drop)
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

fn receipt(
    rollout: &LiveMetadata,
    set: PodSet,
    attempt: &Attempt,
) -> Result<WriteReceipt, WriteFailure> {
    Ok(WriteReceipt {
        generation: rollout.generation.ok_or(WriteFailure::NoGeneration)?,
        pod_spec: set.pod_spec.into(),
        identity: attempt.identity.clone(),
    })
}
