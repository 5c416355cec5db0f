//! The ServiceAccount, its roles and their bindings.

use super::{Install, labels};
use crate::NAME;
use crate::permissions::{
    AUTHORITY, ELECTION, NODES, REGISTRATION, Rule, SERVED, traffic, traffic_lookups,
};
use serde_json::{Value, json};

/// The Role in the operator's own namespace. It needs its own name because the served namespace may
/// be the same one.
const OWN: &str = "sluice-own";

pub(super) fn manifests(install: &Install) -> Vec<Value> {
    let mut all = vec![account(install)];
    let home = Some(install.namespace.as_str());
    let optional = |rules| if install.traffic_routing { rules } else { [].as_slice() };
    match &install.only {
        None => {
            let rules =
                [SERVED, NODES, REGISTRATION, optional(traffic()), optional(traffic_lookups())];
            all.extend(role(install, NAME, None, &rules.concat()));
            all.extend(role(install, OWN, home, &[ELECTION, AUTHORITY].concat()));
        }
        Some(only) => {
            all.extend(role(install, NAME, Some(only), &[SERVED, optional(traffic())].concat()));
            all.extend(role(install, OWN, home, ELECTION));
        }
    }
    all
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
fn role(install: &Install, name: &str, namespace: Option<&str>, rules: &[Rule]) -> [Value; 2] {
    let mut metadata = json!({"name": name, "labels": labels()});
    let (role, binding) = match namespace {
        None => ("ClusterRole", "ClusterRoleBinding"),
        Some(namespace) => {
            metadata["namespace"] = json!(namespace);
            ("Role", "RoleBinding")
        }
    };
    let rules: Vec<Value> = rules.iter().map(Rule::written).collect();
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
