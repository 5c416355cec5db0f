//! The mutating webhook for all workload kinds. It holds a change of a managed workload before the
//! change is stored, and keeps later writes from lifting the hold. It also gives back the fields that
//! Sluice's own writes borrow.

use cluster::observe::admission::admission_context;
use engine::admit::workload::{Update, WorkloadMarks, WorkloadVerdict, judge as decide};
use objects::json::annotation;
use objects::kind::RevisionSource;
use objects::template::template_differs;
use objects::workload::{HoldChoice, HoldRequest, KeepHeld, difference};
use objects::{Key, Kind, WorkloadKey, ownership};
use resources::rollout::names::{CONTROL_INFO, IN_PROGRESSING, ROLLOUT_ID, STABLE_REVISION};
use serde_json::{Value, json};

use super::answer::{ReviewResult, is_subresource};
use super::rejected::{self, Amended};
use super::{Webhook, rolled_back};

/// Reviews an update.
pub(super) fn review_request(admission: &Webhook, request: &Value) -> ReviewResult {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let kind = Kind::of(&text(&request["kind"]["group"]), &text(&request["kind"]["kind"]));
    let (old, new) = (&request["oldObject"], &request["object"]);
    let update = request["operation"] == "UPDATE" && old.is_object() && new.is_object();
    let Some(kind) = kind.filter(|_| update && !is_subresource(request)) else {
        return ReviewResult::default();
    };
    if admission.defers_to_kruise() {
        // OpenKruise Rollouts holds the workload through its own webhook.
        return ReviewResult::default();
    }
    let key = Key::new(text(&request["namespace"]), text(&request["name"]));
    let workload = WorkloadKey::new(kind, key);
    let amended = match rejected::review(admission, &workload, request) {
        Ok(amended) => amended,
        Err(refusal) => return *refusal,
    };
    let mut result = hold_amended(admission, &workload, new, &amended);
    let new = &amended.new;
    if result.denied.is_none() {
        rolled_back::review(&mut result, &workload, old, new);
        if kind.is_on_nodes() && (result.word == Some("held") || marks(old).in_progressing) {
            let [old, new] = [old, new].map(|it| &it["spec"]["template"]);
            let unheld = admission.triggers.caches.unheld_change(old, new);
            result.warnings.extend(unheld.map(|why| format!("{workload}: {why}")));
        }
        // The API server has noted the writer's fields before it calls us, and stores what we return.
        if let Some(owners) = ownership::returned(old, new) {
            result.change.get_or_insert_default()["metadata"]["managedFields"] = owners;
        }
    }
    result
}

/// Like [`hold`], with a change that applies to the object that was `sent`.
fn hold_amended(
    admission: &Webhook,
    workload: &WorkloadKey,
    sent: &Value,
    amended: &Amended,
) -> ReviewResult {
    let Amended { old, new, warning } = amended;
    let mut result =
        old.as_ref().map(|old| hold(admission, workload, old, new)).unwrap_or_default();
    if result.denied.is_some() {
        return result;
    }
    if new != sent {
        let patch = result.change.take().unwrap_or_else(|| json!({}));
        result.change = changed(sent, new, &patch, "allowed").change;
    }
    if let Some(warning) = warning {
        (result.warnings, result.word) = (vec![warning.clone()], Some("kept-held"));
    }
    result
}

