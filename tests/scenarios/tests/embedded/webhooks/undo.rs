//! `undo` and `history` with a running operator: a version that was rolled back is never gone back to.

use scenarios::env::SETS;
use scenarios::kinds;
use serde_json::json;
use simulation::in_virtual_time;
use verbs::change::RolloutVerb;
use verbs::{RefusalReason, VerbError};
use view::wait::Goal;

use super::stage::{Stage, image};
use super::user::User;

const BY_PERCENT: &str = "/apis/bedrock.operator.slack.com/v1/namespaces/shop/statefulsetrollouts";

async fn undo_is_refused(user: &User, expected: RefusalReason) {
    let result = user.undo().await;
    let Err(VerbError::Refused { reason, message, .. }) = result else { panic!("{result:?}") };
    assert_eq!(reason, expected, "{message}");
    assert!(message.contains("\n  revision ") && message.contains("--to-revision"), "{message}");
}

/// Another `undo` is refused, both at once and after the rollback has finished.
async fn stays_at(user: &User, image: &str) {
    undo_is_refused(user, RefusalReason::AlreadyRolledBack).await;
    user.wait(Goal::Done).await;
    undo_is_refused(user, RefusalReason::AlreadyRolledBack).await;
    assert_eq!(user.stable().await.as_deref(), Some(image));
    user.pods(image, 3).await;
}

async fn create_by_percent(stage: &Stage, first: &str) {
    let mut spec = SETS.manifest("web", 3)["spec"].take();
    spec["template"] = image(first)["spec"]["template"].take();
    spec["podManagementPolicy"] = json!("Parallel");
    let rollout = json!({
        "apiVersion": "bedrock.operator.slack.com/v1", "kind": "StatefulsetRollout",
        "metadata": {"name": "web"},
        "spec": {"percent": 100, "statefulset": {"spec": spec}},
    });
    stage.send("POST", BY_PERCENT, &rollout).await.expect("the rollout is valid");
}

async fn change_by_percent(stage: &Stage, next: &str) {
    let patch = json!({"spec": {"statefulset": image(next)}});
    stage.patch(&format!("{BY_PERCENT}/web"), &patch).await.expect("the change is valid");
}

#[test]
fn a_statefulset_rollout_never_returns_to_a_rejected_version() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        let user = User::of(&stage.harness);
        create_by_percent(&stage, "app:v1").await;
        user.wait(Goal::Done).await;
        change_by_percent(&stage, "app:broken").await;
        user.pods("app:broken", 1).await;
        assert_eq!(user.undo().await.unwrap().to_image, "app:v1");
        stays_at(&user, "app:v1").await;

        change_by_percent(&stage, "app:broken").await;
        user.pods("app:broken", 1).await;
        assert!(user.apply(RolloutVerb::Abort).await.unwrap().changed);
        assert!(!user.apply(RolloutVerb::Abort).await.is_ok_and(|again| again.changed));
        stays_at(&user, "app:v1").await;

        change_by_percent(&stage, "app:v3").await;
        user.wait(Goal::Done).await;
        assert_eq!(user.stable().await.as_deref(), Some("app:v3"));
        assert_eq!(user.undo().await.unwrap().to_image, "app:v1");
        stays_at(&user, "app:v1").await;
    });
}

#[test]
fn a_first_version_that_never_came_up_is_not_stable() {
    in_virtual_time(async {
        let stage = Stage::set().await;
        let user = User::of(&stage.harness);
        create_by_percent(&stage, "app:broken").await;
        user.pods("app:broken", 3).await;
        assert_eq!(user.stable().await, None);
        change_by_percent(&stage, "app:v2").await;
        user.wait(Goal::Done).await;
        undo_is_refused(&user, RefusalReason::NoStableRevision).await;
    });
}

#[test]
fn a_rollout_never_returns_to_a_rejected_version() {
    for kind in kinds::all() {
        in_virtual_time(async {
            let stage = Stage::set().await;
            let user = User::of(&stage.harness);
            stage.released(kind).await;
            user.set_image(kind, "app:broken").await;
            user.pods("app:broken", 1).await;
            assert_eq!(user.undo().await.unwrap().to_image, "app:v1", "{kind:?}");
            stays_at(&user, "app:v1").await;

            user.set_image(kind, "app:v3").await;
            user.wait(Goal::Paused).await;
            user.apply(RolloutVerb::Abort).await.unwrap();
            stays_at(&user, "app:v1").await;

            user.set_image(kind, "app:v4").await;
            user.finish().await;
            assert_eq!(user.stable().await.as_deref(), Some("app:v4"), "{kind:?}");
            assert_eq!(user.undo().await.unwrap().to_image, "app:v1", "{kind:?}");
            user.wait(Goal::Paused).await;
            undo_is_refused(&user, RefusalReason::AlreadyRolledBack).await;
            user.finish().await;
            stays_at(&user, "app:v1").await;
        });
    }
}
