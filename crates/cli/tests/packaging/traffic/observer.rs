//! Watches the Pods, EndpointSlices and Rollouts of each namespace, and keeps a journal for a failure.

use super::pods::{self, Servers};
use crate::kubelet::Process;
use crate::shell::{Shell, items, text};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::io::BufReader;
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Instant;

/// What is known of one namespace.
#[derive(Default)]
pub(super) struct Seen {
    /// The status of each Rollout, by its name.
    pub(super) statuses: Value,
    /// The tag of each Pod, also of those that terminate.
    pub(super) pods: BTreeMap<String, String>,
    /// The ready endpoints in each slice of the stable Service.
    stable: BTreeMap<String, usize>,
    /// Whether the stable Service has ever lost its last ready endpoint.
    pub(super) was_emptied: bool,
    /// Each Service and tag of which there has ever been a ready endpoint.
    pub(super) served: BTreeSet<(String, String)>,
    pub(super) journal: Vec<(f32, String)>,
}

#[derive(Clone)]
pub(super) struct Observer {
    started: Instant,
    namespaces: Arc<Mutex<BTreeMap<String, Seen>>>,
}

impl Observer {
    /// It watches until the processes are dropped.
    pub(super) fn start(shell: &Shell) -> (Self, [Process; 3]) {
        let observer = Self { started: Instant::now(), namespaces: Arc::default() };
        let mut servers = Servers::new(shell);
        let pods = observer.watch(shell, "pods -l app", move |seen, pod, deleted| {
            servers.follow(pod, deleted);
            seen.pod(pod, deleted)
        });
        let slices = observer.watch(shell, "endpointslices", Seen::slice);
        let rollouts = observer.watch(shell, "rollouts", |seen, rollout, _| seen.rollout(rollout));
        (observer, [pods, slices, rollouts])
    }

    pub(super) fn with<T>(&self, namespace: &str, look: impl FnOnce(&mut Seen) -> T) -> T {
        look(self.namespaces.lock().unwrap().entry(namespace.to_owned()).or_default())
    }

    pub(super) fn note(&self, namespace: &str, line: String) {
        self.with(namespace, |seen| {
            if seen.journal.last().is_none_or(|(_, last)| *last != line) {
                seen.journal.push((self.started.elapsed().as_secs_f32(), line));
            }
        });
    }

    /// `take` returns a line for the journal.
    fn watch(
        &self,
        shell: &Shell,
        what: &str,
        mut take: impl FnMut(&mut Seen, &Value, bool) -> Option<String> + Send + 'static,
    ) -> Process {
        let watch = format!("exec kubectl get {what} -A --watch --output-watch-events -o json");
        let mut watch = Process(shell.command(&watch).stdout(Stdio::piped()).spawn().unwrap());
        let (observer, output) = (self.clone(), BufReader::new(watch.0.stdout.take().unwrap()));
        thread::spawn(move || {
            let events = serde_json::Deserializer::from_reader(output).into_iter::<Value>();
            for event in events.map_while(Result::ok) {
                let (object, deleted) = (&event["object"], event["type"] == "DELETED");
                let namespace = text(&object["metadata"]["namespace"]);
                if let Some(line) = observer.with(namespace, |seen| take(seen, object, deleted)) {
                    observer.note(namespace, line);
                }
            }
        });
        watch
    }
}

impl Seen {
    /// The tags of the Pods of the workload `web`.
    pub(super) fn tags(&self) -> impl Iterator<Item = &str> {
        self.pods.iter().filter(|(name, _)| name.starts_with("web-")).map(|(_, tag)| tag.as_str())
    }

    fn pod(&mut self, pod: &Value, deleted: bool) -> Option<String> {
        let name = text(&pod["metadata"]["name"]);
        if deleted {
            return self.pods.remove(name).map(|tag| format!("Pod {name} of {tag} is gone"));
        }
        let tag = pods::tag(pod);
        let is_new = self.pods.insert(name.to_owned(), tag.to_owned()).is_none();
        is_new.then(|| format!("Pod {name} of {tag} is created"))
    }

    fn slice(&mut self, slice: &Value, deleted: bool) -> Option<String> {
        let metadata = &slice["metadata"];
        let service = metadata["labels"]["kubernetes.io/service-name"].as_str()?;
        let ready =
            items(&slice["endpoints"]).iter().filter(|it| it["conditions"]["ready"] == true);
        let tag = |it: &Value| self.pods.get(text(&it["targetRef"]["name"])).cloned();
        let mut tags: Vec<_> = ready.map(|it| tag(it).unwrap_or_default()).collect();
        tags.sort();
        tags.retain(|_| !deleted);
        self.served.extend(tags.iter().map(|tag| (service.to_owned(), tag.clone())));
        if service == "web" {
            let had_some = self.stable.values().any(|ready| *ready > 0);
            self.stable.insert(text(&metadata["name"]).to_owned(), tags.len());
            self.was_emptied |= had_some && self.stable.values().all(|ready| *ready == 0);
        }
        Some(format!("Service {service} has [{}]", tags.join(" ")))
    }

    fn rollout(&mut self, rollout: &Value) -> Option<String> {
        let (name, status) = (text(&rollout["metadata"]["name"]), rollout.get("status")?);
        self.statuses[name] = status.clone();
        let (step, state) = (&status["currentStepIndex"], text(&status["currentStepState"]));
        let (phase, message) = (text(&status["phase"]), text(&status["message"]));
        let (intent, share) = (&status["traffic"], &status["trafficShare"]);
        let diverged = text(&condition(status, "TrafficDiverged")["reason"]);
        Some(format!("{name} {phase} {step} {state}: {message} {intent} {share} {diverged}"))
    }
}

/// Null unless it is true.
pub(super) fn condition<'a>(status: &'a Value, kind: &str) -> &'a Value {
    let mut conditions = items(&status["conditions"]).iter();
    conditions.find(|it| it["type"] == kind && it["status"] == "True").unwrap_or(&Value::Null)
}
