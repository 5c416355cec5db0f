//! Each notice becomes one Event, wherever the operator dies and however it stops.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use controller::ControllerSettings;
use serde_json::json;
use simcluster::fault::When;
use simulation::testbed::Testbed;
use simulation::{FaultMode, Harness, in_virtual_time};

use super::{STATEFULSET_ROLLOUTS, list, request, statefulset, statefulset_rollout, wait};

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
        let message = [&event["regarding"]["kind"], &event["reason"]]
            .map(|it| it.as_str().unwrap_or_default());
        *counts.entry(message.join(" ")).or_default() +=
            event["series"]["count"].as_u64().unwrap_or(1);
    }
    counts
}

async fn testbed(fault_mode: &FaultMode) -> Testbed {
    let mut testbed = Testbed::new(1, false, fault_mode, |_, _, _| None).await;
    testbed.start_operator();
    testbed
}

async fn roll_out_by_percent(testbed: &mut Testbed) {
    request(&testbed.harness, "POST", STATEFULSET_ROLLOUTS, statefulset_rollout("app:v1")).await;
    testbed.advance(A_WHILE).await;
    request(
        &testbed.harness,
        "PATCH",
        &format!("{STATEFULSET_ROLLOUTS}/web"),
        statefulset_rollout("app:v2"),
    )
    .await;
    testbed.advance(A_WHILE).await;
}

/// One step, after which the Rollout is deleted: the last notices belong to objects that disappear.
async fn release_one_step_and_delete(testbed: &mut Testbed) {
    let mut set = statefulset("app:v1");
    set["spec"]["updateStrategy"] = json!({"type": "OnDelete"});
    request(&testbed.harness, "POST", SETS, set).await;
    let rollout = json!({
        "apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout", "metadata": {"name": "web"},
        "spec": {
            "workloadRef": {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web"},
            "strategy": {"canary": {"steps": [{"replicas": 1}, {"replicas": "100%"}]}},
        },
    });
    request(&testbed.harness, "POST", ROLLOUTS, rollout).await;
    testbed.advance(A_WHILE).await;
    request(&testbed.harness, "PATCH", &format!("{SETS}/web"), statefulset("app:v2")).await;
    testbed.advance(A_WHILE).await;
    request(&testbed.harness, "DELETE", &format!("{ROLLOUTS}/web"), json!({})).await;
    testbed.advance(A_WHILE).await;
}

/// Runs `scenario` with a crash before and after each write of the operator, except those of its lease.
fn check_crashes(scenario: &impl AsyncFn(&mut Testbed), expect: &[(&str, u64)]) {
    let run = |fault_mode: FaultMode| {
        in_virtual_time(async {
            let mut testbed = testbed(&fault_mode).await;
            scenario(&mut testbed).await;
            let reported = reported(&testbed.harness).await;
            for (event, times) in expect {
                assert_eq!(
                    reported.get(*event),
                    Some(times),
                    "{event}, {fault_mode:?}: {reported:#?}"
                );
            }
            assert_eq!(
                testbed.starts() > 1,
                matches!(fault_mode, FaultMode::Crash(..)),
                "{fault_mode:?}"
            );
            testbed.recorder.recording().log.clone()
        })
    };
    let log = run(FaultMode::None);
    let writes = (1..).zip(log.iter().filter(|line| !line.contains(" GET ")));
    for (number, _) in writes.filter(|(_, line)| !line.contains("/leases")) {
        for when in [When::Before, When::After] {
            run(FaultMode::Crash(number, when));
        }
    }
}

#[test]
fn no_crash_loses_or_repeats_a_notice_of_a_statefulset_rollout() {
    check_crashes(&roll_out_by_percent, &[(DONE, 2)]);
}

#[test]
#[ignore = "slow"]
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
            let mut testbed = testbed(&FaultMode::None).await;
            testbed.faults.refuse(|_, path| path.contains("/events"));
            roll_out_by_percent(&mut testbed).await;
            assert_eq!(reported(&testbed.harness).await.get(DONE), None);
            if restart {
                testbed.restart_operator().await;
            }
            testbed.faults.accept();
            testbed.advance(A_WHILE).await;
            assert_eq!(reported(&testbed.harness).await.get(DONE), Some(&2), "restart: {restart}");
        });
    }
}

#[test]
fn a_restart_does_not_bring_expired_events_back() {
    in_virtual_time(async {
        let mut testbed = testbed(&FaultMode::None).await;
        roll_out_by_percent(&mut testbed).await;
        testbed.advance(Duration::from_secs(3600)).await;
        testbed.recorder.recording().log.clear();
        testbed.restart_operator().await;
        testbed.advance(A_WHILE).await;
        assert!(!testbed.recorder.recording().log.iter().any(|line| line.contains(EVENTS)));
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
        request(&harness, "POST", STATEFULSET_ROLLOUTS, statefulset_rollout("app:v1")).await;
        let done = || async {
            list(&harness, STATEFULSET_ROLLOUTS).await[0]["status"]["phase"] == "RolloutDone"
        };
        simulation::wait_for(A_WHILE, done).await.unwrap();
        assert_eq!(reported(&harness).await.get(DONE), None);
        operator.stop().await.unwrap();
        assert_eq!(reported(&harness).await.get(DONE), Some(&1));
    });
}
