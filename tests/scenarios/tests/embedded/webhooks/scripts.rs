//! Releases through a script that breaks, on a kind whose schema has defaults.

use scenarios::applier;
use scenarios::env::{DEPLOYMENTS, Kind};
use serde_json::{Value, json};
use simulation::in_virtual_time;
use tokio::time::{Duration, sleep};
use verbs::change::RolloutVerb;
use view::wait::Goal;

use super::abort::kill_operator;
use super::stage::{Stage, path, rollout, rollouts};
use super::user::User;

const FORKS: Kind = Kind("/apis/mesh.example/v1", "forks");
const CONFIG_MAPS: &str = "/api/v1/namespaces/kruise-rollout/configmaps";
const SPLIT: &str = "obj.data.spec.to[1].weight = obj.stableWeight
table.insert(obj.data.spec.to, {name = obj.canaryService, weight = obj.canaryWeight})
return obj.data";

async fn released_with(script: &str) -> (Stage, User) {
    released(script, &json!({})).await
}

/// `more` has further fields of the strategy.
async fn released(script: &str, more: &Value) -> (Stage, User) {
    let stage = Stage::set().await;
    let object = |properties: Value| json!({"type": "object", "properties": properties});
    let backend = object(json!({
        "name": {"type": "string"}, "weight": {"type": "integer"}, "port": {"type": "integer", "default": 80},
    }));
    let schema =
        object(json!({"spec": object(json!({"to": {"type": "array", "items": backend}}))}));
    let definition = json!({"metadata": {"name": "forks.mesh.example"}, "spec": {
        "group": "mesh.example", "scope": "Namespaced", "names": {"kind": "Fork", "plural": "forks"},
        "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}],
    }});
    let service = json!({"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}});
    for (path, object) in [
        ("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition),
        ("/api/v1/namespaces/shop/services", service),
        ("/api/v1/namespaces", json!({"metadata": {"name": "kruise-rollout"}})),
        (CONFIG_MAPS, json!({"metadata": {"name": "kruise-rollout-configuration"}})),
    ] {
        stage.send("POST", path, &object).await.unwrap();
    }
    stage.deploy(DEPLOYMENTS).await;
    apply_fork(&stage, 80).await;
    let mut rollout = rollout(DEPLOYMENTS);
    let fork = json!({"apiVersion": "mesh.example/v1", "kind": "Fork", "name": "web"});
    rollout["spec"]["strategy"]["canary"] = json!({
        "trafficRoutings": [{"service": "web", "customNetworkRefs": [fork]}],
        "steps": [{"replicas": 1, "traffic": "20%"}, {"replicas": 1, "traffic": "50%"}, {"replicas": "100%"}],
    });
    for (field, value) in more.as_object().unwrap() {
        rollout["spec"]["strategy"]["canary"][field] = value.clone();
    }
    stage.send("POST", &rollouts(""), &rollout).await.unwrap();
    set_script(&stage, script).await;
    let user = User::of(&stage.harness);
    user.set_image(DEPLOYMENTS, "app:v2").await;
    sleep(Duration::from_secs(60)).await;
    (stage, user)
}

async fn apply_fork(stage: &Stage, port: u16) {
    let fork = json!({
        "apiVersion": "mesh.example/v1", "kind": "Fork", "metadata": {"name": "web"},
        "spec": {"to": [{"name": "web", "port": port}]},
    });
    applier::apply(&stage.env(), FORKS, &fork).await.unwrap();
}

async fn set_script(stage: &Stage, script: &str) {
    let data = json!({"data": {"lua.traffic.routing.Fork.mesh.example": script}});
    stage.patch(&format!("{CONFIG_MAPS}/kruise-rollout-configuration"), &data).await.unwrap();
    sleep(Duration::from_secs(60)).await;
}

async fn assert_blocked(stage: &Stage, words: &str) {
    let conditions = stage.get(&rollouts("/web")).await["status"]["conditions"].take();
    let is_it = |it: &Value| {
        it["type"] == "Blocked" && it["reason"] == "CannotRoute" && it.to_string().contains(words)
    };
    assert!(conditions.as_array().unwrap().iter().any(is_it), "{conditions:#}");
}

fn assert_restored(fork: &Value, port: u16) {
    assert_eq!(fork["spec"], json!({"to": [{"name": "web", "port": port}]}));
    assert!(!fork.to_string().contains("sluice"), "{fork}");
}

#[test]
fn a_mistake_at_a_later_step_holds_the_first_pod_until_it_is_corrected() {
    in_virtual_time(async {
        let (stage, user) =
            released_with(&format!("\nassert(obj.canaryWeight < 50, 'too much') {SPLIT}")).await;
        assert_blocked(&stage, "fails at line 2: too much").await;
        assert_eq!(stage.running("app:v2").await, 0);
        set_script(&stage, &SPLIT.replace(", weight", ", wieght")).await;
        assert_blocked(&stage, "wieght").await;
        set_script(&stage, SPLIT).await;
        user.wait(Goal::Paused).await;
        apply_fork(&stage, 81).await;
        sleep(Duration::from_secs(60)).await;
        let share = stage.get(&rollouts("/web")).await["status"]["trafficShare"].take();
        assert_eq!(share, json!({"updated": 20, "stable": 80, "unverified": true}));
        let caches = &stage.operator.admission.triggers.caches;
        assert!(caches.subjects().iter().all(|it| caches.due_scripts(it, true).is_empty()));
        user.apply(RolloutVerb::Approve { step: None }).await.unwrap();
        stage.until(&path(FORKS), "half", |it| it["spec"]["to"][1]["weight"] == 50).await;
        user.finish().await;
        assert_restored(&user.workload(FORKS).await, 81);

        set_script(&stage, "error('no')").await;
        user.undo().await.unwrap();
        user.pods("app:v1", 1).await;
    });
}

#[test]
fn an_object_that_loses_its_annotation_is_restored_without_a_canary_service() {
    for has_operator in [true, false] {
        in_virtual_time(async {
            let script = SPLIT.replace("obj.canaryService", "'gray'");
            let (stage, user) =
                released(&script, &json!({"disableGenerateCanaryService": true})).await;
            user.wait(Goal::Paused).await;
            let routed = user.workload(FORKS).await;
            assert_eq!(routed["spec"]["to"][1]["weight"], 20);
            let _cluster = if has_operator { None } else { Some(kill_operator(stage).await) };
            let bare = json!({"metadata": {"annotations": null}});
            user.session.merge(&path(FORKS), &bare, "web").await.unwrap();
            sleep(Duration::from_secs(10)).await;
            let fork = user.workload(FORKS).await;
            assert_eq!(fork["spec"], routed["spec"]);
            assert_eq!(fork["metadata"]["annotations"].is_object(), has_operator);
            user.apply(RolloutVerb::Abort).await.unwrap();
            user.pods("app:v2", 0).await;
            user.wait(Goal::Done).await;
            assert_restored(&user.workload(FORKS).await, 80);
        });
    }
}

#[test]
fn a_script_that_breaks_in_mid_release_keeps_the_share_and_blocks_no_rollback() {
    for has_operator in [true, false] {
        in_virtual_time(async {
            let (stage, user) = released_with(SPLIT).await;
            user.wait(Goal::Paused).await;
            let routed = user.workload(FORKS).await;
            set_script(&stage, "error('no')").await;
            assert_blocked(&stage, "fails at line 1: no").await;
            assert_eq!(user.workload(FORKS).await, routed);
            let _cluster = if has_operator { None } else { Some(kill_operator(stage).await) };
            user.apply(RolloutVerb::Abort).await.unwrap();
            user.pods("app:v2", 0).await;
            user.wait(Goal::Done).await;
            assert_restored(&user.workload(FORKS).await, 80);
        });
    }
}
