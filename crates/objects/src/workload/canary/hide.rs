//! Keeps a canary's ReplicaSet out of the selector of the user's Deployment.
//!
//! That Deployment adopts any ReplicaSet with its labels that a restore or `--cascade=orphan` has left without an
//! owner. Even while paused, it then scales all its ReplicaSets in proportion. The canary's was at its full size,
//! so it grows towards all replicas at the cost of the stable one, which is emptied once it has them.
//!
//! Adoption goes by the labels of the ReplicaSet itself, so its Pods keep theirs.

use resources::rollout::names::{CANARY_DEPLOYMENT, POD_TEMPLATE_HASH};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::copy::copied;
use crate::cached::budget::Selector;
use crate::cached::meta::Meta;

/// Whether the selector of `live` matches these labels.
pub fn selects(live: &Value, labels: &Value) -> bool {
    Selector::deserialize(&live["spec"]["selector"]).is_ok_and(|it| it.matches(labels))
}

/// The merge patch that removes the labels by which `live` selects a canary's ReplicaSet; `None` if there are none.
pub fn patch(live: &Value, set: &Meta) -> Option<Value> {
    // Up to 0.10.0 a canary had the user's selector, and would lose its ReplicaSet too.
    copied(set)?;
    let labels = Some(json!(set.labels)).filter(|it| selects(live, it))?;
    let is_required = |key: &&String| {
        let mut others = labels.clone();
        others[key.as_str()] = Value::Null;
        ![CANARY_DEPLOYMENT, POD_TEMPLATE_HASH].contains(&key.as_str()) && !selects(live, &others)
    };
    let removed: Map<String, Value> =
        set.labels.keys().filter(is_required).map(|key| (key.clone(), Value::Null)).collect();
    (!removed.is_empty()).then(|| json!({"metadata": {"labels": removed}}))
}

#[cfg(test)]
mod tests {
    use resources::rollout::names::CONTROL_INFO;

    use super::*;

    #[test]
    fn only_the_labels_that_the_selector_requires_go() {
        let removed = |selector: &Value, labels: &Value| {
            let set = json!({"labels": labels, "annotations": {CONTROL_INFO: "{}"}});
            patch(&json!({"spec": {"selector": selector}}), &Meta::deserialize(set).unwrap())
                .map(|it| it["metadata"]["labels"].clone())
        };
        let by = |key, operator| json!({"matchExpressions": [{"key": key, "operator": operator}]});
        let app = json!({"matchLabels": {"app": "web"}});
        let fresh = json!({"app": "web", "team": "a", CANARY_DEPLOYMENT: "web"});
        assert_eq!(removed(&app, &fresh), Some(json!({"app": null})));
        assert_eq!(removed(&by("team", "Exists"), &fresh), Some(json!({"team": null})));
        assert_eq!(removed(&by("track", "DoesNotExist"), &fresh), None);
        assert_eq!(removed(&app, &json!({"team": "a", CANARY_DEPLOYMENT: "web"})), None);
        assert_eq!(removed(&app, &json!({"app": "web"})), None, "an earlier version's");
    }
}
