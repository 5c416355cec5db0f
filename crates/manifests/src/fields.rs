//! Checks the field types of workloads, budgets and Pod templates, which our CRDs don't describe.
//!
//! Otherwise `replicas: "5"` would count as absent, and `lint` and `plan` would go on with the default.

use std::sync::LazyLock;

use k8s_openapi::api::apps::v1::{DaemonSetSpec, DeploymentSpec, StatefulSetSpec};
use k8s_openapi::api::policy::v1::PodDisruptionBudgetSpec;
use objects::Kind;
use resources::structural::{check_field, suggestion};
use resources::update_rules::{ANNOTATIONS, UpdateRules};
use resources::{Finding, FindingKind, Severity};
use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde_json::{Value, json};

static DEPLOYMENT: LazyLock<Value> =
    LazyLock::new(|| builtin::<DeploymentSpec>("strategy", "Recreate"));
static STATEFULSET: LazyLock<Value> =
    LazyLock::new(|| builtin::<StatefulSetSpec>("updateStrategy", "OnDelete"));
static DAEMONSET: LazyLock<Value> =
    LazyLock::new(|| builtin::<DaemonSetSpec>("updateStrategy", "OnDelete"));
static BUDGET: LazyLock<Value> = LazyLock::new(schema::<PodDisruptionBudgetSpec>);

/// The fields of Kruise's kinds that Sluice reads.
static KRUISE: LazyLock<Value> = LazyLock::new(|| {
    let mut strategy = json!({"type": "object", "properties": {
        "type": {"type": "string"}, "paused": {"type": "boolean"}, "maxSurge": {}, "maxUnavailable": {},
    }});
    strategy["properties"]["rollingUpdate"] = strategy.clone();
    let mut spec = STATEFULSET.clone();
    spec["properties"]["updateStrategy"] = strategy;
    spec
});

/// Checks the metadata of a rollout, and the Pod spec of a StatefulsetRollout.
pub(crate) fn rollout(object: &Value) -> Vec<Finding> {
    let mut findings = metadata(object);
    for invalid in unquoted_rules(object) {
        // Quotes would not make it valid.
        findings.retain(|it| it.path != invalid.path);
        findings.push(invalid);
    }
    findings.extend(check(object, "spec.statefulset.spec.template.spec", template("spec")));
    findings
}

/// Judges the annotations for pace and order that are no strings by their text. `kubectl` sends null as "".
fn unquoted_rules(object: &Value) -> Vec<Finding> {
    let entry = |name: &str| match object["metadata"]["annotations"].get(name)? {
        Value::Null => Some((name.to_owned(), String::new())),
        value @ (Value::Number(_) | Value::Bool(_)) => Some((name.to_owned(), value.to_string())),
        _ => None,
    };
    let rules = UpdateRules::parse(&ANNOTATIONS.into_iter().filter_map(entry).collect());
    rules.err().into_iter().flatten().map(Finding::from).collect()
}

pub(crate) fn workload(kind: Kind, object: &Value) -> Vec<Finding> {
    let mut findings = match kind {
        Kind::Deployment => check(object, "spec", &DEPLOYMENT),
        Kind::StatefulSet => check(object, "spec", &STATEFULSET),
        Kind::DaemonSet => check(object, "spec", &DAEMONSET),
        Kind::CloneSet | Kind::AdvancedStatefulSet | Kind::AdvancedDaemonSet => {
            let mut findings = check(object, "spec", &KRUISE);
            // Kruise has more fields than that schema. Keep only those with a suggestion: the likely typos.
            findings.retain(|it| it.kind != FindingKind::UnknownField { nearest: None });
            findings
        }
    };
    for strategy in ["strategy.rollingUpdate", "updateStrategy", "updateStrategy.rollingUpdate"] {
        for field in ["maxSurge", "maxUnavailable"] {
            count(object, &format!("spec.{strategy}.{field}"), &mut findings);
        }
    }
    findings.extend(metadata(object));
    findings
}

pub(crate) fn budget(object: &Value) -> Vec<Finding> {
    let mut findings = [metadata(object), check(object, "spec", &BUDGET)].concat();
    let limits = ["spec.minAvailable", "spec.maxUnavailable"];
    for path in limits {
        count(object, path, &mut findings);
    }
    if limits.iter().all(|path| !at(object, path).is_null()) {
        findings.push(Finding::error(limits[0], "excludes maxUnavailable; keep one of the two"));
    }
    let terms = at(object, "spec.selector.matchExpressions").as_array().into_iter().flatten();
    for (index, term) in terms.enumerate() {
        let known = ["In", "NotIn", "Exists", "DoesNotExist"];
        if term["operator"].as_str().is_some_and(|it| !known.contains(&it)) {
            findings.push(Finding::error(
                format!("spec.selector.matchExpressions[{index}].operator"),
                format!("{} is not one of {}", term["operator"], known.join(", ")),
            ));
        }
    }
    findings
}

