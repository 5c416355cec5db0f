//! The writes to a managed StatefulSet: the whole desired object, the update strategy alone, and
//! its current revision.
//!
//! RBAC: `get`, `create` and `patch` on `statefulsets`, `patch` on their status.
//!
//! The first is a forced server-side apply: we own the fields that the rollout sets, other managers
//! keep theirs, and fields that the rollout drops are removed. It carries the observed UID, so it
//! fails if the set was deleted or recreated meanwhile.

use engine::world::{ApplyRefused, Strategy, Uid};
use http::Method;
use kube::Client;
use objects::ownership::FIELD_MANAGER;
use resources::statefulset_rollout::replicas::REPLICAS_MANAGER;
use resources::statefulset_rollout::{self, Desired};
use serde_json::{Value, json};

use crate::error::Error;
use crate::observe::statefulset_rollout::Observed;
use crate::wire::{self, ApiRequest, ApiResponse, Content};

/// The result of a write to the StatefulSet.
#[derive(Debug)]
pub(crate) enum ApplyResult {
    /// The write succeeded.
    Done {
        /// UID of the StatefulSet.
        uid: Uid,
        /// Its generation after the write.
        generation: i64,
    },
    /// The server rejected the write.
    Refused(ApplyRefused),
    /// A conflict or an unknown result: reconcile again.
    Failed(Error),
}

/// Applies what the rollout asks for, with this strategy.
pub(crate) async fn apply(client: &Client, observed: &Observed, strategy: Strategy) -> ApplyResult {
    let desired = match &observed.desired {
        Ok(desired) => desired,
        Err(message) => return refused(observed, true, message.clone()),
    };
    let mut document = desired.apply(strategy);
    let query = format!("?fieldManager={FIELD_MANAGER}&force=true");
    let Some(workload) = &observed.world.workload else {
        return patch(client, observed, "apply", &query, Content::Apply, &document).await;
    };
    document["metadata"]["uid"] = json!(workload.uid.0);
    if document["spec"]["replicas"].is_null()
        && let Some(stop) = give_up_replicas(client, observed, desired).await
    {
        return stop;
    }
    match patch(client, observed, "apply", &query, Content::Apply, &document).await {
        ApplyResult::Refused(refused) if refused.invalid => {
            ApplyResult::Refused(name_immutable(client, observed, desired, refused).await)
        }
        write => write,
    }
}

/// Keeps an apply without `replicas` from resetting them. Returns a result only on failure.
///
/// This rare path reads the live set, because the cached one has no `managedFields` and may predate
/// our last apply.
async fn give_up_replicas(
    client: &Client,
    observed: &Observed,
    desired: &Desired,
) -> Option<ApplyResult> {
    let live = match read(client, observed).await {
        Ok(live) => live,
        // The apply carries the UID, so it will report this itself.
        Err(Error::Gone { .. }) => return None,
        Err(error) => return Some(ApplyResult::Failed(error)),
    };
    if !statefulset_rollout::owns_replicas(&live["metadata"]["managedFields"], FIELD_MANAGER) {
        return None;
    }
    let document = statefulset_rollout::hand_over_replicas(desired, &live)?;
    let query = format!("?fieldManager={REPLICAS_MANAGER}&force=true");
    match patch(client, observed, "apply", &query, Content::Apply, &document).await {
        ApplyResult::Done { .. } => None,
        write => Some(write),
    }
}

/// Adds the offending fields to the message. The server only lists the fields that may change.
async fn name_immutable(
    client: &Client,
    observed: &Observed,
    desired: &Desired,
    mut refused: ApplyRefused,
) -> ApplyRefused {
    let Ok(live) = read(client, observed).await else { return refused };
    for finding in statefulset_rollout::immutable_changes(&live, desired.document()) {
        refused.message = format!("{}; {} {}", refused.message, finding.path, finding.message);
    }
    refused
}

/// Reads the live set.
pub(crate) async fn read(client: &Client, observed: &Observed) -> Result<Value, Error> {
    let (object, path) = address(observed);
    wire::get(client, &object, &path).await
}

