//! One Helm release behind the proxy: what its user does, and what must hold then.

use super::FIXTURES;
use super::cases::Case;
use super::client::{Client, Request};
use super::observer::{Seen, condition};
use super::rig::Rig;
use crate::shell::{items, text};
use serde_json::{Value, json};
use std::sync::Mutex;
use std::thread::sleep;
use std::time::Duration;
use support::wall_clock;

const PATIENCE: Duration = Duration::from_secs(180);

pub(super) struct App<'a> {
    pub(super) rig: &'a Rig,
    pub(super) name: String,
    /// What its clients send all the time. The first is an ordinary request for `web`.
    pub(super) requests: &'static [Request],
    pub(super) client: Mutex<Client>,
    /// What was measured, as lines of the report.
    pub(super) measured: Mutex<Vec<String>>,
    chart: &'static str,
    replicas: usize,
    /// The user's objects before any release.
    original: Value,
}

impl<'a> App<'a> {
    /// Returns when `v1` answers through the proxy.
    pub(super) fn install(rig: &'a Rig, case: &Case) -> Self {
        let (Case { name, chart, flags, requests, .. }, shell) = (case, rig.shell());
        // The API server may not trust the webhook yet.
        shell.eventually(&format!(
            "helm upgrade --install web {FIXTURES}/{chart} -n {name} --create-namespace \
                --set-file certificate=$WORK/pods.crt {flags}"
        ));
        let values = shell.json(&format!("helm get values web --all -o json -n {name}"));
        let mut app = Self {
            rig,
            name: name.clone(),
            requests,
            client: Mutex::new(Client::new(name)),
            measured: Mutex::default(),
            chart,
            replicas: serde_json::from_value(values["replicas"].clone()).unwrap(),
            original: Value::Null,
        };
        let pods = app.waits_for_pods("v1", app.replicas * items(&values["workloads"]).len());
        if values["unready"] == true {
            app.make_ready(&pods);
        }
        app.until("v1 answers", || requests.iter().all(|it| Client::new(name).get(*it).is_ok()));
        shell.run(&format!("kubectl wait pods --all --for=condition=Ready --timeout=3m -n {name}"));
        app.original = app.objects();
        app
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
    pub(super) fn set(&self, values: &str) {
        let chart = self.chart;
        self.run(&format!(
            "helm upgrade web {FIXTURES}/{chart} --server-side=true --reuse-values --set '{values}'"
        ));
    }

    #[track_caller]
    pub(super) fn deploy(&self, tag: &str) {
        self.set(&format!("tag={tag}"));
    }

    /// For Pods of a template with the value `unready`.
    #[track_caller]
    pub(super) fn make_ready(&self, pods: &[String]) {
        let pods = pods.join(" ");
        self.run(&format!(
            "kubectl annotate pods {pods} --overwrite simcluster.sluice.dev/ready-after=1s"
        ));
    }

    /// Returns when the operator has rolled back.
    #[track_caller]
    pub(super) fn abort(&self) {
        self.run("sluice abort rollout/web");
        self.ends_at("v1");
    }

    #[track_caller]
    pub(super) fn approve(&self) {
        self.run("sluice approve rollout/web");
    }

    #[track_caller]
    pub(super) fn waits_at(&self, step: u32) {
        self.rollout_waits_at("web", step);
    }

    #[track_caller]
    pub(super) fn rollout_waits_at(&self, rollout: &str, step: u32) {
        self.until_seen(&format!("step {step} of {rollout} waits for approval"), |seen| {
            let status = &seen.statuses[rollout];
            status["currentStepIndex"] == step
                && status["currentStepState"] == "StepPaused"
                && ["Blocked", "TrafficDiverged"].iter().all(|it| condition(status, it).is_null())
        });
    }

    #[track_caller]
    pub(super) fn has_condition(&self, kind: &str, reason: &str) {
        self.until_seen(&format!("the Rollout is {kind} with {reason}"), |seen| {
            condition(&seen.statuses["web"], kind)["reason"] == reason
        });
    }

    /// A pipeline that waits for the pause must learn of the block, in these words.
    #[track_caller]
    pub(super) fn is_blocked(&self, reason: &str, words: &str) {
        self.has_condition("Blocked", reason);
        let said = self.rig.shell().run(&format!(
            "sluice status rollout/web --for=paused --blocked-after 1s --timeout 3m -n {} 2>&1 \
                || echo exit $?",
            self.name
        ));
        assert!(said.ends_with("exit 3") && said.contains(words), "{}: {said}", self.name);
    }

    /// Gives a new operator the chance to do what it must not.
    #[track_caller]
    pub(super) fn outlasts_an_operator(&self) {
        let kills = self.rig.kills();
        self.until("an operator has come and gone", || self.rig.kills() > kills + 1);
    }

    #[track_caller]
    pub(super) fn says(&self, words: &str) {
        let says = |seen: &Seen| seen.statuses["web"].to_string().contains(words);
        self.until_seen(&format!("the Rollout says {words:?}"), says);
    }

    pub(super) fn pods_of(&self, tag: &str) -> Vec<String> {
        self.seen(|seen| seen.pods.iter().filter(|it| it.1 == tag).map(|it| it.0.clone()).collect())
    }

    pub(super) fn has_pods_of(&self, tag: &str) -> bool {
        !self.pods_of(tag).is_empty()
    }

    #[track_caller]
    pub(super) fn waits_for_pods(&self, tag: &str, count: usize) -> Vec<String> {
        self.until(&format!("{tag} has {count} Pods"), || self.pods_of(tag).len() == count);
        self.pods_of(tag)
    }

    /// Whether a ready Pod of this version has ever been behind the Service.
    pub(super) fn has_served(&self, service: &str, tag: &str) -> bool {
        self.seen(|seen| seen.served.contains(&(service.to_owned(), tag.to_owned())))
    }

    /// Waits until the Pods are those of one version, and the user's objects are as they were.
    #[track_caller]
    pub(super) fn is_all(&self, tag: &str) {
        self.until_seen(&format!("all Pods are {tag}"), |seen| {
            seen.tags().eq(vec![tag; self.replicas])
        });
        self.has_objects(&self.original);
        self.reaches(self.requests[0], tag);
    }

    /// The same once the operator has ended the release.
    #[track_caller]
    pub(super) fn ends_at(&self, tag: &str) {
        self.until_seen("the release has ended", |seen| {
            let status = &seen.statuses["web"];
            status["phase"] == "Healthy"
                && status["traffic"].is_null()
                && status["trafficShare"].is_null()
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
            "kubectl get services,httproutes,grpcroutes,ingresses,deployments,statefulsets -n {} \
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

    pub(super) fn print_journal(&self) {
        for (at, line) in self.seen(|seen| seen.journal.clone()) {
            eprintln!("{} {at:>5.1} {line}", self.name);
        }
    }

    pub(super) fn note(&self, line: String) {
        self.rig.observer.note(&self.name, line);
    }

    pub(super) fn seen<T>(&self, look: impl FnOnce(&mut Seen) -> T) -> T {
        self.rig.observer.with(&self.name, look)
    }

    #[track_caller]
    pub(super) fn until_seen(&self, what: &str, holds: impl Fn(&Seen) -> bool) {
        self.until(what, || self.seen(|seen| holds(seen)));
    }

    #[track_caller]
    pub(super) fn until(&self, what: &str, holds: impl FnMut() -> bool) {
        let held = wall_clock::within(PATIENCE, Duration::from_millis(200), holds);
        assert!(held, "{}: waited in vain until {what}", self.name);
    }
}
