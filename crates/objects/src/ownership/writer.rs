//! Which field manager makes a write, or has made the last one.

use engine::front::statefulset_rollout::repeat::Synced;
use resources::rejection::{ANNOTATION, SYNCERS};
use serde_json::Value;

use super::COMMAND_MANAGER;
use super::entry::Entry;
use crate::json::LAST_APPLIED;
use crate::ownership::FIELD_MANAGER;
use crate::template::ROLLOUT_TEMPLATE;

/// Whether Argo CD or Flux sends the update in this admission request.
pub fn is_syncer(request: &Value) -> bool {
    match writer(request) {
        Some(name) => SYNCERS.contains(&name.as_str()),
        None => last_syncer(&request["object"], "/spec").is_some(),
    }
}

/// Whether the operator sends it.
pub fn is_operator(request: &Value) -> bool {
    writer(request).is_some_and(|name| name == FIELD_MANAGER)
}

/// Whether it certainly applies a whole manifest, whose workload's spec is at the JSON pointer `spec`. An edited
/// copy of the live object, known by its record of the rejection, is none.
pub fn applies_manifest(request: &Value, spec: &str) -> bool {
    let (new, manager) = (&request["object"], &request["options"]["fieldManager"]);
    let is_whole = |has: &dyn Fn(&str) -> bool| {
        has(&format!("{spec}/selector"))
            && has(&format!("{spec}/template/spec/containers"))
            && !has(&format!("/metadata/annotations/{}", ANNOTATION.replace('/', "~1")))
    };
    if manager == "kubectl-client-side-apply" {
        let text = new["metadata"]["annotations"][LAST_APPLIED].as_str().unwrap_or_default();
        let manifest: Value = serde_json::from_str(text).unwrap_or_default();
        return is_whole(&|field| manifest.pointer(field).is_some());
    }
    let applied =
        Entry::all_of(new).into_iter().find(|it| it.applies() && manager == it.text("manager"));
    if SYNCERS.iter().any(|it| manager == it) {
        // Helm's patch of a custom resource only has what differs from its last release.
        return applied.is_some()
            || manager != "helm-controller"
            || request["kind"]["group"] == "apps";
    }
    applied.filter(|it| has_written(it, &Entry::all_of(&request["oldObject"]))).is_some_and(|it| {
        let owned = it.fields.to_json();
        is_whole(&|field| owned.pointer(&field.replace('/', "/f:")).is_some())
    })
}

/// The syncer among the owners of the field at the JSON pointer `field`, unless another owner has written since.
///
/// Times are whole seconds. A tie goes to the syncer, because a wrong hold does less harm than a wrong release.
pub fn last_syncer(object: &Value, field: &str) -> Option<&'static str> {
    let path = field.replace('/', "/f:");
    let entries = object["metadata"]["managedFields"].as_array()?.iter();
    let owners = entries.filter(|it| {
        it["fieldsV1"].pointer(&path).is_some()
            && it["manager"] != FIELD_MANAGER
            && it["manager"] != COMMAND_MANAGER
    });
    let syncer = |entry: &Value| SYNCERS.into_iter().find(|it| entry["manager"] == *it);
    owners.map(|it| (it["time"].as_str(), syncer(it))).max()?.1
}

/// The same for the parts of a StatefulsetRollout's spec.
pub fn synced(rollout: &Value) -> Synced {
    let [spec, template, identity] = ["/spec", ROLLOUT_TEMPLATE, "/spec/rolloutIdentity"]
        .map(|it| last_syncer(rollout, it).is_some());
    Synced { spec, template, identity }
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
    fn the_latest_owner_of_the_field_counts() {
        for (manager, time, field, expect) in [
            ("kubectl", "1", "f:template", true),
            ("kubectl", "2", "f:template", true),
            ("kubectl", "3", "f:template", false),
            ("kubectl", "3", "f:replicas", true),
            (COMMAND_MANAGER, "3", "f:template", true),
        ] {
            let entries =
                [entry("helm-controller", "2", "f:template"), entry(manager, time, field)];
            let object = json!({"metadata": {"managedFields": entries}});
            assert_eq!(last_syncer(&object, "/spec/template").is_some(), expect, "{object}");
        }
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
