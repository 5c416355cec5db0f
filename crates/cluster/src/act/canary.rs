//! The writes to a BatchRelease's canary Deployments.
//!
//! RBAC: `list`, `create`, `patch` and `delete` on `deployments`; `patch` on `replicasets`.

use engine::mover::canary::CanaryWrite;
use http::Method;
use kube::Client;
use objects::cached::meta::Meta;
use objects::key::Key;
use objects::kind::Kind;
use objects::subject::WorkloadKey;
use objects::workload::canary::{copy, hide};
use serde::Deserialize;
use serde_json::{Value, json};

use super::work::{ActionRun, Object, managed};
use crate::error::Error;
use crate::observe::batch_release::Observed;
use crate::wire::{self, ApiRequest, Content};

pub(super) async fn write(
    work: &mut ActionRun<'_>,
    observed: &Observed,
    write: &CanaryWrite,
) -> Result<(), Error> {
    let find = |name: &String| observed.canaries.iter().find(|meta| meta.name == *name);
    let find_set = |name: &String| observed.canary_sets.iter().find(|set| set.meta.name == *name);
    let written = match write {
        CanaryWrite::Create { size } => return create(work, observed, *size).await,
        CanaryWrite::Scale { name, size } => {
            let Some(canary) = find(name) else { return Ok(()) };
            work.patch(&object(canary), json!({"spec": {"replicas": size}})).await
        }
        CanaryWrite::Hide { set } => {
            let Some((set, live)) = find_set(set).zip(observed.workload.as_ref()) else {
                return Ok(());
            };
            let Some(patch) = hide::patch(&live.object, &set.meta) else { return Ok(()) };
            work.patch(&Object { resource_version: "", ..Object::replica_set(set) }, patch).await
        }
        CanaryWrite::Empty { set } => {
            let Some(set) = find_set(set) else { return Ok(()) };
            work.patch(&Object::replica_set(set), json!({"spec": {"replicas": 0}})).await
        }
        CanaryWrite::Delete { name } => {
            let Some(canary) = find(name) else { return Ok(()) };
            delete(work, canary).await
        }
    };
    // The caches are about to show that.
    written.or_else(|error| if error.is_gone() { Ok(()) } else { Err(error) })
}

/// Its status changes with every Pod, so no resourceVersion is asked for.
fn object(canary: &Meta) -> Object<'_> {
    let path = copy::path(canary);
    Object::workload(&WorkloadKey::new(Kind::Deployment, canary.key()), &path, &canary.uid, "")
}

async fn create(work: &mut ActionRun<'_>, observed: &Observed, size: u32) -> Result<(), Error> {
    let Some(live) = &observed.workload else { return Ok(()) };
    let patch = observed.release.spec.release_plan.patch_pod_template_metadata.as_ref();
    let canary = copy::build(
        &live.object,
        live.sets.values(),
        &observed.reference(),
        patch.unwrap_or(&Value::Null),
        size,
    );
    let object = format!("the canary of {}", live.workload);
    let path = managed(&copy::collection(&observed.key.namespace));
    if let Some(made) = send(work, "create", Method::POST, &object, path, &canary).await? {
        work.note(Kind::Deployment.facts().source.title, &made);
    }
    Ok(())
}

async fn delete(work: &mut ActionRun<'_>, canary: &Meta) -> Result<(), Error> {
    let object = object(canary);
    work.patch(&object, copy::without_finalizer(canary)).await?;
    if canary.deletion_timestamp.is_some() {
        return Ok(());
    }
    let options = json!({
        "apiVersion": "v1", "kind": "DeleteOptions", "preconditions": {"uid": canary.uid},
    });
    send(work, "delete", Method::DELETE, &object.words, object.path, &options).await.map(drop)
}

/// `None` if the action has to stop.
async fn send(
    work: &mut ActionRun<'_>,
    verb: &'static str,
    method: Method,
    object: &str,
    path: String,
    body: &Value,
) -> Result<Option<Value>, Error> {
    if !work.may() {
        return Ok(None);
    }
    let ask = ApiRequest { verb, object, method, path, content: Content::Json, body: Some(body) };
    wire::request_json(&work.api_client.client, &ask).await.map(Some)
}

/// Asks the API server for a canary Deployment of this release that the caches don't show yet. Once the release
/// is gone, nobody would remove that one's finalizer.
pub(super) async fn left_over(
    client: &Client,
    observed: &Observed,
) -> Result<Option<String>, Error> {
    let workload = Key::new(&observed.key.namespace, &observed.world.release.workload_name);
    let words = format!("the canaries of Deployment {workload}");
    let list = wire::get(client, &words, &copy::list_path(&workload, "deployments")).await?;
    let items = list["items"].as_array().into_iter().flatten();
    let ours = |meta: &Meta| meta.owner.as_ref().is_some_and(|it| it.uid == observed.uid.0);
    let left = items
        .filter_map(|item| Meta::deserialize(&item["metadata"]).ok())
        .find(|meta| ours(meta) && copy::is_left(meta));
    Ok(left.map(|meta| format!("canary Deployment {} is still there", meta.key())))
}
