//! One release's error is shown, and stops no other release.

use http::{Method, StatusCode};
use release::ErrorCode;
use release::model::{ListQuery, ReasonCode, ReleaseState, ReleaseVerb};

use crate::harness::{Interference, Rig, call, caller, eventually, request};

/// Accepts a launch of `bad`, and runs the statements before any driver sees it.
async fn launched_then(statements: &str) -> (Rig, String) {
    let mut rig = Rig::start(&["a"]).await;
    rig.kill().await;
    let idle = rig.replica().await;
    let mut launch = request("bad", "v1", &["a"]);
    launch.plan = Some(idle.plan(&caller(), &launch).await.unwrap().hash);
    let id = idle.launch(&call(), &launch).await.unwrap().id;
    idle.database().close().await;
    rig.database.sql(statements).await.unwrap();
    rig.restart().await;
    (rig, id)
}

/// The messages of a release's `release.stalled` events, once there is one.
async fn stalls(rig: &Rig, id: &str) -> Vec<String> {
    eventually("the event", async || {
        let events = rig.events().await.into_iter();
        let stalls =
            events.filter(|it| it.kind == "release.stalled" && it.release.as_deref() == Some(id));
        Some(Vec::from_iter(stalls.map(|it| it.message))).filter(|all| !all.is_empty())
    })
    .await
}

#[tokio::test]
async fn a_release_that_cannot_be_saved_stops_no_other_and_recovers() {
    let (rig, id) = launched_then(
        "CREATE TRIGGER fault BEFORE UPDATE ON releases WHEN NEW.service = 'bad'
         BEGIN SELECT RAISE(ABORT, 'fault'); END",
    )
    .await;
    stalls(&rig, &id).await;
    rig.install(request("good", "v1", &["a"])).await;
    assert_eq!(stalls(&rig, &id).await.len(), 1);

    eventually("the repair", async || rig.database.sql("DROP TRIGGER fault").await.ok()).await;
    rig.until_all(&id, ReasonCode::Succeeded).await;
}

#[tokio::test]
async fn an_unreadable_release_stops_neither_the_start_nor_another_release() {
    let (rig, id) = launched_then("UPDATE releases SET details = 'not JSON'").await;
    let good = rig.install(request("good", "v1", &["a"])).await;
    assert!(stalls(&rig, &id).await[0].contains("unreadable data"));
    assert_eq!(rig.releases.release(&caller(), &id).await.unwrap_err().code(), ErrorCode::Internal);
    let listed = rig.releases.releases(&caller(), &ListQuery::default()).await.unwrap().items;
    assert_eq!(Vec::from_iter(listed.iter().map(|it| &it.id)), [&good.id]);

    let repair = "UPDATE releases SET details = '{}' WHERE service = 'bad'";
    eventually("the repair", async || rig.database.sql(repair).await.ok()).await;
    rig.until_all(&id, ReasonCode::Succeeded).await;
}

#[tokio::test]
async fn unreadable_objects_block_the_target_with_the_cause() {
    let (rig, id) = launched_then("UPDATE documents SET body = '{}' WHERE body LIKE '{%'").await;
    let release = rig.until_states(&id, &[ReleaseState::Blocked]).await;
    assert!(release.reason.message.contains("unreadable data"), "{:?}", release.reason);
    rig.verb(&id, ReleaseVerb::Cancel).await;
}

#[tokio::test]
async fn a_failed_write_is_explained_without_advice_for_the_command_line() {
    let rig = Rig::start(&["a"]).await;
    // Without details, a 404 says that the kind is not served. `sluice` would suggest a command.
    rig.cluster("a").interfere(|request| {
        (request.method() == Method::POST).then_some(Interference::Refuse(StatusCode::NOT_FOUND))
    });
    let id = rig.launch(request("web", "v1", &["a"])).await.id;
    let message = rig.until_all(&id, ReasonCode::NoOperator).await.reason.message;
    assert!(message.ends_with("does not serve this kind."), "{message}");
}
