//! What is deleted, lost or left behind around a TrafficRouting.

use scenarios::env::DEPLOYMENTS;
use serde_json::{Value, json};
use simulation::in_virtual_time;
use verbs::change::RolloutVerb;

use super::proxy::Proxy;
use super::shop::{APPS, DEFINITIONS, LANE, Shop, collection, rollout};
use super::{APPROVE, in_batches, with_canary};

fn is_blocked_by(words: &str) -> impl Fn(&Value) -> bool {
    move |status| {
        let mut conditions = status["conditions"].as_array().into_iter().flatten();
        conditions.any(|it| it["type"] == "Blocked" && it["message"].to_string().contains(words))
    }
}

#[test]
fn a_deletion_restores_the_routes_and_holds_the_next_step_but_no_abort() {
    in_virtual_time(async {
        let mut shop = Shop::open(Proxy::Ingress, DEPLOYMENTS, &in_batches()).await;
        for app in APPS {
            shop.release(app, "app:v2").await;
        }
        shop.stage.send("DELETE", LANE, &json!({"propagationPolicy": "Foreground"})).await.unwrap();
        shop.until(&rollout("web"), is_blocked_by("TrafficRouting lane does not exist")).await;
        assert_eq!(shop.routes().await, shop.original);
        shop.command("web", APPROVE).await;
        shop.command("cart", RolloutVerb::Abort).await;
        shop.ends("cart").await;
        shop.wait(10).await;
        assert_eq!(shop.stage.running("app:v2").await, 1);
        shop.patch(
            &rollout("web"),
            json!({"spec": {"strategy": {"canary": {"trafficRoutingRef": null}}}}),
        )
        .await;
        shop.ends("web").await;
    });
}

#[test]
#[ignore = "slow"]
fn without_statuses_one_release_goes_on_and_a_vanished_one_is_let_go() {
    for proxy in [Proxy::Gateway, Proxy::Istio, Proxy::Script] {
        in_virtual_time(async {
            let mut shop = Shop::open(proxy, DEPLOYMENTS, &with_canary()).await;
            for app in APPS {
                shop.release(app, "app:v2").await;
            }
            shop.kill_operator();
            for path in [LANE, &rollout("web")] {
                shop.patch(&format!("{path}/status"), json!({"status": null})).await;
            }
            shop.patch(&rollout("cart"), json!({"metadata": {"finalizers": null}})).await;
            let orphan = json!({"propagationPolicy": "Orphan"});
            shop.stage.send("DELETE", &rollout("cart"), &orphan).await.unwrap();
            shop.wait(3).await;
            shop.restart(false).await;
            shop.until(LANE, |it| it["rollouts"][0]["revision"].is_string()).await;
            assert_eq!(shop.testers("web").await, "app:v2");
            assert!(shop.testers("cart").await.contains("app:v1"));
            shop.command("web", RolloutVerb::Abort).await;
            shop.ends("web").await;
            shop.is_restored().await;
        });
    }
}

#[test]
fn two_traffic_routings_take_turns_at_a_service() {
    in_virtual_time(async {
        let mut shop = Shop::open(Proxy::Gateway, DEPLOYMENTS, &with_canary()).await;
        shop.release("web", "app:v2").await;
        let mut second = shop.stage.get(LANE).await;
        second["metadata"] = json!({"name": "another"});
        shop.stage.send("POST", &collection(&second), &second).await.unwrap();
        let named = json!({"rollouts.kruise.io/trafficrouting": "another"});
        shop.patch(&rollout("cart"), json!({"metadata": {"annotations": named}})).await;
        shop.set_image("cart", "app:v3").await;
        shop.wait(15).await;
        shop.until(&rollout("cart"), is_blocked_by("is routed by TrafficRouting lane")).await;
        assert_eq!(
            (shop.stage.running("app:v3").await, &*shop.testers("web").await),
            (0, "app:v2")
        );
        shop.command("web", RolloutVerb::Abort).await;
        shop.release("cart", "app:v3").await;
    });
}

#[test]
fn a_crd_that_drops_the_record_starts_no_pod_and_says_so() {
    in_virtual_time(async {
        let mut shop = Shop::open(Proxy::Gateway, DEPLOYMENTS, &with_canary()).await;
        let path = format!("{DEFINITIONS}/trafficroutings.rollouts.kruise.io");
        let ours = shop.stage.get(&path).await["spec"].take();
        let mut theirs = ours.clone();
        let status =
            &mut theirs["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"];
        let fields = ["observedGeneration", "phase", "message"];
        status["properties"]
            .as_object_mut()
            .unwrap()
            .retain(|key, _| fields.contains(&key.as_str()));
        shop.patch(&path, json!({"spec": theirs})).await;
        shop.set_image("web", "app:v2").await;
        shop.wait(20).await;
        assert_eq!(shop.stage.running("app:v2").await, 0);
        let events = shop.stage.get("/api/v1/namespaces/shop/events").await.to_string();
        assert!(events.contains("drops status.rollouts of trafficrouting shop/lane"), "{events}");
        shop.patch(&path, json!({"spec": ours})).await;
        shop.release("web", "app:v2").await;
    });
}

#[test]
fn the_routes_of_a_release_that_an_earlier_version_refused_stay_until_it_is_aborted() {
    in_virtual_time(async {
        let mut shop = Shop::open(Proxy::Ingress, DEPLOYMENTS, &with_canary()).await;
        shop.release("web", "app:v2").await;
        shop.kill_operator();
        let mut conditions = shop.stage.get(&rollout("web")).await["status"]["conditions"].take();
        let refusal =
            json!({"type": "Blocked", "status": "True", "reason": "NotServed", "message": "no"});
        conditions.as_array_mut().unwrap().push(refusal);
        let status = json!({"status": {"sharedRouting": null, "conditions": conditions}});
        shop.patch(&format!("{}/status", rollout("web")), status).await;
        shop.patch(&format!("{LANE}/status"), json!({"status": null})).await;
        let before = shop.routes().await;
        shop.restart(false).await;
        shop.until(&rollout("cart"), is_blocked_by("Rollout web has an unfinished release")).await;
        shop.wait(15).await;
        assert_eq!(shop.routes().await, before);
        shop.set_image("web", "app:v1").await;
        shop.ends("web").await;
        shop.is_restored().await;
    });
}
