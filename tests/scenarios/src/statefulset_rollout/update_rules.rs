//! The annotations that set the order and the pace: zones, the leader, and Pods at once.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::env::{BUDGETS, Env, Failure, Outcome, PODS, RELEASED, ROLLOUTS, SETS, ensure, same};
use crate::kit::{PodHistory, Rollout, Steps, Workload, budget, condition, reason, rollout};

fn annotated(mut rollout: Rollout, annotation: &str, value: &str) -> Rollout {
    rollout.0["metadata"]["annotations"][annotation] = value.into();
    rollout
}

/// Gives each Node a zone of its own under `label`, against the order of their names. Returns each Pod's zone.
async fn zones(env: &Env, label: &str) -> Result<BTreeMap<String, String>, Failure> {
    let nodes = env.send("GET", "/api/v1/nodes", "application/json", &Value::Null).await?;
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let mut of_node = BTreeMap::new();
    for (number, node) in nodes["items"].as_array().into_iter().flatten().rev().enumerate() {
        let (name, zone) = (text(&node["metadata"]["name"]), format!("zone-{number:03}"));
        let patch = json!({"metadata": {"labels": {label: zone}}});
        let path = format!("/api/v1/nodes/{name}");
        env.send("PATCH", &path, "application/merge-patch+json", &patch).await?;
        of_node.insert(name, zone);
    }
    let pods = env.list(PODS, "app=web").await?;
    let of_pod = pods.iter().filter_map(|pod| {
        let zone = of_node.get(&text(&pod["spec"]["nodeName"]))?;
        Some((text(&pod["metadata"]["name"]), zone.clone()))
    });
    Ok(of_pod.collect())
}

/// The budget would let all Pods go at once. Without the label on their Nodes, none does.
pub(crate) async fn zones_are_read_from_nodes_and_go_one_after_another(env: Env) -> Outcome {
    // Scenarios share the Nodes, so each run has a label of its own.
    let label = format!("scenario.test/{}", env.namespace);
    env.create(BUDGETS, &budget("web").max_unavailable("100%")).await?;
    let spread = json!([{
        "maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {"matchLabels": {"app": "web"}},
    }]);
    let path = "spec/statefulset/spec/template/spec/topologySpreadConstraints";
    let web = rollout("web").replicas(6).with(path, spread);
    let mut web = env.deploy(annotated(web, "sluice.dev/update-by", &label)).await?;
    let history = web.history().await?;
    web.change(|r| r.image("app:v2")).await?;
    let blocked = |it: &Value| {
        condition(it, "Blocked").is_some_and(|it| it["status"] == "True")
            && reason(it).contains(&label)
    };
    env.until(ROLLOUTS, "web", env.limit(60), "it names the missing label", blocked).await?;
    same("Pods that went", history.read().await?.went().len(), 0)?;

    let zones = zones(&env, &label).await?;
    web.done().await?;
    let pages = history.read().await?;
    let went: Vec<&String> = pages.went().iter().filter_map(|pod| zones.get(pod)).collect();
    ensure(went.len() == 6 && went.is_sorted() && went[0] != went[5], || {
        format!("order: {went:?}")
    })?;
    for down in pages.down_together() {
        let of: Vec<_> = down.iter().map(|pod| zones.get(pod)).collect();
        ensure(of.iter().all(|zone| *zone == of[0]), || {
            format!("down at once: {down:?} of {of:?}")
        })?;
    }
    Ok(())
}

/// The lead moves in mid-release, from the Pod that would go first to another that is not updated yet.
pub(crate) async fn the_leader_goes_last_and_alone(env: Env) -> Outcome {
    env.create(BUDGETS, &budget("web").max_unavailable(3)).await?;
    let spec = json!({
        "replicas": 5, "podManagementPolicy": "Parallel", "updateStrategy": {"type": "OnDelete"},
    });
    let web = Workload::deploy(&env, SETS, "web", spec).await?;
    let mut web = Steps::of(web, &json!([1, "100%"])).await?;
    let last = json!({"metadata": {"annotations": {"sluice.dev/update-last": "role=primary"}}});
    env.patch(RELEASED, "web", &last).await?;
    let role = |role: Value| json!({"metadata": {"labels": {"role": role}}});
    env.patch(PODS, "web-4", &role(json!("primary"))).await?;
    let history = PodHistory::begin(&env, "app=web").await?;
    web.slip("app:v2").await?;
    web.waits(1).await?;
    env.patch(PODS, "web-2", &role(json!("primary"))).await?;
    env.patch(PODS, "web-4", &role(Value::Null)).await?;
    web.approve().await?;
    web.ends(true).await?;
    let pages = history.read().await?;
    let went = pages.went();
    ensure(went.len() == 5 && went[0] == "web-3" && went[4] == "web-2", || {
        format!("order: {went:?}")
    })?;
    let mut together = pages.down_together().into_iter().filter(|down| down.len() > 1);
    same("down beside the leader", together.find(|down| down.contains("web-2")), None)
}

/// Without the annotation they would go one at a time.
pub(crate) async fn max_unavailable_sets_the_pace_without_a_budget(env: Env) -> Outcome {
    let web = annotated(rollout("web").replicas(6), "sluice.dev/max-unavailable", "50%");
    let mut web = env.deploy(web).await?;
    let history = web.history().await?;
    // Slow enough for a busy machine to evict a whole group meanwhile.
    web.change(|r| r.image("app:v2").pods_take("startup", "6s")).await?;
    web.done().await?;
    same("the fewest ready Pods", history.read().await?.fewest_healthy(), 3)
}
