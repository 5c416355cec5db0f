//! A release with extra Pods holds the workload's autoscalers, whoever writes them, and gives them back.

use std::time::Duration;

use scenarios::applier;
use scenarios::env::{AUTOSCALERS, DEPLOYMENTS, Env, RELEASED};
use serde_json::{Value, json};
use simulation::in_virtual_time;
use tokio::time::sleep;
use verbs::change::RolloutVerb;
use view::wait::Goal;

use super::abort::{kill_operator, recover};
use super::stage::{CONTROL, MARK, Stage, path, rollout, rollouts};
use super::user::User;

const STYLES: [&str; 2] = ["canary", "blueGreen"];
/// The operator has looked at the autoscalers by then.
const LOOK: Duration = Duration::from_secs(11);

fn manifest() -> Value {
    let target = json!({"type": "Utilization", "averageUtilization": 80});
    json!({
        "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "web"},
        "spec": {
            "scaleTargetRef": DEPLOYMENTS.named("web"), "minReplicas": 3, "maxReplicas": 16,
            "metrics": [{"type": "Resource", "resource": {"name": "memory", "target": target}}],
        },
    })
}

fn is_held(autoscaler: &Value) -> bool {
    autoscaler["spec"]["scaleTargetRef"]["name"] == "web-DisableByRollout"
        || autoscaler["spec"]["behavior"]["scaleUp"]["selectPolicy"] == "Disabled"
}

async fn read(env: &Env) -> Value {
    env.get(AUTOSCALERS, "web").await.unwrap()
}

/// Replaces the whole object, as KEDA does.
async fn replace(stage: &Stage) -> Value {
    let mut whole = manifest();
    whole["metadata"]["resourceVersion"] =
        read(&stage.env()).await["metadata"]["resourceVersion"].take();
    stage.send("PUT", &path(AUTOSCALERS), &whole).await.unwrap()
}

async fn at_first_step(style: &str) -> (Stage, Env, User) {
    let stage = Stage::set().await;
    let (env, user) = (stage.env(), User::of(&stage.harness));
    stage.deploy(DEPLOYMENTS).await;
    let mut rollout = rollout(DEPLOYMENTS);
    rollout["spec"]["strategy"] = json!({style: {"steps": [{"replicas": "50%", "pause": {}}]}});
    if style == "canary" {
        rollout["spec"]["strategy"][style]["enableExtraWorkloadForCanary"] = json!(true);
    }
    env.create(RELEASED, &rollout).await.unwrap();
    user.wait(Goal::Done).await;
    assert!(!is_held(&applier::apply(&env, AUTOSCALERS, &manifest()).await.unwrap()));
    user.set_image(DEPLOYMENTS, "app:v2").await;
    user.wait(Goal::Paused).await;
    assert!(is_held(&read(&env).await), "{style}");
    (stage, env, user)
}

async fn assert_given_back(env: &Env, case: &str) {
    let found = read(env).await;
    assert_eq!(found["spec"], manifest()["spec"], "{case}");
    assert!(found["metadata"]["annotations"].is_null(), "{case}: {found}");
    assert!(applier::borrowers(&found).is_empty(), "{case}: {found}");
}

#[test]
fn no_writer_stores_an_autoscaler_without_its_hold() {
    for style in STYLES {
        in_virtual_time(async {
            let (stage, env, user) = at_first_step(style).await;
            let mut edited = manifest();
            edited["spec"]["maxReplicas"] = json!(20);
            edited["spec"]["behavior"]["scaleUp"]["selectPolicy"] = json!("Min");
            for manifest in [&manifest(), &edited, &edited] {
                assert!(is_held(&applier::apply(&env, AUTOSCALERS, manifest).await.unwrap()));
            }
            assert!(is_held(&replace(&stage).await));
            env.delete(AUTOSCALERS, "web").await.unwrap();
            assert!(is_held(&applier::apply(&env, AUTOSCALERS, &edited).await.unwrap()));
            user.finish().await;
            let after = read(&env).await;
            assert_eq!(after["spec"]["behavior"]["scaleUp"]["selectPolicy"], "Min");
            let applied = applier::apply(&env, AUTOSCALERS, &edited).await.unwrap();
            assert_eq!(applied["spec"], after["spec"]);
        });
    }
}

