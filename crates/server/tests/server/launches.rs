//! Plans, and what a launch refuses.

use release::ErrorCode;
use release::model::{LaunchRequest, ListQuery, ReasonCode, ReleaseState, ReleaseVerb, Show};
use resources::update_rules::UPDATE_LAST;
use serde_json::json;
use server::Problem;

use crate::harness::{Rig, call, caller, edited, eventually, request};

#[tokio::test]
async fn a_launch_is_refused_once_its_plan_is_no_longer_true() {
    let rig = Rig::start(&["a"]).await;
    rig.install(request("web", "v1", &["a"])).await;
    let strict = edited(request("web", "v2", &["a"]), "max_unavailable: 50%", "min_available: 4");
    let plan = rig.releases.plan(&caller(), &strict).await.unwrap();
    assert_eq!(plan.targets[0].reason.as_ref().unwrap().code, ReasonCode::BudgetNeverAllows);
    assert_eq!(plan.rollback.unwrap().to_version, "v1");

    let launch = rig.planned(request("web", "v2", &["a"])).await;
    let budget = json!({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
        "metadata": {"name": "all"}, "spec": {"maxUnavailable": 1, "selector": {}}});
    rig.cluster("a").send("POST", "poddisruptionbudgets", budget).await;
    eventually("another plan", async || {
        (rig.planned(launch.clone()).await != launch).then_some(())
    })
    .await;
    let problem = Problem::from(rig.releases.launch(&call(), &launch).await.unwrap_err());
    assert_eq!(problem.code, ErrorCode::PlanChanged);
    assert_eq!(
        problem.plan.as_ref().unwrap().targets[0].reason.as_ref().unwrap().code,
        ReasonCode::AmbiguousBudget
    );
    assert_eq!(
        rig.releases.version(&caller(), "web", "v2").await.unwrap_err().code(),
        ErrorCode::NotFound
    );

    let id = rig.launch(launch).await.id;
    assert_eq!(rig.until_all(&id, ReasonCode::AmbiguousBudget).await.state, ReleaseState::Blocked);
    let next = rig.planned(request("web", "v3", &["a"])).await;
    let problem = Problem::from(rig.releases.launch(&call(), &next).await.unwrap_err());
    assert_eq!((problem.code, &problem.releases[0].id), (ErrorCode::ReleaseInTheWay, &id));
}

#[tokio::test]
async fn a_bad_launch_is_refused_with_its_place_and_a_remedy() {
    let rig = Rig::start(&["a"]).await;
    let good = || request("web-eu", "v2", &["a"]);
    rig.install(request("web-eu", "v1", &["a"])).await;
    let same_name = edited(request("web", "v2", &["a"]), "dev:", "eu-dev:");
    for (pointer, launch) in [
        ("/plan", good()),
        ("/stage", LaunchRequest { stage: "prod".into(), ..good() }),
        ("/version", LaunchRequest { version: Some("v 2".into()), ..good() }),
        ("/version", LaunchRequest { bedrock: None, images: [].into(), ..good() }),
        ("/images", LaunchRequest { images: [].into(), ..good() }),
        ("/phases", LaunchRequest { phases: vec![50, 1], ..good() }),
        ("/note", LaunchRequest { note: Some("x".repeat(1001)), ..good() }),
        ("/clusters", LaunchRequest { clusters: vec!["b".into()], ..good() }),
        ("/clusters", request("web-eu", "v2", &["b"])),
        ("/service", LaunchRequest { stage: "eu-dev".into(), ..same_name }),
        ("/bedrock", edited(good(), "phases", "phase")),
        ("/bedrock", edited(good(), "StatefulSet", "Deployment")),
    ] {
        let problem = Problem::from(rig.releases.launch(&call(), &launch).await.unwrap_err());
        assert_eq!(
            (problem.status, problem.errors[0].pointer.as_str()),
            (422, pointer),
            "{problem}"
        );
        assert!(problem.remedy.is_some(), "{problem}");
    }
    let taken = LaunchRequest { version: Some("v1".into()), ..good() };
    assert_eq!(
        rig.releases.launch(&call(), &taken).await.unwrap_err().code(),
        ErrorCode::VersionTaken
    );
    assert_eq!(
        rig.database.sql("SELECT verb FROM audit WHERE outcome = 'refused'").await.unwrap().len(),
        13
    );
    assert_eq!(rig.database.sql("SELECT name FROM versions").await.unwrap(), ["v1"]);
}

