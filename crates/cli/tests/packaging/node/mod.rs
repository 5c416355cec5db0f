//! The chart with real containers: four workloads' releases and two upgrades of the operator, under load.

mod launch;
mod leader;
mod load;
mod preview;
mod smoke;

use crate::shell::Shell;
use leader::Leader;
use load::Load;
use std::path::Path;
use std::time::Instant;

const FIXTURES: &str = "crates/cli/tests/packaging/fixtures/node";
const NAMESPACE: &str = "sluice-node";

/// A shell for the cluster of `$SLUICE_NODE_KUBECONFIG`, in a test's namespace.
fn connect(namespace: &str) -> Shell {
    let mut shell = Shell::new();
    let tools = std::env::var("SLUICE_NODE_TOOLS").expect("SLUICE_NODE_TOOLS, from .ci/tools");
    shell.link("kubectl", &Path::new(&tools).join("kubectl"));
    shell.env.insert("REGISTRY", "local.test".to_owned());
    shell.run(&format!(
        r#"mkdir $WORK/run
        kubectl config view --kubeconfig "$SLUICE_NODE_KUBECONFIG" --minify --flatten >$KUBECONFIG
        kubectl config set-context --current --namespace {namespace}"#
    ));
    shell
}

/// Prints the cluster's state if the test fails.
struct Postmortem<'a>(&'a Shell);

impl Drop for Postmortem<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let script = "set +e; exec 2>&1
                kubectl get pods,persistentvolumeclaims -A -o wide
                sluice list
                kubectl get events --sort-by=.metadata.resourceVersion | tail -n 40
                kubectl -n sluice-system logs -l app.kubernetes.io/name=sluice --prefix --tail=40";
            eprintln!("{}", self.0.try_run(script).unwrap_or_else(|output| output));
        }
    }
}

/// Imports the images, installs the chart, and makes the namespace anew.
fn prepare(shell: &Shell, namespace: &str) {
    shell.run(&format!(
        r#"images=$(mktemp -d); trap 'rm -r "$images"' EXIT
        tests/node/images.sh workloads "$images/workloads.tar"
        tests/node/images.sh sluice "$images/sluice.tar" {} "${{SLUICE_NODE_IMAGE:-$WORK/sluice}}"
        for archive in "$images"/*; do $SLUICE_NODE_IMPORT "$archive"; done"#,
        env!("CARGO_PKG_VERSION")
    ));
    shell.follow("install/helm", "With Helm");
    // A cluster that outlives the test still has the workloads of the last run, and its operator.
    shell.run(&format!(
        "kubectl delete namespace {namespace} --ignore-not-found --timeout=3m
        kubectl create namespace {namespace}"
    ));
}

fn install(shell: &Shell) {
    prepare(shell, NAMESPACE);
    shell.follow("install/helm", "Traffic routing");
    shell.follow("install/helm", "Jobs and Secrets for checks");
    // The Service may not lead to the webhook yet.
    shell.eventually(&format!("kubectl apply -f {FIXTURES}/etcd.yaml -f {FIXTURES}/web.yaml"));
    shell.run("kubectl rollout status deployment/web --timeout=3m");
    await_rollout(shell, "rollout/web", "done");
    await_rollout(shell, "statefulsetrollout/etcd", "done");
}

#[track_caller]
fn await_rollout(shell: &Shell, rollout: &str, state: &str) {
    shell.run(&format!("sluice status {rollout} --for={state} --keep-waiting --timeout=5m"));
}

/// Replaces both Pods of the operator, and waits until the old ones are gone.
fn upgrade_operator(shell: &Shell) {
    shell.run(
        "old=$(kubectl -n sluice-system get pods -l app.kubernetes.io/component=operator -o name)
        helm upgrade sluice deploy/chart/sluice -n sluice-system --reset-then-reuse-values --wait \
            --set-string podAnnotations.upgraded=$(date +%s)
        kubectl -n sluice-system wait --for=delete --timeout=3m $old",
    );
}

/// Waits until an app's Pods have these image tags, sorted. Terminating Pods count too.
#[track_caller]
fn await_tags(shell: &Shell, app: &str, tags: &str) {
    shell.eventually(&format!(
        "kubectl get pods -l app={app} --no-headers -o custom-columns=:.spec..image \
            | cut -d: -f2 | sort | xargs | tee /dev/stderr | grep -x '{tags}'"
    ));
}

#[track_caller]
fn release_to_half(shell: &Shell, tag: u32) {
    shell.run(&format!("kubectl set image deployment/web web=local.test/web:{tag}"));
    await_rollout(shell, "rollout/web", "step=1");
    await_rollout(shell, "rollout/web", "paused");
    shell.eventually(&format!("kubectl logs clients -c web --tail=100 | grep -x v{tag}"));
}

#[test]
#[ignore = "needs helm and a node"]
fn releases_and_upgrades_of_the_operator_lose_no_write_and_fail_no_request() {
    let shell = &connect(NAMESPACE);
    let _postmortem = Postmortem(shell);
    let started = Instant::now();
    let done = |what: &str| println!("{what} ({} s)", started.elapsed().as_secs());
    install(shell);
    let beside = shell.clone();
    let blue_green = std::thread::spawn(move || preview::switch_under_load(&beside));
    let beside = shell.clone();
    let smoke_tests = std::thread::spawn(move || smoke::pass_and_stop(&beside));
    let leader = Leader::start(shell);
    let load = Load::start(shell);
    done("the chart, etcd and web are running");

    shell.run(&format!("sed s/etcd:1/etcd:2/ {FIXTURES}/etcd.yaml | kubectl apply -f -"));
    release_to_half(shell, 2);
    upgrade_operator(shell);
    await_tags(shell, "web", "1 1 2 2");
    shell.run("sluice approve rollout/web");
    await_rollout(shell, "rollout/web", "done");
    done("the operator is upgraded, and web released");

    release_to_half(shell, 3);
    shell.run("sluice abort rollout/web");
    upgrade_operator(shell);
    await_tags(shell, "web", "2 2 2 2");
    await_rollout(shell, "rollout/web", "done");
    done("the next release is aborted, and the operator upgraded again");

    await_rollout(shell, "statefulsetrollout/etcd", "done");
    await_tags(shell, "etcd", "2 2 2 2 2");
    leader.check();
    load.check();
    done("etcd is released");
    blue_green.join().unwrap();
    done("shop is switched");
    smoke_tests.join().unwrap();
    done("till has passed one smoke test, and failed another");
}
