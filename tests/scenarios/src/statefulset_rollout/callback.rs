//! The completion callback. Each scenario names its stage after its namespace.

use serde_json::{Value, json};

use crate::env::{Env, Failure, Outcome, same};
use crate::kit::{DONE, FAILED, Rollout, Web, condition, phase, reason, rollout};

fn calling_back(env: &Env) -> Rollout {
    let bapi = json!({"bapiUrl": env.services.url, "stageId": env.namespace});
    rollout("web").replicas(2).identity("first").with("spec/bapi", bapi)
}

async fn delivered(web: &Web, end: &str) -> Result<Value, Failure> {
    let state = |r: &Value| r["status"]["callbacks"][0]["state"].clone();
    web.until(120, "delivered", |r| phase(r) == end && state(r) == "Delivered").await
}

/// Success and failure are both reported, under different idempotency keys.
pub(crate) async fn each_result_is_called_back(env: Env) -> Outcome {
    let mut web = env.deploy(calling_back(&env)).await?;
    let done = delivered(&web, DONE).await?;
    web.change(|r| r.image("app:broken").percent(50).deadline(5)).await?;
    delivered(&web, FAILED).await?;
    let mut received = env.services.releases.received(&env.namespace);
    received.dedup_by(|a, b| a.key == b.key);
    let results: Value =
        received.iter().map(|it| json!([it.body["result"], it.body["percent"]])).collect();
    same("the results", results, json!([["success", 100], ["failure", 50]]))?;
    let body = json!({
        "rolloutIdentity": "first", "result": "success", "phase": DONE, "reason": reason(&done),
        "percent": 100, "cluster": "test", "namespace": env.namespace, "name": "web",
        "replicas": 2, "updatedReplicas": 2, "updateRevision": done["status"]["updateRevision"],
    });
    same("the body", &received[0].body, &body)
}

/// `lastCallbackStageId` is set only after a 2xx.
pub(crate) async fn a_failing_receiver_is_retried_and_delays_nothing(env: Env) -> Outcome {
    env.services.releases.respond(&env.namespace, 503);
    let web = env.deploy(calling_back(&env)).await?;
    let failing =
        web.until(60, "NotCalledBack", |r| condition(r, "NotCalledBack").is_some()).await?;
    same("the stage", &failing["status"]["lastCallbackStageId"], &Value::Null)?;
    env.services.releases.respond(&env.namespace, 204);
    let done = delivered(&web, DONE).await?;
    same("the stage", &done["status"]["lastCallbackStageId"], &env.namespace)?;
    same("NotCalledBack", condition(&done, "NotCalledBack"), None)
}
