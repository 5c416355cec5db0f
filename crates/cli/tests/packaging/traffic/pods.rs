//! The servers of the simulated Pods: each answers on its Pod's address with the tag of its image.

use crate::shell::text;
use serde_json::Value;
use std::collections::BTreeMap;
use std::io;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Runtime};
use tokio::task::{JoinHandle, JoinSet};

pub(super) struct Servers {
    runtime: Runtime,
    by_pod: BTreeMap<String, JoinHandle<()>>,
}

impl Servers {
    pub(super) fn new() -> Self {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        Self { runtime, by_pod: BTreeMap::new() }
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
