//! A real control plane whose Service network leads to the operator's webhook on loopback.

use crate::kubelet::Kubelet;
use crate::shell::{Shell, free_address};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use serde_json::json;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::os::unix::net::{UnixListener, UnixStream};
use std::thread;
use support::control_plane::ControlPlane;

pub(crate) struct Cluster {
    // They stop in this order, before the shell removes their directory.
    _kubelet: Kubelet,
    _control_plane: ControlPlane,
    pub(crate) shell: Shell,
    /// Stands in for Slack and Consul, and never answers.
    _silent: TcpListener,
}

impl Cluster {
    pub(crate) fn start() -> Self {
        Self::with("")
    }

    /// With more flags for `controlplane up`.
    pub(crate) fn with(flags: &str) -> Self {
        let program = std::env::var_os("SLUICE_CONTROLPLANE").expect("SLUICE_CONTROLPLANE is set");
        let mut shell = Shell::new();
        shell.link("controlplane", program.as_ref());
        shell.link("kubectl", program.as_ref());
        for name in ["WEBHOOK", "HEALTH", "METRICS", "API"] {
            shell.env.insert(name, free_address());
        }
        let silent = TcpListener::bind("127.0.0.1:0").unwrap();
        shell.env.insert("SILENT", format!("http://{}", silent.local_addr().unwrap()));
        route_services(&shell);
        let work = &shell.env["WORK"];
        let flags = format!(
            "--start-up 300ms \
            --arg kube-apiserver:--egress-selector-config-file={work}/egress.json \
            --arg kube-apiserver:--service-cluster-ip-range=127.96.0.0/24 \
            --arg kube-apiserver:--enable-admission-plugins=OwnerReferencesPermissionEnforcement \
            --arg kube-apiserver:--allow-privileged=true \
            {flags}"
        );
        let flags = Vec::from_iter(flags.split_whitespace());
        let control_plane = ControlPlane::up(program.as_ref(), work.as_ref(), &flags);
        let control_plane = control_plane.unwrap_or_else(|error| panic!("{error}"));
        let kubelet = Kubelet::start(shell.clone());
        Self { _kubelet: kubelet, _control_plane: control_plane, shell, _silent: silent }
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("{}", self.shell.try_run("tail -n 25 $WORK/*.log").unwrap_or_default());
        }
    }
}

pub(crate) async fn client(kubeconfig: &str) -> Client {
    let kubeconfig = Kubeconfig::read_from(kubeconfig).unwrap();
    let config = Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await;
    Client::try_from(config.unwrap()).unwrap()
}

/// Serves the proxy through which the API server reaches Services.
fn route_services(shell: &Shell) {
    let socket = shell.path("egress");
    let config = json!({
        "apiVersion": "apiserver.k8s.io/v1beta1",
        "kind": "EgressSelectorConfiguration",
        "egressSelections": [{
            "name": "cluster",
            "connection": {"proxyProtocol": "HTTPConnect", "transport": {"uds": {"udsName": socket}}},
        }],
    });
    std::fs::write(shell.path("egress.json"), config.to_string()).unwrap();
    let (listener, webhook) = (UnixListener::bind(socket).unwrap(), shell.env["WEBHOOK"].clone());
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let webhook = webhook.clone();
            thread::spawn(move || tunnel(&client, &webhook));
        }
    });
}

fn tunnel(mut client: &UnixStream, to: &str) -> io::Result<()> {
    BufReader::new(client).lines().map_while(Result::ok).find(String::is_empty);
    let server = TcpStream::connect(to)?;
    client.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
    thread::scope(|scope| {
        scope.spawn(|| {
            let _ = io::copy(&mut &*client, &mut &server);
            server.shutdown(Shutdown::Both)
        });
        let _ = io::copy(&mut &server, &mut &*client);
        client.shutdown(Shutdown::Both)
    })
}
