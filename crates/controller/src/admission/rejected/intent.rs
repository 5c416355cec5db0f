//! Recognises a repeat or a revert that leaves the template as it is, and notes it in the record's annotation.
//!
//! These updates must pass while the operator is down, so they have their own webhooks. Those come first and are
//! called once: after the workload's webhook has kept the stable template, a repeat would look like a revert.

use cluster::observe::repeat;
use cluster::observe::rollout::{repeat_context, stored_rejection};
use engine::admit::rejected::{Intent, SameTemplate};
use engine::rejection::Rejection;
use objects::json::annotation;
use objects::rollback::rejected;
use objects::template::{ROLLOUT_TEMPLATE, template_differs};
use objects::{Key, Kind, WorkloadKey, ownership};
use resources::rejection::{ANNOTATION, HOLD_REJECTED, RETRY, Record};
use serde_json::{Value, json};

use super::refusal;
use crate::admission::Webhook;
use crate::admission::answer::{ReviewResult, is_subresource};

/// Reviews an update of a StatefulsetRollout, a workload or its scale.
pub(in crate::admission) fn review_request(admission: &Webhook, request: &Value) -> ReviewResult {
    let result = match request["kind"]["kind"].as_str() {
        Some("StatefulsetRollout") => of_statefulset_rollout(admission, request),
        _ if admission.defers_to_kruise() => None,
        _ => of_workload(admission, request),
    };
    result.unwrap_or_default()
}

fn of_workload(admission: &Webhook, request: &Value) -> Option<ReviewResult> {
    let (caches, resource) = (&admission.triggers.caches, &request["resource"]);
    let kind = Kind::ALL.into_iter().find(|it| {
        resource["group"] == it.facts().group && resource["resource"] == it.facts().source.plural
    })?;
    let key = Key::new(request["namespace"].as_str()?, request["name"].as_str()?);
    let workload = WorkloadKey::new(kind, key);
    let (old, new) = (&request["oldObject"], &request["object"]);
    if is_subresource(request) {
        let record = stored_rejection(caches, &workload)?;
        return super::leaves_zero(old, new).then(|| refusal::scaling(&workload, &record));
    }
    let record = rejected::in_force(old)
        .filter(|it| stays_held(it, request) && !template_differs(old, new))?;
    let holds_all = repeat_context(caches, &workload, old, new)?.holds_every_repeat;
    let intent = intent(request, "/spec", rejected::is_stored(&record, old), holds_all)?;
    Some(answer(&workload, intent, record))
}

fn answer(workload: &WorkloadKey, intent: Intent, mut record: Record) -> ReviewResult {
    match intent {
        Intent::Revert => {
            record.rejected.held = false;
            noting(&record.text().into())
        }
        Intent::Repeat => releasing(&record),
        Intent::Unclear => {
            let message = Rejection::from(&record.rejected).message();
            ReviewResult::warned(vec![format!("{workload}: {message}")])
        }
    }
}

/// Its loop sees every revert, and its validating webhook warns.
fn of_statefulset_rollout(admission: &Webhook, request: &Value) -> Option<ReviewResult> {
    let both @ [old, new] = [&request["oldObject"], &request["object"]];
    if both.iter().all(|it| rejected::read(it).is_none()) {
        let (_, record) =
            repeat::overtaken_rollback(&admission.triggers.caches, both, admission.clock.now())?;
        return Some(noting(&record));
    }
    let record = rejected::read(old).filter(|it| stays_held(it, request))?;
    let stored = repeat::fingerprint(new.pointer(ROLLOUT_TEMPLATE)?) == record.template;
    let holds_all = annotation(new, HOLD_REJECTED) == Some("true");
    (intent(request, "/spec/statefulset/spec", stored, holds_all)? == Intent::Repeat)
        .then(|| releasing(&record))
}

/// Whether the revision is held, and the update is neither a retry nor the operator's.
fn stays_held(record: &Record, request: &Value) -> bool {
    record.rejected.held
        && annotation(&request["object"], ANNOTATION) != Some(RETRY)
        && !ownership::is_operator(request)
}

/// `spec` is the JSON pointer to the workload's spec.
fn intent(request: &Value, spec: &str, stored: bool, holds_all: bool) -> Option<Intent> {
    let (old, new, replicas) =
        (&request["oldObject"], &request["object"], format!("{spec}/replicas"));
    let mut labels = new["metadata"]["labels"].as_object().into_iter().flatten();
    let update = SameTemplate {
        stored,
        by_syncer: holds_all || ownership::is_syncer(request),
        is_manifest: ownership::applies_manifest(request, spec),
        scales_or_labels: old.pointer(&replicas) != new.pointer(&replicas)
            || labels.any(|(name, value)| old["metadata"]["labels"][name] != *value),
    };
    update.intent()
}

fn releasing(record: &Record) -> ReviewResult {
    let revision = Rejection::from(&record.rejected).title();
    let warning = format!(
        "{revision} was rejected, and is now released again; to stop that, run `sluice abort`"
    );
    ReviewResult { warnings: vec![warning], ..noting(&RETRY.into()) }
}

fn noting(value: &Value) -> ReviewResult {
    let change = json!({"metadata": {"annotations": {ANNOTATION: value}}});
    ReviewResult { change: Some(change), ..ReviewResult::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_persons_whole_manifest_is_a_repeat() {
        let whole =
            json!({"f:spec": {"f:selector": {}, "f:template": {"f:spec": {"f:containers": {}}}}});
        let mut copy = whole.clone();
        copy["f:metadata"]["f:annotations"][format!("f:{ANNOTATION}")] = json!({});
        let (part, unclear) = (json!({"f:spec": {"f:replicas": {}}}), Some(Intent::Unclear));
        for (manager, operation, fields, mut new, expect) in [
            ("helm", "Apply", &whole, json!({}), Some(Intent::Repeat)),
            ("helm", "Apply", &whole, json!({"spec": {"replicas": 9}}), unclear),
            ("helm", "Apply", &whole, json!({"metadata": {"labels": {"a": "b"}}}), unclear),
            ("helm", "Update", &whole, json!({}), unclear),
            ("kubectl", "Apply", &part, json!({}), unclear),
            ("kubectl", "Apply", &copy, json!({}), unclear),
            ("helm-controller", "Apply", &whole, json!({}), None),
        ] {
            new["metadata"]["managedFields"] =
                json!([{"manager": manager, "operation": operation, "fieldsV1": fields}]);
            let request =
                json!({"options": {"fieldManager": manager}, "oldObject": {}, "object": new});
            assert_eq!(intent(&request, "/spec", true, false), expect, "{request}");
            assert_eq!(intent(&request, "/spec", true, true), None, "{request}");
        }
    }

    #[test]
    fn an_unclear_update_is_told_the_way_on() {
        let record = Record::parse(r#"{"template": "bad", "restored": "good"}"#).unwrap();
        let workload = WorkloadKey::new(Kind::Deployment, Key::new("shop", "web"));
        let result = answer(&workload, Intent::Unclear, record);
        assert!(
            result.change.is_none() && result.warnings[0].contains("sluice retry"),
            "{result:?}"
        );
    }
}
