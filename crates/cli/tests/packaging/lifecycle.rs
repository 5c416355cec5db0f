//! Install, upgrade, take-over and uninstall, as the docs have them, each in mid-release.

use crate::cluster::Cluster;
use crate::kubelet::Process;
use crate::shell::{ROOT, Shell, free_address, items, text};

const FIXTURES: &str = "crates/cli/tests/packaging/fixtures";
const NO_WEBHOOKS: &str = "found=$(kubectl get mutatingwebhookconfigurations,\
                           validatingwebhookconfigurations -o name); test -z \"$found\"";
const NAMESPACE_STAYS: &str =
    "kubectl get namespace sluice-system -o jsonpath={.status.phase} | grep -x Active";

/// Waits until the current generation of the operator's Deployment leads.
#[track_caller]
pub(crate) fn operator_leads(shell: &Shell) {
    shell.eventually(
        r#"test "$(cat $WORK/operator.generation)" = "$(kubectl get deployments -A \
            -l app.kubernetes.io/component=operator \
            -o jsonpath='{.items[0].metadata.uid} {.items[0].metadata.generation}')"
        curl -sS --fail-with-body $HEALTH/readyz
        curl -sS $METRICS/metrics | grep 'sluice_leading 1'"#,
    );
}

/// Brings the example to its first step.
#[track_caller]
fn begin_release(shell: &Shell) {
    operator_leads(shell);
    shell.eventually("kubectl apply -f examples/rollout-deployment.yaml");
    shell.run(
        "kubectl rollout status deployment/web --timeout=3m
        kubectl wait rollout/web --for=jsonpath={.status.phase}=Healthy --timeout=3m
        kubectl set image deployment/web web=web:v2",
    );
    waits_at(shell, 1);
}

#[track_caller]
fn waits_at(shell: &Shell, step: u32) {
    shell.eventually(&format!(
        "kubectl get rollout web -o jsonpath='{{.status.currentStepIndex}} {{.status.currentStepState}}' \
         | grep -x '{step} StepPaused'"
    ));
}

/// The names of the Pods that run the new version.
fn updated(shell: &Shell) -> Vec<String> {
    let pods = shell.run("kubectl get pods -o custom-columns=:.metadata.name,:.spec..image");
    pods.lines().filter_map(|line| Some(line.strip_suffix("web:v2")?.trim().to_owned())).collect()
}

#[track_caller]
fn approve_first_step(shell: &Shell) {
    shell.run("sluice approve rollout/web");
    waits_at(shell, 2);
    assert_eq!(updated(shell).len(), 5);
}

/// Pastes every command of `sluice install --uninstall-plan`.
#[track_caller]
fn follow_uninstall_plan(shell: &Shell) {
    let plan = shell.json("sluice install --uninstall-plan -o json || test $? = 3");
    for line in items(&plan["steps"]).iter().flat_map(|step| items(&step["run"])) {
        shell.eventually(text(line));
    }
    shell.eventually(NO_WEBHOOKS);
    shell.run(NAMESPACE_STAYS);
    let kinds = "deployments,services,roles,rolebindings,clusterroles,clusterrolebindings";
    let left =
        shell.run(&format!("kubectl get {kinds} -A -l app.kubernetes.io/name=sluice -o name"));
    assert_eq!(left, "");
}

#[test]
#[ignore = "needs helm and a control plane"]
fn a_release_survives_upgrade_uninstall_and_migration_in_both_directions() {
    let mut cluster = Cluster::start();
    cluster.shell.env.insert("KRUISE_CHART", format!("{FIXTURES}/kruise-rollout"));
    let shell = &cluster.shell;
    shell.follow("install/helm", "With Helm");
    begin_release(shell);
    let identity = || shell.run("kubectl get rollout web -o jsonpath={.metadata.uid}");
    let (rollout, canary) = (identity(), updated(shell));
    assert_eq!(canary.len(), 1);
    shell.eventually("curl -sS $METRICS/metrics | grep 'sluice_steps_awaiting_approval 1'");
    shell.follow("install/upgrade", "With Helm");

    shell.run("helm uninstall sluice -n sluice-system");
    shell.eventually(NO_WEBHOOKS);
    shell.run("kubectl annotate deployment/web still=writable");

    // The release now belongs to OpenKruise Rollouts, whose manager outlives its scale-down.
    shell.run("helm install kruise-rollout $KRUISE_CHART --take-ownership --force-conflicts");
    let renew = "while :; do kubectl apply --server-side -f - >/dev/null <<EOF
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: 71ddec2c.kruise.io, namespace: kruise-rollout}
spec: {holderIdentity: manager, leaseDurationSeconds: 15, renewTime: '$(date -u +%FT%T.%6NZ)'}
EOF
sleep 2; done";
    let manager = Process(shell.command(renew).spawn().unwrap());
    shell.follow_twice("install/migration", "Switching the manager");
    operator_leads(shell);
    shell.eventually("kubectl get rollout web -o yaml | grep OtherManager");
    assert!(shell.try_run("helm uninstall kruise-rollout").unwrap_err().contains("not found"));
    assert_eq!(updated(shell), canary);
    drop(manager);
    shell.eventually("! kubectl get rollout web -o yaml | grep OtherManager");
    // Conversion reaches the new webhook.
    shell.eventually("kubectl get rollouts.v1alpha1.rollouts.kruise.io web");
    approve_first_step(shell);

    shell.run("sluice abort rollout/web");
    shell.eventually("sluice install --uninstall-plan");
    shell.follow("install/migration", "Switching back");
    assert_eq!(identity(), rollout);
}

