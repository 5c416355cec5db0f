//! `status` and `approve` on a workload that is too small for a canary.

use scenarios::env::{DEPLOYMENTS, SETS};
use serde_json::{Value, json};
use simulation::in_virtual_time;
use verbs::change::RolloutVerb;
use view::wait::{Goal, WaitState};

use super::stage::{Stage, more, path, rollouts};
use super::user::User;

#[test]
fn a_step_without_a_canary_is_passed_only_by_naming_the_next() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        stage.released(SETS).await;
        let user = User::of(&stage.harness);
        user.set_image(SETS, "app:broken").await;
        user.pods("app:broken", 1).await;
        stage.patch(&path(SETS), &more(&json!({"replicas": 1}))).await.unwrap();
        let waits = |it: &Value| it["status"].to_string().contains("TooFewReplicas");
        stage.until(&rollouts("/web"), "it waits for Pods", waits).await;
        assert!(!matches!(user.observe(Goal::Paused).await.verdict, WaitState::Reached(_)));
        assert!(user.apply(RolloutVerb::Approve { step: None }).await.is_err());

        user.apply(RolloutVerb::Approve { step: Some(2) }).await.unwrap();
        user.pods("app:v1", 0).await;
        assert_eq!(user.stable().await.as_deref(), Some("app:v1"));
    });
}

/// A change at zero replicas has no steps, so a broken version can reach all Pods without becoming stable.
#[test]
fn abort_ends_the_steps_of_an_undo_to_the_stable_revision() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        stage.released(DEPLOYMENTS).await;
        let (user, web) = (User::of(&stage.harness), path(DEPLOYMENTS));
        user.wait(Goal::Done).await;
        stage.patch(&web, &more(&json!({"replicas": 0}))).await.unwrap();
        user.pods("app:v1", 0).await;
        user.set_image(DEPLOYMENTS, "app:broken").await;
        stage
            .until(&web, "it is seen", |it| {
                it["status"]["observedGeneration"] == it["metadata"]["generation"]
            })
            .await;
        stage.patch(&web, &more(&json!({"replicas": 3}))).await.unwrap();
        user.pods("app:broken", 3).await;
        user.undo().await.unwrap();
        user.wait(Goal::Paused).await;
        user.apply(RolloutVerb::Abort).await.unwrap();
        user.pods("app:broken", 0).await;
        user.pods("app:v1", 3).await;
    });
}
