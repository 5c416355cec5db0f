//! The cluster knows more than the database: restores, edits by hand, scalings and deletions.

use http::Method;
use release::model::ReasonCode::{
    AmbiguousBudget, ChangedSincePlan, ClusterNotConfigured, PhaseReached, RolledBack,
    StableRevisionUnreadable, Succeeded, UnknownRelease, WorkloadDeleted,
};
use release::model::ReleaseVerb::{Cancel, Pause, Promote, Resume, Retry, Rollback};
use release::model::{
    LaunchRequest, ReleaseOutcome, ReleaseState, ReleaseView, SideEffect, SideEffectKind,
    TakesEffect, VerbRequest,
};
use serde_json::{Value, json};

use crate::harness::{Interference, Rig, call, caller, edited, eventually, request};
use crate::phases::{at_first_phase, on_both_kinds, web};

on_both_kinds!(
    a_restored_rollback_leaves_a_newer_release_alone,
    a_restored_launch_does_not_bring_back_a_withdrawn_version,
    a_restored_phase_is_not_claimed_and_a_pause_writes_no_template,
    a_rollback_of_a_release_that_the_cluster_has_left_behind_blocks,
    a_hotfix_after_the_verb_stays_until_a_retry_has_seen_it,
    without_a_database_the_way_back_is_the_stable_revision,
    a_pause_before_the_first_write_keeps_the_old_template,
    a_restored_promotion_does_not_undo_a_cancellation,
    a_mutated_write_is_recognised_without_its_receipt,
    a_rollback_keeps_a_scaling_by_hand,
    missing_objects_are_announced_and_created_again,
);

impl Rig {
    async fn back_up_file(&self) {
        let statement = format!("VACUUM INTO '{}.backup'", self.database.location);
        eventually("the backup", async || self.database.sql(&statement).await.ok()).await;
    }

    /// Starts again from the backup, or without one from nothing.
    async fn restore_file(&mut self) {
        self.kill().await;
        let file = &self.database.location;
        for suffix in ["", "-wal", "-shm"] {
            let _ = std::fs::remove_file(format!("{file}{suffix}"));
        }
        let _ = std::fs::rename(format!("{file}.backup"), file);
        self.restart().await;
    }
}

/// The object that has the template, and the pointer to the workload's spec in it.
fn holder(kind: &str) -> (&'static str, &'static str) {
    match kind {
        "Deployment" => ("deployments/web-dev", "/spec"),
        _ => ("statefulsetrollouts/web-dev", "/spec/statefulset/spec"),
    }
}

async fn image_tag(rig: &Rig, cluster: &str, kind: &str) -> String {
    let (path, spec) = holder(kind);
    let object = rig.cluster(cluster).get(path).await;
    let image = resources::version::pod_version(&object.pointer(spec).unwrap()["template"]).image;
    resources::version::image_version(&image).to_owned()
}

async fn edit(rig: &Rig, kind: &str, spec: Value) {
    let spec = if kind == "Deployment" { spec } else { json!({"statefulset": {"spec": spec}}) };
    rig.cluster("a").send("PATCH", holder(kind).0, json!({"spec": spec})).await;
}

async fn set_image(rig: &Rig, kind: &str, image: &str) {
    let containers = json!([{"name": "app", "image": image}]);
    edit(rig, kind, json!({"template": {"spec": {"containers": containers}}})).await;
}

fn kinds(effects: &[SideEffect]) -> Vec<SideEffectKind> {
    effects.iter().map(|it| it.kind).collect()
}

fn has_arrived(release: &ReleaseView) -> bool {
    release.asked.seen_by == release.asked.of
}

async fn a_restored_rollback_leaves_a_newer_release_alone(kind: &str) {
    let (mut rig, id) = at_first_phase(kind).await;
    rig.cluster("a").set_reachable(false);
    rig.verb(&id, Rollback).await;
    rig.back_up_file().await;
    rig.cluster("a").set_reachable(true);
    rig.until_all(&id, RolledBack).await;
    let newer = rig.install(edited(web(kind, "v3"), "replicas: 4", "replicas: 5")).await.id;

    rig.restore_file().await;
    let reason = rig.until_all(&id, UnknownRelease).await.reason;
    assert!(reason.message.contains("runs v3") && reason.message.contains(&newer), "{reason:?}");
    rig.verb(&id, Cancel).await;
    rig.until(&id, has_arrived).await;
    assert_eq!(image_tag(&rig, "a", kind).await, "v3");
    assert_eq!(rig.cluster("a").pods_at("v3").await, 5);

    let plan = rig.releases.plan(&caller(), &web(kind, "v4")).await.unwrap();
    assert_eq!(plan.rollback.unwrap().to_version, "v3");
}

