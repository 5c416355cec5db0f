use engine::remedy::Remedy;
use engine::world::ObjectName;
use fakeapi::FakeApi;
use fakeapi::web::{deployment, rollout};
use resources::update_rules::{MAX_UNAVAILABLE, UPDATE_BY, UPDATE_LAST, UpdateRules};
use serde_json::{Value, json};
use verbs::detail::AnyView;
use verbs::detail::rules::{order, pace};
use verbs::find::find;

#[tokio::test(start_paused = true)]
async fn a_workload_scaled_down_to_one_pod_keeps_it_until_the_last_step() {
    for (initial, expected) in [(5, [0, 0, 1]), (1, [1, 1, 1])] {
        let mut workload = deployment("v2");
        workload["spec"]["replicas"] = json!(1);
        let path = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/batchreleases/web";
        let release = json!({"status": {"initialReplicas": initial}});
        let session = FakeApi::in_steps_with(&rollout(), &workload).with(path, &release).session();
        let found = find(&session, &verbs::name::object("web").unwrap()).await.unwrap();
        let Ok(AnyView::Rollout(view)) = AnyView::read(&session, &found).await else {
            panic!("not a Rollout")
        };
        assert_eq!(view.steps.iter().filter_map(|step| step.pods).collect::<Vec<_>>(), expected);
        assert_eq!(view.summary.target_replicas, expected[1]);
    }
}

/// The view of `rollout` as JSON, after it has replaced the one that `api` serves.
pub(crate) async fn view_of(api: FakeApi, rollout: &Value) -> Value {
    let text =
        |pointer| rollout.pointer(pointer).and_then(Value::as_str).expect(pointer).to_lowercase();
    let (version, kind, name) = (text("/apiVersion"), text("/kind"), text("/metadata/name"));
    let path = format!("/apis/{version}/namespaces/default/{kind}s/{name}");
    let session = api.with(&path, rollout).session();
    let found =
        find(&session, &verbs::name::object(&name).expect("a name")).await.expect("it is served");
    json!(AnyView::read(&session, &found).await.expect("it is served"))
}

