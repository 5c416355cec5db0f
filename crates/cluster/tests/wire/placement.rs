//! Domains and leaders, the watch of Nodes, and what stops an action.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cluster::Trigger;
use engine::inputs::NodeAccess;
use objects::{Front, Key, Subject};
use serde_json::{Value, json};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

use super::fake_cluster::{FakeCluster, pod, rollout, usual};
use super::fake_server::Reply;

fn web() -> Subject {
    Subject::new(Front::StatefulsetRollout, Key::new("exch", "web"))
}

fn node(labels: &Value) -> Value {
    json!({"metadata": {"name": "n1", "resourceVersion": "100", "labels": labels}})
}

fn labelled(ordinal: u32, key: &str, value: &str) -> Value {
    let mut pod = pod(ordinal, 200);
    pod["metadata"]["labels"][key] = json!(value);
    pod
}

fn annotated(annotations: &Value, version: u32) -> Value {
    let mut rollout = rollout("web", version);
    rollout["metadata"]["annotations"] = annotations.clone();
    rollout
}

fn rules() -> Value {
    json!({"sluice.dev/update-by": "zone", "sluice.dev/update-last": "role=primary"})
}

/// Four Pods on a Node of the zone `a`, under a rollout with both rules.
struct Stage {
    fake: FakeCluster,
    forbidden: Arc<AtomicBool>,
    watch: Arc<Mutex<Option<UnboundedSender<Value>>>>,
}

impl Stage {
    async fn new() -> Self {
        let (forbidden, watch) = (Arc::new(AtomicBool::new(false)), Arc::new(Mutex::new(None)));
        let (refuses, open) = (Arc::clone(&forbidden), Arc::clone(&watch));
        let fake = FakeCluster::start(usual(), move |asked| {
            assert!(asked.line.starts_with("GET /api/v1/nodes?"), "{}", asked.line);
            if refuses.load(Ordering::Relaxed) {
                return Reply::failure(403, "nodes is forbidden");
            }
            if asked.line.contains("watch=true") {
                let (sender, events) = unbounded_channel();
                *open.lock().unwrap() = Some(sender);
                return Reply::Stream(events);
            }
            let items = [node(&json!({"zone": "a"}))];
            Reply::ok(json!({"metadata": {"resourceVersion": "100"}, "items": items}))
        })
        .await;
        tokio::spawn(fake.caches.watch_nodes(&fake.api_client.client, Some("shop"), 1));
        fake.push("statefulsetrollouts", "MODIFIED", annotated(&rules(), 101)).await;
        assert_eq!(fake.woken().last(), Some(&("web".to_owned(), Trigger::Changed)));
        Self { fake, forbidden, watch }
    }

    /// Observes as a reconcile does, and returns what it would see next.
    async fn access(&self) -> NodeAccess {
        self.fake.caches.need_nodes(&web(), self.fake.look("web").unwrap().basis.needs_nodes);
        self.fake.settle().await;
        self.fake.look("web").unwrap().world.placement.nodes
    }

    fn domains(&self) -> Vec<String> {
        self.fake.look("web").unwrap().world.placement.domains.into_values().collect()
    }

    async fn push_node(&self, kind: &str, labels: &Value) {
        let event = json!({"type": kind, "object": node(labels)});
        self.watch.lock().unwrap().as_ref().unwrap().send(event).unwrap();
        self.fake.settle().await;
    }

    /// Whether `change` wakes the rollout, and whether it stops an action in the zone `a`.
    async fn effect(&self, change: impl Future<Output = ()>) -> (bool, bool) {
        let mut basis = self.fake.look("web").unwrap().basis;
        basis.domain = Some("a".to_owned());
        assert!(self.fake.caches.is_placement_current(&web(), &basis));
        self.fake.woken();
        change.await;
        (!self.fake.woken().is_empty(), !self.fake.caches.is_placement_current(&web(), &basis))
    }
}

#[tokio::test(start_paused = true)]
async fn a_pods_own_label_counts_before_its_nodes_which_outlasts_the_node() {
    let stage = Stage::new().await;
    assert_eq!(stage.fake.look("web").unwrap().world.placement.nodes, NodeAccess::Loading);
    stage.fake.push("pods", "MODIFIED", labelled(1, "zone", "b")).await;
    assert_eq!(stage.access().await, NodeAccess::Known);
    assert_eq!(stage.domains(), ["a", "b", "a", "a"]);
    stage.push_node("DELETED", &json!({"zone": "a"})).await;
    assert_eq!(stage.domains(), ["a", "b", "a", "a"]);
}

