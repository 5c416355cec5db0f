//! The task that takes looks: what it asks, and what happens while a RolloutCheck cannot be had.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use axum::response::IntoResponse;
use controller::{ControllerSettings, Integrations};
use fakeservices::Services;
use http::StatusCode;
use serde_json::{Value, json};
use simulation::services::integrations;
use simulation::{Harness, in_virtual_time, wait_for};
use sources::{Hooks, Sources};

use super::consul::{operator, patch};
use super::outside::{status, until_done};
use super::{STATEFULSET_ROLLOUTS, list, request, statefulset_rollout, wait};

const CHECKS: &str = "/apis/sluice.dev/v1alpha1/namespaces/default/rolloutchecks";
const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/// One check, with a look each minute.
async fn create_check(harness: &Harness, mut check: Value) {
    check["name"] = json!("one");
    let object = json!({
        "apiVersion": "sluice.dev/v1alpha1", "kind": "RolloutCheck", "metadata": {"name": "web"},
        "spec": {"checks": [check]},
    });
    request(harness, "POST", CHECKS, object).await;
}

fn checked(image: &str, replicas: u32, percent: u8) -> Value {
    let mut rollout = statefulset_rollout(image);
    rollout["metadata"]["annotations"] = json!({"sluice.dev/check": "web"});
    rollout["spec"]["statefulset"]["spec"]["replicas"] = json!(replicas);
    rollout["spec"]["percent"] = json!(percent);
    rollout
}

/// Deploys a first version, which needs no checks, and starts a release.
async fn release(harness: &Harness, replicas: u32, percent: u8) {
    request(harness, "POST", STATEFULSET_ROLLOUTS, checked("app:v1", replicas, 100)).await;
    until_done(harness).await;
    patch(harness, checked("app:v2", replicas, percent)).await;
}

fn healthy() -> Services {
    let services = Services::default();
    services.prometheus.set("cpu", |_| Some(1.0));
    services
}

async fn expect_not_configured(harness: &Harness, remedy: &str) {
    wait(60).await;
    let status = status(harness).await;
    let check = &status["check"]["checks"][0];
    assert_eq!(
        (&check["reason"], &status["updatedReplicas"]),
        (&json!("NotConfigured"), &json!(0))
    );
    assert!(check["message"].to_string().contains(remedy), "{check:#}");
}

async fn expect_verdict(harness: &Harness, verdict: &str) {
    let reached = || async { status(harness).await["check"]["verdict"] == verdict };
    let reached = wait_for(Duration::from_secs(900), reached).await;
    assert!(reached.is_ok(), "{:#}", status(harness).await);
}

#[test]
fn a_thousand_pods_take_at_most_ten_requests_a_look_and_none_at_rest() {
    in_virtual_time(async {
        let (harness, services) = (Harness::with(1, |it| it.nodes = 50).await, healthy());
        let _operator = operator(&harness, &services);
        create_check(&harness, json!({"query": "cpu{$pods}"})).await;
        release(&harness, 1000, 1).await;
        let requests = || services.take_requests().into_values().sum::<u64>();
        assert_eq!(requests(), 0);
        // Looks are taken at half past each minute.
        wait(60 - harness.clock.now().as_second().unsigned_abs() % 60).await;
        let mut looks = vec![requests()];
        for _ in 0..25 {
            wait(60).await;
            looks.push(requests());
        }
        assert_eq!(status(&harness).await["check"]["verdict"], "Passed");
        assert!(looks.iter().all(|requests| *requests <= 10), "{looks:?}");
        assert_eq!((&looks[2..10], &looks[15..]), (&[5; 8][..], &[0; 11][..]), "{looks:?}");
    });
}

#[test]
fn the_callback_waits_for_the_pass() {
    in_virtual_time(async {
        let (harness, services) = (Harness::start(1).await, healthy());
        let _operator = operator(&harness, &services);
        create_check(&harness, json!({"query": "cpu{$pods}"})).await;
        request(&harness, "POST", STATEFULSET_ROLLOUTS, checked("app:v1", 2, 100)).await;
        until_done(&harness).await;
        let mut rollout = checked("app:v2", 2, 50);
        rollout["spec"]["bapi"] = json!({"bapiUrl": services.url, "stageId": "one"});
        patch(&harness, rollout).await;
        wait(400).await;
        assert!(status(&harness).await["check"]["reachedAt"].is_string());
        assert!(services.releases.received("one").is_empty());
        expect_verdict(&harness, "Passed").await;
        wait(10).await;
        assert_eq!(services.releases.received("one").len(), 1);
    });
}

