//! Evicts a Pod, or deletes an unready one, and interprets the response.
//!
//! RBAC: `create` on `pods/eviction`, `delete` on `pods`.
//!
//! An eviction has the Pod's UID as a precondition. The API server charges the budget before it
//! checks that, so a stale UID wastes a disruption until the budget is recomputed: only evict Pods
//! fresh from the cache. A deletion also checks the resourceVersion, which spares a Pod that has
//! become ready meanwhile. Neither overrides the Pod's grace period.

use std::time::Duration;

use engine::action::Victim;
use engine::world::Refusal;
use http::Method;
use kube::Client;
use serde_json::json;

use crate::error::Error;
use crate::wire::{self, ApiRequest, ApiResponse, Content};

/// The API server retries a conflicting eviction for a little over 10 s before it answers.
const TIME_OUT: Duration = Duration::from_secs(15);

/// How to remove a Pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Removal {
    /// Respects disruption budgets.
    Evict,
    /// Bypasses disruption budgets.
    Delete,
}

/// The result of an eviction or deletion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Disruption {
    /// The Pod is terminating.
    Accepted,
    /// The Pod was not touched.
    Refused {
        /// Why.
        refusal: Refusal,
        /// The server's `Retry-After`, in seconds.
        retry_after: Option<u32>,
    },
}

/// Evicts or deletes `victim`, without retrying.
///
/// # Errors
/// The result is unknown until the next reconcile.
pub async fn disrupt(
    client: &Client,
    namespace: &str,
    victim: &Victim,
    way: Removal,
) -> Result<Disruption, Error> {
    let Victim { name, uid, resource_version } = victim;
    let pod = format!("/api/v1/namespaces/{namespace}/pods/{name}");
    let (verb, method, path, body) = match way {
        Removal::Evict => (
            "evict",
            Method::POST,
            format!("{pod}/eviction"),
            json!({
                "apiVersion": "policy/v1",
                "kind": "Eviction",
                "metadata": { "name": name, "namespace": namespace },
                "deleteOptions": { "preconditions": { "uid": uid.0 } },
            }),
        ),
        Removal::Delete => (
            "delete",
            Method::DELETE,
            pod,
            json!({
                "apiVersion": "v1",
                "kind": "DeleteOptions",
                "preconditions": { "uid": uid.0, "resourceVersion": resource_version },
            }),
        ),
    };
    let object = format!("Pod {namespace}/{name}");
    let (content, body) = (Content::Json, Some(&body));
    let request = ApiRequest { verb, object: &object, method, path, content, body };
    let answer = wire::send_within(client, &request, TIME_OUT).await?;
    let (disruption, retry_after) = (read(&answer), answer.retry_after);
    disruption.ok_or(Error::Unknown { verb, object, message: answer.message, retry_after })
}

/// Classifies a response of Kubernetes 1.36. Only evictions can fail because of a budget. `None` if the
/// server itself failed.
fn read(answer: &ApiResponse) -> Option<Disruption> {
    let message = answer.message.clone();
    let refusal = match answer.effective_code() {
        200..300 => return Some(Disruption::Accepted),
        // A webhook chooses its own code, and one that is down gives 500. Either way nothing was evicted.
        _ if message.contains("admission webhook")
            || message.contains("failed calling webhook") =>
        {
            Refusal::Policy(message)
        }
        // An exhausted budget sets a cause; API priority and fairness does not.
        429 if answer.has_cause("DisruptionBudget") => Refusal::Budget(budget_words(answer)),
        429 => Refusal::Overloaded(message),
        // The Pod was replaced, deleted or changed. The next reconcile decides again.
        404 | 409 => Refusal::Gone,
        // This error has no reason or cause, so match on the message.
        500 if message.contains("more than one PodDisruptionBudget") => {
            Refusal::AmbiguousBudget(message)
        }
        500.. => return None,
        _ => Refusal::Policy(message),
    };
    Some(Disruption::Refused { refusal, retry_after: answer.retry_after })
}

/// The causes name the budget and its numbers; the message itself never does.
fn budget_words(answer: &ApiResponse) -> String {
    let words: Vec<&str> = answer
        .causes()
        .filter(|cause| cause["reason"] == "DisruptionBudget")
        .filter_map(|cause| cause["message"].as_str())
        .collect();
    if words.is_empty() { answer.message.clone() } else { words.join("; ") }
}
