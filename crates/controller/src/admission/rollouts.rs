//! Validates `Rollout`s and `BatchRelease`s, including conflicts over a workload.
//!
//! An object is validated in the API version of the request, so that messages name the fields that
//! the user wrote.

use std::time::Duration;

use resources::rollout::{ValidationContext, WorkloadClaim, validate};
use resources::slack::CHANNEL;
use resources::update_rules::{UPDATE_BY, UPDATE_LAST};
use resources::{Finding, FindingKind, Severity};
use serde_json::Value;

use super::answer::{ReviewResult, denial, is_subresource, words};
use super::{Webhook, ending};

/// Reviews a create or update.
pub(super) fn review_request(admission: &Webhook, request: &Value) -> ReviewResult {
    let object = &request["object"];
    let deleting = object["metadata"]["deletionTimestamp"].is_string();
    if deleting || is_subresource(request) {
        // Removing a finalizer must work even on an invalid object.
        return ReviewResult::default();
    }
    if admission.defers_to_kruise() {
        // OpenKruise Rollouts supports features that we would reject.
        return ReviewResult::default();
    }
    let findings = findings(admission, request);
    let kind = object["kind"].as_str().unwrap_or_default();
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    if let Some(message) = denial(kind, name, &findings) {
        return ReviewResult::invalid(message);
    }
    let mut warnings = words(&findings);
    if object["metadata"]["annotations"][CHANNEL].is_string()
        && !admission.settings.channel_configured
    {
        warnings.push(format!(
            "{CHANNEL}: nothing is posted until the operator has --slack-token-file"
        ));
    }
    if object["spec"]["disabled"] == true {
        warnings.extend(ending::disabled(admission, object));
    }
    if !admission.triggers.caches.ready() {
        warnings.push(format!("only the {kind} itself was checked: the operator has just started"));
    }
    ReviewResult::warned(warnings)
}

fn findings(admission: &Webhook, request: &Value) -> Vec<Finding> {
    let (object, old) = (&request["object"], &request["oldObject"]);
    let caches = &admission.triggers.caches;
    let namespace = request["namespace"].as_str().unwrap_or_default();
    let workload =
        WorkloadClaim::of(object).and_then(|it| cluster::observe::admission::claimed(caches, &it));
    let context = ValidationContext {
        before: old.is_object().then_some(old),
        others: &cluster::observe::admission::claims(caches, namespace),
        workload: workload.as_ref(),
        rules: admission.rules,
        steps_unused: !renumbers_steps_in_use(admission, request),
    };
    validate(object, &context)
}

/// Waits up to a second before a refusal that depends on the workload. Helm writes the Rollout right after its
/// workload, and the caches may not show that workload yet.
pub(super) async fn await_workload(admission: &Webhook, request: &Value) {
    for _ in 0..20 {
        if !renumbers_steps_in_use(admission, request) && !orders_a_partition(admission, request) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

fn renumbers_steps_in_use(admission: &Webhook, request: &Value) -> bool {
    let (object, old) = (&request["object"], &request["oldObject"]);
    let count = |it: &Value| resources::rollout::settings_of(it)["steps"].as_array().map(Vec::len);
    let in_use = |world| engine::admit::steps::are_in_use(&world);
    object.is_object()
        && count(object) != count(old)
        && ending::rollout_world(admission, &ending::key(old)).is_some_and(in_use)
}

fn orders_a_partition(admission: &Webhook, request: &Value) -> bool {
    let annotations = &request["object"]["metadata"]["annotations"];
    let refuses =
        |it: &Finding| it.kind == FindingKind::NoChoiceOfPods && it.severity == Severity::Error;
    [UPDATE_BY, UPDATE_LAST].iter().any(|name| annotations[name].is_string())
        && findings(admission, request).iter().any(refuses)
}
