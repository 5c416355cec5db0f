//! A button does what it showed, or nothing.

use std::sync::Arc;

use release::ErrorCode::{InvalidRequest, RolloutChanged};
use release::model::RolloutOffer;
use serde_json::json;
use tokio::sync::Barrier;
use view::Activity::{Approval, Idle, Paused, Stuck};
use view::RolloutAction::{Approve, Pause, Resume, Retry, Rollback};

use super::{App, actions, offer, rows, watch};
use crate::harness::{Interference, TestCluster, eventually, is_write};

#[tokio::test]
async fn a_rollout_is_taken_through_its_steps_and_back() {
    let cluster = TestCluster::start().await;
    let (web, rollouts) = (App::web(&cluster).install().await, watch(&cluster));
    assert_eq!(actions(&web.until(&rollouts, Idle, "v1").await), [""; 0]);
    web.deploy("v2").await;
    let first = web.until(&rollouts, Approval, "v2").await;
    assert_eq!(actions(&first), ["approve", "pause", "rollback"]);
    assert_eq!((first.from.as_deref(), first.pods.counts.new), (Some("v1"), 1));
    assert_eq!(json!(first.steps[0].state), "waits for approval");
    assert_eq!(Vec::from_iter(first.history.iter().map(|it| &it.image)), ["web:v2", "web:v1"]);

    web.press(&rollouts, &offer(&first, Approve)).await.unwrap();
    let second = eventually("the second step", async || {
        Some(web.until(&rollouts, Approval, "v2").await).filter(|it| it.row.progress == "step 2/3")
    })
    .await;
    assert_eq!(web.refusal(&rollouts, &offer(&first, Approve)).await, RolloutChanged);

    // A step and many statuses later, the first page's Pause still means the same.
    web.press(&rollouts, &offer(&first, Pause)).await.unwrap();
    let paused = web.until(&rollouts, Paused, "v2").await;
    assert!(paused.row.needs_you && rows(&rollouts)[0].needs_you);
    assert_eq!(web.refusal(&rollouts, &offer(&second, Pause)).await, RolloutChanged);
    web.press(&rollouts, &offer(&paused, Resume)).await.unwrap();
    let resumed = web.until(&rollouts, Approval, "v2").await;
    web.press(&rollouts, &offer(&resumed, Approve)).await.unwrap();

    // After the end, the way back is a release of its own.
    let done = web.until(&rollouts, Idle, "v2").await;
    assert_eq!(web.refusal(&rollouts, &offer(&second, Rollback)).await, RolloutChanged);
    let outcome = web.press(&rollouts, &offer(&done, Rollback)).await.unwrap();
    assert_eq!((&*outcome.before, &*outcome.after), ("v2", "v1"));
    assert!(outcome.message.contains("through the steps"), "{outcome:?}");
    web.until(&rollouts, Approval, "v1").await;
}

#[tokio::test]
async fn a_statefulset_rollout_is_retried_and_approved_by_percent() {
    let cluster = TestCluster::start().await;
    let (db, rollouts) = (App::db(&cluster).install().await, watch(&cluster));
    db.patch(json!({"spec": {"progressDeadlineSeconds": 1}})).await;
    db.deploy("v2-broken").await;
    let failed = eventually("the deadline", async || {
        let detail = db.until(&rollouts, Stuck, "v2-broken").await;
        actions(&detail).contains(&"retry").then_some(detail)
    })
    .await;
    assert_eq!(actions(&failed), ["retry", "rollback"]);
    db.press(&rollouts, &offer(&failed, Retry)).await.unwrap();
    assert_ne!(db.rollout().await["spec"]["rolloutIdentity"], "v2-broken");
    assert_eq!(db.refusal(&rollouts, &offer(&failed, Retry)).await, RolloutChanged);

    db.patch(json!({"spec": {"progressDeadlineSeconds": null}})).await;
    db.deploy("v3").await;
    let approve = offer(&db.until(&rollouts, Approval, "v3").await, Approve);
    assert_eq!(approve.percents, [50, 75, 100]);
    assert_eq!(db.refusal(&rollouts, &offer(&failed, Rollback)).await, RolloutChanged);
    for percents in [vec![], vec![101]] {
        let wrong = RolloutOffer { percents, ..approve.clone() };
        assert_eq!(db.refusal(&rollouts, &wrong).await, InvalidRequest);
    }
    let outcome = db.press(&rollouts, &approve).await.unwrap();
    assert_eq!((&*outcome.before, &*outcome.after), ("25%", "100%"));
    assert_eq!(db.rollout().await["spec"]["percent"], 100);
}

/// Presses a button, and has `meanwhile` happen between its read and its write.
async fn overtaken(
    app: App<'_>,
    offer: &RolloutOffer,
    rollouts: &server::Rollouts,
    meanwhile: impl Future<Output = ()>,
) -> Result<(), release::ErrorCode> {
    let barrier = Arc::new(Barrier::new(2));
    let mut delay = Some(Interference::Delay(Arc::clone(&barrier)));
    app.cluster.interfere(move |it| delay.take_if(|_| is_write(it)));
    let overtake = async {
        barrier.wait().await;
        meanwhile.await;
        barrier.wait().await;
    };
    let mut press = std::pin::pin!(app.press(rollouts, offer));
    tokio::select! { biased;
        () = overtake => press.await.map(drop).map_err(|it| it.code),
        early = &mut press => panic!("it ended without a write: {early:?}"),
    }
}

#[tokio::test]
async fn what_changes_between_the_read_and_the_write_is_not_overwritten() {
    let cluster = TestCluster::start().await;
    let (web, db) = tokio::join!(App::web(&cluster).install(), App::db(&cluster).install());
    let rollouts = watch(&cluster);

    web.deploy("v2").await;
    let back = offer(&web.until(&rollouts, Approval, "v2").await, Rollback);
    assert_eq!(overtaken(web, &back, &rollouts, web.deploy("v3")).await, Err(RolloutChanged));
    let approve = offer(&web.until(&rollouts, Approval, "v3").await, Approve);
    let noise = web.patch(json!({"metadata": {"labels": {"team": "shop"}}}));
    assert_eq!(overtaken(web, &approve, &rollouts, noise).await, Ok(()));

    db.deploy("v2").await;
    db.until(&rollouts, Approval, "v2").await;
    db.patch(json!({"spec": {"pauseRequested": true}})).await;
    let resume = offer(&db.until(&rollouts, Paused, "v2").await, Resume);
    assert_eq!(overtaken(db, &resume, &rollouts, db.deploy("v3")).await, Err(RolloutChanged));
    assert_eq!(db.rollout().await["spec"]["pauseRequested"], true);
}
