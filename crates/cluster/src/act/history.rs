//! Writes one `RolloutHistory` for each rollout id of a Rollout.
//!
//! RBAC: `create` and `get` on `rollouthistories`, `patch` on their status; `list` on `pods`.

use std::collections::BTreeMap;

use engine::label;
use http::Method;
use resources::canonical::fingerprint;
use resources::rollout::names::{BATCH_ID, ROLLOUT_ID, ROLLOUT_NAME};
use serde_json::{Value, json};

use super::ApiClient;
use super::work::managed;
use crate::error::Error;
use crate::observe::rollout::Observed;
use crate::wire::{self, ApiRequest, Content};

const VERSION: &str = "rollouts.kruise.io/v1alpha1";
const LETTERS: usize = 6;

/// Records the Rollout and workload at the start of release `id`. Idempotent.
///
/// # Errors
/// The request failed or timed out.
pub async fn begin(api_client: &ApiClient, observed: &Observed, id: &str) -> Result<(), Error> {
    let named = &observed.rollout.spec.workload_ref;
    let name = name(observed, id);
    let body = json!({
        "apiVersion": VERSION,
        "kind": "RolloutHistory",
        "metadata": {
            "namespace": observed.key.namespace,
            "name": name,
            "labels": { ROLLOUT_ID: label::value(id), ROLLOUT_NAME: label::value(&observed.key.name) },
        },
        "spec": {
            "rollout": { "rolloutID": id, "name": observed.key.name, "data": observed.rollout.spec },
            "workload": {
                "apiVersion": named.api_version,
                "kind": named.kind,
                "name": named.name,
                "data": observed.live.as_ref().map(|live| &live.object["spec"]),
            },
        },
    });
    let path = managed(&collection(observed));
    match ask(api_client, observed, "create", Method::POST, path, Some(&body)).await {
        // It is there already.
        Err(Error::Conflict { .. }) => Ok(()),
        other => other.map(drop),
    }
}

/// Records the Pods that each step updated, once release `id` is over.
///
/// # Errors
/// A request failed or timed out.
pub async fn complete(api_client: &ApiClient, observed: &Observed, id: &str) -> Result<(), Error> {
    let path = format!("{}/{}", collection(observed), name(observed, id));
    let history = match ask(api_client, observed, "get", Method::GET, path.clone(), None).await {
        Ok(history) => history,
        // The gate was turned on after the release began.
        Err(Error::Gone { .. }) => return Ok(()),
        Err(error) => return Err(error),
    };
    if history["status"]["phase"] == "completed" {
        return Ok(());
    }
    let pods = format!(
        "/api/v1/namespaces/{}/pods?labelSelector={}",
        observed.key.namespace,
        format_args!("{}%3D{}", ROLLOUT_ID.replace('/', "%2F"), label::value(id)),
    );
    let pods = ask(api_client, observed, "list the Pods of", Method::GET, pods, None).await?;
    let status = json!({ "status": { "phase": "completed", "canarySteps": steps(&pods) } });
    let path = managed(&format!("{path}/status"));
    ask(api_client, observed, "patch", Method::PATCH, path, Some(&status)).await.map(drop)
}

/// The Pods by step.
fn steps(pods: &Value) -> Vec<Value> {
    let mut steps: BTreeMap<u32, Vec<Value>> = BTreeMap::new();
    for pod in pods["items"].as_array().into_iter().flatten() {
        let batch = pod["metadata"]["labels"][BATCH_ID].as_str().and_then(|it| it.parse().ok());
        let Some(batch) = batch else { continue };
        steps.entry(batch).or_default().push(json!({
            "name": pod["metadata"]["name"],
            "ip": pod["status"]["podIP"].as_str().unwrap_or_default(),
            "nodeName": pod["spec"]["nodeName"].as_str().unwrap_or_default(),
        }));
    }
    let step = |(step, pods)| json!({ "canaryStepIndex": step, "pods": pods });
    steps.into_iter().map(step).collect()
}

/// The Rollout's name plus six letters, as in OpenKruise Rollouts, but deterministic for a release.
fn name(observed: &Observed, id: &str) -> String {
    let hash = fingerprint(&json!([observed.uid.0, id]));
    let letter =
        |digit: u8| char::from(b'a' + (digit - if digit > b'9' { b'a' - 10 } else { b'0' }));
    let letters: String = hash.bytes().take(LETTERS).map(letter).collect();
    // A name has at most 253 characters.
    let head: String = observed.key.name.chars().take(252 - LETTERS).collect();
    format!("{}-{letters}", head.trim_end_matches('.'))
}

fn collection(observed: &Observed) -> String {
    format!("/apis/{VERSION}/namespaces/{}/rollouthistories", observed.key.namespace)
}

async fn ask(
    api_client: &ApiClient,
    observed: &Observed,
    verb: &'static str,
    method: Method,
    path: String,
    body: Option<&Value>,
) -> Result<Value, Error> {
    let object = format!("RolloutHistory of Rollout {}", observed.key);
    let content = match method {
        Method::PATCH => Content::MergePatch,
        _ => Content::Json,
    };
    let ask = ApiRequest { verb, object: &object, method, path, content, body };
    wire::request_json(&api_client.client, &ask).await
}
