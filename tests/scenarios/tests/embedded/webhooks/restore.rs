//! `abort` and `undo` after a restore from a backup: they roll back, or they say that they cannot.

use std::time::Duration;

use scenarios::backup::Backup;
use scenarios::env::{DEPLOYMENTS, Env, Kind, RELEASED, SETS};
use scenarios::kinds;
use serde_json::Value;
use simulation::in_virtual_time;
use verbs::change::RolloutVerb;
use verbs::{RefusalReason, VerbError};
use view::wait::Goal;

use super::stage::{NAMESPACE, Stage};
use super::user::User;

/// One of three Pods runs `app:v2`.
async fn at_first_step(kind: Kind) -> (Stage, Env) {
    let stage = Stage::set().await;
    stage.released(kind).await;
    let user = User::of(&stage.harness);
    user.set_image(kind, "app:v2").await;
    user.wait(Goal::Paused).await;
    let env = Env {
        client: stage.client.clone(),
        namespace: NAMESPACE.to_owned(),
        look: Duration::from_millis(500),
        patience: 1,
        services: Default::default(),
    };
    (stage, env)
}

async fn abort_is_refused(user: &User, remedy: &str) {
    let result = user.apply(RolloutVerb::Abort).await;
    let Err(VerbError::Refused { reason, message, .. }) = result else { panic!("{result:?}") };
    assert_eq!(reason, RefusalReason::NoStableRevision, "{message}");
    assert!(message.contains(remedy), "{message}");
}

#[test]
fn a_restored_release_can_be_aborted() {
    for kind in kinds::all() {
        in_virtual_time(async {
            let (stage, env) = at_first_step(kind).await;
            let copy = Backup::take(&env, kind).await.unwrap().restore(&env, "copy").await.unwrap();
            let user = User::in_namespace(&stage.harness, &copy.namespace);
            user.wait(Goal::Paused).await;
            assert_eq!(user.stable().await.as_deref(), Some("app:v1"), "{kind:?}");
            user.apply(RolloutVerb::Abort).await.unwrap();
            user.pods("app:v1", 3).await;
        });
    }
}

#[test]
fn without_a_record_abort_fails_and_undo_names_the_target() {
    let kinds =
        kinds::that(|facts| facts.back_in_batches && facts.adopts).map(|kind| (kind, 1, "app:v1"));
    for (kind, revision, image) in kinds.chain([(SETS, 2, "app:v2")]) {
        in_virtual_time(async {
            let (stage, env) = at_first_step(kind).await;
            let backup = Backup::take(&env, kind).await.unwrap().with_rollouts_from_git();
            let copy = backup.restore(&env, "copy").await.unwrap();
            let unknown = |it: &Value| it["status"].to_string().contains("StableRevisionUnknown");
            copy.until(RELEASED, "web", copy.limit(60), "it says so", unknown).await.unwrap();
            let user = User::in_namespace(&stage.harness, &copy.namespace);
            assert_eq!(user.stable().await, None, "{kind:?}");
            abort_is_refused(&user, "--to-revision").await;

            let kept = user.pods(image, if revision == 1 { 2 } else { 1 }).await;
            assert_eq!(user.undo_to(revision).await.unwrap().how, "at once");
            let all = user.pods(image, 3).await;
            assert!(kept.iter().all(|uid| all.contains(uid)), "{kind:?}: a good Pod was replaced");
            let over = |it: &Value| {
                it["status"]["phase"] == "Healthy" && it["status"]["history"]["finished"].is_array()
            };
            copy.until(RELEASED, "web", copy.limit(60), "it is over", over).await.unwrap();
            assert_eq!(user.stable().await.as_deref(), Some(image), "{kind:?}");
        });
    }
}

/// `kubectl replace --force` deletes the ReplicaSets too, and with them the way back.
#[test]
fn abort_and_undo_fail_when_a_replaced_deployment_has_lost_its_stable_revision() {
    in_virtual_time(async {
        let (stage, env) = at_first_step(DEPLOYMENTS).await;
        let mut again = DEPLOYMENTS.manifest("web", 3);
        again["spec"]["template"]["spec"]["containers"][0]["image"] = "app:v2".into();
        env.delete(DEPLOYMENTS, "web").await.unwrap();
        env.create(DEPLOYMENTS, &again).await.unwrap();
        let user = User::of(&stage.harness);
        user.pods("app:v2", 3).await;
        tokio::time::sleep(Duration::from_secs(30)).await;
        let abort = user.apply(RolloutVerb::Abort).await.unwrap_err().to_string();
        assert!(abort.contains("has no release to abort"), "{abort}");
        let undo = user.undo().await.unwrap_err().to_string();
        assert!(undo.contains("apply an earlier manifest"), "{undo}");
    });
}
