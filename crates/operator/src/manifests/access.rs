//! The ServiceAccount, its roles and their bindings.

use super::{Install, labels};
use crate::NAME;
use crate::permissions::{
    AUTHORITY, ELECTION, HOOK_SECRETS, ISTIO, ISTIO_LOOKUPS, JOBS, NODES, REGISTRATION, Rule,
    SERVED, TRAFFIC, TRAFFIC_LOOKUPS, custom_rule,
};
use serde_json::{Value, json};

/// The Role in the operator's own namespace. It needs its own name because the served namespace may
/// be the same one.
const OWN: &str = "sluice-own";

pub(super) fn manifests(install: &Install) -> Vec<Value> {
    let mut all = vec![account(install)];
    let home = Some(install.namespace.as_str());
    let (served, own) = match install.only {
        None => (written(&[SERVED, NODES, REGISTRATION]), written(&[ELECTION, AUTHORITY])),
        Some(_) => (written(&[SERVED]), written(&[ELECTION])),
    };
    all.extend(role(
        install,
        NAME,
        install.only.as_deref(),
        &[served, routing(install), checks(install)].concat(),
    ));
    all.extend(role(install, OWN, home, &own));
    all
}

/// The `rules` of a role.
pub(super) fn written(lists: &[&[Rule]]) -> Vec<Value> {
    lists.concat().iter().map(Rule::written).collect()
}

/// Every provider also needs the rules for Services.
fn routing(install: &Install) -> Vec<Value> {
    let outside = |rules| if install.is_cluster_wide() { rules } else { [].as_slice() };
    let mut rules = Vec::new();
    if install.traffic_routing || install.istio || !install.custom_kinds.is_empty() {
        rules.extend(written(&[TRAFFIC, outside(TRAFFIC_LOOKUPS)]));
    }
    if install.istio {
        rules.extend(written(&[ISTIO, outside(ISTIO_LOOKUPS)]));
    }
    rules.extend(install.custom_kinds.iter().map(custom_rule));
    rules
}

fn checks(install: &Install) -> Vec<Value> {
    let asked = [(install.check_jobs, JOBS), (install.check_secrets, HOOK_SECRETS)];
    written(&asked.map(|(is_asked, rules)| if is_asked { rules } else { &[] }))
}

fn account(install: &Install) -> Value {
    json!({
        "apiVersion": "v1",
        "kind": "ServiceAccount",
        "metadata": install.metadata(NAME),
        // The Deployment asks for the token; any other Pod under this account gets none.
        "automountServiceAccountToken": false,
    })
}

/// A role and its binding to the ServiceAccount; cluster-scoped if `namespace` is `None`.
fn role(install: &Install, name: &str, namespace: Option<&str>, rules: &[Value]) -> [Value; 2] {
    let mut metadata = json!({"name": name, "labels": labels()});
    let (role, binding) = match namespace {
        None => ("ClusterRole", "ClusterRoleBinding"),
        Some(namespace) => {
            metadata["namespace"] = json!(namespace);
            ("Role", "RoleBinding")
        }
    };
    [
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": role,
            "metadata": metadata,
            "rules": rules,
        }),
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": binding,
            "metadata": metadata,
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": role, "name": name},
            "subjects": [
                {"kind": "ServiceAccount", "name": NAME, "namespace": install.namespace},
            ],
        }),
    ]
}
