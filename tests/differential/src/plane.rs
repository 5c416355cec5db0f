//! The real control plane of a run: a child that goes when we go.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use support::control_plane::ControlPlane;
use tempfile::TempDir;

use crate::settings::setting;

/// Names the binary.
pub const BINARY: &str = "SLUICE_CONTROLPLANE";
/// Names the kubeconfig of one that is up already, with its start-up time of 100 ms; goes before
/// [`BINARY`].
pub const KUBECONFIG: &str = "SLUICE_DIFFERENTIAL_KUBECONFIG";

/// Turns on the controller of `kube-root-ca.crt`.
const PUBLISHER: &str =
    "kube-controller-manager:--controllers=root-ca-certificate-publisher-controller";

/// The tests take turns: a real cluster that is short of CPU seems to be at rest before it is.
static TURN: Mutex<()> = Mutex::new(());

/// A control plane that is up.
pub struct Plane {
    kubeconfig: PathBuf,
    /// What was brought up for this run.
    _own: Option<(ControlPlane, TempDir)>,
    _turn: MutexGuard<'static, ()>,
}

impl Plane {
    /// The one that the environment names.
    pub fn named() -> Self {
        Self::with(&[])
    }

    /// The same with what puts the cluster's certificate into each namespace, as in a whole cluster.
    pub fn whole() -> Self {
        Self::with(&["--arg", PUBLISHER])
    }

    fn with(flags: &[&str]) -> Self {
        let turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(path) = setting(KUBECONFIG) {
            return Self { kubeconfig: path.into(), _own: None, _turn: turn };
        }
        let binary = setting(BINARY).unwrap_or_else(|| panic!("set {BINARY} or {KUBECONFIG}"));
        let folder = tempfile::tempdir().expect("a folder");
        let flags = [&["--start-up", "100ms"], flags].concat();
        let plane = ControlPlane::up(Path::new(&binary), folder.path(), &flags);
        let plane = plane.unwrap_or_else(|error| panic!("{error}"));
        Self { kubeconfig: plane.kubeconfig(), _own: Some((plane, folder)), _turn: turn }
    }

    /// The kubeconfig of a user with all rights.
    pub fn kubeconfig(&self) -> serde_json::Value {
        serde_json::to_value(self.config()).expect("a kubeconfig is a value")
    }

    /// A client with all rights.
    pub async fn client(&self) -> Client {
        let options = KubeConfigOptions::default();
        let config = Config::from_custom_kubeconfig(self.config(), &options).await;
        let mut config = config.expect("a kubeconfig with a current context");
        config.default_retry = false;
        Client::try_from(config).expect("a client")
    }

    fn config(&self) -> Kubeconfig {
        Kubeconfig::read_from(&self.kubeconfig).expect("a kubeconfig of a control plane")
    }
}
