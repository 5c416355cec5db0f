//! The processes that the scenarios and the benchmark run against: a control plane and its operators.

mod services;

use crate::{clock, command};
use anyhow::{Context, bail};
use serde_json::{Value, json};
use std::fs::File;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use support::control_plane::ControlPlane;
use support::process::wait_until_ready;

/// The default namespace of `sluice install`.
const HOME: &str = "sluice-system";

/// What the processes are started from.
pub(crate) struct Paths {
    /// The control plane's program.
    pub(crate) program: PathBuf,
    /// For logs and state.
    pub(crate) directory: PathBuf,
    pub(crate) sluice: PathBuf,
}

/// The namespaces that an operator serves.
pub(crate) struct Scope {
    /// Its own namespace.
    home: String,
    /// The only namespace that it serves; `None` for all.
    only: Option<String>,
    /// Its kubeconfig among the control plane's users.
    user: String,
    /// Whether it is set up for the fakes of Consul and Slack.
    has_services: bool,
}

impl Scope {
    /// As installed by `sluice install`.
    pub(crate) fn cluster() -> Self {
        Self { home: HOME.to_owned(), only: None, user: "operator".to_owned(), has_services: true }
    }

    /// The same scope, for an operator that knows of neither Consul nor Slack.
    pub(crate) fn without_services(self) -> Self {
        Self { has_services: false, ..self }
    }

    /// As installed by `sluice install --namespace-only`.
    pub(crate) fn one_namespace(namespace: &str) -> Self {
        let name = namespace.to_owned();
        Self { home: name.clone(), only: Some(name.clone()), user: name, has_services: false }
    }

    /// Its identity to the API server.
    pub(crate) fn account(&self) -> String {
        format!("system:serviceaccount:{}:sluice", self.home)
    }

    /// The output of `sluice install` without the Deployment, since operators run as local processes.
    fn manifests(&self, sluice: &Path) -> anyhow::Result<Vec<Value>> {
        let mut install = Command::new(sluice);
        match &self.only {
            Some(only) => install.args(["install", "--namespace-only", only]),
            None => install.args(["install", "--namespace", &self.home]),
        };
        let printed = output(install.args(["--output", "json"]), "")?;
        let manifests = printed.lines().map(serde_json::from_str::<Value>);
        let manifests: Result<Vec<Value>, _> = manifests.collect();
        let mut manifests = manifests.context("a line of sluice install")?;
        manifests.retain(|manifest| manifest["kind"] != "Deployment");
        Ok(manifests)
    }
}

/// A control plane with an audit log. It stops when dropped.
pub(crate) struct Plane {
    control_plane: ControlPlane,
    pub(crate) directory: PathBuf,
}

impl Plane {
    /// Starts one in `directory/run` that audits `accounts`, and waits until it is ready.
    pub(crate) fn up(
        paths: &Paths,
        accounts: &[String],
        mut flags: Vec<String>,
    ) -> anyhow::Result<Self> {
        let begun = clock::now();
        let policy = paths.directory.join("audit-policy.yaml");
        std::fs::write(&policy, audit_policy(accounts))?;
        flags.splice(
            ..0,
            [
                "--audit".to_owned(),
                // One file, so that the check of the roles sees every request.
                "--arg=kube-apiserver:--audit-log-maxsize=10000".to_owned(),
                format!("--arg=kube-apiserver:--audit-policy-file={}", policy.display()),
            ],
        );
        let flags = Vec::from_iter(flags.iter().map(String::as_str));
        let control_plane = ControlPlane::up(&paths.program, &paths.directory, &flags)?;
        command::progress(begun, "the control plane is ready");
        Ok(Self { directory: control_plane.directory().to_owned(), control_plane })
    }

    /// Applies what `sluice install` prints.
    pub(crate) fn install(&self, sluice: &Path, scope: &Scope) -> anyhow::Result<()> {
        let manifests = lines(&scope.manifests(sluice)?);
        output(self.kubectl().args(["apply", "--filename", "-"]), &manifests)?;
        let established = ["wait", "--for=condition=Established", "crd", "--all", "--timeout=120s"];
        output(self.kubectl().args(established), "")?;
        Ok(())
    }

    /// Removes the cluster-wide installation, except for the CRDs.
    pub(crate) fn uninstall(&self, sluice: &Path) -> anyhow::Result<()> {
        let mut manifests = Scope::cluster().manifests(sluice)?;
        manifests.retain(|manifest| manifest["kind"] != "CustomResourceDefinition");
        let delete = ["delete", "--filename", "-", "--ignore-not-found", "--wait=false"];
        output(self.kubectl().args(delete), &lines(&manifests))?;
        Ok(())
    }

    pub(crate) fn create_namespace(&self, name: &str) -> anyhow::Result<()> {
        output(self.kubectl().args(["create", "namespace", name]), "").map(drop)
    }

    /// Removes what a killed operator of all namespaces has left behind: its Lease and its webhooks.
    pub(crate) fn forget_operator(&self) -> anyhow::Result<()> {
        let kinds = "leases,mutatingwebhookconfigurations,validatingwebhookconfigurations";
        output(self.kubectl().args(["delete", kinds, "--all", "--namespace", HOME]), "").map(drop)
    }

