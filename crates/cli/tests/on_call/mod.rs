//! On call: one command names the cause, and the remedy works when it is pasted into a shell.

mod shell;

use serde_json::{Value, json};

use self::shell::{Shell, eventually};

const DEPLOYMENT: &str = "/apis/apps/v1/namespaces/shop/deployments/web";
const STATEFULSET: &str = "/apis/apps/v1/namespaces/shop/statefulsets/web";
const ROLLOUT: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/shop/rollouts/web";
const BY_PERCENT: &str =
    "/apis/bedrock.operator.slack.com/v1/namespaces/shop/statefulsetrollouts/web";
const PODS: &str = "/api/v1/namespaces/shop/pods";

fn image(tag: &str) -> Value {
    json!({"spec": {"template": {"spec": {"containers": [{"name": "main", "image": format!("app:{tag}")}]}}}})
}

fn workload(kind: &str) -> Value {
    let mut template = image("v1")["spec"]["template"].take();
    template["metadata"] = json!({"labels": {"app": "web"}});
    let mut spec =
        json!({"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": template});
    if kind == "StatefulSet" {
        spec["serviceName"] = json!("web");
        spec["podManagementPolicy"] = json!("Parallel");
    }
    object("apps/v1", kind, &spec)
}

fn object(version: &str, kind: &str, spec: &Value) -> Value {
    json!({"apiVersion": version, "kind": kind, "metadata": {"name": "web"}, "spec": spec})
}

/// Two Pods of v1, under a Rollout whose first step needs an approval.
async fn by_steps(kind: &str, path: &str) -> Shell {
    let shell = Shell::start().await;
    shell.create(path.trim_end_matches("/web"), &workload(kind)).await;
    let spec = json!({
        "workloadRef": {"apiVersion": "apps/v1", "kind": kind, "name": "web"},
        "strategy": {"canary": {"steps": [{"replicas": 1}, {"replicas": "100%"}]}},
    });
    shell
        .create(
            ROLLOUT.trim_end_matches("/web"),
            &object("rollouts.kruise.io/v1beta1", "Rollout", &spec),
        )
        .await;
    shell.shows(&["✔ Healthy", "stable"]).await;
    shell
}

/// A Deployment whose `change` is being released.
async fn releasing(change: &Value) -> Shell {
    let shell = by_steps("Deployment", DEPLOYMENT).await;
    shell.patch(DEPLOYMENT, change).await;
    shell
}

/// Two Pods of v1 under a StatefulsetRollout.
async fn by_percent() -> Shell {
    let shell = Shell::start().await;
    let spec = json!({"statefulset": workload("StatefulSet")});
    shell
        .create(
            BY_PERCENT.trim_end_matches("/web"),
            &object("bedrock.operator.slack.com/v1", "StatefulsetRollout", &spec),
        )
        .await;
    shell.shows(&["✔ RolloutDone"]).await;
    shell
}

