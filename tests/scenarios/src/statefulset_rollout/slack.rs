//! Slack messages of both resources. Each scenario names its channel after its namespace.

use serde_json::{Value, json};

use crate::env::{DEPLOYMENTS, Env, Failure, Outcome, RELEASED, same, says};
use crate::kit::{rollout, steps};

/// Waits until the channel has exactly one message for each of `parts`, and returns the last.
async fn shows(env: &Env, parts: &[&str]) -> Result<Value, Failure> {
    let mut patience = env.patience(env.limit(60));
    loop {
        let mut messages = env.services.slack.messages(&env.namespace);
        let texts: Vec<String> = messages.iter().map(|it| it["text"].to_string()).collect();
        if texts.len() == parts.len() && texts.iter().zip(parts).all(|(it, part)| it.contains(part))
        {
            return Ok(messages.pop().unwrap_or_default());
        }
        patience.rest(|| format!("Slack shows {texts:?}, not {parts:?}")).await?;
    }
}

pub(crate) async fn a_rollout_has_one_message_that_is_edited(env: Env) -> Outcome {
    let annotations = json!({
        "sluice.dev/launched-by": "<!channel>", "sluice.dev/release-url": "https://sluice.test/1",
    });
    let web = rollout("web").replicas(2).with("spec/channel", &*env.namespace);
    let mut web = env.deploy(web.with("metadata/annotations", annotations)).await?;
    shows(&env, &["v1: done"]).await?;
    web.change(|r| r.image("app:v2").percent(50).paused(true)).await?;
    let paused = shows(&env, &["v1: done", "v1 to v2: paused"]).await?;
    web.change(|r| r.paused(false)).await?;
    let done = shows(&env, &["v1: done", "v1 to v2: done at 50%"]).await?;
    same("the message", &done["ts"], &paused["ts"])?;
    same("slackMessage.ts", &web.stored().await?["status"]["slackMessage"]["ts"], &done["ts"])?;
    let parts = ["web in test/", "1 of 2 Pods", "by &lt;!channel&gt;", "<https://sluice.test/1|"];
    says("the message", &done["text"].to_string(), &parts)
}

pub(crate) async fn an_annotated_rollout_reports_its_steps(env: Env) -> Outcome {
    let mut web = steps(&env, DEPLOYMENTS, &json!([1, "100%"])).await?;
    let annotations = json!({"notify.sluice.dev/slack-channel": env.namespace});
    env.patch(RELEASED, "web", &json!({"metadata": {"annotations": annotations}})).await?;
    web.change("app:v2").await?;
    shows(&env, &["v1 to v2: waiting for approval"]).await?;
    shows(&env, &["(step 1 of 2). 1 of "]).await?;
    web.approve().await?;
    let done = shows(&env, &["v1 to v2: done"]).await?;
    same("slackMessage.ts", &web.read().await?["status"]["slackMessage"]["ts"], &done["ts"])
}