#[test]
fn every_ending_gives_the_autoscaler_back_before_the_workload_loses_its_marks() {
    for style in STYLES {
        for ending in ["approve", "abort", "disable", "delete"] {
            in_virtual_time(async {
                let (stage, env, user) = at_first_step(style).await;
                let disabled = json!({"spec": {"disabled": true}});
                match ending {
                    "approve" => {
                        user.apply(RolloutVerb::Approve { step: None }).await.unwrap();
                    }
                    "abort" => drop(user.apply(RolloutVerb::Abort).await.unwrap()),
                    "disable" => drop(stage.patch(&rollouts("/web"), &disabled).await.unwrap()),
                    _ => drop(env.delete(RELEASED, "web").await.unwrap()),
                }
                // The plan for uninstalling waits for this.
                let is_free = |it: &Value| {
                    [MARK, CONTROL].iter().all(|mark| it["metadata"]["annotations"][mark].is_null())
                };
                stage.until(&path(DEPLOYMENTS), "free", is_free).await;
                assert_given_back(&env, &format!("{style} {ending}")).await;
            });
        }
    }
}

#[test]
fn abort_without_the_operator_gives_the_autoscaler_back_for_good() {
    for style in STYLES {
        in_virtual_time(async {
            let (stage, env, user) = at_first_step(style).await;
            let harness = kill_operator(stage).await;
            user.apply(RolloutVerb::Abort).await.unwrap();
            assert_given_back(&env, style).await;
            let given = read(&env).await;
            recover(harness, DEPLOYMENTS, &user.workload(DEPLOYMENTS).await).await;
            assert_eq!(read(&env).await, given, "{style}");
        });
    }
}

#[test]
fn a_hold_that_the_webhook_missed_is_repaired_without_a_fight() {
    for style in STYLES {
        in_virtual_time(async {
            let (stage, env, _) = at_first_step(style).await;
            stage.take_the_webhook_away();
            assert!(!is_held(&replace(&stage).await));
            let mut repairs = 0;
            for _ in 0..200 {
                sleep(Duration::from_secs(1)).await;
                if is_held(&read(&env).await) {
                    repairs += 1;
                    replace(&stage).await;
                }
            }
            assert_eq!(repairs, 3, "{style}");
            assert!(env.is_told("Rollout", "AutoscalerNotHeld").await.unwrap());
            stage.until(&path(AUTOSCALERS), "held again", is_held).await;
        });
    }
}

#[test]
fn the_canary_style_scales_under_real_load_and_tells_what_it_holds_back() {
    in_virtual_time(async {
        let (stage, env, _) = at_first_step("canary").await;
        for (percent, held, reason) in
            [(120, false, "AutoscalerAboveTarget"), (70, true, "AutoscalerLimited")]
        {
            let memory = json!({"name": "memory", "current": {"averageUtilization": percent}});
            let status = json!({"status": {
                "currentMetrics": [{"type": "Resource", "resource": memory}],
                "conditions": [{"type": "ScalingLimited", "status": "True", "reason": "ScaleUpLimit"}],
            }});
            stage.patch(&format!("{}/status", path(AUTOSCALERS)), &status).await.unwrap();
            sleep(LOOK).await;
            assert_eq!(is_held(&read(&env).await), held, "{percent}");
            assert_eq!(is_held(&replace(&stage).await), held, "{percent}");
            assert!(env.is_told("Rollout", reason).await.unwrap(), "{reason}");
        }
    });
}

#[test]
fn an_added_behavior_stays_until_the_autoscaler_has_forgotten_a_denied_wish() {
    in_virtual_time(async {
        let (stage, env, user) = at_first_step("canary").await;
        for reason in ["ScaleUpLimit", "DesiredWithinRange"] {
            let limited = json!({"type": "ScalingLimited", "status": "True", "reason": reason});
            let status = json!({"status": {"conditions": [limited]}});
            stage.patch(&format!("{}/status", path(AUTOSCALERS)), &status).await.unwrap();
            sleep(LOOK).await;
            assert!(is_held(&replace(&stage).await));
        }
        user.finish().await;
        sleep(Duration::from_secs(300)).await;
        assert_eq!(read(&env).await["spec"]["behavior"]["scaleUp"]["selectPolicy"], "Max");
        sleep(Duration::from_secs(60)).await;
        assert_given_back(&env, "settled").await;
    });
}
