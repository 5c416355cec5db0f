use fakeapi::embedded::{embedded, rollout};
use serde_json::{Value, json};
use verbs::find::{FoundRollout, find};
use verbs::name::object;
use verbs::patch;
use verbs::patch::PatchRequest;

const PATH: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts/web";

/// The Rollout after our write, and after that of `kubectl kruise`.
async fn check(
    ours: impl Fn(&FoundRollout) -> PatchRequest,
    path: &str,
    theirs: &Value,
    paused: bool,
) {
    let mut left = Vec::new();
    for own in [true, false] {
        let session = embedded().await;
        rollout(&session, "Deployment", &json!({}), &json!({})).await;
        if paused {
            let body = json!({"spec": {"strategy": {"paused": true}}});
            session.merge(PATH, &body, "rollout").await.expect("the fixture works");
        }
        if own {
            let found = find(&session, &object("rollout/web").expect("the fixture works"))
                .await
                .expect("the fixture works");
            ours(&found).send(&session).await.expect("the fixture works");
        } else {
            session.merge(path, theirs, "rollout").await.expect("the fixture works");
        }
        let seen = session.get(PATH, "rollout").await.expect("the fixture works");
        let mut spec = seen["spec"].clone();
        if spec["strategy"]["paused"] == false {
            spec["strategy"].as_object_mut().expect("the fixture works").remove("paused");
        }
        left.push((spec, seen["status"].clone()));
    }
    assert_eq!(left[0], left[1], "{theirs}");
}

#[tokio::test(start_paused = true)]
async fn each_verb_leaves_what_kubectl_kruise_leaves() {
    let status = format!("{PATH}/status");
    let ready = json!({"status": {"canaryStatus": {"currentStepState": "StepReady"}}});
    check(patch::approve, &status, &ready, false).await;
    let paused = json!({"spec": {"strategy": {"paused": true}}});
    check(|found| patch::pause(found, true), PATH, &paused, false).await;
    let resumed = json!({"spec": {"strategy": {"paused": null}}});
    check(|found| patch::pause(found, false), PATH, &resumed, true).await;
}
