//! Builds the `AdmissionReview` response.

use k8s_openapi::ByteString;
use resources::{Finding, Severity};
use serde_json::{Value, json};

/// The webhook's result for one request.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct ReviewResult {
    /// `None` allows the request.
    pub(super) denied: Option<Denial>,
    /// Warnings that the client shows to the user.
    pub(super) warnings: Vec<String>,
    /// The mutation, as a JSON merge patch on the request's object.
    pub(super) change: Option<Value>,
    /// The metric label, if it is not simply `allowed` or `denied`.
    pub(super) word: Option<&'static str>,
}

/// Why a request is denied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Denial {
    code: u16,
    reason: &'static str,
    message: String,
}

impl ReviewResult {
    pub(super) fn warned(warnings: Vec<String>) -> Self {
        Self { warnings, ..Self::default() }
    }

    /// Denies the request because of its content.
    pub(super) fn invalid(message: String) -> Self {
        let denied = Some(Denial { code: 422, reason: "Invalid", message });
        Self { denied, ..Self::default() }
    }

    /// Denies the request for now; the client may retry.
    pub(super) fn unavailable(message: String) -> Self {
        let denied = Some(Denial { code: 503, reason: "ServiceUnavailable", message });
        Self { denied, ..Self::default() }
    }

    pub(super) fn word(&self) -> &'static str {
        match &self.denied {
            Some(_) => "denied",
            None => self.word.unwrap_or("allowed"),
        }
    }

    /// The `AdmissionReview` that answers this request.
    pub(super) fn answer(self, request: &Value) -> Value {
        let mut response = json!({"uid": request["uid"], "allowed": self.denied.is_none()});
        if let Some(Denial { code, reason, message }) = self.denied {
            response["status"] = json!({"code": code, "reason": reason, "message": message});
        }
        if !self.warnings.is_empty() {
            response["warnings"] = json!(self.warnings);
        }
        if let Some(patch) = self.change.and_then(|change| steps(&request["object"], &change)) {
            response["patchType"] = json!("JSONPatch");
            response["patch"] = json!(ByteString(patch.to_string().into_bytes()));
        }
        json!({
            "apiVersion": "admission.k8s.io/v1",
            "kind": "AdmissionReview",
            "response": response,
        })
    }
}

/// Converts a merge patch to a JSON patch, the only format a webhook may return. `None` if nothing
/// changes.
fn steps(object: &Value, merge: &Value) -> Option<Value> {
    let mut changed = object.clone();
    json_patch::merge(&mut changed, merge);
    let patch = json_patch::diff(object, &changed);
    (!patch.0.is_empty()).then(|| json!(patch))
}

/// Whether the request targets a subresource such as status or scale.
pub(super) fn is_subresource(request: &Value) -> bool {
    !request["subResource"].is_null() && request["subResource"] != ""
}

/// Turns errors that the object already had into warnings, so that they don't block unrelated
/// changes. Even an invalid rollout can then be paused.
pub(super) fn demote(findings: &mut [Finding], known: impl Fn(&Finding) -> bool) {
    for finding in findings.iter_mut().filter(|finding| known(finding)) {
        finding.severity = Severity::Warning;
    }
}

pub(super) fn words(findings: &[Finding]) -> Vec<String> {
    findings.iter().map(|finding| format!("{}: {}", finding.path, finding.text())).collect()
}

/// Joins all errors into one message, in the API server's format.
pub(super) fn denial(kind: &str, name: &str, findings: &[Finding]) -> Option<String> {
    let errors: Vec<Finding> =
        findings.iter().filter(|finding| finding.severity == Severity::Error).cloned().collect();
    let all = words(&errors).join("; ");
    (!errors.is_empty()).then(|| format!("{kind} {name} is invalid: {all}"))
}

#[cfg(test)]
mod tests {
    #![expect(clippy::needless_pass_by_value, reason = "the cases read better")]

    use super::*;

    #[test]
    fn a_response_patches_only_what_changed() {
        fn check(object: Value, merge: Value, expect: Option<Value>) {
            assert_eq!(steps(&object, &merge), expect, "{object} {merge}");
        }
        let paused = |paused: bool| json!({"spec": {"paused": paused}});
        check(paused(true), paused(true), None);
        check(paused(true), json!({}), None);
        check(
            json!({"spec": {}}),
            paused(true),
            Some(json!([{"op": "add", "path": "/spec/paused", "value": true}])),
        );
        check(
            json!({"metadata": {}}),
            json!({"metadata": {"annotations": {"a/b": "c"}}}),
            Some(json!([
                {"op": "add", "path": "/metadata/annotations", "value": {"a/b": "c"}},
            ])),
        );
        check(
            json!({"metadata": {"labels": {"a/b": "c"}}}),
            json!({"metadata": {"labels": {"a/b": null}}}),
            Some(json!([{"op": "remove", "path": "/metadata/labels/a~1b"}])),
        );
    }
}
