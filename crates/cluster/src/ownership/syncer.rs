//! Whether Argo CD or Flux wrote a part of a stored object.

use api::rejection::SYNCERS;
use engine::front::statefulset_rollout::repeat::Synced;
use serde_json::Value;

use super::COMMAND_MANAGER;
use crate::rollback::ROLLOUT_TEMPLATE;
use crate::wire::FIELD_MANAGER;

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
pub(crate) fn synced(rollout: &Value) -> Synced {
    let [spec, template, identity] = ["/spec", ROLLOUT_TEMPLATE, "/spec/rolloutIdentity"]
        .map(|it| last_syncer(rollout, it).is_some());
    Synced { spec, template, identity }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_latest_owner_of_the_field_counts() {
        let entry = |manager: &str, time: &str, field: &str| json!({"manager": manager, "time": time, "fieldsV1": {"f:spec": {field: {}}}});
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
}
