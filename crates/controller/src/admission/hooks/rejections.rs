//! The webhooks for updates that concern a rejected revision, and must pass while the operator is down.

use objects::Kind;
use resources::rejection::ANNOTATION;
use serde_json::{Value, json};

use super::{SHORT_TIMEOUT, common, labelled, updates_of};

/// A Scale leaves a zero out.
const LEAVES_ZERO: &str = "(!has(oldObject.spec.replicas) || oldObject.spec.replicas == 0) && \
                           has(object.spec.replicas) && object.spec.replicas > 0";
const FAILED: &str = "has(oldObject.status) && has(oldObject.status.phase) && \
                      oldObject.status.phase == 'RolloutFailed'";

pub(super) fn hooks(client_config: &Value, namespace: Option<&str>) -> [Value; 3] {
    let hook = |name: &str, rules: &[Value], expression: &str| {
        let mut hook = common(&format!("{name}.rejections.sluice.dev"), client_config, namespace);
        hook["rules"] = json!(rules);
        hook["matchConditions"] = json!([{"name": "concerns-rejection", "expression": expression}]);
        hook["failurePolicy"] = json!("Ignore");
        hook["timeoutSeconds"] = json!(SHORT_TIMEOUT);
        hook
    };
    let mut workloads = hook("workloads", &Kind::ALL.map(|it| updates_of(it, "")), &held());
    workloads["objectSelector"] = labelled();
    // Only these store a rejected template. A Scale has no labels or annotations to narrow it by.
    let scales = [Kind::Deployment, Kind::StatefulSet, Kind::AdvancedStatefulSet]
        .map(|it| updates_of(it, "/scale"));
    let rollouts = json!({
        "apiGroups": ["bedrock.operator.slack.com"],
        "apiVersions": ["v1"],
        "operations": ["UPDATE"],
        "resources": ["statefulsetrollouts"],
        "scope": "Namespaced",
    });
    [
        workloads,
        hook("scale", &scales, LEAVES_ZERO),
        hook("statefulsetrollouts", &[rollouts], &format!("({}) || ({FAILED})", held())),
    ]
}

/// The CEL condition for a scaling from zero while a revision is held.
pub(super) fn held_and_leaves_zero() -> String {
    format!("{} && {LEAVES_ZERO}", held())
}

fn held() -> String {
    let all = "oldObject.metadata.annotations";
    format!(
        r#"has({all}) && '{ANNOTATION}' in {all} && {all}['{ANNOTATION}'].contains('"held":true')"#
    )
}