async fn a_restored_launch_does_not_bring_back_a_withdrawn_version(kind: &str) {
    let mut rig = Rig::start(&["a", "b"]).await;
    let web = |version| edited(request("web", version, &["a", "b"]), "StatefulSet", kind);
    rig.install(web("v1")).await;
    rig.cluster("b").set_reachable(false);
    let id = rig.launch(LaunchRequest { phases: vec![100], ..web("v2") }).await.id;
    rig.until(&id, |it| it.targets[0].state == ReleaseState::Done).await;
    rig.back_up_file().await;
    rig.verb(&id, Rollback).await;
    rig.cluster("b").set_reachable(true);
    rig.until_all(&id, RolledBack).await;

    rig.restore_file().await;
    let release = rig
        .until(&id, |it| {
            it.targets[0].outcome == Some(ReleaseOutcome::Superseded)
                && it.targets[1].reason.code == UnknownRelease
        })
        .await;
    assert!(release.targets[0].reason.label.starts_with("replaced by v1"), "{release:?}");
    assert_eq!(image_tag(&rig, "b", kind).await, "v1");
}

#[tokio::test]
async fn a_cluster_that_missed_the_withdrawal_does_not_get_the_version_after_a_restore() {
    let mut rig = Rig::start(&["a", "b"]).await;
    rig.install(request("web", "v1", &["a", "b"])).await;
    rig.cluster("b").set_reachable(false);
    let launch = LaunchRequest { phases: vec![100], ..request("web", "v2", &["a", "b"]) };
    let id = rig.launch(launch).await.id;
    rig.until(&id, |it| it.targets[0].state == ReleaseState::Done).await;
    rig.back_up_file().await;
    rig.verb(&id, Rollback).await;
    rig.until(&id, |it| it.targets[0].reason.code == RolledBack).await;

    rig.restore_file().await;
    rig.until(&id, |it| it.targets[0].outcome == Some(ReleaseOutcome::Superseded)).await;
    rig.cluster("b").set_reachable(true);
    rig.until(&id, |it| it.targets[1].reason.code == UnknownRelease).await;
    assert_eq!(image_tag(&rig, "b", "StatefulSet").await, "v1");
    rig.verb(&id, Retry).await;
    rig.until(&id, |it| it.targets[1].reason.code == Succeeded).await;
}

async fn a_restored_phase_is_not_claimed_and_a_pause_writes_no_template(kind: &str) {
    let (mut rig, id) = at_first_phase(kind).await;
    rig.back_up_file().await;
    rig.verb(&id, Rollback).await;
    rig.until_all(&id, RolledBack).await;

    rig.restore_file().await;
    let release = rig.until_all(&id, UnknownRelease).await;
    assert_eq!((release.targets[0].updated_replicas, release.phases[0].reached_at), (0, None));
    assert!(rig.try_verb(&id, Promote).await.is_err());
    rig.verb(&id, Pause).await;
    assert_eq!(rig.until(&id, has_arrived).await.state, ReleaseState::Blocked);
    assert_eq!(image_tag(&rig, "a", kind).await, "v1");

    assert_eq!(rig.verb(&id, Resume).await.results[0].when, TakesEffect::Later);
    rig.verb(&id, Retry).await;
    rig.until_all(&id, PhaseReached).await;
    assert_eq!(rig.cluster("a").pods_at("v2").await, 1);
}

async fn a_rollback_of_a_release_that_the_cluster_has_left_behind_blocks(kind: &str) {
    let mut rig = Rig::start(&["a"]).await;
    rig.install(web(kind, "v1")).await;
    let id = rig.install(web(kind, "v2")).await.id;
    rig.back_up_file().await;
    rig.install(web(kind, "v3")).await;

    rig.restore_file().await;
    rig.until(&id, |it| it.outcome == Some(ReleaseOutcome::Superseded)).await;
    let result = rig.verb(&id, Rollback).await.results.remove(0);
    assert_eq!((result.when, result.reason.unwrap().code), (TakesEffect::Later, UnknownRelease));
    rig.verb(&id, Cancel).await;
    rig.until(&id, has_arrived).await;

    // A server that has not seen the cluster yet can't tell beforehand. Its writer can.
    rig.kill().await;
    let forget = "UPDATE targets SET observed = json_remove(observed, '$.foreign')";
    rig.database.sql(forget).await.unwrap();
    rig.cluster("a").set_reachable(false);
    rig.restart().await;
    rig.verb(&id, Rollback).await;
    rig.cluster("a").set_reachable(true);
    rig.until_all(&id, UnknownRelease).await;
    assert_eq!(image_tag(&rig, "a", kind).await, "v3");
}

