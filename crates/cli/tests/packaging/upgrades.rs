//! `helm upgrade`, `helm rollback` and `kubectl apply` of an application, without any flag that forces.

use std::thread;

use crate::cluster::Cluster;
use crate::lifecycle::operator_leads;
use crate::shell::Shell;

const CHART: &str = "crates/cli/tests/packaging/fixtures/shop";

/// The chart `shop`, in a namespace of its own.
struct App<'a> {
    shell: &'a Shell,
    namespace: String,
    kind: &'static str,
}

impl App<'_> {
    fn script(&self, script: &str) -> String {
        let Self { namespace, kind, .. } = self;
        format!(
            "kubectl() {{ command kubectl -n {namespace} \"$@\"; }}
            sluice() {{ command sluice \"$@\" shop -n {namespace}; }}
            upgrade() {{ helm upgrade --install shop {CHART} -n {namespace} --set kind={kind} \"$@\" 2>&1; }}
            rollback() {{ helm rollback shop -n {namespace} \"$@\"; }}
            apply() {{ helm template {CHART} --set kind={kind} \"$@\" | kubectl apply -f -; }}
            {script}"
        )
    }

    #[track_caller]
    fn run(&self, script: &str) -> String {
        self.shell.run(&self.script(script))
    }

    /// The template has the variable and the sidecar of this version, and no others.
    #[track_caller]
    fn has_template(&self, version: &str) {
        let kind = self.kind;
        let names = self.run(&format!(
            "kubectl get {kind} shop -o jsonpath='{{.spec..containers[*].name}} {{.spec..env[*].name}}'"
        ));
        assert_eq!(names, format!("shop helper-{version} ONLY_{version}"), "{}", self.namespace);
    }

    /// Waits until the Pods are ready and run exactly these versions.
    #[track_caller]
    fn runs(&self, versions: &str) {
        self.shell.eventually(&self.script(&format!(
            "found=$(kubectl get pods -o jsonpath='{{range .items[*]}}{{.spec.containers[0].image}}\
                {{.status.conditions[?(@.type==\"Ready\")].status}}{{\"\\n\"}}{{end}}' \
                | sed 's/shop://; s/True//' | sort -u | xargs)
            echo {}: $found; test \"$found\" = '{versions}'",
            self.namespace
        )));
    }

    /// The version is held, beside the stable one.
    #[track_caller]
    fn holds(&self, stable: &str, version: &str) {
        self.has_template(version);
        self.runs(&format!("{stable} {version}"));
        self.run("sluice status --for=paused --timeout=3m");
        self.runs(&format!("{stable} {version}"));
    }

    /// Waits until the rollout is at rest with this version. After a rollback `status` exits with 1.
    #[track_caller]
    fn rests_at(&self, version: &str) {
        self.runs(version);
        self.run("sluice status --timeout=3m || test $? = 1");
    }
}

/// Runs a story for each kind, side by side.
fn for_each(shell: &Shell, name: &str, kinds: &[&'static str], story: impl Fn(&App<'_>) + Sync) {
    thread::scope(|scope| {
        for kind in kinds {
            let app = App { shell, namespace: format!("{name}-{}", kind.to_lowercase()), kind };
            let story = &story;
            scope.spawn(move || {
                shell.run(&format!("kubectl create namespace {}", app.namespace));
                story(&app);
            });
        }
    });
}

fn with_server_side_apply(app: &App<'_>) {
    app.run("upgrade");
    app.rests_at("v1");
    // In a release: a fix with another number of steps, and the way back.
    app.run("upgrade --set version=v2");
    app.holds("v1", "v2");
    app.run("upgrade --set 'version=v3,steps={1,2,100%}'");
    app.has_template("v3");
    app.run("sluice status --for=paused --timeout=3m; rollback 1");
    app.rests_at("v1");

    app.run("upgrade --set version=v2");
    app.holds("v1", "v2");
    app.run("sluice abort");
    app.rests_at("v1");
    app.run("upgrade --set version=broken,onFailure=RollBack,deadline=15");
    app.shell.eventually(
        &app.script("kubectl get rollouts,statefulsetrollouts -o yaml | grep RolledBack"),
    );
    app.rests_at("v1");
    app.run("upgrade --set version=v4");
    app.holds("v1", "v4");

    let finish = if app.kind == "StatefulsetRollout" { "--percent 100" } else { "" };
    app.run(&format!("sluice pause; sluice resume; sluice approve {finish}"));
    app.rests_at("v4");
    app.run("upgrade --set version=v5,maxUnavailable=1");
    app.holds("v4", "v5");
}

/// Takes `deploy` through an abort, and returns the output of the next deployment.
fn after_an_abort(app: &App<'_>, deploy: &str) -> String {
    app.run(deploy);
    app.rests_at("v1");
    app.run(&format!("{deploy} --set version=v2"));
    app.holds("v1", "v2");
    app.run("sluice abort");
    app.rests_at("v1");
    app.run(&format!("{deploy} --set version=v3"))
}

fn with_kubectl(app: &App<'_>) {
    assert!(!after_an_abort(app, "apply").contains("Warning"));
    app.holds("v1", "v3");
}

fn with_client_side_helm(app: &App<'_>) {
    let deploy = "upgrade --server-side=false";
    let output = after_an_abort(app, deploy);
    if app.kind == "Deployment" {
        let named = "keeps .spec.containers[helper-v1], .spec.containers[shop].env[ONLY_v1] from";
        assert!(output.contains(named), "{output}");
        app.run("sluice status --for=paused --timeout=3m; sluice abort");
        app.rests_at("v1");
        app.run(&format!("rollback 1; {deploy} --set version=v3"));
    }
    app.holds("v1", "v3");
}

#[test]
#[ignore = "needs helm and a control plane"]
fn helm_and_kubectl_upgrade_and_roll_back_without_force() {
    let cluster = Cluster::start();
    let shell = &cluster.shell;
    shell.follow("install/helm", "With Helm");
    operator_leads(shell);
    let all = ["Deployment", "StatefulSet", "DaemonSet", "StatefulsetRollout"];
    let both = ["Deployment", "StatefulsetRollout"];
    thread::scope(|scope| {
        scope.spawn(|| for_each(shell, "server", &all, with_server_side_apply));
        for_each(shell, "kubectl", &both, with_kubectl);
        for_each(shell, "client", &both, with_client_side_helm);
    });
    shell.follow("install/helm", "Feature gates");
    operator_leads(shell);
    for_each(shell, "min-ready", &["Deployment"], with_server_side_apply);
}
