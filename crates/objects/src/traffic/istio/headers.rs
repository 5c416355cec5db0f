//! A step's `requestHeaderModifier`. It goes on the canary destination: on the rule it would reach the old Pods
//! too, and replace what a delegate inherits.

use resources::rollout::traffic::HeaderChanges;
use serde_json::{Value, json};

use super::field;
use crate::traffic::{items, text};

/// Extends the user's changes. For a header that both name, the step decides.
pub(super) fn change(to: &mut Value, changes: Option<&HeaderChanges>) {
    let Some(changes) = changes else { return };
    let (own, mut merged) = (&to["headers"]["request"], json!({}));
    for (operation, headers) in [("set", &changes.set), ("add", &changes.add)] {
        let mut all = own[operation].as_object().cloned().unwrap_or_default();
        all.retain(|name, _| !names(changes, name));
        all.extend(headers.iter().map(|it| (it.name.clone(), json!(it.value))));
        if !all.is_empty() {
            merged[operation] = all.into();
        }
    }
    let kept = items(&own["remove"]).iter().map(text).filter(|name| !names(changes, name));
    let removed = Vec::from_iter(kept.chain(changes.remove.iter().map(String::as_str)));
    if !removed.is_empty() {
        merged["remove"] = json!(removed);
    }
    *field(&mut to["headers"], "request") = merged;
}

/// Refuses a header that the `headers` of a whole rule change too, because Envoy applies those last.
pub(super) fn check(of_rule: &Value, changes: Option<&HeaderChanges>) -> Result<(), String> {
    let (own, Some(changes)) = (&of_rule["request"], changes) else { return Ok(()) };
    let maps = ["set", "add"].into_iter().filter_map(|operation| own[operation].as_object());
    let written = maps.flat_map(|it| it.keys()).map(String::as_str);
    match written.chain(items(&own["remove"]).iter().map(text)).find(|it| names(changes, it)) {
        Some(name) => Err(format!(
            "changes the header {name} for a whole rule, which would override the step's change; \
             move that to the rule's destinations, or change another header"
        )),
        None => Ok(()),
    }
}

fn names(changes: &HeaderChanges, header: &str) -> bool {
    let written = changes.set.iter().chain(&changes.add).map(|it| &it.name);
    written.chain(&changes.remove).any(|it| it.eq_ignore_ascii_case(header))
}