    pub(crate) fn kubectl(&self) -> Command {
        self.control_plane.kubectl()
    }
}

/// An operator with only its installed permissions, killed when dropped. A cluster-wide one serves its webhook
/// on loopback.
pub(crate) struct Operator {
    process: Child,
    pub(crate) log: PathBuf,
    /// Where an operator of all namespaces expects the fake services.
    pub(crate) services: SocketAddr,
}

impl Operator {
    /// Starts it and returns when it is ready.
    pub(crate) fn start(paths: &Paths, plane: &Plane, scope: &Scope) -> anyhow::Result<Self> {
        Self::start_with(paths, plane, scope, &[])
    }

    /// The same, with more flags.
    pub(crate) fn start_with(
        paths: &Paths,
        plane: &Plane,
        scope: &Scope,
        flags: &[&str],
    ) -> anyhow::Result<Self> {
        let log = paths.directory.join(format!("{}.log", scope.user));
        let [webhook, metrics, health, services] = free_ports()?;
        let mut command = Command::new(&paths.sluice);
        for (name, _) in std::env::vars_os() {
            // A developer's own settings are not what is tested.
            if name.to_string_lossy().starts_with("SLUICE_") {
                command.env_remove(name);
            }
        }
        command
            .arg("operator")
            .args(flags)
            .arg("--kubeconfig")
            .arg(plane.directory.join(format!("users/{}.kubeconfig", scope.user)))
            .args(["--operator-namespace", &scope.home])
            .args(["--metrics-bind-address", &metrics.to_string()])
            .args(["--health-probe-bind-address", &health.to_string()]);
        match &scope.only {
            Some(only) => command.args(["--namespace", only]),
            None => command
                .args(["--webhook-bind-address", &webhook.to_string()])
                .args(["--webhook-url", &format!("https://{webhook}")]),
        };
        services::connect(&mut command, scope.has_services.then_some(services));
        let process = command
            .stdin(Stdio::null())
            .stdout(File::create(&log)?)
            .stderr(File::options().append(true).open(&log)?)
            .spawn()
            .with_context(|| paths.sluice.display().to_string())?;
        let mut operator = Self { process, log, services };
        let name = format!("the operator of {}", scope.only.as_deref().unwrap_or("all namespaces"));
        let begun = clock::now();
        wait_until_ready(&name, &mut operator.process, &operator.log, || is_ready(health))?;
        command::progress(begun, &format!("{name} is ready"));
        Ok(operator)
    }

    pub(crate) fn pid(&self) -> u32 {
        self.process.id()
    }

    /// An error if it has ended by itself.
    pub(crate) fn still_runs(&mut self) -> anyhow::Result<()> {
        match self.process.try_wait().context("the operator")? {
            None => Ok(()),
            Some(status) => bail!("the operator ended by itself: {status}"),
        }
    }
}

impl Drop for Operator {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Logs only these accounts. Other clients send most of the requests, and logging those slows the API server.
fn audit_policy(accounts: &[String]) -> String {
    let policy = json!({
        "apiVersion": "audit.k8s.io/v1",
        "kind": "Policy",
        "omitStages": ["RequestReceived"],
        "rules": [{"level": "Metadata", "users": accounts}],
    });
    policy.to_string()
}

/// Ports of loopback that nobody listens on; held together, so that they differ.
fn free_ports() -> anyhow::Result<[SocketAddr; 4]> {
    let bind = || TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).context("a free port");
    let held = [bind()?, bind()?, bind()?, bind()?];
    let [first, second, third, fourth] = held.each_ref().map(TcpListener::local_addr);
    Ok([first?, second?, third?, fourth?])
}

/// Whether `/readyz` answers 200.
fn is_ready(address: SocketAddr) -> bool {
    let ask = || -> std::io::Result<String> {
        let mut stream = TcpStream::connect_timeout(&address, Duration::from_secs(1))?;
        stream.set_read_timeout(Some(Duration::from_secs(5)))?;
        let request =
            format!("GET /readyz HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n");
        stream.write_all(request.as_bytes())?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer)?;
        Ok(answer)
    };
    ask().is_ok_and(|answer| answer.starts_with("HTTP/1.1 200"))
}

/// As a list of manifests that kubectl reads.
pub(crate) fn lines(manifests: &[Value]) -> String {
    manifests.iter().map(|manifest| format!("{manifest}\n")).collect()
}

/// Standard output of a command that is given `input`; its standard error when it fails.
pub(crate) fn output(command: &mut Command, input: &str) -> anyhow::Result<String> {
    let words = format!("{command:?}");
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().with_context(|| words.clone())?;
    if let Some(mut stdin) = child.stdin.take() {
        stdin.write_all(input.as_bytes()).with_context(|| words.clone())?;
    }
    let output = child.wait_with_output().with_context(|| words.clone())?;
    if !output.status.success() {
        bail!("{words}: {}", String::from_utf8_lossy(&output.stderr).trim());
    }
    String::from_utf8(output.stdout).context(words)
}