async fn a_hotfix_after_the_verb_stays_until_a_retry_has_seen_it(kind: &str) {
    let (rig, id) = at_first_phase(kind).await;
    for (verb, tag) in [(Rollback, "fix-1"), (Retry, "fix-2")] {
        rig.cluster("a").set_reachable(false);
        rig.verb(&id, verb).await;
        set_image(&rig, kind, &format!("app:{tag}")).await;
        rig.cluster("a").set_reachable(true);
        let reason = rig.until_all(&id, ChangedSincePlan).await.reason;
        assert!(reason.message.contains(tag), "{reason:?}");
        assert_eq!(image_tag(&rig, "a", kind).await, tag);
    }
    let results = rig.verb(&id, Retry).await.results;
    assert_eq!(kinds(&results[0].side_effects), [SideEffectKind::Overwrites]);
    rig.until_all(&id, RolledBack).await;
    assert_eq!(rig.cluster("a").pods_at("v1").await, 4);
}

async fn without_a_database_the_way_back_is_the_stable_revision(kind: &str) {
    let (mut rig, _) = at_first_phase(kind).await;
    rig.restore_file().await;
    rig.cluster("a").interfere(|it| {
        let is_revision =
            ["/controllerrevisions/", "/replicasets/"].map(|path| it.uri().path().contains(path));
        is_revision.contains(&true).then_some(Interference::Refuse(http::StatusCode::FORBIDDEN))
    });
    let mut plan = rig.releases.plan(&caller(), &web(kind, "v3")).await.unwrap();
    let reason = plan.targets.remove(0).reason.unwrap();
    assert_eq!((plan.rollback, reason.code), (None, StableRevisionUnreadable));
    if kind == "StatefulSet" {
        let spec = json!({"selector": {}, "maxUnavailable": 4});
        let budget = json!({
            "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
            "metadata": {"name": "all"}, "spec": spec,
        });
        rig.cluster("a").send("POST", "poddisruptionbudgets", budget).await;
        let reason = eventually("another obstacle", async || {
            let mut plan = rig.releases.plan(&caller(), &web(kind, "v3")).await.unwrap();
            plan.targets.remove(0).reason.filter(|it| it.code == AmbiguousBudget)
        })
        .await;
        assert!(reason.message.contains("could not be rolled back"), "{reason:?}");
        rig.cluster("a").send("DELETE", "poddisruptionbudgets/all", Value::Null).await;
    }

    rig.cluster("a").set_reachable(true);
    let id = rig.launch(web(kind, "v3")).await.id;
    assert_eq!(rig.until_all(&id, PhaseReached).await.from.as_deref(), Some("v1"));
    rig.verb(&id, Rollback).await;
    rig.until_all(&id, RolledBack).await;
    assert_eq!(rig.cluster("a").pods_at("v1").await, 4);
}

async fn a_pause_before_the_first_write_keeps_the_old_template(kind: &str) {
    let mut rig = Rig::start(&["a"]).await;
    rig.install(web(kind, "v1")).await;
    rig.cluster("a").interfere(|it| {
        (it.method() != Method::GET).then_some(Interference::Refuse(http::StatusCode::CONFLICT))
    });
    let id = rig.launch(web(kind, "v2")).await.id;
    rig.verb(&id, Pause).await;
    // A new server, so that no write of the launch is under way.
    rig.restart().await;
    rig.cluster("a").set_reachable(true);
    assert_eq!(rig.until(&id, has_arrived).await.state, ReleaseState::Paused);
    assert_eq!(image_tag(&rig, "a", kind).await, "v1");
    rig.verb(&id, Resume).await;
    rig.until_all(&id, PhaseReached).await;
}

async fn a_restored_promotion_does_not_undo_a_cancellation(kind: &str) {
    let (mut rig, id) = at_first_phase(kind).await;
    rig.cluster("a").set_reachable(false);
    rig.verb(&id, Promote).await;
    rig.back_up_file().await;
    rig.verb(&id, Cancel).await;
    // A new server, so that no write of the promotion is under way.
    rig.restart().await;
    rig.cluster("a").set_reachable(true);
    rig.until(&id, has_arrived).await;

    rig.restore_file().await;
    let reason = rig.until_all(&id, UnknownRelease).await.reason;
    assert!(reason.message.contains("was cancelled"), "{reason:?}");
    assert_eq!(rig.cluster("a").pods_at("v2").await, 1);
}

