//! Behaviour that all kinds of workload share.

use super::*;
use crate::failure_of;

#[tokio::test(start_paused = true)]
async fn pods_are_labelled_in_order_and_a_deleted_one_is_skipped() {
    let label = |name: &str| Label {
        name: name.into(),
        uid: Uid(format!("uid-of-{name}")),
        mark: Mark::Batch { rollout_id: "7".into(), batch: 1 },
    };
    let pods = (0..10).map(|number| label(&format!("web-{number}"))).collect();
    let mut replies: Vec<Reply> = (0..9).map(|number| done(80 + number)).collect();
    replies.insert(3, Reply::failure(409, "another uid"));
    let (asked, report) =
        acted(of_deployment(deployment()), &Action::Label { pods }, replies).await;
    assert_eq!((asked.len(), report.requests, failure_of(&report)), (10, 10, None));
    for (number, asked) in asked.iter().enumerate() {
        let path = format!("/api/v1/namespaces/exch/pods/web-{number}");
        assert_eq!(asked.line, format!("PATCH {path}?fieldManager=sluice"));
    }
    assert_eq!(
        asked[0].body,
        json!({"metadata": {"uid": "uid-of-web-0", "labels": {
            "rollouts.kruise.io/rollout-id": "7", "rollouts.kruise.io/rollout-batch-id": "1",
        }}})
    );
}

#[tokio::test(start_paused = true)]
async fn a_failure_ends_the_labelling() {
    let label = |number: u32| Label {
        name: format!("web-{number}"),
        uid: "u".into(),
        mark: Mark::NoNeedUpdate { rollout_id: "7".into() },
    };
    let pods = (0..20).map(label).collect();
    let replies = (0..8).map(|_| Reply::failure(503, "down")).collect();
    let (asked, report) =
        acted(of_deployment(deployment()), &Action::Label { pods }, replies).await;
    assert_eq!((asked.len(), failure_of(&report)), (4, Some("unknown")));
}

#[tokio::test(start_paused = true)]
async fn a_write_is_pending_until_the_watch_of_its_kind_shows_it() {
    let fake = FakeCluster::start(of_deployment(deployment()), |_| done(190)).await;
    let observed = look(&fake);
    let action = Action::Size(Size::Size { name: "web-old".into(), size: 3 });
    let mut report =
        act(&fake.api_client, &fake.caches, &observed, &action, &|| Proceed::Yes).await;
    let unseen = &mut report.unseen;
    let key = Key::new("exch", "rel");
    let sees = |unseen: &mut PendingWrites| {
        let release_settings = BatchReleaseSettings {
            settings: &Settings::default(),
            keep_paused: false,
            min_ready_gate: false,
        };
        !observe(&fake.caches, &key, release_settings, Outcome::default(), unseen)
            .unwrap()
            .world
            .unseen
    };
    assert!(!sees(unseen));
    let mut sized = set("web:v1", "old", 3, 5);
    sized["metadata"]["resourceVersion"] = json!("190");
    fake.push("replicasets", "MODIFIED", sized).await;
    assert!(sees(unseen));
}

#[tokio::test(start_paused = true)]
async fn a_pause_by_annotation_counts_as_a_change() {
    let fake = FakeCluster::start(of_deployment(deployment()), nothing).await;
    let observed = look(&fake);
    let subject = Subject::new(Front::BatchRelease, Key::new("exch", "rel"));
    let asks = || fake.caches.is_unchanged_with_annotations(&subject, &observed.meta);
    assert!(asks());
    let mut same = release("Deployment");
    same["metadata"]["resourceVersion"] = json!("191");
    fake.push("batchreleases", "MODIFIED", same.clone()).await;
    assert!(asks(), "a status is no wish");
    same["metadata"]["annotations"] = json!({"sluice.dev/paused": "true"});
    fake.push("batchreleases", "MODIFIED", same).await;
    assert!(!asks());
    assert!(look(&fake).world.release.paused);
}

#[tokio::test(start_paused = true)]
async fn the_finalizers_of_others_stay() {
    let path = "/apis/rollouts.kruise.io/v1beta1/namespaces/exch/batchreleases/rel";
    let body = patched(of_deployment(deployment()), &Action::AddFinalizer, path).await;
    let ours = "rollouts.kruise.io/batch-release-finalizer";
    assert_eq!(
        body["metadata"],
        json!({"uid": "uid-of-rel", "resourceVersion": "40", "finalizers": ["other/one", ours]})
    );
    let body = patched(of_deployment(deployment()), &Action::RemoveFinalizer, path).await;
    assert_eq!(body["metadata"]["finalizers"], json!(["other/one"]));
}

#[tokio::test(start_paused = true)]
async fn a_workload_belongs_to_another_release_only_while_that_exists() {
    let control = json!({"kind": "BatchRelease", "name": "other", "uid": "uid-of-other"});
    let mut live = deployment();
    live["metadata"]["annotations"][CONTROL] = json!(control.to_string());
    let mut objects = of_deployment(live);
    let (_, body) = seen(objects.clone()).await;
    assert_eq!(body.control, Control::Free);
    let mut other = release("Deployment");
    other["metadata"]["name"] = json!("other");
    other["metadata"]["uid"] = json!("uid-of-other");
    objects.push(("batchreleases", other));
    let (_, body) = seen(objects).await;
    assert_eq!(body.control, Control::Other { owner: "BatchRelease/other".into() });
}
