//! Runs a credential plug-in: the program under `exec`, which prints an ExecCredential.

use std::io::{self, IsTerminal};
use std::process::Stdio;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use kube::config::{Cluster, ExecConfig, ExecInteractiveMode};
use rustix::process::{Pid, Signal, kill_process_group};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::io::AsyncReadExt;
use tokio::process::{Child, Command};

use crate::credentials::{Credentials, Identity, Lifetime, bearer};
use crate::options::TIME_LIMIT;
use crate::source::{given, given_path};
use crate::{Error, Mode, PluginFault, Problem};

const OUTPUT_LIMIT: u64 = 1 << 20;

#[derive(PartialEq)]
pub(crate) struct Plugin {
    command: String,
    arguments: Vec<String>,
    variables: Vec<(String, String)>,
    api_version: Option<String>,
    terminal: ExecInteractiveMode,
    hint: Option<String>,
    /// What `provideClusterInfo` asks for.
    cluster: Option<Value>,
}

impl Plugin {
    pub(crate) fn new(
        exec: &ExecConfig,
        cluster: &Cluster,
        authority: Option<&[u8]>,
    ) -> Result<Self, Problem> {
        // Errors name the command, so it must not be a whole command line.
        let is_program =
            |it: &&str| !it.contains(char::is_whitespace) || std::path::Path::new(it).exists();
        let command = given_path(exec.command.as_deref()).filter(is_program);
        let expected = "a program that exists, with its arguments in args";
        let command = command.ok_or(Problem::Invalid { field: "exec.command", expected })?;
        let variables = exec.env.iter().flatten().filter_map(|entry| {
            Some((entry.get("name")?.clone(), entry.get("value").cloned().unwrap_or_default()))
        });
        let one_line = |hint: &str| hint.split_whitespace().collect::<Vec<_>>().join(" ");
        Ok(Self {
            command: command.to_owned(),
            arguments: exec.args.clone().unwrap_or_default(),
            variables: variables.collect(),
            api_version: exec.api_version.clone(),
            terminal: exec.interactive_mode.clone().unwrap_or(ExecInteractiveMode::IfAvailable),
            hint: given(exec.install_hint.as_deref()).map(one_line),
            cluster: exec.provide_cluster_info.then(|| cluster_info(cluster, authority)),
        })
    }

    pub(crate) fn name(&self) -> &str {
        &self.command
    }

    pub(crate) async fn run(&self, mode: Mode) -> Result<Credentials, Error> {
        let attended = mode == Mode::Command && io::stdin().is_terminal();
        let output = self.output(mode, attended && self.terminal != ExecInteractiveMode::Never);
        let limit = if attended { Duration::MAX } else { TIME_LIMIT };
        let output = tokio::time::timeout(limit, output).await;
        let credentials = output.unwrap_or(Err(PluginFault::TimedOut)).and_then(|it| parse(&it));
        credentials.map_err(|fault| Error::Plugin { name: self.command.clone(), fault })
    }

    async fn output(&self, mode: Mode, interactive: bool) -> Result<Vec<u8>, PluginFault> {
        let fault = |error: io::Error| match error.kind() {
            io::ErrorKind::NotFound => PluginFault::Missing { hint: self.hint.clone() },
            _ => PluginFault::Io(error.to_string()),
        };
        let child = self.command(mode, interactive).spawn().map_err(fault)?;
        let mut running = Running { child, leads_group: mode == Mode::Service };
        let mut output = Vec::new();
        if let Some(pipe) = running.child.stdout.take() {
            pipe.take(OUTPUT_LIMIT).read_to_end(&mut output).await.map_err(fault)?;
        }
        match running.child.wait().await.map_err(fault)? {
            status if status.success() => Ok(output),
            _ if self.terminal == ExecInteractiveMode::Always && !interactive => {
                Err(PluginFault::NeedsTerminal)
            }
            status => Err(PluginFault::Failed(status)),
        }
    }

    fn command(&self, mode: Mode, interactive: bool) -> Command {
        let mut spec = json!({"interactive": interactive});
        if let Some(cluster) = &self.cluster {
            spec["cluster"] = cluster.clone();
        }
        let info = json!({"apiVersion": self.api_version, "kind": "ExecCredential", "spec": spec});
        let mut command = Command::new(&self.command);
        command
            .args(&self.arguments)
            .envs(self.variables.iter().cloned())
            .env("KUBERNETES_EXEC_INFO", info.to_string())
            .stdin(if interactive { Stdio::inherit() } else { Stdio::null() })
            .stdout(Stdio::piped())
            .kill_on_drop(true);
        match mode {
            // Prompts and links to sign in appear there.
            Mode::Command => command.stderr(Stdio::inherit()),
            // It would end up in the log.
            Mode::Service => command.stderr(Stdio::null()).process_group(0),
        };
        command
    }
}

/// Stops an unfinished plug-in together with its children: many are scripts around another program.
struct Running {
    child: Child,
    leads_group: bool,
}

impl Drop for Running {
    fn drop(&mut self) {
        let unfinished = self.child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?));
        if let Some(leader) = unfinished.filter(|_| self.leads_group) {
            // It may have ended just now.
            let _ = kill_process_group(leader, Signal::KILL);
        }
    }
}

fn cluster_info(cluster: &Cluster, authority: Option<&[u8]>) -> Value {
    let mut extensions = cluster.extensions.iter().flatten();
    let extension = extensions.find(|it| it.name == "client.authentication.k8s.io/exec");
    let mut info = json!({
        "server": cluster.server,
        "tls-server-name": cluster.tls_server_name,
        "insecure-skip-tls-verify": cluster.insecure_skip_tls_verify,
        "certificate-authority-data": authority.map(|pem| BASE64_STANDARD.encode(pem)),
        "proxy-url": cluster.proxy_url,
        "disable-compression": cluster.disable_compression,
        "config": extension.map(|it| &it.extension),
    });
    if let Some(fields) = info.as_object_mut() {
        fields.retain(|_, value| !value.is_null());
    }
    info
}

#[derive(Deserialize)]
struct ExecCredential {
    status: ExecStatus,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ExecStatus {
    token: Option<String>,
    client_certificate_data: Option<String>,
    client_key_data: Option<String>,
    expiration_timestamp: Option<jiff::Timestamp>,
}

fn parse(output: &[u8]) -> Result<Credentials, PluginFault> {
    let ExecCredential { status } = serde_saphyr::from_slice(output)
        .map_err(|_| PluginFault::Output("an ExecCredential with a valid status"))?;
    let authorization = status.token.as_deref().and_then(bearer);
    let key = status.client_key_data.unwrap_or_default();
    let identity = given(status.client_certificate_data.as_deref()).map(|certificate| {
        Identity::from_pem(certificate.as_bytes(), key.as_bytes())
            .ok_or(PluginFault::Output("a certificate and an unencrypted key, as PEM"))
    });
    let identity = identity.transpose()?;
    if authorization.is_none() && identity.is_none() {
        return Err(PluginFault::Output("a token or a certificate"));
    }
    let lifetime = status.expiration_timestamp.and_then(Lifetime::until);
    Ok(Credentials { authorization, identity, lifetime })
}
