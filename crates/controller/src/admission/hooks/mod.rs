//! The webhook configurations: which writes the API server sends to which path, and what happens
//! while the operator is down.
//!
//! | write | while the operator is down | why |
//! | --- | --- | --- |
//! | our own resources | allowed | the status reports the same errors, and pausing must work |
//! | direct edit of a managed StatefulSet | allowed | the webhook only warns |
//! | pinned Service, autoscaler | allowed | the loop repairs them, and they must stay editable |
//! | same template, while a rejected revision is held | allowed | the hold stays |
//! | workload | denied | its own controller would replace Pods regardless of the steps |
//!
//! A Deployment is set to `Recreate` during a release, so it would lose all its Pods at once.
//!
//! Only risky workload writes are matched: a template change and, during a release, anything that
//! lifts the hold. Scaling, labels, status and the rest work while the operator is down, except
//! for an update from zero replicas of a workload that holds a rejected template.

mod rejections;

use cluster::act::autoscaler::{DISABLED, OWN_SCALE_UP};
use objects::Kind;
use objects::traffic::PINNED;
use resources::checks;
use resources::rejection::ANNOTATION as REJECTED;
use resources::rollout::names::{ABORTED, CONTROL_INFO, IN_PROGRESSING, ROLLOUT_ID, WORKLOAD_TYPE};
use resources::statefulset_rollout::OWNER_ANNOTATION;
use serde_json::{Value, json};

use super::{
    NEIGHBOURS, REJECTIONS, ROLLOUT_CHECKS, ROLLOUTS, STATEFULSET_ROLLOUTS, STATEFULSETS, WORKLOADS,
};

/// Name of both configurations; cluster-scoped.
pub const NAME: &str = "sluice";

/// Seconds that the API server waits for an answer.
const TIMEOUT: u32 = 5;
/// The same for webhooks that never deny: an unreachable operator should not slow down their writes for long.
const SHORT_TIMEOUT: u32 = 2;

/// The `ValidatingWebhookConfiguration`. `client_config` builds the `clientConfig` for a path;
/// `namespace` limits the webhooks to one namespace.
pub fn validating(client_config: &dyn Fn(&str) -> Value, namespace: Option<&str>) -> Value {
    let hook = |name: &str, path, rule: Value| {
        let mut hook = common(name, &client_config(path), namespace);
        hook["rules"] = json!([rule]);
        hook["failurePolicy"] = json!("Ignore");
        hook
    };
    let rule = |group, versions: &[&str], resource| {
        json!({
            "apiGroups": [group],
            "apiVersions": versions,
            "operations": ["CREATE", "UPDATE", "DELETE"],
            "resources": [resource],
            "scope": "Namespaced",
        })
    };
    let group = "rollouts.kruise.io";
    let mut webhooks = vec![hook(
        "statefulsetrollouts.bedrock.operator.slack.com",
        STATEFULSET_ROLLOUTS,
        rule("bedrock.operator.slack.com", &["v1"], "statefulsetrollouts"),
    )];
    for resource in ["rollouts", "batchreleases"] {
        let rule = rule(group, &["v1beta1", "v1alpha1"], resource);
        let mut hook = hook(&format!("{resource}.{group}"), ROLLOUTS, rule);
        // Skip updates that only touch finalizers, labels or the status.
        let annotations = |of: &str| {
            format!("(has({of}.metadata.annotations) ? {of}.metadata.annotations : {{}})")
        };
        let expression = format!(
            "request.operation != 'UPDATE' || object.spec != oldObject.spec || {} != {}",
            annotations("object"),
            annotations("oldObject")
        );
        hook["matchConditions"] = json!([{"name": "asks-otherwise", "expression": expression}]);
        webhooks.push(hook);
    }
    let mut writes = rule(checks::GROUP, &["v1alpha1"], checks::PLURAL);
    writes["operations"] = json!(["CREATE", "UPDATE"]);
    webhooks.push(hook("rolloutchecks.sluice.dev", ROLLOUT_CHECKS, writes));
    webhooks.extend(manual_edits(&client_config(STATEFULSETS), namespace));
    configuration("ValidatingWebhookConfiguration", &webhooks)
}

