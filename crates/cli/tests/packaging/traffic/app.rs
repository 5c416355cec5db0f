//! One Helm release behind the proxy: what its user does, and what must hold then.

use super::FIXTURES;
use super::client::{Client, Sender};
use super::observer::Seen;
use super::rig::Rig;
use crate::shell::{items, text};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::thread::sleep;
use std::time::{Duration, Instant};

const PATIENCE: Duration = Duration::from_secs(180);
const SAMPLE: u32 = 200;
/// In percent. Traefik splits exactly, but starts its round anew at each change in the cluster.
const TOLERANCE: u32 = 2;

pub(super) struct App<'a> {
    pub(super) rig: &'a Rig,
    pub(super) name: String,
    client: Mutex<Client>,
    /// The shares that were measured, for the report.
    shares: Mutex<Vec<String>>,
    /// The user's objects before any release.
    original: Value,
}

impl<'a> App<'a> {
    /// Returns when `v1` answers through the proxy.
    pub(super) fn install(rig: &'a Rig, name: &str, values: &str) -> Self {
        let (client, shares) = (Mutex::new(Client::new(name)), Mutex::default());
        let mut app = Self { rig, name: name.to_owned(), client, shares, original: Value::Null };
        // The API server may not trust the webhook yet.
        rig.shell().eventually(&format!(
            "helm upgrade --install web {FIXTURES}/web -n {name} --create-namespace --set {values}"
        ));
        app.until("v1 answers", || Client::new(name).get(Sender::Anyone).is_ok());
        rig.shell()
            .run(&format!("kubectl wait pods --all --for=condition=Ready --timeout=3m -n {name}"));
        app.original = app.objects();
        app
    }

    /// Sends requests until the channel closes.
    pub(super) fn send_requests(&self, stop: &Receiver<()>) {
        while stop.recv_timeout(Duration::from_millis(100)) == Err(RecvTimeoutError::Timeout) {
            let mut client = self.client.lock().unwrap();
            self.get(&mut client, Sender::Anyone);
            self.get(&mut client, Sender::Tester);
        }
    }

    fn get(&self, client: &mut Client, sender: Sender) -> Option<String> {
        let failed = |error: &_| self.note(format!("A REQUEST FAILED: {error}"));
        client.get(sender).inspect_err(failed).ok()
    }

    /// Runs a command of the user's in the namespace.
    #[track_caller]
    pub(super) fn run(&self, command: &str) -> String {
        let _webhook = self.rig.webhook.read();
        self.note(format!("$ {command}"));
        self.rig.shell().run(&format!("{command} -n {}", self.name))
    }

    /// Helm applies every object on the server's side, without force.
    #[track_caller]
    pub(super) fn deploy(&self, tag: &str) {
        self.run(&format!(
            "helm upgrade web {FIXTURES}/web --server-side=true --reuse-values --set tag={tag}"
        ));
    }

    #[track_caller]
    pub(super) fn approve(&self) {
        self.run("sluice approve rollout/web");
    }

    #[track_caller]
    pub(super) fn waits_at(&self, step: u32) {
        self.until_seen(&format!("step {step} waits for approval"), |seen| {
            let status = &seen.rollout["status"];
            status["currentStepIndex"] == step && status["currentStepState"] == "StepPaused"
        });
    }

    #[track_caller]
    pub(super) fn says(&self, words: &str) {
        let says = |seen: &Seen| seen.rollout["status"].to_string().contains(words);
        self.until_seen(&format!("the Rollout says {words:?}"), says);
    }

    /// Waits until `new` answers this share of the requests, and `v1` the others.
    #[track_caller]
    pub(super) fn splits(&self, sender: Sender, new: &str, percent: u32) {
        let tolerance = if matches!(percent, 0 | 100) { 0 } else { TOLERANCE * SAMPLE / 100 };
        self.until(&format!("{new} answers {percent}% of {sender:?}"), || {
            sleep(Duration::from_secs(1));
            let (mut client, mut counts) = (self.client.lock().unwrap(), BTreeMap::new());
            for tag in (0..SAMPLE).filter_map(|_| self.get(&mut client, sender)) {
                *counts.entry(tag).or_insert(0_u32) += 1;
            }
            self.note(format!("{sender:?} gets {counts:?}"));
            let [new, old] = [new, "v1"].map(|tag| counts.remove(tag).unwrap_or(0));
            let fits = old + new == SAMPLE && new.abs_diff(percent * SAMPLE / 100) <= tolerance;
            let measured = f64::from(new * 100) / f64::from(SAMPLE);
            self.shares.lock().unwrap().extend(fits.then(|| format!("{measured}/{percent}")));
            fits
        });
    }