fn metadata(object: &Value) -> Vec<Finding> {
    check(object, "metadata", template("metadata"))
}

fn template(field: &str) -> &'static Value {
    &DEPLOYMENT["properties"]["template"]["properties"][field]
}

fn at<'a>(object: &'a Value, path: &str) -> &'a Value {
    path.split('.').fold(object, |value, key| &value[key])
}

fn check(object: &Value, path: &str, schema: &Value) -> Vec<Finding> {
    let mut findings = check_field(at(object, path), schema, path);
    for finding in findings.iter_mut().filter(|it| it.path.contains("template.spec.")) {
        // Each Kubernetes release adds Pod fields, and the cluster may be newer than we are.
        if let FindingKind::UnknownField { nearest } = &finding.kind {
            let suggestion = suggestion(nearest.as_deref());
            finding.message = format!("is not a Pod field that Sluice knows{suggestion}");
            finding.severity = Severity::Warning;
        }
    }
    findings
}

/// Checks a number of Pods or a percentage, for which the schema accepts any string.
fn count(object: &Value, path: &str, findings: &mut Vec<Finding>) {
    let value = at(object, path);
    let reported = findings.iter().any(|it| it.path == path);
    if !value.is_null()
        && !reported
        && let Err(error) = resources::replicas::count(value)
    {
        let quoted = value.as_str().is_some_and(|text| text.parse::<u32>().is_ok());
        let remedy = if quoted { "; leave out the quotes" } else { "" };
        findings.push(Finding::error(path, format!("{error}{remedy}")));
    }
}

/// The schema of a workload's spec, with limits that the published one lacks.
fn builtin<T: JsonSchema>(strategy: &str, other_type: &str) -> Value {
    let mut spec = schema::<T>();
    spec["properties"][strategy]["properties"]["type"]["enum"] =
        json!(["RollingUpdate", other_type]);
    for field in ["replicas", "minReadySeconds", "ordinals/properties/start"] {
        if let Some(field) = spec.pointer_mut(&format!("/properties/{field}")) {
            field["minimum"] = json!(0);
        }
    }
    spec
}

fn schema<T: JsonSchema>() -> Value {
    let settings = SchemaSettings::default().with(|it| it.inline_subschemas = true);
    let mut schema = T::json_schema(&mut settings.into_generator()).to_value();
    relax(&mut schema);
    schema
}

/// Allows missing fields, because the file may be a patch, and any content in free-form objects.
fn relax(schema: &mut Value) {
    let Some(keywords) = schema.as_object_mut() else { return };
    keywords.remove("required");
    match keywords.get_mut("properties").and_then(Value::as_object_mut) {
        Some(properties) => properties.values_mut().for_each(relax),
        None => {
            keywords.insert("x-kubernetes-preserve-unknown-fields".to_owned(), true.into());
        }
    }
    if let Some(items) = keywords.get_mut("items") {
        relax(items);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn findings(kind: Kind, spec: &str) -> String {
        let object = resources::parse(&format!("spec: {{{spec}}}")).unwrap().remove(0);
        workload(kind, &object).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn a_wrong_field_is_an_error_with_a_remedy_on_every_kind() {
        for kind in Kind::ALL {
            let strategy = if kind == Kind::Deployment { "strategy" } else { "updateStrategy" };
            for (spec, expect) in [
                ("replicas: '5'", "leave out the quotes"),
                ("replicas: -1", "must be 0 or more"),
                ("replica: 5", "did you mean \"replicas\""),
                ("STRATEGY: {rollingUpdate: {maxUnavailable: '2'}}", "leave out the quotes"),
                ("STRATEGY: RollingUpdate", "write `{type: RollingUpdate}`"),
                ("template: {spec: {containers: [{env: [{value: 80}]}]}}", "put quotes around it"),
            ] {
                let unknown = kind == Kind::DaemonSet && spec.starts_with("replica");
                let expect = if unknown { resources::structural::UNKNOWN_FIELD } else { expect };
                let found = findings(kind, &spec.replace("STRATEGY", strategy));
                assert!(
                    found.starts_with("error") && found.contains(expect),
                    "{kind:?} {spec}: {found}"
                );
            }
        }
    }

    #[test]
    fn what_the_server_may_accept_is_no_error() {
        for (kind, spec) in [
            (Kind::Deployment, "replicas: 5.0, strategy: {rollingUpdate: {maxSurge: null}}"),
            (
                Kind::Deployment,
                "template: {spec: {containers: [{resources: {limits: {cpu: 0.5}}}]}}",
            ),
            (
                Kind::CloneSet,
                "scaleStrategy: {}, updateStrategy: {type: InPlaceOnly, partition: 5%}",
            ),
            (
                Kind::AdvancedDaemonSet,
                "updateStrategy: {rollingUpdate: {rollingUpdateType: Standard}}",
            ),
        ] {
            assert_eq!(findings(kind, spec), "");
        }
        assert!(findings(Kind::Deployment, "template: {spec: {future: 1}}").starts_with("warning"));
    }
}
