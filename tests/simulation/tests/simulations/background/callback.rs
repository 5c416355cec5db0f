//! Callbacks to a receiver that fails, from an operator that crashes.

use std::time::Duration;

use fakeservices::{Outage, Service, Services};
use serde_json::{Value, json};
use simulation::{Harness, Operator, in_virtual_time};
use tokio::time::{sleep, timeout};

use super::consul::{operator, patch};
use super::outside::{status, until_done};
use super::{STATEFULSET_ROLLOUTS, request, statefulset_rollout, wait};

/// A rollout for stage `one` that has just finished.
async fn finished(services: &Services, url: &str) -> (Harness, Operator) {
    let (harness, operator) = started(services, url).await;
    until_done(&harness).await;
    (harness, operator)
}

async fn started(services: &Services, url: &str) -> (Harness, Operator) {
    let harness = Harness::start(1).await;
    let operator = operator(&harness, services);
    let mut rollout = statefulset_rollout("app:v1");
    rollout["spec"]["bapi"] = json!({"bapiUrl": url, "stageId": "one"});
    request(&harness, "POST", STATEFULSET_ROLLOUTS, rollout).await;
    (harness, operator)
}

/// The condition `NotCalledBack` as text; empty without it.
async fn problem(harness: &Harness) -> String {
    let status = status(harness).await;
    let conditions = status["conditions"].as_array().into_iter().flatten();
    conditions.filter(|it| it["type"] == "NotCalledBack").map(Value::to_string).collect()
}

#[test]
fn a_crash_between_sending_and_recording_repeats_the_same_request_once() {
    in_virtual_time(async {
        let services = Services::default();
        let (harness, first) = started(&services, &services.url).await;
        let sent = async {
            while services.releases.received("one").is_empty() {
                sleep(Duration::from_millis(1)).await;
            }
        };
        timeout(Duration::from_secs(60), sent).await.expect("the callback is sent");
        first.kill().await;
        assert_eq!(status(&harness).await["lastCallbackStageId"], Value::Null);
        let sent = services.releases.received("one").remove(0);
        for _ in 0..2 {
            let next = operator(&harness, &services);
            wait(60).await;
            next.kill().await;
            assert_eq!(status(&harness).await["lastCallbackStageId"], "one");
            assert_eq!(services.releases.received("one"), [sent.clone(), sent.clone()]);
        }
    });
}

#[test]
fn the_latest_results_outlast_an_outage_and_a_crash_and_arrive_in_order() {
    in_virtual_time(async {
        let services = Services::default();
        services.set_outage(Service::Releases, Some(Outage::Away));
        let (harness, first) = finished(&services, &services.url).await;
        for percent in 1..=20 {
            patch(&harness, json!({"spec": {"percent": percent}})).await;
            wait(5).await;
        }
        first.kill().await;
        services.set_outage(Service::Releases, None);
        let _second = operator(&harness, &services);
        wait(60).await;
        let received = services.releases.received("one");
        let percents: Value = received.iter().map(|it| it.body["percent"].clone()).collect();
        assert_eq!(percents, Value::from_iter(5..=20));
        assert_eq!(status(&harness).await["callbacks"].as_array().unwrap().len(), 1);
        assert_eq!(problem(&harness).await, "");
    });
}

#[test]
fn every_failure_but_404_is_retried_with_backoff() {
    for (code, attempts, remedy) in [
        (404, 1..2, "stageId"),
        (307, 10..13, "redirects are not followed"),
        (401, 10..13, "--bedrock-secret-file"),
        (500, 10..13, "logs"),
    ] {
        in_virtual_time(async {
            let services = Services::default();
            services.releases.respond("one", code);
            let (harness, _operator) = finished(&services, &services.url).await;
            wait(10).await;
            let before = status(&harness).await;
            wait(800).await;
            assert!(attempts.contains(&services.releases.received("one").len()), "{code}");
            assert!(problem(&harness).await.contains(remedy), "{before:#}");
            assert_eq!(status(&harness).await, before, "retries cause no write");
            assert_eq!(before["lastCallbackStageId"], Value::Null);
        });
    }
}

#[test]
fn a_rejected_callback_blocks_no_later_one_and_ends_with_spec_bapi() {
    in_virtual_time(async {
        let services = Services::default();
        services.releases.respond("one", 422);
        let (harness, _operator) = finished(&services, &services.url).await;
        patch(&harness, json!({"spec": {"bapi": {"stageId": "two"}}})).await;
        wait(5).await;
        assert_eq!(status(&harness).await["lastCallbackStageId"], "two");
        patch(&harness, json!({"spec": {"bapi": null}})).await;
        wait(5).await;
        services.take_requests();
        wait(400).await;
        assert_eq!((services.take_requests(), problem(&harness).await), Default::default());
    });
}

#[test]
fn an_unlisted_host_is_not_called_and_a_corrected_one_is_called_at_once() {
    in_virtual_time(async {
        let services = Services::default();
        let (harness, _operator) = finished(&services, "http://unlisted.invalid").await;
        wait(300).await;
        assert!(problem(&harness).await.contains("unlisted.invalid is not allowed"));
        assert_eq!(services.take_requests(), [].into());
        patch(&harness, json!({"spec": {"bapi": {"bapiUrl": services.url}}})).await;
        wait(5).await;
        assert_eq!(status(&harness).await["lastCallbackStageId"], "one");
    });
}

#[test]
fn a_result_that_another_operator_reported_is_not_sent_again() {
    in_virtual_time(async {
        let services = Services::default();
        let (harness, first) = finished(&services, &services.url).await;
        first.kill().await;
        let theirs = json!({"callbacks": null, "conditions": null, "lastCallbackStageId": "one"});
        request(
            &harness,
            "PATCH",
            &format!("{STATEFULSET_ROLLOUTS}/web/status"),
            json!({"status": theirs}),
        )
        .await;
        let _second = operator(&harness, &services);
        wait(60).await;
        assert_eq!(status(&harness).await["callbacks"][0]["state"], "Delivered");
        assert_eq!(services.releases.received("one").len(), 1);
    });
}
