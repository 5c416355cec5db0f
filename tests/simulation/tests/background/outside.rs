//! Played sources of facts from outside the cluster, connected the way real ones would be.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use api::bedrock::{RolloutPhase, SlackMessage};
use cluster::readings::{Instance, Reading, Receipt, ServiceHealth};
use cluster::{Front, Key, Leadership, Subject};
use controller::{Context, Controller, ControllerSettings, Inbox, Metrics, Triggers};
use engine::world::Uid;
use jiff::SignedDuration;
use serde_json::{Value, json};
use simulation::{Harness, Operator, in_virtual_time, send, wait_for};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::{PERCENT, by_percent, list, request, wait};

const PODS: &str = "/api/v1/namespaces/default/pods";

/// How the played service discovery answers.
#[derive(Clone, Copy)]
enum Answer {
    /// Pods whose image starts with this pass.
    Passing(&'static str),
    Error,
    Silence,
}

/// Reports once a second. Service `by-uid` knows its Pods by UID, `by-ip` by address; no other exists.
async fn discover(context: Context, mut inbox: Inbox, answer: watch::Receiver<Answer>) {
    let caches = &context.triggers.caches;
    let mut tick = tokio::time::interval(Duration::from_secs(1));
    loop {
        tokio::select! {
            biased;
            subject = inbox.next() => if subject.is_some() { continue } else { return },
            _ = tick.tick() => {}
        }
        let pods = send(&context.client, "GET", PODS, &Value::Null).await.expect("Pods");
        for service in caches.wanted_services() {
            let value = match *answer.borrow() {
                Answer::Passing(image) => health(&service.name, &pods, image),
                Answer::Error => ServiceHealth::Unreachable("connection refused".to_owned()),
                Answer::Silence => continue,
            };
            caches.report_service(service, Reading { at: context.clock.now(), value });
        }
    }
}

fn health(service: &str, pods: &Value, image: &str) -> ServiceHealth {
    let instance: fn(&Value) -> Option<Instance> = match service {
        "by-uid" => |pod| Some(Instance::Pod(pod["metadata"]["uid"].as_str()?.into())),
        "by-ip" => |pod| Some(Instance::Address(pod["status"]["podIP"].as_str()?.into())),
        _ => return ServiceHealth::Missing,
    };
    let pods = pods["items"].as_array().into_iter().flatten();
    ServiceHealth::Passing(pods.filter(|pod| runs(pod, image)).filter_map(instance).collect())
}

fn runs(pod: &Value, image: &str) -> bool {
    pod["spec"]["containers"][0]["image"].as_str().is_some_and(|it| it.starts_with(image))
}

async fn status(harness: &Harness) -> Value {
    list(harness, PERCENT).await[0]["status"].clone()
}

async fn until_done(harness: &Harness) {
    let done = || async { status(harness).await["phase"] == "RolloutDone" };
    let reached = wait_for(Duration::from_secs(20), done).await;
    assert!(reached.is_ok(), "{:#}", status(harness).await);
}

#[test]
fn a_rollout_waits_for_service_discovery_and_continues_when_it_recovers() {
    for (trouble, updated, reason) in [
        (Answer::Passing("app:v1"), 1, "not passing in service discovery"),
        (Answer::Error, 0, "connection refused"),
        (Answer::Silence, 0, "no answer since"),
    ] {
        in_virtual_time(async {
            let harness = Harness::start(1).await;
            let (answer, answers) = watch::channel(Answer::Passing("app:"));
            let mut settings = ControllerSettings::default();
            settings.engine.discovery_max_age = Some(SignedDuration::from_secs(10));
            // No periodic reconcile: only a reading can wake the rollout.
            settings.engine.slow = SignedDuration::from_hours(1);
            let operator = harness.operator_with(harness.router(), "one", settings, |controller| {
                controller.spawn(|context, inbox| discover(context, inbox, answers));
            });
            let mut rollout = by_percent("app:v1");
            rollout["spec"]["serviceDiscovery"] =
                json!({"serviceNames": ["by-uid", "by-ip", "none"]});
            request(&harness, "POST", PERCENT, rollout).await;
            until_done(&harness).await;

            answer.send_replace(trouble);
            wait(15).await;
            request(&harness, "PATCH", &format!("{PERCENT}/web"), by_percent("app:v2")).await;
            wait(60).await;
            let pods = list(&harness, PODS).await;
            assert_eq!(pods.iter().filter(|pod| runs(pod, "app:v2")).count(), updated, "{reason}");
            let waiting = status(&harness).await;
            assert!(waiting["reason"].to_string().contains(reason), "{waiting:#}");

            answer.send_replace(Answer::Passing("app:"));
            until_done(&harness).await;
            let done = list(&harness, PERCENT).await;
            assert_eq!(done[0]["status"]["consulServices"], json!(["by-uid", "by-ip"]));
            assert_eq!(done[0]["status"]["readyReplicasRotor"], 2);
            wait(60).await;
            assert_eq!(list(&harness, PERCENT).await, done, "unchanged readings cause no write");
            operator.stop().await.unwrap();
        });
    }
}

/// How many deliveries the played receiver has accepted.
type Accepted = Arc<Mutex<u32>>;

/// Delivers the end of each rollout, which takes five seconds.
async fn deliver(context: Context, mut inbox: Inbox, accepted: Accepted) {
    let caches = &context.triggers.caches;
    while let Some(Subject { key, .. }) = inbox.next().await {
        let Some(rollout) = caches.statefulset_rollout(&key) else { continue };
        let status = rollout.status.clone().unwrap_or_default();
        if status.phase != Some(RolloutPhase::RolloutDone)
            || status.last_callback_stage_id == "stage-1"
        {
            continue;
        }
        wait(5).await;
        *accepted.lock().expect("no panic") += 1;
        let uid = Uid(rollout.metadata.uid.clone().expect("a UID"));
        let message = SlackMessage { ts: "1.2".to_owned(), ..SlackMessage::default() };
        for value in [Receipt::Callback("stage-1".to_owned()), Receipt::Message(message)] {
            caches.report_receipt(
                key.clone(),
                uid.clone(),
                Reading { at: context.clock.now(), value },
            );
        }
    }
}

fn delivering(harness: &Harness, identity: &str, accepted: &Accepted) -> Operator {
    harness.operator_with(harness.router(), identity, ControllerSettings::default(), |controller| {
        controller.spawn(|context, inbox| deliver(context, inbox, Arc::clone(accepted)));
    })
}

#[test]
fn a_delivery_survives_a_crash_and_is_not_repeated_once_recorded() {
    in_virtual_time(async {
        let (harness, accepted) = (Harness::start(1).await, Accepted::default());
        let operator = delivering(&harness, "one", &accepted);
        request(&harness, "POST", PERCENT, by_percent("app:v1")).await;
        until_done(&harness).await;
        operator.kill().await;
        assert_eq!(*accepted.lock().unwrap(), 0);
        for identity in ["two", "three"] {
            let operator = delivering(&harness, identity, &accepted);
            wait(60).await;
            operator.kill().await;
            let status = status(&harness).await;
            assert_eq!(status["lastCallbackStageId"], "stage-1");
            assert_eq!(status["slackMessage"]["ts"], "1.2");
            assert_eq!(*accepted.lock().unwrap(), 1);
        }
    });
}

#[test]
fn a_stop_waits_for_a_task_to_finish_its_queue() {
    in_virtual_time(async {
        let (harness, accepted) = (Harness::start(1).await, Accepted::default());
        let operator = delivering(&harness, "one", &accepted);
        request(&harness, "POST", PERCENT, by_percent("app:v1")).await;
        until_done(&harness).await;
        // By now the rollout is in the inbox again, behind its own delivery.
        wait(3).await;
        assert_eq!(*accepted.lock().unwrap(), 0);
        operator.stop().await.unwrap();
        assert_eq!(*accepted.lock().unwrap(), 1);
    });
}

#[test]
fn a_task_that_hangs_delays_neither_a_rollout_nor_the_stop_for_long() {
    in_virtual_time(async {
        let harness = Harness::start(1).await;
        let operator =
            harness.operator_with(harness.router(), "one", ControllerSettings::default(), |it| {
                it.spawn(|_, _| std::future::pending());
            });
        request(&harness, "POST", PERCENT, by_percent("app:v1")).await;
        until_done(&harness).await;
        timeout(Duration::from_secs(20), operator.stop()).await.unwrap().unwrap();
    });
}

#[test]
fn a_step_is_one_reconcile_and_an_idle_rollout_can_be_woken_by_its_key() {
    in_virtual_time(async {
        let (harness, triggers) = (Harness::start(1).await, Triggers::new());
        let mut controller = Controller::new(Context {
            client: harness.client(),
            clock: harness.clock.clone(),
            settings: ControllerSettings::default(),
            leadership: watch::channel(Leadership::ALONE).1,
            metrics: Metrics::default(),
            triggers: triggers.clone(),
        });
        let mut step = async || {
            timeout(Duration::from_secs(600), controller.step()).await.ok().map(Result::unwrap)
        };
        let web = Subject::new(Front::StatefulsetRollout, Key::new("default", "web"));
        request(&harness, "POST", PERCENT, by_percent("app:v1")).await;
        assert_eq!(step().await, Some(web.clone()));
        wait(60).await;
        assert_eq!(
            status(&harness).await["phase"],
            "RolloutInProgress",
            "nothing runs between steps"
        );
        while step().await.is_some() {}
        assert_eq!(status(&harness).await["phase"], "RolloutDone");
        triggers.wake(web.clone());
        assert_eq!((step().await, step().await), (Some(web), None));
    });
}