/// The webhooks that warn about direct edits of a StatefulSet that a `StatefulsetRollout` manages.
fn manual_edits(client_config: &Value, namespace: Option<&str>) -> [Value; 2] {
    let hook = |name: &str, resource: &str| {
        let mut hook = common(name, client_config, namespace);
        hook["rules"] = json!([{
            "apiGroups": ["apps"],
            "apiVersions": ["v1"],
            "operations": ["UPDATE"],
            "resources": [resource],
            "scope": "Namespaced",
        }]);
        hook["failurePolicy"] = json!("Ignore");
        hook["timeoutSeconds"] = json!(SHORT_TIMEOUT);
        hook
    };
    let mut edits = hook("edits.statefulsets.apps.sluice.dev", "statefulsets");
    let expression = format!(
        "has(oldObject.metadata.annotations) && '{OWNER_ANNOTATION}' in oldObject.metadata.annotations && \
         object.spec != oldObject.spec"
    );
    edits["matchConditions"] = json!([{"name": "edits-managed-spec", "expression": expression}]);
    // A Scale carries no labels or annotations, so this one cannot be narrowed to managed StatefulSets.
    [edits, hook("scale.statefulsets.apps.sluice.dev", "statefulsets/scale")]
}

/// The `MutatingWebhookConfiguration`. Takes the same arguments as [`validating`].
pub fn mutating(client_config: &dyn Fn(&str) -> Value, namespace: Option<&str>) -> Value {
    let hook = |kind: Kind| {
        let facts = kind.facts();
        let name = format!("{}.{}.sluice.dev", facts.source.plural, facts.group);
        let mut hook = common(&name, &client_config(WORKLOADS), namespace);
        // The main resource only, not its status or scale.
        hook["rules"] = json!([updates_of(kind, "")]);
        hook["objectSelector"] = labelled();
        hook["matchConditions"] = json!([
            {"name": "moves-pods", "expression": condition(kind)},
            {"name": "is-no-abort", "expression": format!("!({})", abort(kind))},
        ]);
        hook["failurePolicy"] = json!("Fail");
        // Another webhook may change the template after ours.
        hook["reinvocationPolicy"] = json!("IfNeeded");
        hook
    };
    // In this order: what the first ones note, the next ones carry out.
    let mut webhooks = rejections::hooks(&client_config(REJECTIONS), namespace).to_vec();
    webhooks.extend(Kind::ALL.map(hook));
    webhooks.extend(neighbours(&client_config(NEIGHBOURS), namespace));
    configuration("MutatingWebhookConfiguration", &webhooks)
}

/// The rule for updates of a kind; `subresource` is empty or begins with a slash.
fn updates_of(kind: Kind, subresource: &str) -> Value {
    let facts = kind.facts();
    let versions = facts.source.served.iter().filter_map(|served| served.rsplit('/').next());
    json!({
        "apiGroups": [facts.group],
        "apiVersions": versions.collect::<Vec<_>>(),
        "operations": ["UPDATE"],
        "resources": [format!("{}{subresource}", facts.source.plural)],
        "scope": "Namespaced",
    })
}

fn labelled() -> Value {
    json!({"matchExpressions": [{"key": WORKLOAD_TYPE, "operator": "Exists"}]})
}

/// The webhooks that keep the pin of a Service and the hold of an autoscaler.
fn neighbours(client_config: &Value, namespace: Option<&str>) -> [Value; 2] {
    let hook = |[group, version, resource]: [&str; 3], operations: &[&str], expression: &str| {
        let mut hook = common(&format!("{resource}.sluice.dev"), client_config, namespace);
        hook["rules"] = json!([{
            "apiGroups": [group],
            "apiVersions": [version],
            "operations": operations,
            "resources": [resource],
            "scope": "Namespaced",
        }]);
        hook["matchConditions"] = json!([{"name": "concerns-release", "expression": expression}]);
        hook["failurePolicy"] = json!("Ignore");
        hook["timeoutSeconds"] = json!(SHORT_TIMEOUT);
        hook
    };
    let changes = "object.spec != oldObject.spec";
    let mut services = hook(["", "v1", "services"], &["UPDATE"], changes);
    services["objectSelector"] =
        json!({"matchExpressions": [{"key": PINNED, "operator": "Exists"}]});
    let [was_held, is_held] = ["oldObject", "object"].map(|it| {
        format!(
            "{it}.spec.scaleTargetRef.name.endsWith('{DISABLED}') || \
             (has({it}.metadata.annotations) && '{OWN_SCALE_UP}' in {it}.metadata.annotations)"
        )
    });
    // A new autoscaler has no mark, and may scale before the loop looks.
    let concerns =
        format!("request.operation == 'CREATE' || ({changes} && ({was_held} || {is_held}))");
    let autoscalers = ["autoscaling", "v2", "horizontalpodautoscalers"];
    [services, hook(autoscalers, &["CREATE", "UPDATE"], &concerns)]
}