async fn add_budget(shell: &Shell, max_unavailable: u32) {
    let spec =
        json!({"maxUnavailable": max_unavailable, "selector": {"matchLabels": {"app": "web"}}});
    shell
        .create(
            "/apis/policy/v1/namespaces/shop/poddisruptionbudgets",
            &object("policy/v1", "PodDisruptionBudget", &spec),
        )
        .await;
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn the_image_cannot_be_pulled() {
    let shell = by_percent().await;
    shell.patch(BY_PERCENT, &json!({"spec": {"statefulset": image("broken")}})).await;
    let text = shell.shows(&["Pod web-1 is not ready", "ImagePull", "app:broken"]).await;
    shell.paste(&text, 0);
    shell.ends_at("v1").await;
    assert!(shell.paste(&text, 0).contains("was already rolled back"));
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn the_budget_allows_no_disruption() {
    let shell = by_percent().await;
    add_budget(&shell, 0).await;
    shell.patch(BY_PERCENT, &json!({"spec": {"percent": 50, "statefulset": image("v2")}})).await;
    shell.paste(&shell.shows(&["never allows a disruption"]).await, 0);
    shell.paste(&shell.shows(&["✔ RolloutDone", "1 updated"]).await, 0);
    shell.ends_at("v2").await;
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn a_pod_never_becomes_ready_and_the_deadline_passes() {
    let mut change = image("v2");
    change["spec"]["template"]["metadata"] =
        json!({"annotations": {"simcluster.sluice.dev/ready-after": "1h"}});
    change["spec"]["progressDeadlineSeconds"] = json!(1);
    let shell = releasing(&change).await;
    let pod = eventually(async || {
        let pods = shell.api.list(PODS, "pods").await.unwrap();
        pods.into_iter()
            .find(|pod| pod["spec"]["containers"][0]["image"] == "app:v2")
            .ok_or("a new Pod")
    })
    .await;
    // The simulated kubelets run no probes.
    let probe = "Readiness probe failed: HTTP probe failed with statuscode: 503";
    let (name, uid) = (&pod["metadata"]["name"], &pod["metadata"]["uid"]);
    let event = json!({
        "metadata": {"name": "probe"}, "type": "Warning", "reason": "Unhealthy", "message": probe,
        "involvedObject": {"kind": "Pod", "namespace": "shop", "name": name, "uid": uid},
    });
    shell.create("/api/v1/namespaces/shop/events", &event).await;
    shell.shows(&[probe, "ProgressDeadlineExceeded"]).await;
    let (_, described) = shell.run("sluice describe web");
    assert!(described.split_once("\nEvents\n").unwrap().1.contains(probe), "{described}");
    let (done, text) = shell.run("sluice status web --blocked-after 0s");
    assert!(!done && text.contains(probe), "{text}");
    assert!(shell.paste(&text, 1).contains(probe));
    shell.paste(&text, 0);
    shell.ends_at("v1").await;
}

/// Makes a ready Pod one that its liveness probe has just had restarted for the third time.
async fn between_two_kills(shell: &Shell, name: &str) {
    let (path, now) = (format!("{PODS}/{name}"), format!("{:.0}", shell.api.now()));
    let pod = shell.api.get(&path, name).await.expect("the Pod exists");
    let event = json!({
        "metadata": {"name": "probe"}, "type": "Warning", "reason": "Unhealthy",
        "message": "Liveness probe failed: timeout", "firstTimestamp": now, "lastTimestamp": now,
        "involvedObject": {"kind": "Pod", "namespace": "shop", "name": name, "uid": pod["metadata"]["uid"]},
    });
    shell.create("/api/v1/namespaces/shop/events", &event).await;
    let mut container = pod["status"]["containerStatuses"][0].clone();
    container["restartCount"] = json!(3);
    container["lastState"] = json!({"terminated": {"exitCode": 0, "finishedAt": now}});
    shell
        .patch(&format!("{path}/status"), &json!({"status": {"containerStatuses": [container]}}))
        .await;
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn a_pod_is_ready_between_two_restarts_after_its_percentage_was_reached() {
    for (percent, phase, activity) in
        [(50, "✖ RolloutDone", "stuck"), (100, "! RolloutDone", "unready")]
    {
        let shell = by_percent().await;
        let change = json!({"spec": {"percent": percent, "statefulset": image("v2")}});
        shell.patch(BY_PERCENT, &change).await;
        assert!(shell.run("sluice status web --timeout 2m").0);
        between_two_kills(&shell, "web-1").await;
        let words = [phase, "! Restarted", "3 restarts", "before container main ended: Liveness"];
        let text = shell.shows(&words).await;
        assert!(text.contains("logs web-1 --tail 50 -c main --previous"), "{text}");
        assert!(!text.contains("sluice approve"), "{text}");
        eventually(async || {
            let (_, listed) = shell.run("sluice list --stuck");
            listed.contains(activity).then_some(()).ok_or(listed)
        })
        .await;
        let (done, text) = shell.run("sluice status web --blocked-after 0s");
        assert!(!done && text.contains("blocked: PodsRestarting"), "{text}");
    }
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn a_pod_is_ready_between_two_restarts_after_its_release() {
    let shell = by_steps("StatefulSet", STATEFULSET).await;
    between_two_kills(&shell, "web-1").await;
    shell.shows(&["! Healthy", "! Restarted", "before container main ended: Liveness"]).await;
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn an_approval_is_missing() {
    let shell = releasing(&image("v2")).await;
    shell.paste(&shell.shows(&["an approval of step 1"]).await, 0);
    shell.ends_at("v2").await;
    assert!(shell.run("sluice undo web").0);
    shell.shows(&["To cancel the undo and return to revision 2 (v2, app:v2):"]).await;
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn the_operator_is_down() {
    let mut shell = releasing(&image("v2")).await;
    shell.shows(&["an approval of step 1"]).await;
    shell.kill_operator();
    let expired = json!({"spec": {"renewTime": "2020-01-01T00:00:00.000000Z"}});
    shell.patch("/apis/coordination.k8s.io/v1/namespaces/default/leases/sluice", &expired).await;
    let text = shell.shows(&["the operator has been silent for"]).await;
    shell.paste(&text, 0);
    shell.paste(&text, 1);
    shell.ends_at("v1").await;
    shell.shows(&["Aborted", "every Pod is back"]).await;
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn the_webhook_is_down() {
    let mut shell = releasing(&image("broken")).await;
    shell.shows(&["ImagePull"]).await;
    // Its Lease stays valid, so only a write can tell.
    shell.kill_operator();
    let (done, text) = shell.run("sluice undo web");
    assert!(!done && text.contains("the operator does not answer"), "{text}");
    shell.paste(&text, 0);
    shell.ends_at("v1").await;
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn no_node_fits() {
    let mut change = image("v2");
    change["spec"]["template"]["spec"]["nodeSelector"] = json!({"disk": "tape"});
    let shell = releasing(&change).await;
    shell.paste(&shell.shows(&["Unschedulable: 0/3 nodes are available"]).await, 0);
    shell.ends_at("v1").await;
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn an_autoscaler_scales_in() {
    let shell = releasing(&image("v2")).await;
    shell.shows(&["an approval of step 1"]).await;
    let scale = format!("{DEPLOYMENT}/scale");
    shell.patch(&scale, &json!({"spec": {"replicas": 1}})).await;
    let text = shell.shows(&["scaled from 2 to 1", "v1 (1) → v2 (0)"]).await;
    shell.patch(&scale, &json!({"spec": {"replicas": 2}})).await;
    shell.shows(&["an approval of step 1", "v1 (1) → v2 (1)"]).await;
    shell.paste(&text, 0);
    shell.ends_at("v2").await;
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn a_colleague_edits_a_deployment() {
    let shell = releasing(&image("v2")).await;
    shell.shows(&["an approval of step 1"]).await;
    assert!(shell.run("kubectl set image deployment/web main=app:hotfix").0);
    let text =
        shell.shows(&["last changed by kubectl-set", "hotfix (1)", "an approval of step 1"]).await;
    shell.paste(text.split_once("To roll back to revision 1").unwrap().1, 0);
    shell.ends_at("v1").await;
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn a_colleague_edits_a_managed_statefulset() {
    let shell = by_percent().await;
    shell.patch(STATEFULSET, &image("hotfix")).await;
    shell.paste(
        &shell.shows(&["is reverting the change of spec.template", "✔ RolloutDone"]).await,
        0,
    );
    shell.ends_at("hotfix").await;
}

#[tokio::test]
#[ignore = "needs kubectl"]
async fn a_fix_waits_behind_pods_that_are_down() {
    let shell = by_steps("StatefulSet", STATEFULSET).await;
    add_budget(&shell, 1).await;
    for pod in ["web-0", "web-1"] {
        let down = json!({"status": {"conditions": [{"type": "Ready", "status": "False"}]}});
        shell.patch(&format!("{PODS}/{pod}/status"), &down).await;
    }
    // The mark depends on the age of the Pods.
    shell.shows(&[" Unready\n", "Pod web-0 is not ready"]).await;
    shell.patch(STATEFULSET, &image("v2")).await;
    shell.paste(&shell.shows(&["UnhealthyPodsHoldBudget", "whose Pods are down"]).await, 0);
    shell.paste(&shell.shows(&["an approval of step 1"]).await, 0);
    shell.ends_at("v2").await;
}
