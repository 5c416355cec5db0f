//! A cluster, an operator and a release server, each a process of the binary.

use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use support::tokio_clock;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};
use tokio::time::timeout;

pub(super) const PATIENCE: Duration = Duration::from_secs(180);

pub(super) async fn eventually(what: &str, holds: impl AsyncFnMut() -> bool) {
    let held = tokio_clock::within(PATIENCE, Duration::from_millis(100), holds);
    assert!(held.await, "timed out: {what}");
}

/// Runs a command, and returns its exit code and all that it printed.
pub(super) async fn finish(command: &mut Command) -> (i32, String) {
    let output = timeout(PATIENCE, command.output()).await;
    let output = output.unwrap_or_else(|_| panic!("timed out: {command:?}")).unwrap();
    (
        output.status.code().unwrap(),
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
    )
}

/// A process that is killed when it is dropped.
pub(super) struct Running(Child, Lines<BufReader<ChildStdout>>);

impl Running {
    pub(super) fn start(mut command: Command) -> Self {
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        Self(child, lines)
    }

    pub(super) async fn line_with(&mut self, text: &str) -> String {
        loop {
            let line =
                timeout(PATIENCE, self.1.next_line()).await.expect(text).unwrap().expect(text);
            if line.contains(text) {
                return line;
            }
        }
    }

    pub(super) fn signal(&self) {
        kill_process(Pid::from_raw(self.0.id().unwrap() as i32).unwrap(), Signal::TERM).unwrap();
    }

    pub(super) async fn terminate(mut self) -> Option<i32> {
        self.signal();
        timeout(PATIENCE, self.0.wait()).await.unwrap().unwrap().code()
    }
}

pub(super) struct Stack {
    processes: Vec<Running>,
    folder: TempDir,
    client: outbound::Client,
    /// The release server's ready message.
    addresses: Value,
}

impl Stack {
    pub(super) fn new() -> Self {
        let (folder, client) = (TempDir::new().unwrap(), outbound::Client::new().unwrap());
        let stack = Self { processes: Vec::new(), folder, client, addresses: Value::Null };
        stack.write("bedrock.yaml", bedrock::SAMPLE);
        stack.write("secret", "shared-secret-for-tests");
        stack
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(super) fn write(&self, name: &str, text: &str) {
        std::fs::write(self.path(name), text).unwrap();
    }

    /// A program in this stack's folder, without the user's own settings, tokens and proxies.
    pub(super) fn program(&self, name: &str) -> Command {
        let mut command = Command::new(name);
        command.env_clear().envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
        command.envs(self.addresses["url"].as_str().map(|url| ("SLUICE_SERVER", url)));
        command.env("KUBECONFIG", "sluice.kubeconfig").env("SLUICE_LOG_LEVEL", "error");
        command.current_dir(&self.folder).stdin(Stdio::null()).kill_on_drop(true);
        command
    }

    pub(super) fn sluice(&self, arguments: &str) -> Command {
        let mut command = self.program(env!("CARGO_BIN_EXE_sluice"));
        command.args(arguments.split_whitespace());
        command
    }

    pub(super) async fn check(&self, arguments: &str, code: i32, says: &str) -> String {
        let (ended, text) = finish(&mut self.sluice(arguments)).await;
        assert!(ended == code && text.contains(says), "sluice {arguments}: code {ended}\n{text}");
        text
    }

    pub(super) async fn start_cluster(&mut self) {
        let mut cluster = Running::start(self.sluice("cluster --start-up 100ms"));
        cluster.line_with("ready").await;
        self.processes.push(cluster);
        let kubeconfig = kube::config::Kubeconfig::read_from(self.path("sluice.kubeconfig"));
        let client = kube::Client::try_from(kubeconfig.unwrap()).unwrap();
        let crds: Value = self.check("crds -o json", 0, "").await.parse().unwrap();
        for crd in crds["items"].as_array().unwrap() {
            let request =
                http::Request::post("/apis/apiextensions.k8s.io/v1/customresourcedefinitions")
                    .header("content-type", "application/json");
            client.request_text(request.body(crd.to_string().into()).unwrap()).await.unwrap();
        }
    }

    pub(super) fn operator(&self) -> Running {
        let mut command = self.sluice(
            "operator --leader-elect=false --reconcile-interval 100ms \
             --metrics-bind-address 0 --health-probe-bind-address 0",
        );
        command.env("SLUICE_CHECK_ALLOW", "127.0.0.1");
        command.env("SLUICE_BAPI_ALLOW", "127.0.0.1").env("SLUICE_BEDROCK_SECRET_FILE", "secret");
        Running::start(command)
    }

    pub(super) async fn api(&mut self, arguments: &str) -> Running {
        self.api_with(1, arguments).await
    }

    /// Starts the release server, and waits until this many clusters answer.
    pub(super) async fn api_with(&mut self, clusters: usize, arguments: &str) -> Running {
        let mut api = Running::start(self.sluice(&format!(
            "server -o json --bind-address 127.0.0.1:0 --metrics-bind-address 127.0.0.1:0 \
             --health-probe-bind-address 127.0.0.1:0 {arguments}"
        )));
        self.addresses = api.line_with("url").await.parse().unwrap();
        self.await_metric(&format!("sluice_api_clusters{{state=\"answering\"}} {clusters}")).await;
        api
    }

    /// Starts all three. Returns the operator and the release server.
    pub(super) async fn start(&mut self, api_arguments: &str) -> (Running, Running) {
        self.start_cluster().await;
        (self.operator(), self.api(&format!("--cluster playground=sluice {api_arguments}")).await)
    }

    pub(super) fn url(&self) -> &str {
        self.addresses["url"].as_str().unwrap()
    }

    /// Reads from one of the addresses in the ready message.
    pub(super) async fn get(&self, address: &str, path: &str) -> String {
        String::from_utf8(self.response(address, path).await.into_body()).unwrap()
    }

    pub(super) async fn response(&self, address: &str, path: &str) -> http::Response<Vec<u8>> {
        let request =
            http::Request::get(format!("{}{path}", self.addresses[address].as_str().unwrap()));
        self.client.send(request.body("").unwrap(), PATIENCE).await.unwrap().map(Vec::from)
    }

    pub(super) async fn post(&self, token: &str, path: &str, body: &Value) -> Value {
        let request =
            http::Request::post(format!("{}{path}", self.addresses["url"].as_str().unwrap()))
                .header("authorization", format!("Bearer {token}"));
        let response = self.client.send(request.body(body.to_string()).unwrap(), PATIENCE).await;
        serde_json::from_slice(response.unwrap().body()).unwrap()
    }

    pub(super) async fn await_metric(&self, text: &str) {
        eventually(text, async || self.get("metrics", "/metrics").await.contains(text)).await;
    }
}