#[test]
fn the_only_stable_pod_skips_no_comparison_by_shutting_down() {
    const PODS: &str = "/api/v1/namespaces/default/pods";
    in_virtual_time(async {
        let (harness, services) = (Harness::start(1).await, healthy());
        let _operator = operator(&harness, &services);
        create_check(&harness, json!({"query": "cpu{$pods}"})).await;
        release(&harness, 2, 50).await;
        wait(120).await;
        let pods = list(&harness, PODS).await;
        let stable = pods.iter().find(|pod| pod["spec"]["containers"][0]["image"] == "app:v1");
        let path = format!("{PODS}/{}", stable.unwrap()["metadata"]["name"].as_str().unwrap());
        let slowly = json!({"metadata": {"finalizers": ["example.com/slow"]}});
        request(&harness, "PATCH", &path, slowly).await;
        request(&harness, "DELETE", &path, json!({})).await;
        wait(120).await;
        let status = status(&harness).await;
        assert_eq!(status["check"]["verdict"], "Watching", "{status:#}");
    });
}

#[test]
fn the_only_stable_pod_skips_no_comparison_by_being_gone_for_a_while() {
    const PODS: &str = "/api/v1/namespaces/default/pods";
    in_virtual_time(async {
        let (harness, services) = (Harness::start(1).await, healthy());
        let _operator = operator(&harness, &services);
        create_check(&harness, json!({"query": "cpu{$pods}"})).await;
        let mut first = checked("app:v1", 2, 100);
        // Otherwise the stable Pod's successor would be an updated one.
        first["spec"]["versionLeak"] = json!("Prevent");
        first["spec"]["progressDeadlineSeconds"] = json!(3600);
        request(&harness, "POST", STATEFULSET_ROLLOUTS, first).await;
        until_done(&harness).await;
        patch(&harness, checked("app:v2", 2, 50)).await;
        wait(120).await;
        let pods = list(&harness, PODS).await;
        let stable = pods.iter().find(|pod| pod["spec"]["containers"][0]["image"] == "app:v1");
        let path = format!("{PODS}/{}", stable.unwrap()["metadata"]["name"].as_str().unwrap());
        // It leaves its StatefulSet, and keeps the name that its successor needs.
        let leave = json!({"metadata": {"labels": null, "ownerReferences": null}});
        request(&harness, "PATCH", &path, leave).await;
        wait(120).await;
        assert_eq!(status(&harness).await["check"]["verdict"], "Watching");
        expect_verdict(&harness, "Inconclusive").await;
        request(&harness, "DELETE", &path, json!({})).await;
        expect_verdict(&harness, "Passed").await;
    });
}

#[test]
fn an_edit_fails_a_passed_step_and_a_retry_needs_no_annotation() {
    in_virtual_time(async {
        let (harness, services) = (Harness::start(1).await, healthy());
        let _operator = operator(&harness, &services);
        let limit = async |max: f64| {
            let spec = json!({"spec": {"checks": [{"name": "one", "query": "cpu", "max": max}]}});
            request(&harness, "PATCH", &format!("{CHECKS}/web"), spec).await;
        };
        create_check(&harness, json!({"query": "cpu{$pods}"})).await;
        release(&harness, 2, 50).await;
        expect_verdict(&harness, "Passed").await;
        limit(0.5).await;
        expect_verdict(&harness, "Failed").await;

        patch(&harness, json!({"metadata": {"annotations": null}, "spec": {"percent": 100}})).await;
        limit(2.0).await;
        wait(120).await;
        let failed = status(&harness).await;
        assert_eq!(failed["check"]["verdict"], "Failed");
        let retry = json!({"sluice.dev/retry-check": failed["check"]["since"]});
        patch(&harness, json!({"metadata": {"annotations": retry}})).await;
        wait(300).await;
        assert_eq!(status(&harness).await["updatedReplicas"], 1);
        expect_verdict(&harness, "Passed").await;
        until_done(&harness).await;
    });
}

#[test]
fn a_lone_pod_is_held_against_its_history() {
    for (cpu, verdict) in [(1.0, "Passed"), (5.0, "Failed")] {
        in_virtual_time(async {
            let (harness, services) = (Harness::start(1).await, healthy());
            let _operator = operator(&harness, &services);
            create_check(&harness, json!({"query": "cpu{$pods}"})).await;
            release(&harness, 1, 100).await;
            let start = harness.clock.now().as_second();
            services.prometheus.set("cpu", move |it| Some(if it.at > start { cpu } else { 1.0 }));
            expect_verdict(&harness, verdict).await;
        });
    }
}

#[test]
fn a_pause_stops_the_looks() {
    in_virtual_time(async {
        let (harness, services) = (Harness::start(1).await, healthy());
        let _operator = operator(&harness, &services);
        create_check(&harness, json!({"query": "cpu{$pods}"})).await;
        release(&harness, 2, 50).await;
        wait(100).await;
        patch(&harness, json!({"spec": {"pauseRequested": true}})).await;
        wait(1).await;
        assert!(!services.take_requests().is_empty());
        wait(900).await;
        assert!(services.take_requests().is_empty());
        patch(&harness, json!({"spec": {"pauseRequested": false}})).await;
        expect_verdict(&harness, "Passed").await;
    });
}

