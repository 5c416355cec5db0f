use fakeapi::{FakeApi, web};
use serde_json::json;
use verbs::find::find;

const PERCENT: &str = "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts";
const STEPS: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts";

/// The rollout as an argument, or the error in words and as data.
async fn found(api: &FakeApi, name: &str) -> Result<String, String> {
    let named = verbs::name::object(name).expect("the fixture works");
    let found = find(&api.session(), &named).await;
    found.map(|found| found.argument()).map_err(|failure| format!("{failure} | {failure:?}"))
}

#[tokio::test(start_paused = true)]
async fn a_name_alone_is_looked_up_in_both_resources() {
    let check = async |api: &FakeApi, expect: Result<&str, &str>| {
        let found = found(api, "web").await;
        match expect {
            Ok(name) => assert_eq!(found.as_deref(), Ok(name)),
            Err(says) => {
                assert!(found.as_ref().is_err_and(|words| words.contains(says)), "{found:?}");
            }
        }
    };
    let named = json!({"metadata": {"name": "web"}});
    check(&FakeApi::in_steps(), Ok("rollout/web")).await;
    let percent = FakeApi::default().with(&format!("{PERCENT}/web"), &named);
    check(&percent, Ok("statefulsetrollout/web")).await;
    let both = FakeApi::in_steps().with(&format!("{PERCENT}/web"), &named);
    check(&both, Err("web is ambiguous in namespace default | BadName")).await;
    let namespace = json!({"metadata": {"name": "default"}});
    let none = FakeApi::default().with("/api/v1/namespaces/default", &namespace);
    check(&none, Err("neither a statefulsetrollout nor a rollout default/web exists | NotFound"))
        .await;
    check(&FakeApi::default(), Err("namespace default does not exist")).await;
    let not_served = json!({"kind": "Status", "apiVersion": "v1", "status": "Failure",
        "code": 404, "reason": "NotFound", "message": "no such path"});
    let one = FakeApi::in_steps().with(&format!("{PERCENT}/web"), &not_served);
    check(&one, Ok("rollout/web")).await;
    let forbidden = json!({"kind": "Status", "apiVersion": "v1", "status": "Failure",
        "code": 403, "reason": "Forbidden", "message": "no", "details": {"name": "web"}});
    let hidden = FakeApi::default().with(&format!("{STEPS}/web"), &forbidden);
    check(&hidden, Err("cannot get rollout default/web")).await;
}

#[tokio::test(start_paused = true)]
async fn finds_a_rollout_by_its_workload() {
    let api = FakeApi::in_steps();
    assert_eq!(found(&api, "deploy/web").await.expect("the fixture works"), "rollout/web");
    let words = found(&api, "deployment/other").await.unwrap_err();
    assert!(words.contains("deployment default/other does not exist"), "{words}");
    let mut second = web::rollout();
    second["metadata"]["name"] = json!("web-2");
    let two = api.with(STEPS, &json!({"items": [web::rollout(), second]}));
    let words = found(&two, "deploy/web").await.unwrap_err();
    assert!(
        words.contains("has several rollouts")
            && words.contains(r#"["rollout/web", "rollout/web-2"]"#),
        "{words}"
    );
    let path = "/apis/apps.kruise.io/v1beta1/namespaces/default/statefulsets/store";
    let advanced = FakeApi::in_steps().with(path, &json!({"metadata": {"name": "store"}}));
    let words = found(&advanced, "sts/store").await.unwrap_err();
    let rather = "namesake: Some(AdvancedStatefulSet)";
    assert!(words.contains("default/store does not exist") && words.contains(rather), "{words}");
    let percent = FakeApi::rolling_out();
    assert_eq!(
        found(&percent, "sts/tester").await.expect("the fixture works"),
        "statefulsetrollout/tester"
    );
    let alone = FakeApi::in_steps().with(STEPS, &json!({"items": []}));
    let words = found(&alone, "deploy/web").await.unwrap_err();
    assert!(words.contains("has no rollout"), "{words}");
}

#[tokio::test(start_paused = true)]
async fn finds_a_rollout_by_its_batch_release() {
    assert_eq!(
        found(&FakeApi::in_steps(), "br/web").await.expect("the fixture works"),
        "rollout/web"
    );
    let path = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/batchreleases/own";
    let own = FakeApi::default().with(path, &web::standalone_release());
    assert_eq!(found(&own, "br/own").await.expect("the fixture works"), "batchrelease/own");
}
