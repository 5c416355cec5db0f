//! What the gate on a step needs of the API server: a CRD that stores its status, and the annotations.

use api::gate::{NOTE_ANNOTATION, SKIP_ANNOTATION};
use fakeservices::Services;
use serde_json::{Value, json};
use simulation::{Harness, in_virtual_time};

use crate::consul::{operator, patch};
use crate::outside::{status, until_done};
use crate::{PERCENT, by_percent, list, request, wait};

/// There is no such RolloutCheck, so only an override lets a step end.
fn checked(image: &str) -> Value {
    let mut rollout = by_percent(image);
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
        request(&harness, "POST", PERCENT, checked("app:v1")).await;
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
        let rollout = &list(&harness, PERCENT).await[0];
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
        request(&harness, "POST", PERCENT, checked("app:v1")).await;
        until_done(&harness).await;
        release(&harness, "app:v2").await;
        assert_eq!(status(&harness).await["updatedReplicas"], 0);
        assert!(notes(&harness, "OutdatedCRD").await[0].contains("upgrade the CRDs"));

        let version = async || {
            let rollout = &list(&harness, PERCENT).await[0];
            rollout["metadata"]["resourceVersion"].as_str().unwrap().parse::<u64>().unwrap()
        };
        let before = version().await;
        wait(60).await;
        assert!(version().await - before < 60, "the operator writes in a loop");
        patch(&harness, json!({"metadata": {"annotations": {"sluice.dev/check": null}}})).await;
        until_done(&harness).await;
    });
}