#[test]
fn a_release_waits_for_the_definition_the_resource_and_a_working_query() {
    in_virtual_time(async {
        let (harness, services) = (Harness::start(1).await, healthy());
        request(&harness, "DELETE", &format!("{DEFINITIONS}/rolloutchecks.sluice.dev"), json!({}))
            .await;
        let _operator = operator(&harness, &services);
        release(&harness, 2, 50).await;
        expect_not_configured(&harness, "its CRD is missing").await;
        let definition =
            resources::crds().into_iter().find(|it| it.spec.names.kind == "RolloutCheck");
        request(&harness, "POST", DEFINITIONS, json!(definition)).await;
        expect_not_configured(&harness, "does not exist").await;
        create_check(&harness, json!({"query": "cpu{$nodes}"})).await;
        expect_not_configured(&harness, "is invalid: spec.checks[0].query").await;
        let edit = async |query: &str| {
            let spec = json!({"spec": {"checks": [{"name": "one", "query": query}]}});
            request(&harness, "PATCH", &format!("{CHECKS}/web"), spec).await;
        };
        edit("sum(cpu{$pods}").await;
        wait(1).await;
        let held = status(&harness).await;
        assert_eq!(held["check"]["checks"][0]["reason"], "BadQuery");
        assert_eq!(held["updatedReplicas"], 0);
        edit("cpu{$pods}").await;
        expect_verdict(&harness, "Passed").await;
    });
}

#[test]
fn a_release_waits_for_the_permission_and_the_operator_is_ready_without_it() {
    in_virtual_time(async {
        let (harness, services) = (Harness::start(1).await, healthy());
        let allowed = Arc::new(AtomicBool::new(false));
        let rule = Arc::clone(&allowed);
        let router = harness.router().layer(from_fn(move |request: Request, next: Next| {
            let refused =
                request.uri().path().contains("rolloutchecks") && !rule.load(Ordering::Relaxed);
            let refusal = json!({"kind": "Status", "status": "Failure", "code": 403}).to_string();
            async move {
                if refused {
                    (StatusCode::FORBIDDEN, refusal).into_response()
                } else {
                    next.run(request).await
                }
            }
        }));
        let operator = harness.operator_integrated(
            router,
            "one",
            ControllerSettings::default(),
            integrations(&services),
        );
        create_check(&harness, json!({"query": "cpu{$pods}"})).await;
        release(&harness, 2, 50).await;
        expect_not_configured(&harness, "let the operator list and watch").await;
        assert!(operator.admission.triggers.caches.ready());
        allowed.store(true, Ordering::Relaxed);
        expect_verdict(&harness, "Passed").await;
    });
}

#[test]
fn the_breaches_of_a_url_add_up_over_restarts() {
    in_virtual_time(async {
        let (harness, calls) = (Harness::start(1).await, Arc::new(AtomicU32::new(0)));
        let counted = Arc::clone(&calls);
        let client = outbound::Client::over(Router::new().fallback(move || {
            counted.fetch_add(1, Ordering::Relaxed);
            std::future::ready(StatusCode::PRECONDITION_FAILED)
        }));
        let hooks = Some(Hooks::new(client, vec!["smoke.invalid".parse().unwrap()]));
        let integrations = Integrations {
            checks: Sources { hooks, ..Sources::default() },
            ..Integrations::default()
        };
        let start = |name: &str| {
            let settings = ControllerSettings::default();
            harness.operator_integrated(harness.router(), name, settings, integrations.clone())
        };
        let mut operator = start("first");
        create_check(&harness, json!({"url": "http://smoke.invalid/$name"})).await;
        release(&harness, 2, 50).await;
        // No operator lives long enough to see three breaches itself.
        for life in 0..8 {
            wait(40).await;
            operator.stop().await.unwrap();
            operator = start(&format!("life-{life}"));
        }
        assert_eq!(status(&harness).await["check"]["checks"][0]["reason"], "BeyondLimit");
        let before = calls.load(Ordering::Relaxed);
        wait(600).await;
        assert_eq!(calls.load(Ordering::Relaxed), before);
    });
}

#[test]
fn a_check_that_needs_the_clusters_name_goes_on_once_the_rollout_has_it() {
    in_virtual_time(async {
        let (harness, services) = (Harness::start(1).await, healthy());
        let _operator = operator(&harness, &services);
        create_check(&harness, json!({"query": "cpu{$pods,site='$cluster'}"})).await;
        release(&harness, 2, 50).await;
        expect_not_configured(&harness, "--cluster-name").await;
        patch(&harness, json!({"metadata": {"annotations": {"sluice.dev/cluster": "eu"}}})).await;
        expect_verdict(&harness, "Passed").await;
    });
}
