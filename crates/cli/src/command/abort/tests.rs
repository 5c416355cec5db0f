use fakeapi::FakeApi;
use fakeapi::embedded::{embedded, path, release, rollout as rollout_of, workload};
use fakeapi::web::{deployment, deployment_done, healthy, rollout, rollout_at};
use resources::rollout::names::{ROLLBACK_IN_BATCH, SKIP_STEPS};
use serde_json::{Value, json};

use super::*;
use crate::testing::{OutputBuffer, flags};

async fn aborted(api: &FakeApi, name: &str) -> String {
    let buffer = OutputBuffer::default();
    let out = &mut Out::to(buffer.clone());
    match abort(&api.session(), &flags(&[name]), out).await {
        Ok(_) => buffer.text(),
        Err(failure) => format!("{:?}: {failure}", failure.exit()),
    }
}

#[tokio::test(start_paused = true)]
async fn the_stable_template_comes_back_at_once_also_while_paused() {
    let mut paused = rollout();
    paused["spec"]["strategy"]["paused"] = json!(true);
    for rollout in [rollout(), paused] {
        let api = FakeApi::in_steps_with(&rollout, &deployment("v2"));
        let text = aborted(&api, "deployment/web").await;
        let says = "goes back to revision 1 (v1, web:v1) at once; 3 of 5 Pods are replaced";
        assert!(text.contains(says), "{text}");
        let image = api.patches()[0][1]["value"]["spec"]["containers"][0]["image"].clone();
        assert_eq!(image, "web:v1");
    }
}

#[tokio::test(start_paused = true)]
async fn where_nothing_is_released_there_is_nothing_to_abort() {
    async fn check(rollout: &Value, deployment: &Value, says: &str) {
        let api = FakeApi::in_steps_with(rollout, deployment);
        let text = aborted(&api, "web").await;
        assert!(text.contains(says), "{text}");
        assert_eq!(api.patches().len(), 0);
    }
    check(&healthy("True"), &deployment_done(), "no release to abort").await;
    check(&healthy("True"), &deployment_done(), "\n  sluice undo rollout/web -n default").await;
    check(&rollout(), &deployment("v1"), "already rolling back").await;
    let lost = rollout_at(&json!({}), &json!({"stableRevision": "zzz"}));
    check(&lost, &deployment("v2"), "no stable revision to go back to").await;
    let ending = rollout_at(&json!({}), &json!({"currentStepState": "Completed"}));
    check(&ending, &deployment("v2"), "no release to abort").await;
}

#[tokio::test(start_paused = true)]
async fn a_rollout_by_percent_goes_back_whole_and_keeps_its_settings() {
    let api = FakeApi::rolling_out();
    let text = aborted(&api, "tester").await;
    assert!(
        text.contains("goes back to revision 1 (v1, tester:v1) at once; 3 of 4 Pods are replaced"),
        "{text}"
    );
    let patch = &api.patches()[0];
    let paths: Vec<&Value> = patch.as_array().unwrap().iter().map(|it| &it["path"]).collect();
    assert_eq!(paths[1..], ["/spec/statefulset/spec/template", "/metadata/annotations"]);
    let mark = patch[2]["value"]["sluice.dev/rollback"].as_str().unwrap();
    let mark: resources::statefulset_rollout::RollbackMark = serde_json::from_str(mark).unwrap();
    assert_eq!((&*mark.revision, mark.generation, mark.despite_pause), ("tester-aaa", 4, false));
}

#[tokio::test(start_paused = true)]
async fn a_roll_back_in_batches_is_one_at_once() {
    let session = embedded().await;
    workload(&session, "StatefulSet").await;
    let sets = format!("{}/web", path("StatefulSet"));
    let before = session.get(&sets, "web").await.unwrap();
    release(&session, "StatefulSet", "web:v2").await;
    let stable = before["status"]["updateRevision"].clone();
    rollout_of(&session, "StatefulSet", &json!({}), &json!({"stableRevision": stable})).await;
    let rollouts = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts/web";
    let asks = json!({"metadata": {"annotations": {ROLLBACK_IN_BATCH: "true"}}});
    session.merge(rollouts, &asks, "rollout").await.unwrap();
    let buffer = OutputBuffer::default();
    let out = &mut Out::to(buffer.clone());
    abort(&session, &flags(&["statefulset/web"]), out).await.unwrap();
    assert!(
        buffer.text().contains("at once; 0 of 3 Pods are replaced; its annotation"),
        "{}",
        buffer.text()
    );
    let after = session.get(&sets, "web").await.unwrap();
    assert_eq!(after["spec"]["template"], before["spec"]["template"]);
    let rollout = session.get(rollouts, "rollout").await.unwrap();
    assert_eq!(rollout["metadata"]["annotations"][ROLLBACK_IN_BATCH], "true");
    assert_eq!(after["metadata"]["annotations"][SKIP_STEPS], "true");
}
