//! Which field manager makes a write.

use api::rejection::SYNCERS;
use serde_json::Value;

use super::entry::Entry;
use crate::wire::FIELD_MANAGER;

/// Whether Argo CD or Flux sends the update in this admission request.
pub fn is_syncer(request: &Value) -> bool {
    match writer(request) {
        Some(name) => SYNCERS.contains(&name.as_str()),
        None => syncer_owns(&request["object"], &["f:spec"]),
    }
}

/// Whether the operator sends it.
pub fn is_operator(request: &Value) -> bool {
    writer(request).is_some_and(|name| name == FIELD_MANAGER)
}

/// Whether Argo CD or Flux owns the field at `path`, or one below it.
pub(crate) fn syncer_owns(object: &Value, path: &[&str]) -> bool {
    let mut entries = object["metadata"]["managedFields"].as_array().into_iter().flatten();
    entries.any(|entry| {
        SYNCERS.iter().any(|name| entry["manager"] == *name)
            && path.iter().try_fold(&entry["fieldsV1"], |fields, step| fields.get(step)).is_some()
    })
}

/// `None` if it gives no name, and only removes fields or changes its own within the second of its last write.
fn writer(request: &Value) -> Option<String> {
    if let Some(named) = request["options"]["fieldManager"].as_str().filter(|it| !it.is_empty()) {
        return Some(named.to_owned());
    }
    // A manager that is named after its User-Agent only shows in `managedFields`.
    let [before, after] = ["oldObject", "object"].map(|it| Entry::all_of(&request[it]));
    let writer =
        after.iter().find(|it| it.text("subresource").is_empty() && has_written(it, &before))?;
    Some(writer.text("manager").to_owned())
}

/// Owning the template says nothing, because a rollback gives it back.
fn has_written(entry: &Entry, before: &[Entry]) -> bool {
    before.iter().find(|it| it.is_same(entry)).is_none_or(|earlier| {
        let mut gained = entry.fields.clone();
        gained.subtract(&earlier.fields);
        !gained.is_empty() || entry.text("time") != earlier.text("time")
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn entry(manager: &str, time: &str, field: &str) -> Value {
        json!({"manager": manager, "operation": "Update", "time": time, "fieldsV1": {"f:spec": {field: {}}}})
    }

    #[test]
    fn the_writer_counts_and_not_the_owner() {
        let argo = |time| entry("argocd-controller", time, "f:template");
        let person = |time, field| entry("kubectl", time, field);
        let check = |named: &str, after: &[Value]| {
            is_syncer(&json!({
                "options": {"fieldManager": named},
                "oldObject": {"metadata": {"managedFields": [argo("1"), person("1", "f:replicas")]}},
                "object": {"metadata": {"managedFields": after}},
            }))
        };
        assert!(check("helm-controller", &[]));
        assert!(!check("helm", &[argo("2")]));
        assert!(check("", &[argo("2"), person("1", "f:replicas")]));
        assert!(check("", &[argo("1"), person("1", "f:replicas")]), "within one second");
        assert!(!check("", &[argo("1"), person("2", "f:replicas")]));
        assert!(!check("", &[argo("1"), person("1", "f:template")]));
        assert!(!check("", &[argo("1"), entry("sluice", "1", "f:template")]));
        assert!(!check("", &[]));
    }
}