#[tokio::test(start_paused = true)]
async fn in_one_namespace_nodes_are_watched_only_while_an_unfinished_rollout_needs_them() {
    let stage = Stage::new().await;
    let is_open = || stage.watch.lock().unwrap().as_ref().is_some_and(|it| !it.is_closed());
    assert!(stage.fake.log.lines().is_empty());
    let mut done = annotated(&rules(), 102);
    done["status"] = json!({"phase": "RolloutDone", "observedGeneration": 1});
    for (rollout, open) in
        [(annotated(&rules(), 101), true), (done, false), (annotated(&rules(), 103), true)]
    {
        stage.fake.push("statefulsetrollouts", "MODIFIED", rollout).await;
        stage.access().await;
        assert_eq!(is_open(), open);
    }
    for ordinal in 0..4 {
        stage.fake.push("pods", "MODIFIED", labelled(ordinal, "zone", "b")).await;
    }
    assert_eq!((stage.access().await, is_open()), (NodeAccess::Known, false));
}

#[tokio::test(start_paused = true)]
async fn a_missing_permission_leaves_the_caches_ready_and_heals() {
    let stage = Stage::new().await;
    stage.forbidden.store(true, Ordering::Relaxed);
    assert_eq!(stage.access().await, NodeAccess::Forbidden);
    assert!(stage.fake.caches.ready() && stage.fake.woken().len() == 1);
    tokio::time::sleep(Duration::from_secs(120)).await;
    assert!(stage.fake.woken().is_empty() && stage.fake.log.lines().len() < 12);
    stage.forbidden.store(false, Ordering::Relaxed);
    tokio::time::sleep(Duration::from_secs(30)).await;
    assert_eq!((stage.fake.woken().len(), stage.access().await), (1, NodeAccess::Known));
}

#[tokio::test(start_paused = true)]
async fn an_action_stops_when_what_it_rests_on_changes() {
    let stage = Stage::new().await;
    stage.access().await;
    let pods = |kind, pod| stage.fake.push("pods", kind, pod);
    for (kind, changed, stops) in [
        ("MODIFIED", labelled(0, "role", "replica"), false),
        ("MODIFIED", labelled(0, "role", "primary"), true),
        ("MODIFIED", labelled(0, "role", "replica"), true),
        ("MODIFIED", labelled(1, "zone", "b"), true),
        ("DELETED", pod(2, 200), false),
        ("ADDED", labelled(2, "zone", "c"), false),
        ("DELETED", labelled(1, "zone", "b"), true),
    ] {
        assert_eq!(stage.effect(pods(kind, changed.clone())).await, (true, stops), "{changed}");
    }
    for (labels, effect) in [
        (json!({"zone": "a"}), (false, false)),
        (json!({"zone": "a", "rack": "1"}), (true, false)),
        (json!({"zone": "d"}), (true, true)),
    ] {
        assert_eq!(stage.effect(stage.push_node("MODIFIED", &labels)).await, effect, "{labels}");
    }
    let mut other = rules();
    other["example.com/note"] = json!("x");
    for (annotations, version, stops) in [(other, 102, false), (json!({}), 103, true)] {
        let change =
            stage.fake.push("statefulsetrollouts", "MODIFIED", annotated(&annotations, version));
        assert_eq!(stage.effect(change).await, (true, stops));
    }
}

#[tokio::test(start_paused = true)]
async fn a_lost_pod_stops_an_action_under_a_limit_but_an_evicted_one_does_not() {
    let stage = Stage::new().await;
    let mut limited = annotated(&json!({"sluice.dev/max-unavailable": "2"}), 102);
    limited["status"] = json!({"evicting": [pod(3, 200)["metadata"]["uid"]]});
    stage.fake.push("statefulsetrollouts", "MODIFIED", limited).await;
    for (ordinal, stops) in [(3, false), (0, true)] {
        let gone = stage.fake.push("pods", "DELETED", pod(ordinal, 200));
        assert_eq!(stage.effect(gone).await, (true, stops), "web-{ordinal}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_lost_pod_stops_the_eviction_of_a_leader_but_not_of_others_in_its_domain() {
    let stage = Stage::new().await;
    stage.access().await;
    stage.fake.push("pods", "MODIFIED", labelled(0, "role", "primary")).await;
    let seen = stage.fake.look("web").unwrap();
    stage.fake.push("pods", "DELETED", pod(2, 201)).await;
    for (victim, goes_on) in [(0, false), (1, true)] {
        let (mut basis, world) = (seen.basis.clone(), &seen.world);
        let evicting = [world.pods[victim].uid.clone()];
        basis.announce(&evicting, &world.status.domains, &world.placement);
        assert_eq!(stage.fake.caches.is_placement_current(&web(), &basis), goes_on);
    }
}

#[tokio::test(start_paused = true)]
async fn an_annotation_that_cannot_be_read_reaches_the_engine() {
    let stage = Stage::new().await;
    let wrong = annotated(
        &json!({"sluice.dev/update-last": "role: primary", "sluice.dev/update-by": "rack"}),
        102,
    );
    stage.fake.push("statefulsetrollouts", "MODIFIED", wrong).await;
    let rules = stage.fake.look("web").unwrap().world.rules;
    assert_eq!(rules.update_by.as_deref(), Some("rack"), "the valid one stays");
    let invalid = rules.invalid.unwrap();
    assert!(invalid.contains("sluice.dev/update-last"), "{invalid}");
}
