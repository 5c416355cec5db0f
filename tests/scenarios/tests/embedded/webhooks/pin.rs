//! The pin of a Service outlasts an apply, but not its release.

use scenarios::applier;
use scenarios::env::{DEPLOYMENTS, Env, Kind};
use serde_json::{Value, json};
use simulation::in_virtual_time;
use tokio::time::{Duration, sleep};
use verbs::change::RolloutVerb;
use view::wait::Goal;

use super::stage::{Stage, rollout, rollouts};
use super::user::User;

const SERVICES: Kind = Kind("/api/v1", "services");
const INGRESSES: Kind = Kind("/apis/networking.k8s.io/v1", "ingresses");

/// Applies the Service, and returns it as that write has stored it.
async fn apply(env: &Env) -> Value {
    let service = json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
        "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]},
    });
    applier::apply(env, SERVICES, &service).await.unwrap()
}

fn is_pinned(service: &Value) -> bool {
    service["spec"]["selector"]["pod-template-hash"].is_string()
}

async fn at_a_header_step() -> (Stage, Env, User) {
    let stage = Stage::set().await;
    let (env, user) = (stage.env(), User::of(&stage.harness));
    stage.deploy(DEPLOYMENTS).await;
    apply(&env).await;
    let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
    let paths = json!([{"path": "/", "pathType": "Prefix", "backend": backend}]);
    let ingress =
        json!({"metadata": {"name": "web"}, "spec": {"rules": [{"http": {"paths": paths}}]}});
    env.create(INGRESSES, &ingress).await.unwrap();
    let mut rollout = rollout(DEPLOYMENTS);
    let canary = &mut rollout["spec"]["strategy"]["canary"];
    canary["trafficRoutings"] =
        json!([{"service": "web", "ingress": {"name": "web", "classType": "nginx"}}]);
    canary["steps"][0]["matches"] = json!([{"headers": [{"name": "x-canary", "value": "yes"}]}]);
    stage.send("POST", &rollouts(""), &rollout).await.unwrap();
    user.wait(Goal::Done).await;
    user.set_image(DEPLOYMENTS, "app:v2").await;
    user.wait(Goal::Paused).await;
    (stage, env, user)
}

#[test]
fn no_apply_stores_the_service_without_its_pin_and_every_ending_removes_it() {
    for aborts in [false, true] {
        in_virtual_time(async {
            let (stage, env, user) = at_a_header_step().await;
            for _ in 0..3 {
                assert!(is_pinned(&apply(&env).await));
            }
            if aborts {
                // The webhook still answers, as that of a replica on standby does.
                stage.operator.kill().await;
                user.set_image(DEPLOYMENTS, "app:v3").await;
                user.apply(RolloutVerb::Pause).await.unwrap();
                sleep(Duration::from_secs(245)).await;
                user.apply(RolloutVerb::Abort).await.unwrap();
            } else {
                user.finish().await;
            }
            for service in [env.get(SERVICES, "web").await.unwrap(), apply(&env).await] {
                assert!(
                    !is_pinned(&service) && service["metadata"]["labels"].is_null(),
                    "{service}"
                );
            }
        });
    }
}

#[test]
fn without_the_webhook_an_apply_succeeds_and_the_loop_pins_again() {
    in_virtual_time(async {
        let (stage, env, _) = at_a_header_step().await;
        stage.take_the_webhook_away();
        assert!(!is_pinned(&apply(&env).await));
        stage.until(&env.path(SERVICES, "web"), "pinned", is_pinned).await;
    });
}

#[test]
fn a_pin_that_no_rollout_records_is_not_kept() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        let env = stage.env();
        apply(&env).await;
        let pin = |hash: Option<&str>| {
            json!({
                "metadata": {"labels": {"sluice.dev/pinned": "true"}},
                "spec": {"selector": {"pod-template-hash": hash}},
            })
        };
        assert!(is_pinned(&env.patch(SERVICES, "web", &pin(Some("old"))).await.unwrap()));
        assert!(!is_pinned(&env.patch(SERVICES, "web", &pin(None)).await.unwrap()));
    });
}