#[tokio::test]
async fn a_stage_launches_only_in_the_clusters_that_are_open_to_it() {
    let stages = json!([
        {"name": "dev"},
        {"name": "canary", "clusters": ["us-1"]},
        {"name": "prod", "clusters": ["us-*"]},
        {"name": "retired", "clusters": []},
    ]);
    let rig =
        Rig::with(&["lab", "us-1"], |it| it.stages = serde_json::from_value(stages).unwrap()).await;
    let both = |stage: &str| LaunchRequest {
        stage: stage.into(),
        ..edited(request("web", stage, &["lab", "us-1"]), "dev:", &format!("{stage}:"))
    };
    for (stage, reason) in [
        ("dev", "us-1: the server reserves it for canary and prod"),
        ("unlisted", "us-1: the server reserves it for canary and prod"),
        ("prod", "lab: the server limits prod to us-*"),
        ("retired", "lab: the server gives retired no clusters"),
    ] {
        for kind in ["StatefulSet", "Deployment"] {
            let launch = edited(both(stage), "StatefulSet", kind);
            let problem = Problem::from(rig.releases.launch(&call(), &launch).await.unwrap_err());
            assert_eq!(problem.detail, format!("web in {stage} may not use the cluster {reason}."));
            assert_eq!(
                Problem::from(rig.releases.plan(&caller(), &launch).await.unwrap_err()),
                problem
            );
        }
    }
    let audited = rig.database.sql("SELECT outcome FROM audit").await.unwrap();
    assert_eq!(audited, ["refused"; 8]);

    for (stage, cluster) in [("dev", "lab"), ("canary", "us-1"), ("prod", "us-1")] {
        let launch = LaunchRequest { clusters: vec![cluster.into()], ..both(stage) };
        assert_eq!(rig.launch(launch).await.targets[0].cluster, cluster);
    }
    let known = LaunchRequest { bedrock: None, images: [].into(), ..both("dev") };
    let problem = Problem::from(rig.releases.launch(&call(), &known).await.unwrap_err());
    assert!(problem.detail.contains("may not use the cluster us-1"), "{problem}");
}

#[tokio::test]
async fn the_overview_puts_trouble_first_and_marks_what_is_behind() {
    let rig = Rig::start(&["a"]).await;
    let web = |version| {
        edited(
            request("web", version, &["a"]),
            "stages:",
            "stages:\n      prod: {clusters: [a], replicas: 1}",
        )
    };
    let (_, _, prod) = tokio::join!(
        rig.install(request("api", "v1", &["a"])),
        rig.install(web("v1")),
        rig.install(LaunchRequest { stage: "prod".into(), ..web("v1") })
    );
    let id = rig.launch(web("v2")).await.id;
    rig.until_all(&id, ReasonCode::PhaseReached).await;

    let query = ListQuery { limit: Some(1), ..ListQuery::default() };
    let overview = rig.releases.overview(&caller(), &query).await.unwrap();
    assert_eq!(overview.needs_you[0].id, id);
    assert_eq!((overview.counts.all, overview.counts.needs_you, overview.counts.behind), (2, 1, 1));
    let cells = &overview.services[0].cells;
    assert_eq!((cells[0].label.as_deref(), &*cells[0].clusters), (Some("1% reached"), "w"));
    assert_eq!(
        json!(cells[1]),
        json!({"version": "v1", "release": prod.id, "state": "done", "behind": true, "clusters": "."})
    );
    let rest = rig
        .releases
        .overview(&caller(), &ListQuery { page_token: overview.next_page_token, ..query })
        .await
        .unwrap();
    assert_eq!((&*rest.services[0].name, rest.next_page_token), ("api", None));
    let behind =
        ListQuery { show: vec![Show::Behind], stage: vec!["prod".into()], ..ListQuery::default() };
    assert_eq!(
        rig.releases.overview(&caller(), &behind).await.unwrap().services[0].cells,
        cells[1..]
    );
    assert_eq!(
        rig.releases.workloads(&caller(), &ListQuery::default()).await.unwrap().items.len(),
        3
    );
}

