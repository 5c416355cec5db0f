//! Each notice becomes one Event, wherever the operator dies and however it stops.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use controller::ControllerSettings;
use serde_json::json;
use simcluster::fault::When;
use simulation::stage::Stage;
use simulation::{Harness, Trouble, in_virtual_time};

use crate::{PERCENT, by_percent, list, request, statefulset, wait};

const EVENTS: &str = "/apis/events.k8s.io/v1/namespaces/default/events";
const SETS: &str = "/apis/apps/v1/namespaces/default/statefulsets";
const ROLLOUTS: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts";
const DONE: &str = "StatefulsetRollout RolloutDone";
/// Long enough for each part of a story, including a change of leader.
const A_WHILE: Duration = Duration::from_secs(60);

/// How often each `KIND REASON` was reported.
async fn reported(harness: &Harness) -> BTreeMap<String, u64> {
    let mut counts = BTreeMap::new();
    for event in list(harness, EVENTS).await {
        let words = [&event["regarding"]["kind"], &event["reason"]]
            .map(|it| it.as_str().unwrap_or_default());
        *counts.entry(words.join(" ")).or_default() +=
            event["series"]["count"].as_u64().unwrap_or(1);
    }
    counts
}

async fn stage(trouble: &Trouble) -> Stage {
    let mut stage = Stage::set(1, false, trouble, |_, _, _| None).await;
    stage.begin();
    stage
}

async fn roll_out_by_percent(stage: &mut Stage) {
    request(&stage.harness, "POST", PERCENT, by_percent("app:v1")).await;
    stage.pass(A_WHILE).await;
    request(&stage.harness, "PATCH", &format!("{PERCENT}/web"), by_percent("app:v2")).await;
    stage.pass(A_WHILE).await;
}

/// One step, after which the Rollout is deleted: the last notices belong to objects that disappear.
async fn release_one_step_and_delete(stage: &mut Stage) {
    let mut set = statefulset("app:v1");
    set["spec"]["updateStrategy"] = json!({"type": "OnDelete"});
    request(&stage.harness, "POST", SETS, set).await;
    let rollout = json!({
        "apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout", "metadata": {"name": "web"},
        "spec": {
            "workloadRef": {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web"},
            "strategy": {"canary": {"steps": [{"replicas": 1}, {"replicas": "100%"}]}},
        },
    });
    request(&stage.harness, "POST", ROLLOUTS, rollout).await;
    stage.pass(A_WHILE).await;
    request(&stage.harness, "PATCH", &format!("{SETS}/web"), statefulset("app:v2")).await;
    stage.pass(A_WHILE).await;
    request(&stage.harness, "DELETE", &format!("{ROLLOUTS}/web"), json!({})).await;
    stage.pass(A_WHILE).await;
}

/// Plays `story` with a crash before and after each write of the operator, except those of its lease.
fn check_crashes(story: &impl AsyncFn(&mut Stage), expect: &[(&str, u64)]) {
    let play = |trouble: Trouble| {
        in_virtual_time(async {
            let mut stage = stage(&trouble).await;
            story(&mut stage).await;
            let reported = reported(&stage.harness).await;
            for (event, times) in expect {
                assert_eq!(
                    reported.get(*event),
                    Some(times),
                    "{event}, {trouble:?}: {reported:#?}"
                );
            }
            assert_eq!(stage.lives() > 1, matches!(trouble, Trouble::Crash(..)), "{trouble:?}");
            stage.witness.seen().log.clone()
        })
    };
    let log = play(Trouble::None);
    let writes = (1..).zip(log.iter().filter(|line| !line.contains(" GET ")));
    for (number, _) in writes.filter(|(_, line)| !line.contains("/leases")) {
        for when in [When::Before, When::After] {
            play(Trouble::Crash(number, when));
        }
    }
}

#[test]
fn no_crash_loses_or_repeats_a_notice_of_a_statefulset_rollout() {
    check_crashes(&roll_out_by_percent, &[(DONE, 2)]);
}

#[test]
fn no_crash_loses_or_repeats_a_notice_of_a_rollout_or_its_batch_release() {
    let once = [
        "Rollout ChangeNotHeld",
        "Rollout Progressing",
        "Rollout WorkloadReleased",
        "BatchRelease BatchReady",
        "BatchRelease ReleaseCompleted",
    ];
    check_crashes(&release_one_step_and_delete, &once.map(|event| (event, 1)));
}

#[test]
fn notices_outlast_an_outage_of_events_with_or_without_a_restart() {
    for restart in [false, true] {
        in_virtual_time(async {
            let mut stage = stage(&Trouble::None).await;
            stage.faults.refuse(|_, path| path.contains("/events"));
            roll_out_by_percent(&mut stage).await;
            assert_eq!(reported(&stage.harness).await.get(DONE), None);
            if restart {
                stage.again().await;
            }
            stage.faults.accept();
            stage.pass(A_WHILE).await;
            assert_eq!(reported(&stage.harness).await.get(DONE), Some(&2), "restart: {restart}");
        });
    }
}

#[test]
fn a_restart_does_not_bring_expired_events_back() {
    in_virtual_time(async {
        let mut stage = stage(&Trouble::None).await;
        roll_out_by_percent(&mut stage).await;
        stage.pass(Duration::from_secs(3600)).await;
        stage.witness.seen().log.clear();
        stage.again().await;
        stage.pass(A_WHILE).await;
        assert!(!stage.witness.seen().log.iter().any(|line| line.contains(EVENTS)));
    });
}

#[test]
fn a_graceful_stop_empties_the_outbox() {
    in_virtual_time(async {
        let harness = Harness::start(1).await;
        let slow_events = harness.router().layer(from_fn(|request: Request, next: Next| async {
            if request.uri().path().contains("/events") {
                wait(4).await;
            }
            next.run(request).await
        }));
        let operator = harness.operator(slow_events, "one", ControllerSettings::default());
        request(&harness, "POST", PERCENT, by_percent("app:v1")).await;
        let done =
            || async { list(&harness, PERCENT).await[0]["status"]["phase"] == "RolloutDone" };
        simulation::wait_for(A_WHILE, done).await.unwrap();
        assert_eq!(reported(&harness).await.get(DONE), None);
        operator.stop().await.unwrap();
        assert_eq!(reported(&harness).await.get(DONE), Some(&1));
    });
}
