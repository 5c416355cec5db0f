//! The state of each Pod's Node, from the Nodes or from the Pods alone.

use engine::world::NodeState::{self, *};

use super::daemonset::of_daemonset;
use super::*;

/// Observes `pod` in a DaemonSet that wants only its three other Pods, of which `up` are new. `ready` is the
/// condition of its Node; without one, Nodes are forbidden.
async fn state(pod: Value, up: usize, ready: Option<&'static str>) -> Option<NodeState> {
    let mut objects = of_daemonset(json!({"type": "OnDelete"}), json!({}));
    let revision = |nth| if nth < up { "new" } else { "old" };
    objects.extend((0..2).map(|nth| ("pods", daemon(&format!("web-{nth}"), revision(nth)))));
    objects.push(("pods", pod));
    let fake = FakeCluster::start(objects, move |asked| match ready {
        None => Reply::failure(403, "nodes is forbidden"),
        Some(_) if asked.line.contains("watch=true") => Reply::Silence,
        Some(ready) => {
            let node = json!({"metadata": {"name": "x"}, "status": {"conditions": [{"type": "Ready", "status": ready}]}});
            Reply::ok(json!({"metadata": {"resourceVersion": "100"}, "items": [node]}))
        }
    })
    .await;
    tokio::spawn(fake.caches.watch_nodes(&fake.api_client.client, None, 1));
    assert_eq!(fake.caches.waiting_for(), ["nodes"]);
    fake.settle().await;
    look(&fake).world.pods.iter().find(|pod| pod.name == "web-x").map(|pod| pod.node_state)
}

fn daemon(name: &str, revision: &str) -> Value {
    pod("DaemonSet", "web", name, json!({"controller-revision-hash": revision}))
}

fn down(revision: &str, status: Value) -> Value {
    let mut pod = daemon("web-x", revision);
    (pod["spec"]["nodeName"], pod["status"]) = (json!("x"), status);
    pod
}

fn unready(reason: &str) -> Value {
    json!({"phase": "Running", "conditions": [
        {"type": "Ready", "status": "False", "reason": reason},
        {"type": "ContainersReady", "status": "True"},
    ]})
}

#[tokio::test(start_paused = true)]
async fn the_node_decides_and_without_it_the_pod() {
    for (status, ready, expect) in [
        (unready(""), None, Unreachable),
        (unready("ReadinessGatesNotReady"), None, Healthy),
        (json!({"phase": "Pending"}), None, Unconfirmed),
        (unready(""), Some("True"), Healthy),
        (unready("ReadinessGatesNotReady"), Some("False"), NotReady),
    ] {
        assert_eq!(state(down("new", status.clone()), 0, ready).await, Some(expect), "{status}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_the_daemonset_gave_up_counts_only_while_the_new_version_is_suspect() {
    for (revision, up, expect) in
        [("old", 0, None), ("new", 1, Some(Unreachable)), ("new", 2, None)]
    {
        assert_eq!(state(down(revision, unready("")), up, Some("Unknown")).await, expect);
    }
}

#[tokio::test(start_paused = true)]
async fn an_agent_that_crashes_and_takes_its_node_down_is_not_excused() {
    let mut status = unready("ContainersNotReady");
    status["containerStatuses"] = json!([{"state": {"waiting": {"reason": "CrashLoopBackOff"}}}]);
    assert_eq!(state(down("new", status), 0, Some("False")).await, Some(Healthy));
}