async fn a_mutated_write_is_recognised_without_its_receipt(kind: &str) {
    let mut rig = Rig::start(&["a"]).await;
    rig.install(web(kind, "v1")).await;
    rig.cluster("a")
        .interfere(|_| Some(Interference::Mutate(r#""image":""#, r#""image":"mirror/"#)));
    let id = rig.launch(web(kind, "v2")).await.id;
    rig.until_all(&id, PhaseReached).await;
    assert!(rig.cluster("a").get(holder(kind).0).await.to_string().contains("mirror/"));

    rig.kill().await;
    let forget = "UPDATE targets SET observed = json_remove(observed, '$.receipt')";
    rig.database.sql(forget).await.unwrap();
    rig.cluster("a").set_reachable(false);
    rig.restart().await;
    rig.verb(&id, Rollback).await;
    rig.cluster("a").set_reachable(true);
    rig.until_all(&id, RolledBack).await;
}

async fn a_rollback_keeps_a_scaling_by_hand(kind: &str) {
    let (rig, id) = at_first_phase(kind).await;
    let workload = format!("{}s/web-dev", kind.to_lowercase());
    // The operator would revert a scaling of the StatefulSet itself.
    edit(&rig, kind, json!({"replicas": 6})).await;
    rig.until(&id, |it| it.targets[0].ready_replicas == 6).await;
    assert_eq!(rig.verb(&id, Rollback).await.results[0].side_effects, []);
    rig.until_all(&id, RolledBack).await;
    assert_eq!(rig.cluster("a").pods_at("v1").await, 6);

    let id = rig.install(web(kind, "v3")).await.id;
    let said = rig.verb(&id, Rollback).await.results.remove(0).side_effects;
    assert_eq!(said[0].message, "web-dev in a is scaled: 4 → 6 Pods.");
    rig.until_all(&id, RolledBack).await;
    assert_eq!(rig.cluster("a").get(&workload).await["spec"]["replicas"], 6);
}

async fn missing_objects_are_announced_and_created_again(kind: &str) {
    let (rig, id) = at_first_phase(kind).await;
    let (cluster, budget) = (rig.cluster("a"), "poddisruptionbudgets/web-dev");
    cluster.send("DELETE", budget, Value::Null).await;
    let release = rig
        .until(&id, |it| {
            it.targets[0].missing == ["PodDisruptionBudget"] && it.state == ReleaseState::Waiting
        })
        .await;
    assert_eq!(kinds(&release.verbs.unwrap().promote.side_effects), [SideEffectKind::Creates]);
    rig.verb(&id, Promote).await;
    rig.until(&id, |it| it.state == ReleaseState::Waiting && it.targets[0].missing.is_empty())
        .await;
    cluster.get(budget).await;

    cluster.send("DELETE", &format!("{}s/web-dev", kind.to_lowercase()), Value::Null).await;
    rig.until(&id, |it| it.reason.code == WorkloadDeleted && it.targets[0].missing == [kind]).await;
    let trial = VerbRequest { from_phase: Some(50), validate_only: true, ..VerbRequest::default() };
    let result = rig.releases.verb(&call(), &id, Retry, &trial).await.unwrap().results.remove(0);
    let said = &result.side_effects[0].message;
    assert!(said.contains("every Pod starts on v2") && said.ends_with("brings v1."), "{said}");
    assert_eq!(result.pods, 4);
    rig.verb(&id, Retry).await;
    rig.until_all(&id, PhaseReached).await;
    rig.verb(&id, Promote).await;
    rig.until_all(&id, Succeeded).await;
}

#[tokio::test]
async fn a_cluster_that_is_no_longer_configured_says_so_and_has_no_pending_write() {
    let (mut rig, id) = at_first_phase("StatefulSet").await;
    rig.kill().await;
    let (settings, clock) = (rig.releases.settings().clone(), cluster::Clock::system());
    let fleet = server::Fleet::new(clock.clone(), settings.timings);
    let database = server::Database::open(&rig.database.location).await.unwrap();
    rig.releases = server::Releases::new(settings, database, fleet, clock).await.unwrap();
    let steps = async {
        rig.until_all(&id, ClusterNotConfigured).await;
        let reason = rig.verb(&id, Cancel).await.results.remove(0).reason.unwrap();
        assert_eq!((reason.code, reason.remedy), (ClusterNotConfigured, None));
        rig.until(&id, |it| it.state == ReleaseState::Done).await;
        assert_eq!(rig.releases.stats().pending_writes, 0);
    };
    rig.releases.clone().run(steps).await;

    // The cancellation still arrives if the cluster comes back.
    rig.restart().await;
    rig.until(&id, has_arrived).await;
    let rollout = rig.cluster("a").get("statefulsetrollouts/web-dev").await;
    assert_eq!(rollout["spec"]["pauseRequested"], true);
}
