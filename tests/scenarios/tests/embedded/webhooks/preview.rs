//! Releases by Services alone. Each story checks what the Services reached after every write to the cluster.

use std::collections::{BTreeMap, BTreeSet};

use scenarios::env::{DEPLOYMENTS, Env, Kind, PODS};
use serde_json::{Value, json};
use simulation::in_virtual_time;
use tokio::time::{Duration, sleep};
use verbs::change::RolloutVerb;
use verbs::facts::rollout::RolloutFacts;
use view::wait::Goal;

use super::stage::{Stage, rollout, rollouts};
use super::user::User;

const SERVICES: Kind = Kind("/api/v1", "services");

struct Story {
    stage: Stage,
    env: Env,
    user: User,
}

impl Story {
    async fn blue_green() -> Self {
        let steps = json!([{"replicas": "100%"}, {"replicas": "100%", "traffic": "100%"}]);
        Self::at_first_step("blueGreen", json!({"steps": steps})).await
    }

    async fn at_first_step(strategy: &str, mut settings: Value) -> Self {
        let stage = Stage::set().await;
        let it = Self { env: stage.env(), user: User::of(&stage.harness), stage };
        it.stage.deploy(DEPLOYMENTS).await;
        it.apply_services().await;
        settings["trafficRoutings"] = json!([{"service": "web", "previewService": "next"}]);
        let mut rollout = rollout(DEPLOYMENTS);
        rollout["spec"]["strategy"] = json!({strategy: settings});
        it.stage.send("POST", &rollouts(""), &rollout).await.unwrap();
        it.user.wait(Goal::Done).await;
        it.user.set_image(DEPLOYMENTS, "app:v2").await;
        it.user.wait(Goal::Paused).await;
        assert_eq!(it.reached("next").last().unwrap(), "v2");
        it
    }

    async fn apply_services(&self) {
        for name in ["web", "next"] {
            let service = json!({
                "apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
                "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]},
            });
            let path = format!("{}?fieldManager=helm", self.env.path(SERVICES, name));
            self.env.send("PATCH", &path, "application/apply-patch+yaml", &service).await.unwrap();
        }
    }

    async fn approve(&self) {
        self.user.apply(RolloutVerb::Approve { step: None }).await.unwrap();
        settle().await;
    }

    async fn set_ready(&self, image: &str, count: usize, ready: bool) {
        let pods = self.env.list(PODS, "").await.unwrap();
        for pod in
            pods.iter().filter(|it| it["spec"]["containers"][0]["image"] == image).take(count)
        {
            self.env.make_ready(pod["metadata"]["name"].as_str().unwrap(), ready).await.unwrap();
        }
        settle().await;
    }