#[tokio::test]
async fn removing_notify_settings_removes_the_slack_annotations() {
    let rig = Rig::start(&["a"]).await;
    let web = |version| edited(request("web", version, &["a"]), "StatefulSet", "Deployment");
    let settings = "notify_settings: {launch: {channel: '#web', level: debug}}\n    stages:";
    for (launch, expected) in [
        (edited(web("v1"), "stages:", settings), [Some("#web"), Some("debug")]),
        (web("v2"), [None, None]),
    ] {
        rig.install(launch).await;
        let rollout = rig.cluster("a").get("rollouts/web-dev").await;
        let annotation = |key| rollout["metadata"]["annotations"][key].as_str();
        assert_eq!([resources::slack::CHANNEL, resources::slack::LEVEL].map(annotation), expected);
    }
}

#[tokio::test]
async fn the_order_follows_the_file_and_stays_lifted_for_the_rest_of_a_release() {
    let rig = Rig::start(&["a"]).await;
    let plain = |version| request("web", version, &["a"]);
    let ordered =
        |version| edited(plain(version), "[1, 50, 100]", "[50, 100], update_last: leader");
    let (cluster, path) = (rig.cluster("a"), "statefulsetrollouts/web-dev");
    let annotation =
        async || cluster.get(path).await["metadata"]["annotations"][UPDATE_LAST].take();

    rig.install(ordered("v1")).await;
    assert_eq!(annotation().await, "leader");
    let plan = rig.releases.plan(&caller(), &plain("v2")).await.unwrap();
    let change = plan.changes.iter().find(|it| it.path.ends_with("sluice.dev~1update-last"));
    assert_eq!(change.map(|it| (&it.before, &it.after)), Some((&Some(json!("leader")), &None)));
    rig.install(plain("v2")).await;
    assert_eq!(annotation().await, json!(null));

    let id = rig.launch(ordered("v3")).await.id;
    rig.until_all(&id, ReasonCode::PhaseReached).await;
    assert_eq!(annotation().await, "leader");
    cluster.send("PATCH", path, json!({"metadata": {"annotations": {UPDATE_LAST: null}}})).await;
    rig.verb(&id, ReleaseVerb::Promote).await;
    rig.until_all(&id, ReasonCode::Succeeded).await;
    assert_eq!(annotation().await, json!(null));
}

#[tokio::test]
async fn a_rollback_to_a_version_without_notify_settings_keeps_the_slack_channel() {
    let rig = Rig::start(&["a"]).await;
    let web = |version| edited(request("web", version, &["a"]), "StatefulSet", "Deployment");
    let settings = "notify_settings: {launch: {channel: '#web'}}\n    stages:";
    rig.install(web("v1")).await;
    let id = rig.install(edited(web("v2"), "stages:", settings)).await.id;
    rig.verb(&id, ReleaseVerb::Rollback).await;
    rig.until_all(&id, ReasonCode::RolledBack).await;
    let rollout = rig.cluster("a").get("rollouts/web-dev").await;
    assert_eq!(rollout["metadata"]["annotations"][resources::slack::CHANNEL], "#web");
}