#[tokio::test(start_paused = true)]
async fn a_block_by_consul_has_a_way_out() {
    for (reason, expected) in [
        ("DiscoveryUnreachable", r#""serviceDiscovery":null"#),
        ("ServiceVanished", "kubectl edit"),
        ("ServiceUnmatched", "kubectl edit"),
    ] {
        let mut rollout = fakeapi::rollout();
        rollout["status"]["conditions"] =
            json!([{"type": "Progressing", "status": "False", "reason": reason}]);
        let view = view_of(FakeApi::rolling_out(), &rollout).await;
        assert!(view["next"][0]["command"].as_str().unwrap().contains(expected), "{view}");
    }
}

#[tokio::test(start_paused = true)]
async fn only_the_annotation_that_holds_a_rollout_gets_a_command() {
    let pod = ObjectName {
        kind: "Pod".into(),
        namespace: "default".into(),
        name: "tester-2".into(),
        container: None,
    };
    for (remedy, limit, expected) in [
        (Remedy::FixPodOrRemoveUpdateBy, "1", Some("sluice.dev/update-by-")),
        (Remedy::RemoveUpdateLast, "1", Some("sluice.dev/update-last-")),
        (Remedy::FixPodOrRaiseLimit, "1", Some("'sluice.dev/max-unavailable=2' --overwrite")),
        (Remedy::FixPodOrRaiseLimit, "0", Some("sluice.dev/max-unavailable-")),
        (Remedy::FixPod, "1", None),
    ] {
        let mut held = fakeapi::rollout();
        held["metadata"]["annotations"] =
            json!({MAX_UNAVAILABLE: limit, UPDATE_BY: "rack", UPDATE_LAST: "leader"});
        held["status"]["reason"] = json!(remedy.text(&pod));
        let view = view_of(FakeApi::rolling_out(), &held).await;
        let commands =
            view["next"].as_array().unwrap().iter().filter_map(|it| it["command"].as_str());
        let lifts: Vec<&str> = commands.filter(|it| it.contains("annotate")).collect();
        let expected = expected
            .map(|it| format!("kubectl annotate statefulsetrollout/tester {it} -n default"));
        assert_eq!(lifts, expected.as_slice(), "{remedy:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_domain_and_the_order_are_in_the_view() {
    for (api, mut rollout) in
        [(FakeApi::rolling_out(), fakeapi::rollout()), (FakeApi::in_steps(), rollout())]
    {
        rollout["metadata"]["annotations"] = json!({UPDATE_BY: "rack", UPDATE_LAST: "leader"});
        rollout["status"]["domain"] = json!("r2");
        let view = view_of(api, &rollout).await;
        assert_eq!(view["domain"], "r2");
        let order = view["order"].as_str().unwrap();
        assert!(order.starts_with("one rack at a time; Pods that match leader last"), "{order}");
    }
}

#[test]
fn the_order_says_if_no_pod_or_every_pod_goes_last() {
    let labels = ["primary", "replica"].map(|role| [("role".to_owned(), role.to_owned())].into());
    for (selector, remark) in [
        ("role=primary", ""),
        ("role=primry", " (none of the 2 Pods does now)"),
        ("role", " (all 2 Pods do now, so they go one at a time)"),
    ] {
        let rules = UpdateRules::parse(&[(UPDATE_LAST.into(), selector.into())].into()).unwrap();
        let expected = format!("Pods that match {selector} last{remark}");
        assert_eq!(order(&rules, &labels), Some(expected));
    }
}

#[tokio::test(start_paused = true)]
async fn an_annotation_that_cannot_be_read_is_in_the_view_before_it_blocks() {
    let mut rollout = rollout();
    rollout["metadata"]["annotations"] = json!({MAX_UNAVAILABLE: "0"});
    let view = view_of(FakeApi::in_steps(), &rollout).await;
    assert!(view["invalidAnnotation"].as_str().unwrap().starts_with(MAX_UNAVAILABLE), "{view}");
}

#[test]
fn the_pace_says_how_to_go_faster_than_one_pod() {
    for (policy, limit, has_budget, expected) in [
        ("Parallel", None, true, ""),
        (
            "Parallel",
            None,
            false,
            "one Pod at a time; to go faster, create a PodDisruptionBudget or",
        ),
        ("Parallel", Some("25%"), false, "2 Pods at a time (sluice.dev/max-unavailable: 25%)"),
        ("Parallel", Some("3"), true, "or fewer if the budget says so"),
        (
            "Parallel",
            Some("1%"),
            false,
            "one Pod at a time (sluice.dev/max-unavailable: 1%); raise",
        ),
        ("OrderedReady", Some("3"), true, "one Pod at a time, as always under OrderedReady"),
    ] {
        let rules =
            UpdateRules::read(&json!({"metadata": {"annotations": {MAX_UNAVAILABLE: limit}}}));
        let set = json!({"spec": {"podManagementPolicy": policy}});
        let words = pace(&rules.unwrap(), &set, 10, has_budget).unwrap_or_default();
        assert!(words.contains(expected) && words.is_empty() == expected.is_empty(), "{words}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_service_that_gates_nothing_is_a_warning() {
    let mut rollout = fakeapi::rollout();
    rollout["status"]["conditions"] = json!([
        {"type": "NotGated", "status": "True", "reason": "ServiceNotFound", "message": "web-shop"},
    ]);
    let view = view_of(FakeApi::rolling_out(), &rollout).await;
    assert_eq!(view["warnings"], json!([{"reason": "ServiceNotFound", "message": "web-shop"}]));
}

#[tokio::test(start_paused = true)]
async fn a_launched_rollout_links_to_its_release() {
    let url = "https://releases.example.com/releases/1";
    for (api, mut rollout) in
        [(FakeApi::rolling_out(), fakeapi::rollout()), (FakeApi::in_steps(), rollout())]
    {
        rollout["metadata"]["annotations"]["sluice.dev/release-url"] = json!(url);
        let view = view_of(api, &rollout).await;
        assert!(view["notes"].to_string().contains(url), "{view}");
    }
}