/// The CEL condition for workload updates that need review: a new template or rollout id, what may end
/// a rejection and, during a release, lifting the hold or removing one of our labels or annotations.
fn condition(kind: Kind) -> String {
    let lifts_hold = kind.lifts_hold();
    let annotations = [vec![IN_PROGRESSING, CONTROL_INFO], kind.extra_annotations()].concat();
    let labels = [vec![WORKLOAD_TYPE], kind.extra_labels()].concat();
    let lost = |map: &str, names: &[&str]| {
        format!(
            "{}.exists(mark, has(oldObject.metadata.{map}) && mark in oldObject.metadata.{map} && \
             !(has(object.metadata.{map}) && mark in object.metadata.{map}))",
            list(names)
        )
    };
    let marked = format!(
        "has(oldObject.metadata.annotations) && {}.exists(mark, mark in oldObject.metadata.annotations)",
        list(&[IN_PROGRESSING, CONTROL_INFO])
    );
    let differs = |map: &str, name: &str| {
        let value = |object: &str| {
            format!(
                "(has({object}.metadata.{map}) && '{name}' in {object}.metadata.{map} ? \
                 {object}.metadata.{map}['{name}'] : '')"
            )
        };
        format!("{} != {}", value("object"), value("oldObject"))
    };
    let ends_rejection = format!(
        "has(oldObject.metadata.annotations) && '{REJECTED}' in oldObject.metadata.annotations && ({} || {})",
        differs("annotations", REJECTED),
        differs("labels", ROLLOUT_ID),
    );
    format!(
        "object.spec.template != oldObject.spec.template || {} || ({ends_rejection}) || \
         ({marked} && ({lifts_hold} || ({}) || {} || {}))",
        differs("annotations", ROLLOUT_ID),
        rejections::held_and_leaves_zero(),
        lost("annotations", &annotations),
        lost("labels", &labels),
    )
}

/// Recognises the update of [`objects::workload::hand_back::abort`], as CEL. It has to pass while the operator
/// is down. Its annotation names the resourceVersion that it replaces, so one that stays on the workload or is
/// copied into a manifest exempts no later update.
fn abort(kind: Kind) -> String {
    let (new, old) = ("object.metadata.annotations", "oldObject.metadata.annotations");
    let marks = list(&[vec![IN_PROGRESSING, CONTROL_INFO], kind.extra_annotations()].concat());
    [
        format!("has({new}) && '{ABORTED}' in {new}"),
        format!("{new}['{ABORTED}'] == oldObject.metadata.resourceVersion"),
        format!("has({old}) && '{IN_PROGRESSING}' in {old}"),
        format!("!{marks}.exists(mark, mark in {new})"),
        format!("has(object.metadata.labels) && '{WORKLOAD_TYPE}' in object.metadata.labels"),
        // A Deployment that is resumed under Recreate loses all Pods at once.
        "!(has(object.spec.strategy) && object.spec.strategy.type == 'Recreate')".to_owned(),
    ]
    .join(" && ")
}

fn list(names: &[&str]) -> String {
    let quoted: Vec<String> = names.iter().map(|name| format!("'{name}'")).collect();
    format!("[{}]", quoted.join(", "))
}

fn common(name: &str, client_config: &Value, namespace: Option<&str>) -> Value {
    let mut hook = json!({
        "name": name,
        "admissionReviewVersions": ["v1"],
        "clientConfig": client_config,
        "matchPolicy": "Equivalent",
        "sideEffects": "None",
        "timeoutSeconds": TIMEOUT,
    });
    if let Some(namespace) = namespace {
        hook["namespaceSelector"] = json!({
            "matchLabels": {"kubernetes.io/metadata.name": namespace},
        });
    }
    hook
}

fn configuration(kind: &str, webhooks: &[Value]) -> Value {
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": kind,
        "metadata": {"name": NAME},
        "webhooks": webhooks,
    })
}

#[cfg(test)]
mod tests;
