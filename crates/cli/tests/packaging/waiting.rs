//! What `helm upgrade --wait` waits for on each kind, and the pipeline of the GitOps page.

use std::sync::mpsc;
use std::thread;

use tokio::sync::oneshot;

use crate::cluster::{Cluster, client};
use crate::lifecycle::operator_leads;
use crate::shell::{Shell, commands};

const CHART: &str = "crates/cli/tests/packaging/fixtures/waiting";

/// The chart's release in a namespace of its own.
struct Release(Shell);

impl Release {
    fn install(shell: &Shell, namespace: &str, api_version: &str, kind: &str) -> Self {
        let mut shell = shell.clone();
        shell.env.insert("NAMESPACE", namespace.to_owned());
        shell.env.insert("CHART", CHART.to_owned());
        shell.run(&format!(
            "helm install web $CHART -n $NAMESPACE --create-namespace --wait --timeout 5m \
                --set apiVersion={api_version},kind={kind}"
        ));
        let release = Self(shell);
        if kind == "StatefulsetRollout" {
            assert_eq!(release.ready("v1"), 3, "Helm returned before the first Pods were ready");
        }
        release.is_back();
        release
    }

    /// Runs a section of the page.
    fn follow(&self, heading: &str, tag: &str, timeout: &str) -> Result<String, String> {
        self.0.try_run(&format!(
            "TAG={tag} TIMEOUT={timeout}\n{}",
            commands("guides/gitops", heading)
        ))
    }

    fn upgrade(&self, tag: &str, timeout: &str) -> Result<String, String> {
        self.0.try_run(&format!(
            "helm upgrade web $CHART -n $NAMESPACE --reuse-values --set tag={tag} --wait \
                --timeout {timeout}"
        ))
    }

    fn ready(&self, tag: &str) -> usize {
        let columns = ":.spec..image,:.status.containerStatuses[0].ready";
        let pods =
            self.0.run(&format!("kubectl get pods -n $NAMESPACE -o 'custom-columns={columns}'"));
        let image = format!("web:{tag}");
        pods.lines().filter(|line| line.split_whitespace().eq([&*image, "true"])).count()
    }

    /// Helm has the first version, and so has every Pod.
    fn is_back(&self) {
        self.0.run("helm get manifest web -n $NAMESPACE | grep web:v1");
        self.0.eventually(
            "sluice status web -n $NAMESPACE --timeout 1m
            test $(kubectl get pods -n $NAMESPACE -o jsonpath={..spec..image} | xargs -n1 | sort -u) = web:v1",
        );
    }

    fn helm_fails_at_the_deadline(&self) {
        self.helm_waits_for_the_first_step(false);
    }

    /// Helm gives up early only if nothing is in progress, and a StatefulSet with an unready Pod is.
    fn helm_fails_at_its_timeout(&self) {
        self.helm_waits_for_the_first_step(true);
    }

    fn helm_waits_for_the_first_step(&self, times_out: bool) {
        let patience = if times_out { "20s" } else { "5m" };
        let namespace = &self.0.env["NAMESPACE"];
        let error = self.follow("Making Helm wait", "broken", patience).expect_err(namespace);
        assert_eq!(error.contains("context deadline exceeded"), times_out, "{namespace}: {error}");
        assert!(times_out || error.contains("Failed"), "{namespace}: {error}");
        self.is_back();
        self.follow("Making Helm wait", "v2", "5m").expect(namespace);
        assert!(self.ready("v2") > 0, "{namespace}: Helm returned before the canary was ready");
        // Neither the wait for an approval nor a failure passes for the result of the next upgrade.
        self.upgrade("broken", patience).expect_err(namespace);
        self.upgrade("v3", "5m").expect(namespace);
        assert!(self.ready("v3") > 0, "{namespace}: Helm returned before the fix was ready");
    }

    fn the_pipeline_works(&self) {
        let namespace = &self.0.env["NAMESPACE"];
        self.follow("A pipeline for every kind", "broken", "10s").expect_err(namespace);
        self.is_back();
        self.follow("A pipeline for every kind", "v2", "5m").expect(namespace);
        assert!(
            self.ready("v2") > 0,
            "{namespace}: the pipeline ended before the canary was ready"
        );
    }

    /// Helm also waits for the workload, whose status is unfinished until the last step.
    fn only_the_pipeline_works(&self) {
        self.the_pipeline_works();
        let error = self.upgrade("v2", "5s").unwrap_err();
        assert!(error.contains("InProgress") && !error.contains("Rollout"), "{error}");
    }
}

/// A rollout without a status would read as current, so Helm could stop waiting before the operator saw it.
fn new_rollouts_have_a_default_status(shell: &Shell) {
    let seen = shell.run(&format!(
        r#"for type in apps/v1,kind=Deployment bedrock.operator.slack.com/v1,kind=StatefulsetRollout; do
            namespace=$(echo new-${{type#*=}} | tr A-Z a-z)
            kubectl create namespace $namespace >/dev/null
            helm template web {CHART} --set apiVersion=$type \
                | kubectl create -n $namespace -f - -o jsonpath='{{.kind}}={{.status.observedGeneration}} '
        done"#
    ));
    let seen: Vec<_> = seen.split_whitespace().filter(|it| it.contains("Rollout")).collect();
    assert_eq!(seen, ["Rollout=0", "StatefulsetRollout=0"]);
}

/// Runs the simulated Kruise controllers until the result is dropped.
fn start_kruise(shell: &Shell) -> oneshot::Sender<()> {
    let kubeconfig = shell.env["KUBECONFIG"].clone();
    let (stop, stopped) = oneshot::channel::<()>();
    let (installed, is_installed) = mpsc::channel();
    thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let driver = kruise::install_all(&client(&kubeconfig).await).await.unwrap();
            installed.send(()).unwrap();
            driver.drive(async { stopped.await.unwrap_or(()) }).await.unwrap();
        });
    });
    is_installed.recv().unwrap();
    stop
}

#[test]
#[ignore = "needs helm and a control plane"]
fn helm_waits_as_the_gitops_page_says() {
    let cluster = Cluster::start();
    let shell = &cluster.shell;
    let _kruise = start_kruise(shell);
    shell.follow("install/helm", "With Helm");
    operator_leads(shell);
    new_rollouts_have_a_default_status(shell);
    let waits: fn(&Release) = Release::helm_fails_at_the_deadline;
    let kinds = [
        ("deployment", "apps/v1", "Deployment", waits),
        ("statefulset", "apps/v1", "StatefulSet", Release::helm_fails_at_its_timeout),
        ("cloneset", "apps.kruise.io/v1alpha1", "CloneSet", waits),
        ("advanced-statefulset", "apps.kruise.io/v1beta1", "StatefulSet", waits),
        ("advanced-daemonset", "apps.kruise.io/v1alpha1", "DaemonSet", waits),
        ("by-percent", "bedrock.operator.slack.com/v1", "StatefulsetRollout", waits),
        ("daemonset", "apps/v1", "DaemonSet", Release::only_the_pipeline_works),
        ("pipeline", "apps/v1", "Deployment", Release::the_pipeline_works),
    ];
    thread::scope(|scope| {
        for (namespace, api_version, kind, check) in kinds {
            scope.spawn(move || check(&Release::install(shell, namespace, api_version, kind)));
        }
    });

    shell.follow("install/helm", "Feature gates");
    operator_leads(shell);
    Release::install(shell, "min-ready", "apps/v1", "Deployment").only_the_pipeline_works();
}
