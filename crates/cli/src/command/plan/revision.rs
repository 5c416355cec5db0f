//! Recognises an earlier revision in the template of a manifest.

use resources::statefulset_rollout::{drift, matches};
use serde_json::{Value, json};

/// The fields of a Pod template that the API server fills in.
const DEFAULTED: [&str; 17] = [
    "apiVersion",
    "defaultMode",
    "dnsPolicy",
    "expirationSeconds",
    "failureThreshold",
    "imagePullPolicy",
    "periodSeconds",
    "protocol",
    "restartPolicy",
    "schedulerName",
    "scheme",
    "serviceAccount",
    "successThreshold",
    "terminationGracePeriodSeconds",
    "terminationMessagePath",
    "terminationMessagePolicy",
    "timeoutSeconds",
];

/// Whether a revision's template is the one that is asked for, plus defaults.
pub(super) fn is_same(stored: &Value, asked: &Value) -> bool {
    let [stored, asked] = [stored, asked].map(|it| json!({"spec": {"template": it}}));
    let is_default =
        |path: &String| path.rsplit('.').next().is_some_and(|field| DEFAULTED.contains(&field));
    matches(&stored, &asked) && drift(&asked, &stored).iter().all(is_default)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_revision_may_have_defaults_but_nothing_else_that_the_manifest_lacks() {
        let template = |container: Value| json!({"spec": {"containers": [container]}});
        let asked = template(json!({"name": "a", "image": "v1"}));
        for (stored, same) in [
            (
                json!({"name": "a", "image": "v1", "imagePullPolicy": "Always", "resources": {}}),
                true,
            ),
            (json!({"name": "a", "image": "v2"}), false),
            (json!({"name": "a", "image": "v1", "env": [{"name": "A", "value": "1"}]}), false),
        ] {
            assert_eq!(is_same(&template(stored.clone()), &asked), same, "{stored}");
        }
    }
}
