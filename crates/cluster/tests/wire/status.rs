//! The status: how it is written, and that no decision is taken on an older one.

use cluster::Error;
use cluster::act::status;
use engine::front::statefulset_rollout::{Phase, Status};
use serde_json::{Value, json};

use super::fake_cluster::{FakeCluster, rollout, usual};
use super::fake_server::{Reply, SentRequest};

fn in_progress() -> Status {
    Status {
        phase: Some(Phase::InProgress),
        reason: "evicting 1 Pod".into(),
        replicas: 4,
        ..Status::default()
    }
}

fn stored(version: u32) -> impl FnMut(&SentRequest) -> Reply + Send + 'static {
    move |_| Reply::ok(rollout("web", version))
}

#[tokio::test(start_paused = true)]
async fn a_status_is_put_under_the_version_that_was_read() {
    let fake = FakeCluster::start(usual(), stored(101)).await;
    let seen = fake.look("web").unwrap();
    let version =
        status::statefulset_rollout(&fake.api_client, &fake.caches, &seen, &in_progress(), &[])
            .await;
    assert_eq!(version.unwrap(), "101");
    let asked = fake.log.take();
    assert_eq!(
        asked[0].line,
        "PUT /apis/bedrock.operator.slack.com/v1/namespaces/exch/statefulsetrollouts/web/status\
         ?fieldManager=sluice"
    );
    assert_eq!(
        asked[0].body["metadata"],
        json!({"name": "web", "namespace": "exch", "uid": "uid-of-web", "resourceVersion": "40"})
    );
    assert_eq!(asked[0].body["status"]["phase"], "RolloutInProgress");
    assert_eq!(asked[0].body["status"]["reason"], "evicting 1 Pod");
}

#[tokio::test(start_paused = true)]
async fn what_we_wrote_is_read_back_before_the_watch_shows_it() {
    let fake = FakeCluster::start(usual(), stored(105)).await;
    let seen = fake.look("web").unwrap();
    status::statefulset_rollout(&fake.api_client, &fake.caches, &seen, &in_progress(), &[])
        .await
        .unwrap();
    let ours = |version: &str, phase| {
        let seen = fake.look("web").unwrap();
        assert_eq!((seen.resource_version.as_str(), seen.world.status.phase), (version, phase));
    };
    ours("105", Some(Phase::InProgress));

    // Somebody's label, written before our status and shown after it.
    fake.push("statefulsetrollouts", "MODIFIED", rollout("web", 103)).await;
    ours("105", Some(Phase::InProgress));

    let with_phase = |version: u32, phase: &str| -> Value {
        let mut object = rollout("web", version);
        object["status"] = json!({"phase": phase});
        object
    };
    let shown = with_phase(105, "RolloutInProgress");
    fake.push("statefulsetrollouts", "MODIFIED", shown).await;
    ours("105", Some(Phase::InProgress));
    let later = with_phase(106, "RolloutPaused");
    fake.push("statefulsetrollouts", "MODIFIED", later).await;
    ours("106", Some(Phase::Paused));
}

#[tokio::test(start_paused = true)]
async fn a_recreated_rollout_does_not_inherit_the_written_status() {
    let fake = FakeCluster::start(usual(), stored(105)).await;
    let seen = fake.look("web").unwrap();
    status::statefulset_rollout(&fake.api_client, &fake.caches, &seen, &in_progress(), &[])
        .await
        .unwrap();
    let mut anew = rollout("web", 104);
    anew["metadata"]["uid"] = json!("another");
    fake.push("statefulsetrollouts", "MODIFIED", anew).await;
    let seen = fake.look("web").unwrap();
    assert_eq!((seen.resource_version.as_str(), seen.world.status.phase), ("104", None));
}

#[tokio::test(start_paused = true)]
async fn a_conflict_and_a_deleted_rollout_are_different_errors() {
    async fn written(reply: fn() -> Reply) -> Error {
        let fake = FakeCluster::start(usual(), move |_| reply()).await;
        let seen = fake.look("web").unwrap();
        status::statefulset_rollout(&fake.api_client, &fake.caches, &seen, &in_progress(), &[])
            .await
            .unwrap_err()
    }
    let conflict = written(|| Reply::failure(409, "the object has been modified")).await;
    assert!(conflict.is_conflict() && conflict.is_transient());
    assert_eq!(
        conflict.to_string(),
        "statefulsetrollout exch/web has changed since it was read: the object has been modified"
    );
    assert!(written(|| Reply::failure(404, "not found")).await.is_gone());
    let forbidden = written(|| Reply::failure(403, "no")).await;
    assert!(!forbidden.is_transient());
    let lost = written(|| Reply::Silence).await;
    assert_eq!(
        lost.to_string(),
        "cannot update the status of statefulsetrollout exch/web now: no answer within 10 s"
    );
}