/// Holds the update, keeps the workload held, or refuses.
fn hold(admission: &Webhook, workload: &WorkloadKey, old: &Value, new: &Value) -> ReviewResult {
    let kind = workload.kind;
    let around = admission_context(&admission.triggers.caches, workload, old, new);
    let sent = new;
    let cleaned = template_differs(old, sent).then(|| kind.without_stale_marks(old, sent));
    let new = cleaned.as_ref().unwrap_or(sent);
    let changed = |patch: &Value, word| changed(sent, new, patch, word);
    let asked = asked(workload, old, new, around.running);
    let sized = kind.facts().owns == RevisionSource::ReplicaSets;
    let served = !sized || admission.gates.advanced_deployment;
    if !served && !marks(old).in_progressing && !marks(old).control {
        // With the gate off, nothing would lift a new hold. A running release keeps its hold.
        return ReviewResult::default();
    }
    let min_ready_gate = admission.gates.min_ready_seconds_strategy;
    let choice = HoldChoice { style: around.style, min_ready_gate };
    let verdict = decide(&asked, &around.around);
    if matches!(verdict, WorkloadVerdict::Hold { .. } | WorkloadVerdict::KeepHeld { .. })
        && let Some(why) = kind.refusal(old, new, choice)
    {
        return ReviewResult::invalid(format!("{workload} is released in batches, and {why}"));
    }
    match verdict {
        // Where nothing holds the change, a hold that the writer brings may be meant.
        WorkloadVerdict::Pass if !kind.held_fields(sent).is_empty() => ReviewResult::default(),
        WorkloadVerdict::Pass => changed(&json!({}), "allowed"),
        WorkloadVerdict::Hold { rollout } => {
            let stable_revision = around.stable_revision.as_deref();
            let by = HoldRequest {
                stable_revision,
                choice,
                user_paused: kind.is_paused_by_user(old, sent),
                unchanged: !asked.template && stable_revision.is_none(),
                ..HoldRequest::before(&rollout)
            };
            let warnings = Vec::from_iter(by.user_paused.then(|| paused(workload, &rollout)));
            ReviewResult { warnings, ..changed(&kind.hold(new, &by), "held") }
        }
        WorkloadVerdict::KeepHeld { restart, mark, control } => {
            let keep = KeepHeld { restart, mark, control, choice, misjudged: around.misjudged };
            let mut change = kind.keep_held(old, new, keep);
            if let Some(stable) = around.finished_revision.filter(|_| restart) {
                // A hand-back has removed the label, but not yet the mark.
                change["metadata"]["labels"][STABLE_REVISION] = stable.into();
            }
            // Warn a user who unpauses or lowers the partition, or they would wait for Pods in
            // vain.
            let taken_back = !restart && change["spec"].is_object();
            let warnings = taken_back.then(|| stays_held(workload, old)).into_iter().collect();
            ReviewResult { warnings, ..changed(&change, "kept-held") }
        }
        WorkloadVerdict::Deny { later: true, message } => ReviewResult::unavailable(message),
        WorkloadVerdict::Deny { later: false, message } => ReviewResult::invalid(message),
    }
}

/// Allows the object that was `sent` as `cleaned`, with `patch` applied.
fn changed(sent: &Value, cleaned: &Value, patch: &Value, word: &'static str) -> ReviewResult {
    let mut stored = cleaned.clone();
    json_patch::merge(&mut stored, patch);
    let change = difference(sent, &stored);
    let nothing = change.as_object().is_none_or(serde_json::Map::is_empty);
    let word = (!nothing).then_some(word);
    ReviewResult { change: Some(change), word, ..ReviewResult::default() }
}

/// What becomes of a change to a workload that its user has paused.
fn paused(workload: &WorkloadKey, rollout: &str) -> String {
    let Key { namespace, name } = &workload.key;
    match workload.kind {
        Kind::Deployment => format!(
            "{workload} is paused, so its release waits; to begin it: kubectl rollout resume deployment/{name} -n \
             {namespace}"
        ),
        _ => format!(
            "{workload} is paused, but is released anyway and paused again afterwards; to stop that: sluice pause \
             rollout/{rollout} -n {namespace}"
        ),
    }
}

fn stays_held(workload: &WorkloadKey, object: &Value) -> String {
    let mark = annotation(object, IN_PROGRESSING).unwrap_or_default();
    let mark: Value = serde_json::from_str(mark).unwrap_or_default();
    let namespace = &workload.key.namespace;
    match mark["rolloutName"].as_str() {
        Some(rollout) => format!(
            "{workload} stays held during its release; to continue: sluice approve rollout/{rollout} -n \
             {namespace}; to roll back: sluice abort rollout/{rollout} -n {namespace}"
        ),
        None => format!("{workload} is released in batches by a BatchRelease and stays held"),
    }
}

fn asked(workload: &WorkloadKey, old: &Value, new: &Value, running: Option<bool>) -> Update {
    let id = |object| annotation(object, ROLLOUT_ID).unwrap_or_default();
    Update {
        name: workload.to_string(),
        replicas: workload.kind.replicas(old, new),
        deleting: new["metadata"]["deletionTimestamp"].is_string(),
        template: template_differs(old, new),
        id: !id(new).is_empty() && id(new) != id(old),
        before: marks(old),
        after: marks(new),
        strategy: workload.kind.update_type(new),
        running,
    }
}

fn marks(object: &Value) -> WorkloadMarks {
    let has = |name| annotation(object, name).is_some();
    WorkloadMarks { in_progressing: has(IN_PROGRESSING), control: has(CONTROL_INFO) }
}
