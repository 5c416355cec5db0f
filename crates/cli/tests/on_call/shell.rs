//! A cluster and an operator as processes, and a shell that only reaches them through explicit flags.

use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use kube::config::{KubeConfigOptions, Kubeconfig};
use serde_json::{Value, json};
use support::tokio_clock;
use tempfile::TempDir;
use verbs::Session;

use crate::sluice;

const KUBECONFIG: &str = "on call's config";
const FLAGS: &str = r#"-n shop --context sluice --kubeconfig "on call's config""#;

/// Killed when dropped.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub(super) struct Shell {
    operator: Option<Process>,
    _cluster: Process,
    home: TempDir,
    pub(super) api: Session,
}

fn kubectl() -> Option<PathBuf> {
    let named = std::env::var_os("SLUICE_KUBECTL").map(PathBuf::from);
    let built = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/controlplane/kubectl");
    let path = std::env::var_os("PATH").unwrap_or_default();
    let installed = std::env::split_paths(&path).map(|folder| folder.join("kubectl"));
    named.into_iter().chain([built]).chain(installed).find(|it| it.exists())
}

/// Polls for up to three minutes.
pub(super) async fn eventually<T, E: std::fmt::Display>(
    attempt: impl AsyncFn() -> Result<T, E>,
) -> T {
    let found = tokio_clock::poll(Duration::from_secs(180), Duration::from_millis(400), attempt);
    found.await.unwrap_or_else(|last| panic!("timed out: {last}"))
}

impl Shell {
    pub(super) async fn start() -> Self {
        let kubectl = kubectl().expect("kubectl, on PATH or in SLUICE_KUBECTL");
        let home = tempfile::tempdir().expect("a folder");
        for (name, program) in
            [("kubectl", kubectl), ("sluice", env!("CARGO_BIN_EXE_sluice").into())]
        {
            std::os::unix::fs::symlink(program, home.path().join(name)).expect("a link");
        }
        let command = |line: &str| {
            let mut command = sluice(&line.split(' ').collect::<Vec<_>>());
            command.args(["--kubeconfig", KUBECONFIG]).current_dir(&home).stderr(Stdio::null());
            command
        };
        let mut cluster = Process(
            command("cluster --start-up 100ms").stdout(Stdio::piped()).spawn().expect("a cluster"),
        );
        BufReader::new(cluster.0.stdout.as_mut().expect("piped"))
            .read_line(&mut String::new())
            .expect("ready");

        let config = Kubeconfig::read_from(home.path().join(KUBECONFIG)).expect("a kubeconfig");
        let config =
            kube::Config::from_custom_kubeconfig(config, &KubeConfigOptions::default()).await;
        let client = config.expect("a context").try_into().expect("a client");
        let api = Session::new(client, "shop", "loopback", cluster::Clock::system());
        let mut operator = command(
            "operator --reconcile-interval 200ms --metrics-bind-address 0 --health-probe-bind-address 0 \
             --webhook-bind-address 127.0.0.1:0 --webhook-url https://127.0.0.1:0 \
             --leader-elect-lease-duration 10m --leader-elect-renew-deadline 5m --leader-elect-retry-period 1m",
        );
        let mut shell = Self { operator: None, _cluster: cluster, home, api };
        for crd in resources::crds() {
            shell
                .create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", &json!(crd))
                .await;
        }
        shell.create("/api/v1/namespaces", &json!({"metadata": {"name": "shop"}})).await;
        shell.operator =
            Some(Process(operator.stdout(Stdio::null()).spawn().expect("an operator")));
        let webhook = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/sluice";
        eventually(async || shell.api.get(webhook, "webhook").await).await;
        shell
    }

    pub(super) fn kill_operator(&mut self) {
        self.operator = None;
    }

    pub(super) async fn create(&self, path: &str, object: &Value) {
        eventually(async || self.api.create(path, object, path).await).await;
    }

    pub(super) async fn patch(&self, path: &str, patch: &Value) {
        eventually(async || self.api.merge(path, patch, path).await).await;
    }

    /// Returns whether the line succeeded, and all that it printed.
    fn sh(&self, line: &str) -> (bool, String) {
        let output = Command::new("/bin/sh")
            .args(["-c", line])
            .current_dir(&self.home)
            .env_clear()
            .env("HOME", self.home.path())
            .env("PATH", format!("{}:/usr/bin:/bin", self.home.path().display()))
            .env("KUBE_EDITOR", "sed -i.bak s/app:v1/app:hotfix/")
            .output()
            .expect("a shell");
        (
            output.status.success(),
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned(),
        )
    }

    /// Runs a command with the flags for the cluster.
    pub(super) fn run(&self, command: &str) -> (bool, String) {
        self.sh(&format!("{command} {FLAGS}"))
    }

    /// Waits until a single `sluice get` prints all of `words`.
    pub(super) async fn shows(&self, words: &[&str]) -> String {
        eventually(async || {
            let (_, text) = self.run("sluice get web");
            if words.iter().all(|word| text.contains(word)) {
                Ok(text)
            } else {
                Err(format!("{words:?} in\n{text}"))
            }
        })
        .await
    }

    /// Pastes the command at this position among those in `text`.
    pub(super) fn paste(&self, text: &str, position: usize) -> String {
        let is_command =
            |line: &&str| matches!(line.split_whitespace().next(), Some("sluice" | "kubectl"));
        let line = text.lines().filter(is_command).nth(position).expect(text);
        assert!(
            line.contains(" -n ") && line.contains("--context") && line.contains("--kubeconfig"),
            "{line}"
        );
        let (succeeded, output) = self.sh(line);
        println!("{text}\n${line}\n{output}");
        assert!(succeeded);
        output
    }

    /// Waits until `sluice status` succeeds and every Pod runs this version.
    pub(super) async fn ends_at(&self, version: &str) -> String {
        let (done, text) = self.run("sluice status web --keep-waiting --timeout 3m");
        assert!(done || text.contains("the release was rolled back"), "{text}");
        self.shows(&[&format!("  {version} (2)\n"), "2 ready"]).await
    }
}
