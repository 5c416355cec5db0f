//! A Deployment under the MinReadySeconds strategy. The operator needs the gate and its webhook.

use serde_json::{Value, json};

use super::{Steps, Workload, condition};
use crate::env::{DEPLOYMENTS, Env, Failure, Outcome, RELEASES, same};

pub(crate) const MIN_READY: &str = "rollouts.kruise.io/original-min-ready-seconds";
pub(crate) const DEADLINE: &str = "rollouts.kruise.io/original-progress-deadline-seconds";
pub(crate) const UNAVAILABLE: &str = "rollouts.kruise.io/original-max-unavailable";

/// The part of a Deployment's spec that this strategy is about.
pub(crate) fn spec(replicas: u32, surge: impl Into<Value>, unavailable: impl Into<Value>) -> Value {
    let bounds = json!({"maxSurge": surge.into(), "maxUnavailable": unavailable.into()});
    json!({
        "replicas": replicas, "minReadySeconds": 1, "progressDeadlineSeconds": 300,
        "strategy": {"type": "RollingUpdate", "rollingUpdate": bounds},
    })
}

/// A Deployment with an idle Rollout, and the Deployment as it is stored then.
pub(crate) async fn deploy(
    env: &Env,
    spec: Value,
    plan: &Value,
) -> Result<(Steps, Value), Failure> {
    let web = Workload::deploy(env, DEPLOYMENTS, "web", spec).await?;
    web.until("available", 60, |it| it["status"]["availableReplicas"] == it["spec"]["replicas"])
        .await?;
    let web = Steps::of(web, plan).await?;
    let before = web.web.read().await?;
    Ok((web, before))
}

/// Six Pods with a surge of one, waiting at the first of two steps with two Pods of `app:v2`.
pub(crate) async fn at_first_step(env: &Env) -> Result<(Steps, Value), Failure> {
    let (mut web, before) = deploy(env, spec(6, 1, 1), &json!([1, "100%"])).await?;
    web.slip("app:v2").await?;
    web.stands(1, "app:v2", 2).await?;
    Ok((web, before))
}

pub(crate) fn window(deployment: &Value) -> &Value {
    &deployment["spec"]["strategy"]["rollingUpdate"]["maxUnavailable"]
}

pub(crate) fn is_raised(deployment: &Value) -> bool {
    let spec = &deployment["spec"];
    spec["minReadySeconds"] == i32::MAX - 1 && spec["progressDeadlineSeconds"] == i32::MAX
}

impl Steps {
    /// The Deployment is handed back, and apart from the image its spec is byte for byte that of `before`.
    pub(crate) async fn is_restored(&self, before: &Value) -> Outcome {
        self.given_back(before).await?;
        let text = |mut deployment: Value| {
            deployment["spec"]["template"]["spec"]["containers"][0]["image"].take();
            deployment["spec"].to_string()
        };
        same("the spec", text(self.web.read().await?), text(before.clone()))
    }

    /// Waits until the BatchRelease is `Degraded` and the Rollout `Blocked`, with this reason and these words.
    pub(crate) async fn is_degraded(&self, reason: &str, words: &str) -> Outcome {
        let reports = |object: &Value, kind| {
            condition(object, kind).is_some_and(|it| {
                it["reason"] == reason && it["message"].to_string().contains(words)
            })
        };
        self.env
            .until(RELEASES, "web", self.env.limit(60), words, |it| reports(it, "Degraded"))
            .await?;
        self.until(words, |it| reports(it, "Blocked")).await.map(drop)
    }

    /// Exactly this many Pods run the image, and a few seconds later there have been no more.
    pub(crate) async fn stays_at(&self, image: &str, pods: usize) -> Outcome {
        tokio::time::sleep(std::time::Duration::from_secs(4)).await;
        self.web.runs(image, pods).await
    }
}
