//! A TrafficRouting that two Rollouts share, under the whole operator.

mod mishaps;
mod proxy;
mod shop;

use scenarios::env::{DEPLOYMENTS, SETS};
use serde_json::{Value, json};
use simulation::in_virtual_time;
use verbs::change::RolloutVerb;
use view::wait::Goal;

use self::proxy::Proxy;
use self::shop::{APPS, LANE, Shop, rollout};
use super::user::User;

const APPROVE: RolloutVerb = RolloutVerb::Approve { step: None };

fn in_batches() -> Value {
    json!({"canary": {"steps": [{"replicas": 1}, {"replicas": "100%"}]}})
}

fn with_canary() -> Value {
    json!({"canary": {
        "enableExtraWorkloadForCanary": true,
        "patchPodTemplateMetadata": {"labels": {"track": "canary"}},
        "steps": [{"replicas": 1}],
    }})
}

/// One release is aborted while the other goes on to its end.
async fn overlap(shop: &mut Shop) {
    shop.release("web", "app:v2").await;
    assert_eq!(shop.testers("cart").await, "app:v1");
    shop.release("cart", "app:v2").await;
    assert_eq!(shop.stage.get(LANE).await["metadata"]["finalizers"].as_array().unwrap().len(), 3);
    shop.command("web", RolloutVerb::Abort).await;
    shop.ends("web").await;
    assert_eq!([shop.testers("web").await, shop.testers("cart").await], ["app:v1", "app:v2"]);
    shop.command("cart", APPROVE).await;
    shop.ends("cart").await;
    shop.is_restored().await;
}

#[test]
fn testers_reach_the_new_pods_of_each_release_with_every_provider_and_style() {
    for (proxy, kind, strategy) in [
        (Proxy::Gateway, DEPLOYMENTS, json!({"blueGreen": {"steps": [{"replicas": "100%"}]}})),
        (Proxy::Ingress, DEPLOYMENTS, in_batches()),
        (Proxy::Istio, SETS, in_batches()),
        (Proxy::Script, DEPLOYMENTS, with_canary()),
    ] {
        in_virtual_time(async { overlap(&mut Shop::open(proxy, kind, &strategy).await).await });
    }
}

#[test]
#[ignore = "slow"]
fn an_operator_that_dies_after_every_write_loses_no_request() {
    in_virtual_time(async {
        let mut shop = Shop::open(Proxy::Istio, DEPLOYMENTS, &with_canary()).await;
        shop.restart(true).await;
        overlap(&mut shop).await;
        assert!(shop.crashes > 50, "{}", shop.crashes);
    });
}

#[test]
fn routes_wait_for_ready_pods_and_follow_a_third_version() {
    in_virtual_time(async {
        let mut shop = Shop::open(Proxy::Gateway, DEPLOYMENTS, &with_canary()).await;
        shop.set_image("web", "app:broken").await;
        shop.wait(30).await;
        assert_eq!(shop.stage.running("app:broken").await, 1);
        assert_eq!(shop.routes().await, shop.original);
        shop.release("web", "app:v2").await;
        shop.release("web", "app:v3").await;
        let shown =
            User::of(&shop.stage.harness).observe(Goal::Paused).await.summary.routing.join("\n");
        assert!(
            shown.contains("go to the new Pods of Rollout web, which the Service selects too"),
            "{shown}"
        );
        shop.patch(&rollout("web"), json!({"spec": {"disabled": true}})).await;
        shop.until(&rollout("web"), |it| it["phase"] == "Disabled").await;
        shop.is_restored().await;
    });
}

#[test]
fn edits_apply_during_a_release_and_those_of_a_route_outlast_it() {
    in_virtual_time(async {
        let mut shop = Shop::open(Proxy::Gateway, DEPLOYMENTS, &with_canary()).await;
        shop.release("cart", "app:v2").await;
        let route = "/apis/gateway.networking.k8s.io/v1/namespaces/shop/httproutes/edge";
        shop.patch(route, json!({"spec": {"hostnames": ["shop.example"]}})).await;
        shop.original.last_mut().unwrap()["spec"]["hostnames"] = json!(["shop.example"]);
        // Only marks the requests for web, which is not releasing.
        let entry = json!({"service": "web", "gateway": {"httpRouteName": "edge"}});
        let marks = json!({"requestHeaderModifier": {"set": [{"name": "x-lane", "value": "new"}]}});
        shop.patch(LANE, json!({"spec": {"objectRef": [entry], "strategy": marks}})).await;
        shop.wait(20).await;
        let routes = json!(shop.routes().await).to_string();
        assert!(routes.contains("x-lane") && !routes.contains("cart-canary"), "{routes}");
        shop.stage.send("DELETE", &rollout("cart"), &json!({})).await.unwrap();
        shop.is_restored().await;
    });
}

#[test]
#[ignore = "slow"]
fn abort_without_the_operator_leaves_the_other_release_its_route() {
    for proxy in [Proxy::Gateway, Proxy::Ingress, Proxy::Istio, Proxy::Script] {
        in_virtual_time(async {
            let mut shop = Shop::open(proxy, DEPLOYMENTS, &with_canary()).await;
            for app in APPS {
                shop.release(app, "app:v2").await;
            }
            shop.kill_operator();
            shop.command("web", RolloutVerb::Abort).await;
            shop.wait(5).await;
            assert_eq!(
                [shop.testers("web").await, shop.testers("cart").await],
                ["app:v1", "app:v2"]
            );
            shop.command("cart", RolloutVerb::Abort).await;
            shop.is_restored().await;
            shop.restart(false).await;
            for app in APPS {
                shop.ends(app).await;
            }
            shop.is_restored().await;
        });
    }
}
