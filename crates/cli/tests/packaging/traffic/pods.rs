//! The servers of the simulated Pods: each answers on its Pod's address with the tag of its image, and
//! with where and how the request has arrived.

use super::client::GRPC_PORTS;
use super::grpc;
use crate::shell::{Shell, items, text};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, Patch, PatchParams};
use kube::config::Kubeconfig;
use process::tls::{CertResolver, Identity};
use rustls::pki_types::PrivatePkcs8KeyDer;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

pub(super) struct Servers {
    runtime: Runtime,
    client: kube::Client,
    tls: TlsAcceptor,
    by_pod: BTreeMap<String, JoinSet<()>>,
}

impl Servers {
    pub(super) fn new(shell: &Shell) -> Self {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let kubeconfig = Kubeconfig::read_from(&shell.env["KUBECONFIG"]).unwrap();
        let client = runtime.block_on(async { kube::Client::try_from(kubeconfig) }).unwrap();
        Self { runtime, client, tls: certify(shell), by_pod: BTreeMap::new() }
    }

    /// A server listens while its container runs. Then its connections close, and new ones are refused.
    pub(super) fn follow(&mut self, pod: &Value, deleted: bool) {
        let (uid, status) = (text(&pod["metadata"]["uid"]), &pod["status"]);
        if deleted || status["containerStatuses"][0]["state"]["running"].is_null() {
            self.by_pod.remove(uid);
        } else if !self.by_pod.contains_key(uid) {
            let servers = self.by_pod.entry(uid.to_owned()).or_default();
            let address = |port: u16| format!("{}:{port}", text(&status["podIP"]));
            let name =
                |port| format!("{} {}:{port}", tag(pod), text(&pod["metadata"]["labels"]["app"]));
            for (port, tls) in [(8080, None), (8081, None), (8443, Some(self.tls.clone()))] {
                servers.spawn_on(serve(address(port), name(port), tls), self.runtime.handle());
            }
            for port in GRPC_PORTS {
                servers.spawn_on(grpc::serve(address(port), name(port)), self.runtime.handle());
            }
        }
        let is_ready = |it: &Value| it["type"] == "Ready" && it["status"] == "True";
        if pod["metadata"]["deletionTimestamp"].is_string()
            && items(&status["conditions"]).iter().any(is_ready)
        {
            self.fail_probe(&pod["metadata"]);
        }
    }

    /// As a server does that drains. Traefik 3.7.1 sends an Ingress's requests to a terminating Pod for as long as
    /// that is ready (traefik/traefik#13287).
    fn fail_probe(&self, metadata: &Value) {
        let pods: Api<Pod> = Api::namespaced(self.client.clone(), text(&metadata["namespace"]));
        let name = text(&metadata["name"]).to_owned();
        let patch = Patch::Strategic(json!({
            "metadata": {"uid": metadata["uid"]},
            "status": {"conditions": [{"type": "Ready", "status": "False"}]},
        }));
        self.runtime
            .spawn(async move { pods.patch_status(&name, &PatchParams::default(), &patch).await });
    }
}

pub(super) fn tag(pod: &Value) -> &str {
    text(&pod["spec"]["containers"][0]["image"]).trim_start_matches("web:")
}

/// Makes the certificate of all Pods, and leaves it in `$WORK/pods.crt`.
fn certify(shell: &Shell) -> TlsAcceptor {
    let own = rcgen::generate_simple_self_signed(["pods.test".to_owned()]).unwrap();
    std::fs::write(shell.path("pods.crt"), own.cert.pem()).unwrap();
    let key = PrivatePkcs8KeyDer::from(own.signing_key.serialize_der());
    let resolver = CertResolver::default();
    resolver.set(Identity::new(vec![own.cert.der().clone()], key.into()).unwrap());
    let mut config = resolver.server_config();
    config.alpn_protocols.clear();
    Arc::new(config).into()
}

async fn serve(address: String, name: String, tls: Option<TlsAcceptor>) {
    let listener = TcpListener::bind(address).await.unwrap();
    let mut connections = JoinSet::new();
    loop {
        let (stream, name, tls) = (listener.accept().await.unwrap().0, name.clone(), tls.clone());
        connections.spawn(async move {
            match tls {
                Some(tls) => answer(tls.accept(stream).await?, &name).await,
                None => answer(stream, &name).await,
            }
        });
    }
}

async fn answer(stream: impl AsyncRead + AsyncWrite + Unpin, name: &str) -> io::Result<()> {
    let (mut lines, mut role) = (BufReader::new(stream).lines(), String::new());
    while let Some(line) = lines.next_line().await? {
        if let Some(value) = line.strip_prefix("X-Role: ") {
            role += value;
        } else if line.is_empty() {
            let body = format!("{name} {}", std::mem::take(&mut role));
            let response =
                format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{body}", body.len());
            lines.get_mut().write_all(response.as_bytes()).await?;
            lines.get_mut().flush().await?;
        }
    }
    Ok(())
}