    /// How many requests of this sender a version has answered so far.
    pub(super) fn answered(&self, sender: Sender, tag: &str) -> u32 {
        let client = self.client.lock().unwrap();
        client.answers.get(&(sender, tag.to_owned())).copied().unwrap_or(0)
    }

    pub(super) fn has_pods_of(&self, tag: &str) -> bool {
        self.rig.observer.with(&self.name, |seen| seen.pods.values().any(|it| it == tag))
    }

    /// Waits until the Pods are those of one version, and the user's objects are as they were.
    #[track_caller]
    pub(super) fn is_all(&self, tag: &str) {
        self.until_seen(&format!("all Pods are {tag}"), |seen| seen.pods.values().eq([tag; 4]));
        self.has_objects(&self.original);
        self.splits(Sender::Anyone, tag, 100);
    }

    /// The same once the operator has ended the release.
    #[track_caller]
    pub(super) fn ends_at(&self, tag: &str) {
        self.until_seen("the release has ended", |seen| {
            let status = &seen.rollout["status"];
            status["phase"] == "Healthy" && status["traffic"].is_null()
        });
        self.is_all(tag);
    }

    #[track_caller]
    pub(super) fn has_objects(&self, expected: &Value) {
        self.until(&format!("the objects are {expected}"), || {
            let found = self.objects();
            if found != *expected {
                self.note(format!("the objects are {found}"));
                sleep(Duration::from_secs(2));
            }
            found == *expected
        });
    }

    /// Every Service, route and workload, without what a release has to change.
    pub(super) fn objects(&self) -> Value {
        let list = self.rig.shell().json(&format!(
            "kubectl get services,httproutes,ingresses,deployments,statefulsets -n {} \
                -o json --show-managed-fields",
            self.name
        ));
        let essence = |object: &Value| {
            let (mut spec, metadata) = (object["spec"].clone(), &object["metadata"]);
            let id = [&object["kind"], &metadata["name"], &metadata["uid"]];
            if spec.as_object_mut().unwrap().remove("template").is_some() {
                return json!([id, spec]);
            }
            // Not their fields: after a kill between two writes, a borrowed field goes to nobody.
            let owners = items(&metadata["managedFields"]).iter();
            let owners = owners.filter(|it| it["fieldsV1"]["f:spec"].is_object());
            let owners: Vec<_> = owners.map(|it| text(&it["manager"])).collect();
            json!([
                id,
                spec,
                metadata["labels"],
                metadata["annotations"],
                metadata["finalizers"],
                owners
            ])
        };
        items(&list["items"]).iter().map(essence).collect()
    }

    /// Prints the counts, and returns whether no request failed and the stable Service was never empty.
    pub(super) fn report(&self) -> bool {
        let (client, shares) = (self.client.lock().unwrap(), self.shares.lock().unwrap().join(" "));
        let (answers, failures) = (client.answers.values().sum::<u32>(), client.failures);
        let was_emptied = self.rig.observer.with(&self.name, |seen| seen.was_emptied);
        let empty = if was_emptied { "; THE STABLE SERVICE WAS EMPTY" } else { "" };
        println!("{:<30} {answers:>5} answered, {failures} failed; {shares}{empty}", self.name);
        failures == 0 && !was_emptied
    }

    pub(super) fn print_journal(&self) {
        for (at, line) in self.rig.observer.with(&self.name, |seen| seen.journal.clone()) {
            eprintln!("{} {at:>5.1} {line}", self.name);
        }
    }

    pub(super) fn note(&self, line: String) {
        self.rig.observer.note(&self.name, line);
    }

    #[track_caller]
    fn until_seen(&self, what: &str, holds: impl Fn(&Seen) -> bool) {
        self.until(what, || self.rig.observer.with(&self.name, |seen| holds(seen)));
    }

    #[track_caller]
    fn until(&self, what: &str, mut holds: impl FnMut() -> bool) {
        let deadline = Instant::now() + PATIENCE;
        while !holds() {
            assert!(Instant::now() < deadline, "{}: waited in vain until {what}", self.name);
            sleep(Duration::from_millis(200));
        }
    }
}