    async fn create_again(&self, image: &str) {
        // Beside a ReplicaSet that is not collected yet, the same template would get another hash.
        settle().await;
        let mut again = DEPLOYMENTS.manifest("web", 3);
        again["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
        self.env.create(DEPLOYMENTS, &again).await.unwrap();
        settle().await;
    }

    async fn share(&self) -> Value {
        self.stage.get(&rollouts("/web")).await["status"]["trafficShare"]["updated"].clone()
    }

    async fn assert_restored(&self) {
        for service in self.env.list(SERVICES, "").await.unwrap() {
            assert_eq!(service["spec"]["selector"], json!({"app": "web"}));
            assert!(!service.to_string().contains("sluice"), "{service}");
        }
    }

    /// The versions behind a Service over time, such as `v1`, `v1+v2`, or `` for none.
    fn reached(&self, service: &str) -> Vec<String> {
        let (log, _) = self.stage.harness.cluster.server().changes_since(0);
        let (mut pods, mut selector, mut all) = (BTreeMap::new(), None, Vec::new());
        for entry in &log {
            let object: &simcluster::json::Value = &entry.shown;
            let name = object["metadata"]["name"].as_str().unwrap();
            if object["kind"] == "Pod" {
                let serves = simcluster::object::pod::is_ready(object)
                    && object["metadata"]["deletionTimestamp"].is_null()
                    && entry.type_() != "DELETED";
                pods.insert(name, serves.then_some(object));
            } else if object["kind"] == "Service" && name == service {
                selector = object["spec"]["selector"].as_object();
            }
            let Some(selector) = selector else { continue };
            let versions: BTreeSet<&str> = (pods.values().flatten())
                .filter(|pod| {
                    selector.iter().all(|(key, it)| pod["metadata"]["labels"][key] == *it)
                })
                .filter_map(|pod| {
                    pod["spec"]["containers"][0]["image"].as_str()?.strip_prefix("app:")
                })
                .collect();
            all.push(Vec::from_iter(versions).join("+"));
        }
        all.dedup();
        all
    }
}

async fn settle() {
    sleep(Duration::from_secs(30)).await;
}

#[test]
fn applies_a_third_version_and_a_lost_status_move_no_request_before_or_after_the_switch() {
    in_virtual_time(async {
        let it = Story::blue_green().await;
        let previewed = it.reached("next");
        for (share, live) in [(0, &["v1"][..]), (100, &["v1", "v2"])] {
            it.apply_services().await;
            for image in ["app:v3", "app:v2"] {
                it.user.set_image(DEPLOYMENTS, image).await;
                settle().await;
            }
            it.stage.patch(&rollouts("/web/status"), &json!({"status": null})).await.unwrap();
            settle().await;
            assert_eq!(it.reached("web"), live);
            assert_eq!(it.share().await, share);
            it.approve().await;
        }
        it.user.wait(Goal::Done).await;
        assert_eq!(it.reached("web"), ["v1", "v2"]);
        assert_eq!(it.reached("next"), previewed);
        it.assert_restored().await;
    });
}

#[test]
fn an_abort_switches_back_at_once_also_without_the_operator() {
    for has_operator in [true, false] {
        in_virtual_time(async {
            let it = Story::blue_green().await;
            it.approve().await;
            if !has_operator {
                it.stage.take_the_webhook_away();
                it.stage.operator.abort();
            }
            it.user.apply(RolloutVerb::Abort).await.unwrap();
            sleep(Duration::from_secs(1)).await;
            assert_eq!(it.reached("web"), ["v1", "v2", "v1"]);
            it.user.pods("app:v2", 0).await;
            settle().await;
            assert_eq!(it.reached("web"), ["v1", "v2", "v1"]);
            it.assert_restored().await;
        });
    }
}

#[test]
fn a_side_without_ready_pods_is_reported_and_loses_the_requests_until_it_can_carry_them() {
    in_virtual_time(async {
        let it = Story::blue_green().await;
        it.set_ready("app:v1", 3, false).await;
        assert_eq!(it.share().await, 100);
        assert!(it.env.is_told("Rollout", "StableDown").await.unwrap());
        it.set_ready("app:v1", 3, true).await;
        assert_eq!(it.share().await, 0);
        it.approve().await;
        it.set_ready("app:v2", 3, false).await;
        assert!(it.env.is_told("Rollout", "CanaryDown").await.unwrap());
        for (ready, live) in [(1, "v1"), (3, "v2")] {
            it.set_ready("app:v2", ready, true).await;
            assert_eq!(it.reached("web").last().unwrap(), live);
        }
    });
}

#[test]
fn a_workload_that_is_created_again_ends_the_release() {
    for (version, event) in [("v1", "Canceled"), ("v2", "ChangeNotHeld"), ("v3", "ChangeNotHeld")] {
        in_virtual_time(async {
            let it = Story::blue_green().await;
            it.env.delete(DEPLOYMENTS, "web").await.unwrap();
            it.create_again(&format!("app:{version}")).await;
            assert_eq!(it.stage.get(&rollouts("/web")).await["status"]["phase"], "Healthy");
            assert!(it.env.is_told("Rollout", event).await.unwrap());
            assert_eq!(it.share().await, Value::Null);
            it.assert_restored().await;
            it.user.set_image(DEPLOYMENTS, "app:v4").await;
            it.user.wait(Goal::Paused).await;
            assert_eq!(it.reached("web").last().unwrap(), version);
        });
    }
}

#[test]
fn an_abort_restores_the_services_without_the_operator_and_the_workload() {
    in_virtual_time(async {
        let it = Story::blue_green().await;
        it.stage.take_the_webhook_away();
        it.stage.operator.abort();
        it.env.delete(DEPLOYMENTS, "web").await.unwrap();
        let refusal = it.user.apply(RolloutVerb::Abort).await.unwrap_err().to_string();
        assert!(refusal.contains("when its Lease has expired"), "{refusal}");
        let lease = json!({
            "metadata": {"name": "sluice"},
            "spec": {"holderIdentity": "gone", "renewTime": "2020-01-01T00:00:00.000000Z"},
        });
        it.env.create(Kind("/apis/coordination.k8s.io/v1", "leases"), &lease).await.unwrap();
        assert!(it.user.apply(RolloutVerb::Abort).await.unwrap().changed);
        it.assert_restored().await;
        it.create_again("app:v3").await;
        assert_eq!(it.reached("web").last().unwrap(), "v3");
    });
}

#[test]
fn get_warns_of_blue_green_without_routing() {
    in_virtual_time(async {
        let it = Story::blue_green().await;
        let caveats = async |rollout: Value| {
            let facts = RolloutFacts::fetch(&it.user.session, rollout).await.unwrap();
            verbs::caveat::of_rollout(&it.user.session, &facts).await
        };
        let mut rollout = it.stage.get(&rollouts("/web")).await;
        assert_eq!(caveats(rollout.clone()).await, []);
        rollout["spec"]["strategy"]["blueGreen"]["trafficRoutings"] = json!([]);
        assert_eq!(caveats(rollout).await[0].reason, "UnapprovedPodsServe");
    });
}

#[test]
fn every_style_has_a_preview() {
    let dark = json!({"replicas": 1, "traffic": "0%"});
    let extra = json!({"enableExtraWorkloadForCanary": true, "steps": [dark]});
    let mixed = &["v1", "v1+v2", "v2"][..];
    for (strategy, settings, at_step, whole) in [
        ("blueGreen", json!({"steps": [{"replicas": "100%"}]}), 1, &["v1", "v2"][..]),
        ("canary", extra, 1, mixed),
        ("canary", json!({"steps": [{"replicas": 1}, {"replicas": "100%"}]}), 2, mixed),
    ] {
        in_virtual_time(async {
            let it = Story::at_first_step(strategy, settings).await;
            assert_eq!(it.reached("web"), whole[..at_step]);
            it.user.finish().await;
            assert_eq!(it.reached("web"), whole);
            it.assert_restored().await;
        });
    }
}
