//! Validates `RolloutCheck`s.

use resources::checks::{KIND, validate};
use serde_json::Value;

use super::answer::{ReviewResult, demote, denial, words};

/// Reviews a create or update.
pub(super) fn review_request(request: &Value) -> ReviewResult {
    let (object, old) = (&request["object"], &request["oldObject"]);
    let mut findings = validate(object);
    if old.is_object() {
        // One that was stored past the webhook can be repaired field by field, and lose a finalizer.
        let known = validate(old);
        demote(&mut findings, |finding| known.contains(finding));
    }
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    match denial(KIND, name, &findings) {
        Some(message) => ReviewResult::invalid(message),
        None => ReviewResult::warned(words(&findings)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::admission::{ROLLOUT_CHECKS, fixture::admission};

    fn object(query: &str) -> Value {
        json!({
            "apiVersion": "sluice.dev/v1alpha1",
            "kind": "RolloutCheck",
            "metadata": {"name": "web", "namespace": "default"},
            "spec": {"checks": [{"name": "cpu", "query": query}]},
        })
    }

    fn answer(object: &Value, old: &Value) -> Value {
        let review = json!({"request": {"uid": "1", "object": object, "oldObject": old}});
        admission().answer(ROLLOUT_CHECKS, &review).unwrap()["response"].clone()
    }

    #[tokio::test(start_paused = true)]
    async fn a_new_mistake_is_denied_and_a_stored_one_is_a_warning() {
        let (good, bad) = (object("cpu{$pods}"), object("cpu{$pod}"));
        for old in [&Value::Null, &good] {
            let message = answer(&bad, old)["status"]["message"].to_string();
            assert!(
                message.contains("RolloutCheck web is invalid: spec.checks[0].query"),
                "{message}"
            );
        }
        let kept = answer(&bad, &bad);
        assert_eq!(kept["allowed"], true);
        assert!(kept["warnings"].to_string().contains("unknown variable"), "{kept}");
    }

    #[tokio::test(start_paused = true)]
    async fn comparisons_alone_are_admitted_with_a_warning() {
        let admitted = answer(&object("cpu{$pods}"), &Value::Null);
        assert_eq!(admitted["allowed"], true);
        assert!(admitted["warnings"].to_string().contains("only comparisons"), "{admitted}");
    }
}
