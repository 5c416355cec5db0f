//! Writes a Deployment's release: the Rollout's steps, then the template, then the attempt.

use bedrock::{IDENTITY_ANNOTATION, Objects, ServiceKind};
use release::decide::steps::{self, NextStep};
use release::live::{
    AnyRollout, LiveObject, LiveRollout, LiveSurge, LiveWorkload, ObjectKind, template_hash,
};
use release::record::{Attempt, WriteReceipt};
use resources::rollout::names::WORKLOAD_TYPE;
use resources::slack;
use serde_json::{Value, json};
use verbs::{VerbError, patch};

use super::{Found, Job, WriteFailure, Writer, receipt};

pub(super) struct RolloutWriter;

impl Writer for RolloutWriter {
    const SERVICE: ServiceKind = ServiceKind::Deployment;
    const WORKLOAD_SPEC: &str = "/spec";

    type Rollout = LiveRollout;

    fn any(rollout: &LiveRollout) -> AnyRollout<'_> {
        AnyRollout::Rollout(rollout)
    }

    fn template_holder(found: &Found) -> (ObjectKind, Option<&Value>) {
        (ObjectKind::Deployment, found.workload.as_ref())
    }

    async fn write(
        job: &Job<'_>,
        found: Found,
        desired: Objects,
        attempt: &Attempt,
        has_spec: bool,
    ) -> Result<WriteReceipt, WriteFailure> {
        let Some(deployment) = found.workload.as_ref().filter(|_| has_spec).map(LiveWorkload::read)
        else {
            let written = write_deployment(job, &found, desired).await?;
            // The next try finds the spec, and writes the attempt to the Rollout.
            let halfway = receipt(Some(0), (&written.metadata, &written.set), attempt)?;
            return Err(WriteFailure::Halfway(halfway));
        };
        let written =
            write_rollout(job, found.rollout.as_ref(), &deployment, desired.rollout).await?;
        if deployment.is_held && !job.target.paused {
            go_to_step(job, attempt.percent).await?;
        }
        receipt(
            written.common.metadata.generation,
            (&deployment.metadata, &deployment.set),
            attempt,
        )
    }
}

/// Changes the template, but only once a Rollout is ready to hold the change.
async fn write_deployment(
    job: &Job<'_>,
    found: &Found,
    desired: Objects,
) -> Result<LiveWorkload, WriteFailure> {
    let Objects { rollout: mut plan, deployment, .. } = desired;
    let desired = deployment.ok_or(WriteFailure::NoDeployment)?;
    let (live, spec) = (found.workload.as_ref(), RolloutWriter::WORKLOAD_SPEC);
    if let Some(live) = live.filter(|_| !job.target.rolling_back) {
        // New steps must not move the version that is being replaced.
        plan["spec"]["strategy"]["paused"] = json!(LiveWorkload::read(live).is_held);
        plan["metadata"]["annotations"][IDENTITY_ANNOTATION] = json!("");
        let written = job.cluster.put(ObjectKind::Rollout, found.rollout.as_ref(), &plan).await?;
        let rollout = LiveRollout::read(&written);
        check_managed(&rollout)?;
        if !steps::holds_changes(&rollout) || live["metadata"]["labels"][WORKLOAD_TYPE].is_null() {
            return Err(WriteFailure::NotYet);
        }
    }
    let update = live.map_or_else(|| desired.clone(), |live| replacing(live, &desired));
    let written = job.cluster.put_template(ObjectKind::Deployment, live, update, spec).await;
    let written = match (written, live.filter(|_| job.target.rolling_back)) {
        (Err(down @ WriteFailure::Cluster(VerbError::WebhookDown { .. })), Some(live)) => {
            Box::pin(abort(job, live, &desired)).await?.ok_or(down)?
        }
        (written, _) => written?,
    };
    Ok(LiveWorkload::read(&written))
}

/// Rolls back without the operator, as `sluice abort` does. `None` unless `desired` has the stable template: any
/// other would reach all Pods without steps.
async fn abort(
    job: &Job<'_>,
    live: &Value,
    desired: &Value,
) -> Result<Option<Value>, WriteFailure> {
    let Some(abort) = job.cluster.plan_abort().await? else { return Ok(None) };
    let (kind, spec) = (ObjectKind::Deployment, RolloutWriter::WORKLOAD_SPEC);
    let handed_back = &abort.workload;
    // Only `live` is known to be the release's to replace.
    if handed_back["metadata"]["resourceVersion"] != live["metadata"]["resourceVersion"] {
        return Err(WriteFailure::NotYet);
    }
    let update = replacing(handed_back, desired);
    let template = job.cluster.stored_template(kind, Some(handed_back), &update, spec).await?;
    if template != template_hash(&handed_back["spec"]["template"]) {
        return Ok(None);
    }
    abort.around(job.cluster.put_template(kind, Some(handed_back), update, spec)).await.map(Some)
}

/// `desired`, with what it must keep of the Deployment that it replaces.
fn replacing(live: &Value, desired: &Value) -> Value {
    let mut desired = desired.clone();
    keep(&mut desired["spec"], &live["spec"], &["replicas", "paused"]);
    // During a release the webhook puts a new strategy aside, and keeps its hold.
    let strategy = LiveSurge::read(live).and_then(|it| it.strategy(&desired));
    desired["spec"]["strategy"] = strategy.unwrap_or_else(|| live["spec"]["strategy"].clone());
    desired
}

/// Gives the Rollout the attempt.
async fn write_rollout(
    job: &Job<'_>,
    live: Option<&Value>,
    deployment: &LiveWorkload,
    mut desired: Value,
) -> Result<LiveRollout, WriteFailure> {
    if let Some(live) = live {
        let rollout = LiveRollout::read(live);
        if steps::lags_behind(&rollout, deployment) {
            check_managed(&rollout)?;
            return Err(WriteFailure::NotYet);
        }
        desired["spec"] = live["spec"].clone();
        desired["spec"]["strategy"]["paused"] = json!(job.target.paused);
        // The channel that heard of a release also hears of its rollback.
        for key in [slack::CHANNEL, slack::LEVEL] {
            let current = &live["metadata"]["annotations"][key];
            let is_missing = desired["metadata"]["annotations"].get(key).is_none();
            if job.target.rolling_back && is_missing && !current.is_null() {
                desired["metadata"]["annotations"][key] = current.clone();
            }
        }
    }
    Ok(LiveRollout::read(&job.cluster.put(ObjectKind::Rollout, live, &desired).await?))
}

async fn go_to_step(job: &Job<'_>, percent: u8) -> Result<(), WriteFailure> {
    let found = job.cluster.find_rollout(RolloutWriter::SERVICE).await?;
    match steps::next(&LiveRollout::read(&found.raw), percent) {
        NextStep::OnItsWay => Ok(()),
        NextStep::NotYet => Err(WriteFailure::NotYet),
        NextStep::Approve => job.cluster.send(&patch::approve(&found)).await,
        NextStep::JumpTo(step) => job.cluster.send(&patch::jump(&found, step)).await,
    }
}

fn check_managed(rollout: &LiveRollout) -> Result<(), WriteFailure> {
    steps::rejection(rollout).map_or(Ok(()), |it| Err(WriteFailure::Unmanaged(it.clone())))
}

/// Copies the fields that `desired` leaves open.
fn keep(desired: &mut Value, live: &Value, fields: &[&str]) {
    for field in fields {
        if let (None, Some(value)) = (desired.get(field), live.get(field)) {
            desired[field] = value.clone();
        }
    }
}