/// The set's name for error messages, and its API path.
fn address(observed: &Observed) -> (String, String) {
    let (namespace, name) = (&observed.key.namespace, &observed.world.rollout.workload_name);
    let path = format!("/apis/apps/v1/namespaces/{namespace}/statefulsets/{name}");
    (format!("StatefulSet {namespace}/{name}"), path)
}

/// Patches only the strategy, provided that the set is unchanged since it was observed.
pub(crate) async fn set_strategy(
    client: &Client,
    observed: &Observed,
    strategy: Strategy,
) -> ApplyResult {
    let mut metadata = json!({ "resourceVersion": observed.workload_version });
    if let Some(workload) = &observed.world.workload {
        metadata["uid"] = json!(workload.uid.0);
    }
    let body = json!({ "metadata": metadata, "spec": { "updateStrategy": statefulset_rollout::update_strategy(strategy) } });
    let query = format!("?fieldManager={FIELD_MANAGER}");
    patch(client, observed, "patch", &query, Content::MergePatch, &body).await
}

/// Lowers the partition, provided that the set's spec is unchanged since it was observed.
pub(crate) async fn open(client: &Client, observed: &Observed, partition: u32) -> ApplyResult {
    if let Some(set) = &observed.world.workload {
        let merge = json!({ "spec": { "updateStrategy": { "rollingUpdate": { "partition": partition } } } });
        let body = crate::act::spec_patch::at_generation(&set.uid.0, set.generation, &merge);
        let query = format!("?fieldManager={FIELD_MANAGER}");
        match patch(client, observed, "patch", &query, Content::JsonPatch, &body).await {
            ApplyResult::Refused(ApplyRefused { invalid: true, .. }) => {}
            written => return written,
        }
    }
    set_strategy(client, observed, Strategy::RollingUpdate { partition }).await
}

/// Sets `status.currentRevision`, provided that the set is unchanged since it was observed.
pub(crate) async fn restore_revision(
    client: &Client,
    observed: &Observed,
    revision: &str,
) -> ApplyResult {
    let body = json!({
        "metadata": { "resourceVersion": observed.workload_version },
        "status": { "currentRevision": revision },
    });
    let suffix = format!("/status?fieldManager={FIELD_MANAGER}");
    patch(client, observed, "patch", &suffix, Content::MergePatch, &body).await
}

async fn patch(
    client: &Client,
    observed: &Observed,
    verb: &'static str,
    suffix: &str,
    content: Content,
    body: &Value,
) -> ApplyResult {
    let (object, path) = address(observed);
    let path = format!("{path}{suffix}");
    let ask = ApiRequest {
        verb,
        object: &object,
        method: Method::PATCH,
        path,
        content,
        body: Some(body),
    };
    let answer = match wire::send(client, &ask).await {
        Ok(answer) => answer,
        Err(error) => return ApplyResult::Failed(error),
    };
    if is_invalid(&answer) {
        return refused(observed, true, answer.message);
    }
    match answer.or_error(verb, &object) {
        Ok(body) => {
            let metadata = &body["metadata"];
            match (metadata["uid"].as_str(), metadata["generation"].as_i64()) {
                (Some(uid), Some(generation)) => ApplyResult::Done { uid: uid.into(), generation },
                _ => ApplyResult::Failed(Error::Unreadable {
                    object,
                    message: "it has no metadata.uid and metadata.generation".to_owned(),
                }),
            }
        }
        // An apply creates a missing set, so a 404 means that the namespace is missing.
        Err(Error::Gone { message, .. }) if verb == "apply" => refused(observed, false, message),
        Err(Error::Refused { message, .. }) => refused(observed, false, message),
        Err(error) => ApplyResult::Failed(error),
    }
}

/// Whether trying again cannot help until the rollout is changed.
fn is_invalid(answer: &ApiResponse) -> bool {
    match answer.effective_code() {
        400 | 422 => true,
        // An apply with a field that the server does not know, or with two entries of one name, ends
        // in a 500 (Kubernetes 1.36).
        500 => ["field not declared in schema", "failed to create typed patch object"]
            .iter()
            .any(|words| answer.message.contains(words)),
        _ => false,
    }
}

fn refused(observed: &Observed, invalid: bool, message: String) -> ApplyResult {
    ApplyResult::Refused(ApplyRefused {
        hash: observed.world.rollout.desired_hash.clone(),
        invalid,
        message,
    })
}
