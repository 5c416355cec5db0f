//! Follows every change of the Pods and rollouts, and keeps a journal for a failure.

use crate::cluster::client;
use crate::shell::{Shell, items, text};
use futures::StreamExt;
use kube::Client;
use kube::core::WatchEvent;
use serde_json::Value;
use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};
use tokio::sync::oneshot;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Pod {
    pub(super) tag: String,
    pub(super) node: String,
    pub(super) ready: bool,
    pub(super) going: bool,
}

/// A Pod as it was before its eviction or deletion.
#[derive(Clone, Debug)]
pub(super) struct Taken {
    pub(super) pod: Pod,
    /// How many others were ready.
    pub(super) left: usize,
}

/// What is known of one namespace.
#[derive(Default)]
pub(super) struct Seen {
    pub(super) rollout: Value,
    pub(super) pods: BTreeMap<String, Pod>,
    pub(super) taken: Vec<Taken>,
    pub(super) journal: Vec<(Instant, String)>,
}

type Namespaces = Mutex<BTreeMap<String, Seen>>;

/// It watches until it is dropped.
pub(super) struct Observer {
    pub(super) started: Instant,
    namespaces: Arc<Namespaces>,
    _stop: oneshot::Sender<()>,
}

impl Observer {
    pub(super) fn start(shell: &Shell) -> Self {
        let (namespaces, (stop, stopped)) = (Arc::<Namespaces>::default(), oneshot::channel());
        let (seen, kubeconfig) = (Arc::clone(&namespaces), shell.env["KUBECONFIG"].clone());
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        thread::spawn(move || {
            runtime.block_on(async {
                let client = client(&kubeconfig).await;
                let watches = [
                    "/api/v1/pods",
                    "/apis/rollouts.kruise.io/v1beta1/rollouts",
                    "/apis/bedrock.operator.slack.com/v1/statefulsetrollouts",
                ];
                let watches = watches.map(|path| follow(&client, path, &seen));
                futures::future::select(futures::future::join_all(watches), stopped).await;
            });
        });
        Self { started: Instant::now(), namespaces, _stop: stop }
    }

    pub(super) fn with<T>(&self, namespace: &str, look: impl FnOnce(&mut Seen) -> T) -> T {
        with(&self.namespaces, namespace, look)
    }
}

fn with<T>(all: &Namespaces, namespace: &str, look: impl FnOnce(&mut Seen) -> T) -> T {
    let mut all = all.lock().unwrap_or_else(PoisonError::into_inner);
    look(all.entry(namespace.to_owned()).or_default())
}

/// The API server ends a watch that falls behind. Unlike kubectl's, this one resumes.
async fn follow(client: &Client, path: &str, namespaces: &Namespaces) {
    let mut version = "0".to_owned();
    loop {
        let request = http::Request::get(format!("{path}?watch=true&resourceVersion={version}"));
        if let Ok(events) = client.request_events::<Value>(request.body(Vec::new()).unwrap()).await
        {
            let mut events = pin!(events);
            while let Some(Ok(event)) = events.next().await {
                let (object, deleted) = match event {
                    WatchEvent::Added(it) | WatchEvent::Modified(it) => (it, false),
                    WatchEvent::Deleted(it) => (it, true),
                    WatchEvent::Bookmark(_) | WatchEvent::Error(_) => continue,
                };
                text(&object["metadata"]["resourceVersion"]).clone_into(&mut version);
                with(namespaces, text(&object["metadata"]["namespace"]), |seen| {
                    match text(&object["kind"]) {
                        "Pod" => seen.put_pod(&object, deleted),
                        _ => seen.put_rollout(&object),
                    }
                });
            }
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// The object's condition, if it is true.
fn condition<'a>(object: &'a Value, kind: &str) -> Option<&'a Value> {
    items(&object["status"]["conditions"])
        .iter()
        .find(|it| it["type"] == kind && it["status"] == "True")
}

impl Seen {
    pub(super) fn ready(&self, tag: &str) -> usize {
        self.pods.values().filter(|pod| pod.ready && pod.tag == tag).count()
    }

    pub(super) fn condition(&self, kind: &str) -> Option<&Value> {
        condition(&self.rollout, kind)
    }

    /// Empty while the status is that of an earlier spec.
    pub(super) fn status(&self, field: &str) -> &str {
        let status = &self.rollout["status"];
        let current = status["observedGeneration"] == self.rollout["metadata"]["generation"];
        if current { text(&status[field]) } else { "" }
    }

    pub(super) fn note(&mut self, line: String) {
        if self.journal.last().is_none_or(|(_, last)| *last != line) {
            self.journal.push((Instant::now(), line));
        }
    }

    fn put_pod(&mut self, object: &Value, deleted: bool) {
        let (name, spec) = (text(&object["metadata"]["name"]), &object["spec"]);
        let going = deleted || object["metadata"]["deletionTimestamp"].is_string();
        let pod = Pod {
            tag: text(&spec["containers"][0]["image"]).replace("web:", ""),
            node: text(&spec["nodeName"]).to_owned(),
            ready: !going && condition(object, "Ready").is_some(),
            going,
        };
        let before = self.pods.remove(name);
        if before.as_ref() != Some(&pod) {
            self.note(format!("{name}: {pod:?}"));
        }
        if let Some(pod) = before.filter(|it| going && !it.going) {
            self.taken.push(Taken { pod, left: self.pods.values().filter(|it| it.ready).count() });
        }
        if !deleted {
            self.pods.insert(name.to_owned(), pod);
        }
    }

    fn put_rollout(&mut self, rollout: &Value) {
        self.rollout = rollout.clone();
        let fields = ["phase", "currentStepState", "message", "reason"];
        let mut line = fields.map(|it| text(&rollout["status"][it])).join(" ");
        for kind in ["Blocked", "Stuck", "PodsStranded", "RolledBack"] {
            line.extend(
                self.condition(kind).map(|it| format!(" [{kind}: {}]", text(&it["reason"]))),
            );
        }
        self.note(line);
    }
}
