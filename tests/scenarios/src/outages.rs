//! Scenarios of the MinReadySeconds strategy that stop and start the operator, and so need one of their own.

use std::time::Duration;

use serde_json::{Value, json};

use crate::env::{DEPLOYMENTS, Env, Outcome, ensure, same, says};
use crate::kit::PodHistory;
use crate::kit::min_ready::{at_first_step, deploy, is_raised, spec, window};

/// An operator with its webhook.
pub trait Restartable {
    /// Kills it if it runs. The webhook configuration stays.
    fn kill(&mut self) -> impl Future<Output = ()>;

    /// Starts it with this value of the gate `MinReadySecondsStrategy`, and waits until it is ready.
    fn start(&mut self, gate: bool) -> impl Future<Output = ()>;
}

/// Patches the Deployment's spec, once the API server has noticed that the webhook has moved or gone.
async fn edit(env: &Env, spec: &Value) -> Outcome {
    let mut patience = env.patience(env.limit(30));
    while let Err(refused) = env.patch(DEPLOYMENTS, "web", &json!({"spec": spec})).await {
        patience.rest(|| refused.message).await?;
    }
    Ok(())
}

/// The Deployment controller uses up the open window and stops. Later the operator is killed after each of
/// `delays`.
pub async fn a_controller_outage_stops_at_the_current_window(
    env: &Env,
    operator: &mut impl Restartable,
    delays: &[Duration],
) -> Outcome {
    operator.start(true).await;
    let mut own = spec(10, 0, 2);
    own["minReadySeconds"] = json!(2);
    let (mut web, before) = deploy(env, own, &json!([8, "100%"])).await?;
    let history = PodHistory::begin(env, "app=web").await?;
    web.slip("app:v2").await?;
    web.web.until("the window opens", 60, |it| window(it).is_string()).await?;
    operator.kill().await;

    let refused =
        env.patch(DEPLOYMENTS, "web", &json!({"spec": {"minReadySeconds": 0}})).await.err();
    says("lifting the hold", &format!("{refused:?}"), &["webhook"])?;
    // The operator's last write may still be on its way.
    tokio::time::sleep(Duration::from_secs(2)).await;
    let live = web.web.read().await?;
    let open = (2..=8).find(|pods| *window(&live) == format!("{pods}0%")).unwrap_or(0);
    web.web.settles_at(&[("app:v1", 10 - open), ("app:v2", open)]).await?;
    web.stays_at("app:v2", open).await?;

    for delay in delays {
        operator.start(true).await;
        tokio::time::sleep(*delay).await;
        operator.kill().await;
    }
    operator.start(true).await;
    web.stands(1, "app:v2", 8).await?;
    web.finishes("app:v2").await?;
    let fewest = history.read().await?.fewest_healthy();
    ensure(fewest >= 8, || format!("only {fewest} Pods were ready"))?;
    web.is_restored(&before).await
}

/// Even a new template does not switch the strategy.
pub async fn a_release_keeps_its_strategy_when_the_gate_is_switched(
    env: &Env,
    operator: &mut impl Restartable,
) -> Outcome {
    operator.start(false).await;
    let (mut web, before) = deploy(env, spec(3, 1, 1), &json!([1, "100%"])).await?;
    for (began_with_gate, first, second) in
        [(false, "app:v2", "app:v3"), (true, "app:v4", "app:v5")]
    {
        web.slip(first).await?;
        let revision = web.waits(1).await?["status"]["canaryStatus"]["canaryRevision"].take();
        operator.kill().await;
        operator.start(!began_with_gate).await;
        edit(env, &spec(3, 1, 1)).await?;
        web.slip(second).await?;
        web.until("restarted", |it| it["status"]["canaryStatus"]["canaryRevision"] != revision)
            .await?;
        web.stands(1, second, 1 + usize::from(began_with_gate)).await?;
        let live = web.web.read().await?;
        same("raised", is_raised(&live), began_with_gate)?;
        same("paused", live["spec"]["paused"] == true, !began_with_gate)?;
        web.finishes(second).await?;
        web.is_restored(&before).await?;
    }
    Ok(())
}

/// The controller raises the fields again, reverts the Pods that got through, and reports Recreate.
pub async fn edits_that_get_past_the_webhook_are_held_or_reported(
    env: &Env,
    operator: &mut impl Restartable,
) -> Outcome {
    const WEBHOOK: &str =
        "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/sluice";
    operator.start(true).await;
    let (web, mut wanted) = at_first_step(env).await?;
    let mut edit_unseen = async |spec: Value, new_pods: u32| -> Outcome {
        operator.kill().await;
        env.send("DELETE", WEBHOOK, "application/json", &json!({})).await?;
        edit(env, &spec).await?;
        web.web
            .until("Pods get through", 60, |it| it["status"]["updatedReplicas"] == new_pods)
            .await?;
        operator.start(true).await;
        Ok(())
    };
    let strategy = spec(6, 1, 3)["strategy"].take();
    edit_unseen(
        json!({"strategy": strategy, "progressDeadlineSeconds": 90, "minReadySeconds": 80}),
        4,
    )
    .await?;
    web.web.until("raised again", 60, is_raised).await?;
    web.web.settles_at(&[("app:v1", 5), ("app:v2", 2)]).await?;

    edit_unseen(json!({"strategy": {"type": "Recreate", "rollingUpdate": null}}), 6).await?;
    web.is_degraded("MinReadyDegradedDriftDetected", "set spec.strategy.type").await?;
    web.delete().await?;
    wanted["spec"]["strategy"] = json!({"type": "Recreate"});
    wanted["spec"]["minReadySeconds"] = json!(80);
    wanted["spec"]["progressDeadlineSeconds"] = json!(90);
    web.is_restored(&wanted).await
}
