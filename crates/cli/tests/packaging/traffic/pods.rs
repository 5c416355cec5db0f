//! The servers of the simulated Pods: each answers on its Pod's address with the tag of its image.

use crate::shell::{Shell, items, text};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, Patch, PatchParams};
use kube::config::Kubeconfig;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Runtime};
use tokio::task::{JoinHandle, JoinSet};

pub(super) struct Servers {
    runtime: Runtime,
    client: kube::Client,
    by_pod: BTreeMap<String, JoinHandle<()>>,
}

impl Servers {
    pub(super) fn new(shell: &Shell) -> Self {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let kubeconfig = Kubeconfig::read_from(&shell.env["KUBECONFIG"]).unwrap();
        let client = runtime.block_on(async { kube::Client::try_from(kubeconfig) }).unwrap();
        Self { runtime, client, by_pod: BTreeMap::new() }
    }

    /// A server listens while its container runs. Then its connections close, and new ones are refused.
    pub(super) fn follow(&mut self, pod: &Value, deleted: bool) {
        let (uid, status) = (text(&pod["metadata"]["uid"]), &pod["status"]);
        if deleted || status["containerStatuses"][0]["state"]["running"].is_null() {
            self.by_pod.remove(uid).inspect(JoinHandle::abort);
        } else if !self.by_pod.contains_key(uid) {
            let server = serve(text(&status["podIP"]).to_owned(), tag(pod).to_owned());
            self.by_pod.insert(uid.to_owned(), self.runtime.spawn(server));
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

async fn serve(address: String, tag: String) {
    let listener = TcpListener::bind((address, 8080)).await.unwrap();
    let response = format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{tag}", tag.len());
    let mut connections = JoinSet::new();
    loop {
        connections.spawn(answer(listener.accept().await.unwrap().0, response.clone()));
    }
}

async fn answer(mut stream: TcpStream, response: String) -> io::Result<()> {
    let (reader, mut writer) = stream.split();
    let mut lines = BufReader::new(reader).lines();
    while let Some(line) = lines.next_line().await? {
        if line.is_empty() {
            writer.write_all(response.as_bytes()).await?;
        }
    }
    Ok(())
}
