//! A real control plane of the test's own, whose components take faults one by one.

use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};

use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use support::control_plane::ControlPlane;
use tempfile::TempDir;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;

/// One that is up until it is dropped.
pub(crate) struct Plane {
    control_plane: ControlPlane,
    dir: TempDir,
    /// Where the API server listens: host and port.
    pub(crate) address: String,
}

impl Plane {
    /// Brings one up and installs the resource and the operator's account on it.
    pub(crate) async fn up(binary: PathBuf, sluice: &Path) -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        // No Node is lost while a component is away: what goes unready then isn't the operator's.
        let flags = ["--node-grace", "10m"];
        let parent = dir.path().to_owned();
        let up = tokio::task::spawn_blocking(move || ControlPlane::up(&binary, &parent, &flags));
        let control_plane = up.await.expect("no panic").unwrap_or_else(|error| panic!("{error}"));
        let plane = Self { address: control_plane.address(), control_plane, dir };
        plane.install(sluice).await;
        plane
    }

    async fn install(&self, sluice: &Path) {
        let manifests = Command::new(sluice).arg("install").output().await.expect("sluice");
        assert!(manifests.status.success(), "sluice install: {manifests:?}");
        let mut kubectl = Command::from(self.control_plane.kubectl())
            .args(["apply", "--server-side", "-f", "-"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("kubectl");
        let mut input = kubectl.stdin.take().expect("piped");
        input.write_all(&manifests.stdout).await.expect("kubectl reads");
        drop(input);
        succeeded("kubectl apply", &kubectl.wait_with_output().await.expect("kubectl ends"));
    }

    /// Leaves its directory, with the logs, when it goes.
    pub(crate) fn keep_logs(&mut self) -> PathBuf {
        self.dir.disable_cleanup(true);
        self.dir().join("logs")
    }

    /// Its directory.
    pub(crate) fn dir(&self) -> PathBuf {
        self.control_plane.directory().to_owned()
    }

    /// `kill`, `pause`, `resume` or `restart` of one component.
    pub(crate) async fn order(&self, action: &str, component: &str) {
        succeeded(&format!("{action} {component}"), &self.ordered(action, component).await);
    }

    /// The same, whether or not the component is in a state for it.
    pub(crate) async fn ordered(&self, action: &str, component: &str) -> Output {
        let mut order = Command::from(self.control_plane.order(action, component));
        order.output().await.expect("the control plane's binary")
    }

    /// An administrator's client, past every proxy.
    pub(crate) async fn client(&self) -> Client {
        let config = Kubeconfig::read_from(self.control_plane.kubeconfig()).expect("a kubeconfig");
        let config = Config::from_custom_kubeconfig(config, &KubeConfigOptions::default()).await;
        let mut config = config.expect("a context");
        config.default_retry = false;
        Client::try_from(config).expect("a client")
    }

    /// The operator's kubeconfig, with another address for the API server.
    pub(crate) fn operators_kubeconfig(&self, address: &str) -> PathBuf {
        let config = self.dir().join("users/operator.kubeconfig");
        let config = std::fs::read_to_string(config).expect("the operator's kubeconfig");
        let path = self.dir.path().join(format!("{}.kubeconfig", address.replace(':', "-")));
        std::fs::write(&path, config.replace(&self.address, address)).expect("writable");
        path
    }
}

fn succeeded(what: &str, output: &Output) {
    assert!(output.status.success(), "{what}: {}", String::from_utf8_lossy(&output.stderr));
}
