use serde_json::json;

use super::*;

fn install(only: Option<&str>) -> Install {
    Install {
        namespace: only.unwrap_or("sluice-system").to_owned(),
        only: only.map(str::to_owned),
        image: "sluice".to_owned(),
        crds: only.is_none(),
        traffic_routing: false,
        istio: false,
        check_jobs: false,
        check_secrets: false,
        custom_kinds: Vec::new(),
    }
}

fn workload(name: &str, marked: bool) -> Value {
    let labels = json!({WORKLOAD_TYPE: "deployment"});
    let mut metadata = json!({"namespace": "shop", "name": name, "labels": labels});
    if marked {
        metadata["annotations"] = json!({IN_PROGRESSING: "{}"});
    }
    json!({"metadata": metadata})
}

fn rollout(name: &str, disabled: bool) -> Value {
    json!({
        "metadata": {"namespace": "shop", "name": format!("{name}-rollout")},
        "spec": {"disabled": disabled, "workloadRef": {
            "apiVersion": "apps/v1", "kind": "Deployment", "name": name,
        }},
    })
}

/// The plan's text says these, in this order.
fn check(found: &Inventory, install: &Install, says: &[&str]) -> String {
    let text = UninstallPlan::new(found, install, &Commands::default()).text();
    let mut rest = text.as_str();
    for says in says {
        let at = rest.find(says).unwrap_or_else(|| panic!("{says:?} is not next in {text}"));
        rest = &rest[at + says.len()..];
    }
    text
}

#[test]
fn a_held_workload_is_given_back_before_the_operator_goes() {
    let (web, api) = (workload("web", true), workload("api", false));
    let found = Inventory {
        workloads: vec![(Kind::Deployment, web), (Kind::Deployment, api)],
        rollouts: vec![rollout("web", false), rollout("api", true)],
        ..Inventory::default()
    };
    let plan = UninstallPlan::new(&found, &install(None), &Commands::default());
    assert_eq!(plan.rollouts, ["shop/web-rollout"]);
    assert_eq!(plan.held.len(), 1);
    let says = [
        "Deployment shop/web, by Rollout web-rollout",
        "1. End every release",
        "kubectl -n shop patch rollouts.rollouts.kruise.io web-rollout",
        "2. Wait until nothing is held",
        "sluice install --uninstall-plan",
        "3. To remove the Rollouts too",
        "4. Remove the operator",
        "The namespace sluice-system stays",
        "kubectl -n sluice-system delete deployments,",
        "5. Delete the webhooks",
        "mutatingwebhookconfiguration,validatingwebhookconfiguration sluice",
        "6. Take the label off",
        "7. If nobody else serves them",
    ];
    check(&found, &install(None), &says);
}

#[test]
fn routes_are_restored_before_the_operator_goes() {
    let mut ending = rollout("web", true);
    ending["status"] = json!({"traffic": {"service": "web", "pinnedRevision": "abc"}});
    let found = Inventory { rollouts: vec![ending], ..Inventory::default() };
    let says = ["shop/web-rollout has not restored its Services", "1. Wait until nothing is held"];
    check(&found, &install(None), &says);
    let shared = json!({"metadata": {"namespace": "shop", "name": "lane"}});
    let found = Inventory { traffic_routings: vec![shared], ..Inventory::default() };
    check(&found, &install(None), &["TrafficRouting shop/lane has not restored", says[1]]);
}

#[test]
fn every_command_reaches_the_cluster_that_was_asked() {
    let found = Inventory {
        workloads: ["web", "api"].map(|name| (Kind::Deployment, workload(name, true))).into(),
        rollouts: vec![rollout("web", false)],
        releases: vec![rollout("db", false)],
        ..Inventory::default()
    };
    let commands = Commands {
        program: Some("kubectl sluice"),
        kubeconfig: Some("my config".to_owned()),
        context: Some("prod".to_owned()),
    };
    let install = Install { namespace: "ops".to_owned(), ..install(None) };
    let plan = UninstallPlan::new(&found, &install, &commands);
    assert!(plan.text().contains("--uninstall-plan --namespace=ops"), "{plan:?}");
    for line in plan.steps.iter().flat_map(|step| &step.run) {
        assert!(line.starts_with("kubectl "), "{line}");
        assert!(line.ends_with(" --context=prod --kubeconfig='my config'"), "{line}");
    }
}

/// The Deployment of `sluice install`.
fn operator(namespace: &str, only: Option<&str>) -> (Kind, Value) {
    let install = Install { namespace: namespace.to_owned(), ..install(only) };
    let deployment = install.manifests().into_iter().find(|it| it["kind"] == "Deployment");
    (Kind::Deployment, deployment.unwrap())
}

#[test]
fn the_operator_is_removed_where_it_runs_and_as_it_was_installed() {
    let workloads = vec![operator("shop", Some("shop")), operator("ops", None)];
    let mut found = Inventory { workloads, ..Inventory::default() };
    check(&found, &install(None), &["The namespace ops stays", "kubectl -n ops delete"]);

    found.workloads[1].1["metadata"]["annotations"] =
        json!({"meta.helm.sh/release-name": "main", "meta.helm.sh/release-namespace": "ops"});
    let says = ["1. Remove the Helm release", "audit trail", "2. Delete the webhooks"];
    check(&found, &install(None), &says);
    let commands = Commands { context: Some("prod".to_owned()), ..Commands::default() };
    let plan = UninstallPlan::new(&found, &install(None), &commands);
    assert_eq!(plan.steps[0].run, ["helm uninstall main -n ops --kube-context=prod"]);
}

#[test]
fn where_nothing_is_held_and_nothing_is_there_little_is_to_be_done() {
    let says = [
        "No workload is held",
        "1. Remove the operator",
        "2. Delete the webhooks",
        "3. If nobody else",
    ];
    let text = check(&Inventory::default(), &install(None), &says);
    assert!(!text.contains("disabled"), "{text}");
}

#[test]
fn what_nobody_releases_any_more_is_given_back_by_hand() {
    for (kind, says) in [
        (Kind::Deployment, "patch deployment web"),
        (Kind::StatefulSet, "\"partition\":0"),
        (Kind::DaemonSet, "\"type\":\"RollingUpdate\""),
        (Kind::CloneSet, "\"updateStrategy\":{\"partition\":0}"),
        (Kind::AdvancedDaemonSet, "patch daemonset.apps.kruise.io web"),
    ] {
        let workloads = vec![(kind, workload("web", true))];
        let found = Inventory { workloads, ..Inventory::default() };
        let says = ["by a deleted release", "Restore by hand", says];
        check(&found, &install(None), &says);
    }
}

#[test]
fn in_one_namespace_there_is_no_webhook_and_no_definition_to_remove() {
    let says = [
        "1. Remove the operator",
        "sluice install --namespace-only=shop | kubectl delete --ignore-not-found -f -",
    ];
    let text = check(&Inventory::default(), &install(Some("shop")), &says);
    assert!(!text.contains("webhook") && !text.contains("crds"), "{text}");
}
