//! The mutating webhook for Services and autoscalers. It keeps what a release has set in them through another
//! writer's update, and denies nothing: the loop repairs what it misses.

use cluster::act::autoscaler;
use cluster::observe::admission::may_be_pinned;
use objects::traffic::with_pin_kept;
use objects::workload::difference;
use objects::{Key, ownership};
use serde_json::Value;

use super::Webhook;
use super::answer::{ReviewResult, is_subresource};

/// Reviews a creation or an update.
pub(super) fn review_request(admission: &Webhook, request: &Value) -> ReviewResult {
    let (old, new) = (&request["oldObject"], &request["object"]);
    if !new["spec"].is_object() || is_subresource(request) || admission.defers_to_kruise() {
        return ReviewResult::default();
    }
    let text = |field: &str| request[field].as_str().unwrap_or_default();
    let (caches, key) = (&admission.triggers.caches, Key::new(text("namespace"), text("name")));
    let stored = match request["kind"]["kind"].as_str() {
        // A pin that has outlasted its Rollout would leave the Service without Pods after the next update.
        Some("Service") => with_pin_kept(old, new).filter(|_| may_be_pinned(caches, &key)),
        Some("HorizontalPodAutoscaler") => autoscaler::admitted(caches, &key.namespace, old, new),
        _ => None,
    };
    let mut change = stored.map(|stored| difference(new, &stored));
    if let Some(owners) = ownership::returned(old, new) {
        change.get_or_insert_default()["metadata"]["managedFields"] = owners;
    }
    ReviewResult { change, ..ReviewResult::default() }
}