#[test]
#[ignore = "needs helm and a control plane"]
fn helm_adopts_the_manifests_of_c3b40d5_in_mid_release() {
    let cluster = Cluster::start();
    let shell = &cluster.shell;
    shell.run(&format!("kubectl apply -f {FIXTURES}/install-c3b40d5.json"));
    // The release is started under today's roles, which this binary needs.
    shell.run(
        r#"sluice install -o json | grep '"kind":"ClusterRole","metadata"' | kubectl apply -f -"#,
    );
    begin_release(shell);
    let canary = updated(shell);
    shell.follow_twice("install/manifests", "From manifests to Helm");
    operator_leads(shell);
    assert_eq!(updated(shell), canary);
    shell.run("kubectl get crd rollouts.rollouts.kruise.io -o jsonpath={.spec} | grep notices");
    approve_first_step(shell);
    shell.run("sluice approve rollout/web");
    shell.eventually("sluice install --uninstall-plan");
    shell.follow("install/helm", "Uninstalling");
    shell.eventually(NO_WEBHOOKS);

    shell.follow_twice("install/manifests", "The whole cluster");
    operator_leads(shell);
    follow_uninstall_plan(shell);
    shell.follow("install/manifests", "The whole cluster");
    operator_leads(shell);
    shell.follow_twice("install/manifests", "Removing the manifests");
    shell.run(NAMESPACE_STAYS);
    shell.run("kubectl create namespace shop");
    shell.follow_twice("install/manifests", "One namespace, without an administrator");
    operator_leads(shell);
}

const USES_MIN_READY: &str = "kubectl get deployment web -o yaml | grep original-min-ready-seconds";

#[test]
#[ignore = "needs helm and a control plane"]
fn the_published_patch_turns_the_gate_on() {
    let cluster = Cluster::start();
    let shell = &cluster.shell;
    shell.follow_twice("install/migration", "Under the names of OpenKruise Rollouts");
    begin_release(shell);
    shell.run(USES_MIN_READY);
}

#[test]
#[ignore = "needs helm and a control plane"]
fn gates_integrations_and_the_release_api_work_under_the_charts_roles() {
    let mut cluster = Cluster::start();
    let env = &mut cluster.shell.env;
    env.insert("CONSUL_ADDRESS", env["SILENT"].clone());
    env.insert("SLACK_TOKEN", "xoxb-test".to_owned());
    env.insert("SLUICE_TOKEN", "not-a-secret-".repeat(3));
    env.insert("SLUICE_SERVER", format!("http://{}", env["API"]));
    let shell = &cluster.shell;
    for heading in ["With Helm", "Feature gates", "Slack and Consul", "The release server"] {
        shell.follow_twice("install/helm", heading);
    }
    // The first command keeps what the later ones have set.
    shell.follow("install/helm", "With Helm");
    begin_release(shell);
    shell.run(USES_MIN_READY);

    shell.eventually("sluice releases");
    let status = |host: &str| {
        shell.run(&format!(
            "curl -sS -o /dev/null -w '%{{http_code}}' -H 'Host: {host}' \
             -H \"Authorization: Bearer $SLUICE_TOKEN\" $SLUICE_SERVER/v1/releases"
        ))
    };
    for suffix in ["", ".sluice-system", ".sluice-system.svc", ".sluice-system.svc.cluster.local"] {
        assert_eq!(status(&format!("sluice-api{suffix}")), "200", "{suffix}");
    }
    assert_ne!(status("sluice-api.other.svc"), "200");
    for (service, kind) in [("set", "StatefulSet"), ("app", "Deployment")] {
        let bedrock = format!(
            "images: {{main: {{dockerfile: Dockerfile}}}}
services:
  {service}:
    kind: {kind}
    containers: [{{image: main}}]
    stages:
      dev: {{clusters: [playground], replicas: 2, orchestration: {{phases: [50, 100]}}}}\n"
        );
        std::fs::write(shell.path("bedrock.yaml"), bedrock).unwrap();
        shell.run(&format!(
            "launch() {{ sluice launch -f $WORK/bedrock.yaml --service {service} --stage dev \
                --yes --wait --timeout 3m --image $1; }}
            launch main:v1
            id=$(launch main:v2 | grep -oE '[0-9a-f-]{{36}}' | tail -1)
            sluice releases promote $id --from-phase 50 --wait --timeout 3m"
        ));
    }
    shell.run(
        "sluice launch -f examples/bedrock.yaml --service bedrock-tester-sts --stage dev \
            --image bedrock-tester:v1 --yes --wait --timeout 3m",
    );
    // The API accepted the operator's token.
    shell.eventually(
        "kubectl get statefulsetrollout bedrock-tester-sts-dev \
            -o jsonpath={.status.lastCallbackStageId} | grep .",
    );

    a_stopped_operator_is_noticed(shell);

    follow_uninstall_plan(shell);
    let kept = "kubectl -n sluice-system get persistentvolumeclaim/sluice-api secret/slack -o yaml";
    assert!(!shell.run(kept).contains("deletionTimestamp"));
}

