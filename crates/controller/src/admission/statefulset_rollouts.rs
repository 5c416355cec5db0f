//! Validates `StatefulsetRollout`s, first on their own and then against the cluster.

use cluster::observe::statefulset_rollout::{Candidate, candidate};
use engine::admit::statefulset_rollout::{Admission, Verdict, admit};
use objects::rollback::leftovers;
use objects::template::ROLLOUT_TEMPLATE;
use resources::statefulset_rollout::validate::{Capabilities, immutable_changes, validate};
use resources::{Finding, Severity};
use serde::Deserialize;
use serde_json::Value;

use super::Webhook;
use super::answer::{ReviewResult, demote, denial, is_subresource, words};

/// The kind, in messages.
const KIND: &str = "StatefulsetRollout";

/// Reviews a create or update.
pub(super) fn review_request(admission: &Webhook, request: &Value) -> ReviewResult {
    let object = &request["object"];
    let capabilities = Capabilities {
        channel: admission.settings.channel_configured,
        callback: admission.settings.callback_configured,
        discovery: admission.settings.discovery_max_age.is_some(),
    };
    let deleting = object["metadata"]["deletionTimestamp"].is_string();
    if deleting || is_subresource(request) {
        // Removing a finalizer must work even on an invalid object.
        return ReviewResult::default();
    }
    let mut findings = validate(object, &capabilities);
    let old = &request["oldObject"];
    if old.is_object() {
        let known = validate(old, &capabilities);
        demote(&mut findings, |finding| known.contains(finding));
    }
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    if let Some(message) = denial(KIND, name, &findings) {
        return ReviewResult::invalid(message);
    }
    match candidate(&admission.triggers.caches, object, &admission.settings) {
        Ok(candidate) => check_against_cluster(admission, name, request, &candidate, findings),
        Err(why) => {
            findings.retain(|finding| finding.severity == Severity::Warning);
            let mut warnings = words(&findings);
            warnings.push(format!("only the rollout itself was checked: {why}"));
            ReviewResult::warned(warnings)
        }
    }
}

/// Checks a valid rollout against the state of the cluster.
fn check_against_cluster(
    admission: &Webhook,
    name: &str,
    request: &Value,
    candidate: &Candidate,
    mut findings: Vec<Finding>,
) -> ReviewResult {
    let before =
        resources::statefulset_rollout::StatefulsetRollout::deserialize(&request["oldObject"])
            .ok()
            .and_then(|old| resources::statefulset_rollout::engine_rollout(&old).ok())
            .map(|(old, _)| old);
    match admit(&Admission { before }, &candidate.world, admission.clock.now()) {
        Verdict::Allow { warnings } => {
            // Checked last: an ownership conflict matters more than a changed field.
            if let (Some(live), Ok(desired)) = (&candidate.live, &candidate.desired) {
                let mut changes = immutable_changes(live, desired.document());
                let asked = |object: &Value| object["spec"]["statefulset"].clone();
                let same = asked(&request["object"]) == asked(&request["oldObject"]);
                demote(&mut changes, |_| same);
                findings.extend(changes);
            }
            if let Some(message) = denial(KIND, name, &findings) {
                return ReviewResult::invalid(message);
            }
            let mut all = words(&findings);
            all.extend(warnings);
            let (old, new) = (&request["oldObject"], &request["object"]);
            all.extend(leftovers::warning(&format!("{KIND} {name}"), ROLLOUT_TEMPLATE, old, new));
            ReviewResult::warned(all)
        }
        Verdict::Deny { field, message } => {
            ReviewResult::invalid(format!("{KIND} {name} is invalid: {field}: {message}"))
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::admission::{STATEFULSET_ROLLOUTS, fixture::admission};

    /// A rollout whose template does not bear the label that its selector asks for.
    fn rollout(label: &str, paused: bool) -> Value {
        json!({
            "apiVersion": "bedrock.operator.slack.com/v1",
            "kind": "StatefulsetRollout",
            "metadata": {"name": "web", "namespace": "default", "uid": "u"},
            "spec": {"pauseRequested": paused, "statefulset": {"spec": {
                "selector": {"matchLabels": {"app": "web"}},
                "template": {
                    "metadata": {"labels": {"app": label}},
                    "spec": {"containers": [{"name": "main", "image": "app:v1"}]},
                },
            }}},
        })
    }

    fn answer(object: &Value, old: &Value) -> Value {
        let request = json!({"uid": "1", "object": object, "oldObject": old});
        let review = json!({"request": request});
        admission().answer(STATEFULSET_ROLLOUTS, &review).unwrap()["response"].clone()
    }

    #[tokio::test(start_paused = true)]
    async fn an_invalid_spec_is_denied_with_its_field() {
        let refused = answer(&rollout("other", false), &Value::Null);
        assert_eq!(refused["allowed"], false);
        let message = refused["status"]["message"].as_str().unwrap_or_default();
        assert!(
            message.contains("StatefulsetRollout web is invalid: spec.statefulset"),
            "{message}"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn an_already_invalid_rollout_can_be_paused() {
        let paused = answer(&rollout("other", true), &rollout("other", false));
        assert_eq!(paused["allowed"], true);
        let refused = answer(&rollout("other", true), &rollout("web", false));
        assert_eq!(refused["allowed"], false);
    }

    #[tokio::test(start_paused = true)]
    async fn admits_valid_objects_with_warning_before_cache_sync() {
        let allowed = answer(&rollout("web", false), &Value::Null);
        assert_eq!(allowed["allowed"], true);
        assert!(allowed["warnings"].to_string().contains("only the rollout itself was checked"));
    }
}
