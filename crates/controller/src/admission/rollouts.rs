//! Validates `Rollout`s and `BatchRelease`s, including conflicts over a workload.
//!
//! An object is validated in the API version of the request, so that messages name the fields that
//! the user wrote.

use api::batches::{ValidationContext, ValidationOptions, validate};
use api::slack::CHANNEL;
use api::{Finding, Severity};
use serde_json::Value;

use super::answer::{ReviewResult, denial, is_subresource, words};
use super::{Webhook, ending};

/// Reviews a create or update.
pub(super) fn review_request(admission: &Webhook, request: &Value) -> ReviewResult {
    let (object, old) = (&request["object"], &request["oldObject"]);
    let deleting = object["metadata"]["deletionTimestamp"].is_string();
    if deleting || is_subresource(request) {
        // Removing a finalizer must work even on an invalid object.
        return ReviewResult::default();
    }
    if admission.defers_to_kruise() {
        // OpenKruise Rollouts supports features that we would reject.
        return ReviewResult::default();
    }
    let namespace = request["namespace"].as_str().unwrap_or_default();
    let others = cluster::workload::claims(&admission.triggers.caches, namespace);
    let findings = found(object, old, &others, admission.rules);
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

fn found(
    object: &Value,
    old: &Value,
    others: &[api::batches::WorkloadClaim],
    rules: ValidationOptions,
) -> Vec<Finding> {
    let before = old.is_object().then_some(old);
    let mut findings = validate(object, &ValidationContext { before, others, rules });
    // Two Rollouts for one workload may have been created while the webhook was down. Allow
    // disabling one to resolve the conflict.
    let disabled = object["spec"]["disabled"] == true;
    for finding in &mut findings {
        if disabled && before.is_some() && finding.message.starts_with("This rollout conflict with")
        {
            finding.severity = Severity::Warning;
        }
    }
    findings
}