/// `$WORK/bedrock.yaml` has the Deployment `app`.
fn a_stopped_operator_is_noticed(shell: &Shell) {
    let launch = "sluice launch -f $WORK/bedrock.yaml --stage dev";
    shell.run(&format!("{launch} --image main:v3 --yes --wait --timeout 3m"));
    shell.run("kubectl -n sluice-system delete deployment sluice");
    shell.eventually(&format!(
        "{launch} --image main:v4 --supersede --dry-run | grep 'Lease sluice-system/sluice'"
    ));
    let promoted = shell.run(
        "sluice releases promote app/dev --from-phase 50 --wait --blocked-after 1s --timeout 3m \
            || echo code $?",
    );
    assert!(promoted.contains("no operator") && promoted.ends_with("code 3"), "{promoted}");
    shell.follow("install/helm", "With Helm");
    shell.eventually("sluice releases show app/dev | grep succeeded");
}

#[test]
#[ignore = "needs helm and a control plane"]
fn the_crds_can_be_applied_again_under_an_operator_outside_the_cluster() {
    let cluster = Cluster::start();
    let shell = &cluster.shell;
    shell.run("sluice crds | kubectl apply -f -");
    let operator = "exec sluice operator --metrics-bind-address 0 --health-probe-bind-address 0 \
        --webhook-bind-address $WEBHOOK --webhook-url https://$WEBHOOK >$WORK/operator.log 2>&1";
    let operator = Process(shell.command(operator).spawn().unwrap());
    let converts = "kubectl get crd rollouts.rollouts.kruise.io \
        -o jsonpath={.spec.conversion.webhook.clientConfig.url} | grep $WEBHOOK";
    shell.eventually(converts);
    for again in [
        "sluice crds | kubectl apply -f -",
        "sluice crds | kubectl apply --server-side --force-conflicts -f -",
        "kubectl apply -f deploy/crds",
    ] {
        shell.run(again);
        shell.eventually(converts);
    }

    // The operator moves into the cluster. kubectl and Helm can then both apply the CRDs.
    drop(operator);
    shell.run("kubectl create namespace sluice-system");
    shell.follow("install/manifests", "From manifests to Helm");
    shell.run("sluice crds | kubectl apply --server-side --force-conflicts -f -");
    shell.follow("install/upgrade", "With Helm");
}

#[test]
#[ignore = "very slow"]
fn the_program_and_the_image_are_built_as_documented() {
    let mut shell = Shell::new();
    shell.link("kubectl", std::env::var("SLUICE_CONTROLPLANE").unwrap().as_ref());
    shell.env.insert("REPOSITORY", format!("file://{ROOT}"));
    shell.env.insert("CARGO_INSTALL_ROOT", shell.env["WORK"].clone());
    shell.env.insert("REGISTRY", free_address());
    let serve = "exec crane registry serve --address $REGISTRY 2>/dev/null";
    let _registry = Process(shell.command(serve).spawn().unwrap());
    shell.follow_twice("install/helm", "The program");
    shell.run("cd $WORK; kubectl sluice demo --once");
    shell.follow("install/helm", "The image");
    shell.env.insert("VERSION", env!("CARGO_PKG_VERSION").to_owned());
    shell.run("mkdir $WORK/image; cd $WORK/image; crane export $REGISTRY/sluice:$VERSION | tar x; ./sluice demo --once");
}
