//! Warns of what the annotations for order and groups cannot do. The webhook admits these without a word.

use cluster::Kind;
use resources::Finding;
use resources::update_rules::GROUP;
use serde_json::Value;
use verbs::{caveat, group};

use super::kind::workload_kind;

/// Checks a valid StatefulsetRollout, or a valid Rollout as it is stored.
pub(super) fn check(rollout: &Value) -> Vec<Finding> {
    let warning = |name, message| Finding::warning(format!("metadata.annotations.{name}"), message);
    let mut findings =
        Vec::from_iter(caveat::leaking_rule(rollout).map(|it| warning(it, caveat::LEAKS)));
    if group::name(rollout).is_some()
        && workload_kind(&rollout["spec"]["workloadRef"]) == Some(Kind::Deployment)
    {
        let message = "a Deployment's rollback does not wait for its group: its own controller \
                       replaces the Pods, even while another member has one down";
        findings.push(warning(GROUP, message));
    }
    findings
}

#[cfg(test)]
mod tests {
    use resources::update_rules::{UPDATE_BY, UPDATE_LAST};
    use serde_json::json;

    use super::super::require_valid;
    use super::*;

    #[test]
    fn an_order_excludes_leak_prevention_and_a_deployment_rolls_back_out_of_turn() {
        for (kind, annotation, first, expected) in [
            ("StatefulSet", UPDATE_BY, "50%", Some("excludes leak prevention")),
            ("StatefulSet", UPDATE_LAST, "50%", Some("excludes leak prevention")),
            ("StatefulSet", UPDATE_BY, "100%", None),
            ("DaemonSet", UPDATE_BY, "50%", None),
            ("StatefulSet", GROUP, "50%", None),
            ("Deployment", GROUP, "50%", Some("does not wait for its group")),
        ] {
            let mut rollout = fakeapi::web::rollout();
            rollout["metadata"]["annotations"] = json!({annotation: "a"});
            rollout["spec"]["workloadRef"]["kind"] = kind.into();
            rollout["spec"]["strategy"]["canary"]["steps"] = json!([{"replicas": first}]);
            let warnings = require_valid(&[("a.json".to_owned(), rollout.to_string())]).unwrap();
            let said = warnings.iter().find(|it| it.contains(annotation));
            assert_eq!(said.is_some(), expected.is_some(), "{kind}: {warnings:?}");
            assert!(said.zip(expected).is_none_or(|(said, it)| said.contains(it)), "{said:?}");
        }
    }
}
