//! What the gate on a step needs of the cluster: a CRD that stores its status, the annotations, and a way back
//! from the last step.

use std::time::Duration;

use controller::ControllerSettings;
use fakeservices::Services;
use resources::step_check::{NOTE_ANNOTATION, SKIP_ANNOTATION};
use serde_json::{Value, json};
use simulation::rollout::kind::Kind;
use simulation::rollout::script::{self, Start};
use simulation::services::integrations;
use simulation::{Harness, in_virtual_time, wait_for};

use super::consul::{operator, patch};
use super::outside::{status, until_done};
use super::{STATEFULSET_ROLLOUTS, list, request, statefulset_rollout, wait};

/// There is no such RolloutCheck, so only an override lets a step end.
fn checked(image: &str) -> Value {
    let mut rollout = statefulset_rollout(image);
    rollout["metadata"]["annotations"] = json!({"sluice.dev/check": "missing"});
    rollout
}

async fn release(harness: &Harness, image: &str) {
    let mut rollout = checked(image);
    rollout["spec"]["percent"] = json!(50);
    patch(harness, rollout).await;
    wait(60).await;
}

async fn notes(harness: &Harness, reason: &str) -> Vec<String> {
    let events = list(harness, "/apis/events.k8s.io/v1/namespaces/default/events").await;
    events.iter().filter(|it| it["reason"] == reason).map(|it| it["note"].to_string()).collect()
}

#[test]
fn an_override_has_its_event_and_the_next_release_of_its_revision_removes_it() {
    in_virtual_time(async {
        let harness = Harness::start(1).await;
        let _operator = operator(&harness, &Services::default());
        request(&harness, "POST", STATEFULSET_ROLLOUTS, checked("app:v1")).await;
        until_done(&harness).await;
        release(&harness, "app:v2").await;
        let held = status(&harness).await;
        assert_eq!(held["updatedReplicas"], 0);
        let step = format!("{}/50", held["check"]["revision"].as_str().expect("it is watched"));
        let annotations = json!({SKIP_ANNOTATION: step, NOTE_ANNOTATION: "a hotfix"});
        patch(&harness, json!({"metadata": {"annotations": annotations}})).await;
        until_done(&harness).await;
        assert!(notes(&harness, "CheckSkipped").await[0].contains("a hotfix"));

        release(&harness, "app:v1").await;
        release(&harness, "app:v2").await;
        let rollout = &list(&harness, STATEFULSET_ROLLOUTS).await[0];
        assert_eq!(rollout["status"]["updatedReplicas"], 0);
        assert_eq!(rollout["metadata"]["annotations"].get(SKIP_ANNOTATION), None);
    });
}

#[test]
fn a_crd_that_drops_the_verdict_holds_the_release_quietly_and_says_why() {
    in_virtual_time(async {
        let harness = Harness::start(1).await;
        let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/\
                    statefulsetrollouts.bedrock.operator.slack.com";
        let mut definition = request(&harness, "GET", path, Value::Null).await;
        let schema = &mut definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
        schema["properties"]["status"]["properties"].as_object_mut().unwrap().remove("check");
        request(&harness, "PUT", path, definition).await;
        let _operator = operator(&harness, &Services::default());
        request(&harness, "POST", STATEFULSET_ROLLOUTS, checked("app:v1")).await;
        until_done(&harness).await;
        release(&harness, "app:v2").await;
        assert_eq!(status(&harness).await["updatedReplicas"], 0);
        assert!(notes(&harness, "OutdatedCRD").await[0].contains("upgrade the CRDs"));

        let version = async || {
            let rollout = &list(&harness, STATEFULSET_ROLLOUTS).await[0];
            rollout["metadata"]["resourceVersion"].as_str().unwrap().parse::<u64>().unwrap()
        };
        let before = version().await;
        wait(60).await;
        assert!(version().await - before < 60, "the operator writes in a loop");
        patch(&harness, json!({"metadata": {"annotations": {"sluice.dev/check": null}}})).await;
        until_done(&harness).await;
    });
}

/// Once every Pod is updated, most kinds call the new revision their current one.
async fn fails_when_all_pods_are_updated(start: Start) {
    const ROLLOUTS: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts";
    let (harness, services) = (Harness::with_kruise(1).await, Services::default());
    let mut settings = ControllerSettings::default();
    settings.gates.min_ready_seconds_strategy = start.min_ready_gate;
    let operator =
        harness.operator_integrated(harness.router(), "one", settings, integrations(&services));
    services.prometheus.set("backlog", |_| Some(1.0));
    let check = json!({
        "apiVersion": "sluice.dev/v1alpha1", "kind": "RolloutCheck", "metadata": {"name": "web"},
        "spec": {"checks": [{"name": "backlog", "query": "backlog", "max": 2}]},
    });
    let mut rollout = json!(script::rollout(&start));
    rollout["metadata"]["annotations"] = json!({"sluice.dev/check": "web"});
    let workloads = start.kind.path();
    for (path, object) in [
        ("/apis/sluice.dev/v1alpha1/namespaces/default/rolloutchecks", check),
        (&workloads, json!(script::workload(&start, "app:v1"))),
        (ROLLOUTS, rollout),
    ] {
        request(&harness, "POST", path, object).await;
    }
    wait(60).await;
    harness.admit_by(operator.admission.clone()).await;
    let template = &script::workload(&start, "app:v2")["spec"]["template"];
    let change = json!({"spec": {"template": template}});
    request(&harness, "PATCH", &format!("{workloads}/web"), change).await;

    let status = async || list(&harness, ROLLOUTS).await[0]["status"].clone();
    let until = async |field: &str, value: &str, image: &str| {
        let reached =
            wait_for(Duration::from_secs(600), || async { status().await[field] == value });
        assert!(reached.await.is_ok(), "{start:?}: {:#}", status().await);
        wait(60).await;
        let pods = list(&harness, "/api/v1/namespaces/default/pods").await;
        let runs = |pod: &Value| pod["spec"]["containers"][0]["image"] == image;
        assert!(pods.len() == 3 && pods.iter().all(runs), "{start:?}: {:#}", status().await);
    };
    until("currentStepState", "StepMetricsAnalysis", "app:v2").await;
    services.prometheus.set("backlog", |_| Some(3.0));
    until("phase", "Healthy", "app:v1").await;
    let end = status().await;
    let mut conditions = end["conditions"].as_array().into_iter().flatten();
    let cancelled = conditions.any(|it| it["type"] == "Succeeded" && it["status"] == "False");
    assert!(cancelled && end["check"]["verdict"] == "Failed", "{start:?}: {end:#}");
}

#[test]
#[ignore = "slow"]
fn every_kind_comes_back_from_a_failure_in_its_last_step() {
    for kind in Kind::all() {
        let rolling = if kind.name == "CloneSet" { "ReCreate" } else { "RollingUpdate" };
        let mut ways = vec![(rolling, false)];
        match kind.name {
            "Deployment" => ways.push((rolling, true)),
            "StatefulSet" => ways.push(("OnDelete", false)),
            _ => {}
        }
        for (strategy, min_ready_gate) in ways {
            in_virtual_time(fails_when_all_pods_are_updated(Start {
                kind,
                replicas: 3,
                management: "Parallel",
                strategy: json!({"type": strategy}).into(),
                budget: None,
                min_ready: 0,
                steps: json!([{"replicas": "100%"}]).into(),
                back_in_batches: false,
                rollout_id: false,
                standby: false,
                min_ready_gate,
                applier: false,
                rolls_back: true,
            }));
        }
    }
}
