//! The operator with a fake Consul that fails, and the requests that it gets.

use controller::ControllerSettings;
use fakeservices::{Outage, Service, Services};
use jiff::SignedDuration;
use serde_json::{Value, json};
use simulation::services::{integrations, spawn_registrar};
use simulation::{Harness, Operator, in_virtual_time};

use super::outside::{status, until_done};
use super::{STATEFULSET_ROLLOUTS, list, request, statefulset_rollout, wait};

pub(crate) fn operator(harness: &Harness, services: &Services) -> Operator {
    let mut settings = ControllerSettings::default();
    // No periodic reconcile: the tasks have to wake the rollout.
    settings.engine.slow = SignedDuration::from_hours(1);
    harness.operator_integrated(harness.router(), "one", settings, integrations(services))
}

pub(crate) async fn patch(harness: &Harness, patch: Value) {
    request(harness, "PATCH", &format!("{STATEFULSET_ROLLOUTS}/web"), patch).await;
}

fn gated(image: &str) -> Value {
    let mut rollout = statefulset_rollout(image);
    rollout["spec"]["serviceDiscovery"] = json!({"serviceNames": ["web"]});
    rollout
}

/// A rollout whose first updated Pod is ready, but not in Consul.
async fn halfway() -> (Harness, Services, Operator) {
    let (harness, services) = (Harness::start(1).await, Services::default());
    let (operator, registrar) =
        (operator(&harness, &services), spawn_registrar(&harness, &services));
    request(&harness, "POST", STATEFULSET_ROLLOUTS, gated("app:v1")).await;
    wait(30).await;
    registrar.abort();
    patch(&harness, gated("app:v2")).await;
    wait(30).await;
    expect_held(&harness, "not passing in service discovery").await;
    (harness, services, operator)
}

async fn expect_held(harness: &Harness, reason: &str) {
    let status = status(harness).await;
    assert!(status["reason"].to_string().contains(reason), "{status:#}");
    assert_eq!(status["phase"], "RolloutInProgress");
    assert_eq!(status["updatedReplicas"], 1);
}

#[test]
fn an_outage_holds_a_rollout_beyond_its_deadline_without_failing_it() {
    for (outage, reason) in [
        (Outage::Away, "no healthy upstream"),
        (Outage::Slow, "no response within"),
        (Outage::Nonsense, "not from Consul's API"),
    ] {
        in_virtual_time(async {
            let (harness, services, _operator) = halfway().await;
            services.set_outage(Service::Consul, Some(outage));
            spawn_registrar(&harness, &services);
            wait(120).await;
            assert!(!status(&harness).await["conditions"].to_string().contains("Stalled"));
            wait(600).await;
            let before = status(&harness).await;
            assert!(before["conditions"].to_string().contains("Stalled"));
            assert_eq!(before["Pods"][1]["state"], "Starting");
            services.take_requests();
            wait(900).await;
            expect_held(&harness, reason).await;
            assert_eq!(status(&harness).await, before, "retries cause no write");
            assert!(services.take_requests()[&Service::Consul] < 40);
            services.set_outage(Service::Consul, None);
            until_done(&harness).await;
        });
    }
}

#[test]
fn a_pod_that_never_passes_fails_the_rollout() {
    in_virtual_time(async {
        let (harness, _services, _operator) = halfway().await;
        wait(600).await;
        assert_eq!(status(&harness).await["phase"], "RolloutFailed");
    });
}

#[test]
fn a_restart_reports_no_outage_and_remembers_the_services() {
    in_virtual_time(async {
        let (harness, services, first) = halfway().await;
        first.kill().await;
        services.consul.register("web", []);
        let _second = operator(&harness, &services);
        wait(60).await;
        expect_held(&harness, "web has disappeared").await;
        spawn_registrar(&harness, &services);
        until_done(&harness).await;
        let events = list(&harness, "/apis/events.k8s.io/v1/namespaces/default/events").await;
        let reported = |reason: &str| events.iter().any(|event| event["reason"] == reason);
        assert!(reported("ServiceVanished") && !reported("DiscoveryUnreachable"));
    });
}

#[test]
fn a_paused_or_finished_rollout_makes_no_requests_and_keeps_its_status() {
    in_virtual_time(async {
        let (harness, services, _operator) = halfway().await;
        spawn_registrar(&harness, &services);
        for (pause, phase) in [(true, "RolloutPaused"), (false, "RolloutDone")] {
            patch(&harness, json!({"spec": {"pauseRequested": pause}})).await;
            wait(30).await;
            services.take_requests();
            wait(300).await;
            assert_eq!(services.take_requests(), [].into());
            let status = status(&harness).await;
            assert_eq!(status["phase"], phase);
            assert_eq!(status["readyReplicasRotor"], 2);
            assert_eq!(status["Pods"][1]["serviceDiscoveryReady"], true);
        }
    });
}

#[test]
fn rollouts_share_one_query_until_the_last_is_deleted() {
    in_virtual_time(async {
        let (harness, services, _operator) = halfway().await;
        let requests = async || {
            wait(10).await;
            services.take_requests();
            // Four blocking queries of 31.875 s.
            tokio::time::sleep(std::time::Duration::from_millis(127_500)).await;
            services.take_requests().into_values().sum::<u64>()
        };
        let other = gated("app:v1").to_string().replace(":\"web\"", ":\"other\"");
        request(&harness, "POST", STATEFULSET_ROLLOUTS, other.parse().unwrap()).await;
        for name in ["web", "other"] {
            assert_eq!(requests().await, 4);
            request(&harness, "DELETE", &format!("{STATEFULSET_ROLLOUTS}/{name}"), json!({})).await;
        }
        assert_eq!(requests().await, 0);
    });
}

#[test]
fn a_vanished_service_holds_every_phase_of_a_revision_but_not_its_rollback() {
    in_virtual_time(async {
        let (harness, services, _operator) = halfway().await;
        services.consul.register("web", []);
        for spec in [
            json!({"percent": 99}),
            json!({"rolloutIdentity": "again"}),
            json!({"statefulset": {"spec": {"minReadySeconds": 1}}}),
        ] {
            patch(&harness, json!({"spec": spec})).await;
            wait(30).await;
            expect_held(&harness, "web has disappeared").await;
        }
        patch(&harness, gated("app:v1")).await;
        until_done(&harness).await;
    });
}
