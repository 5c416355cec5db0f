//! The steps that remove the operator itself, by the tool that installed it.
//!
//! None deletes a Namespace: it may hold the release server's volume, and Secrets of the user.

use objects::Kind;
use operator::manifests::Install;
use serde_json::Value;

use super::{Inventory, UninstallStep, namespace, namespace_flags, step};

pub(super) fn steps(found: &Inventory, install: &Install, sluice: &str) -> Vec<UninstallStep> {
    if install.only.is_some() {
        // These manifests have no Namespace.
        let manifests = format!("{sluice} install{}", namespace_flags(install));
        let delete = format!("{manifests} | kubectl delete --ignore-not-found -f -");
        return vec![step("Remove the operator.", vec![delete])];
    }
    let operator = operator(found, &install.namespace);
    let home = operator.map_or(install.namespace.as_str(), namespace);
    let (why, run) = match operator.and_then(helm_release) {
        Some((release, namespace)) => (
            "Remove the Helm release; if Sluice is part of a larger chart, disable it there instead.",
            vec![format!("helm uninstall {release} -n {namespace}")],
        ),
        None => ("Remove the operator.", delete_by_label(home)),
    };
    let why = format!(
        "{why} The namespace {home} stays: deleting it would delete your Secrets in it, and the \
         release server's volume with the audit trail."
    );
    let webhooks = "mutatingwebhookconfiguration,validatingwebhookconfiguration";
    vec![
        step(&why, run),
        step(
            "Delete the webhooks right afterwards: a running operator recreates them, and without one they \
             refuse changes of labelled workloads.",
            vec![format!("kubectl delete --ignore-not-found {webhooks} sluice")],
        ),
    ]
}

/// The manifests of `sluice install` would include the Namespace.
fn delete_by_label(home: &str) -> Vec<String> {
    let ours = "-l app.kubernetes.io/name=sluice";
    let kinds = "deployments,poddisruptionbudgets,services,serviceaccounts,roles,rolebindings";
    vec![
        format!("kubectl -n {home} delete {kinds} {ours}"),
        format!("kubectl delete clusterroles,clusterrolebindings {ours}"),
    ]
}

/// The Deployment of the operator that serves all namespaces, preferably the one in `expected`.
fn operator<'a>(found: &'a Inventory, expected: &str) -> Option<&'a Value> {
    let is_operator = |one: &Value| {
        let labels = &one["metadata"]["labels"];
        let ports = one["spec"]["template"]["spec"]["containers"][0]["ports"].as_array();
        labels["app.kubernetes.io/name"] == "sluice"
            // An operator of one namespace has no webhook.
            && ports.is_some_and(|ports| ports.iter().any(|port| port["name"] == "webhook"))
    };
    let all = found.workloads.iter();
    let all = all.filter(|(kind, one)| *kind == Kind::Deployment && is_operator(one));
    all.map(|(_, one)| one).min_by_key(|one| namespace(one) != expected)
}

/// The name and namespace of the Helm release that an object belongs to.
fn helm_release(object: &Value) -> Option<(&str, &str)> {
    let annotations = &object["metadata"]["annotations"];
    let name = annotations["meta.helm.sh/release-name"].as_str();
    name.zip(annotations["meta.helm.sh/release-namespace"].as_str())
}
