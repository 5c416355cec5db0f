//! The watch of RolloutChecks.

use std::time::Duration;

use serde_json::json;

use super::fake_cluster::{FakeCluster, nothing, usual};
use super::fake_server::{Reply, script};

fn list(version: &str, preset: &str) -> Reply {
    let check = json!({
        "apiVersion": "sluice.dev/v1alpha1", "kind": "RolloutCheck",
        "metadata": {"namespace": "exch", "name": "web", "resourceVersion": version},
        "spec": {"checks": [{"name": "only", "preset": preset}]},
    });
    Reply::ok(json!({"metadata": {"resourceVersion": version}, "items": [check]}))
}

#[tokio::test(start_paused = true)]
async fn they_are_listed_again_after_a_refused_list_or_watch() {
    let mut objects = usual();
    objects[0].1["metadata"]["annotations"] = json!({"sluice.dev/check": "web"});
    let fake = FakeCluster::start(objects, nothing).await;
    let refusal = || Reply::failure(403, "forbidden");
    let (_open, events) = tokio::sync::mpsc::unbounded_channel();
    let replies =
        [refusal(), list("1", "cpu"), refusal(), list("2", "restarts"), Reply::Stream(events)];
    let (client, log) = script(replies);
    tokio::spawn(fake.caches.watch_checks(&client, None, 1));
    let mut seen = Vec::new();
    for _ in 0..1000 {
        tokio::time::sleep(Duration::from_millis(10)).await;
        if !fake.woken().is_empty() {
            seen.push(fake.look("web").unwrap().world.checks.spec_hash);
        }
    }
    assert!(matches!(&seen[..], [None, Some(first), Some(second)] if first != second), "{seen:?}");
    let watches = Vec::from_iter(log.lines().iter().map(|it| it.contains("watch=true")));
    assert_eq!(watches, [false, false, true, false, true]);
}
