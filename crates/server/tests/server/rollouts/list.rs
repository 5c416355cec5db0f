//! What is listed, in which order, and that it is never older than it says.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use cluster::Clock;
use futures::future::join_all;
use objects::Kind;
use release::ErrorCode;
use release::model::{GapKind, RolloutKey, RolloutQuery, RolloutRequest};
use release::settings::ClusterSettings;
use serde_json::{Value, json};
use verbs::Session;
use view::Activity::{Approval, Idle, Stuck, Unready};
use view::RolloutAction;

use super::{App, offer, rows, watch};
use crate::harness::{Rig, TestCluster, call, caller, edited, eventually, request};

#[tokio::test]
async fn every_kind_is_listed_as_by_the_command_and_can_be_rolled_back() {
    let cluster = TestCluster::with_kruise().await;
    let rollouts = watch(&cluster);
    let kinds = Kind::ALL.map(Some).into_iter().chain([None]);
    let apps = kinds.zip(["a", "b", "c", "d", "e", "f", "g"]);
    let apps =
        join_all(apps.map(|(kind, name)| App { name, kind, ..App::web(&cluster) }.install())).await;
    App { namespace: "other", ..App::web(&cluster) }.install().await;
    let seen = join_all(apps.iter().map(async |app| {
        let (version, activity) =
            if app.name == "f" { ("v2-broken", Stuck) } else { ("v2", Approval) };
        app.deploy(version).await;
        app.until(&rollouts, activity, version).await
    }))
    .await;

    let session = Session::new(cluster.client.clone(), "default", "a", Clock::system());
    eventually("the list to agree with the command", async || {
        let listed = verbs::list::list_matching(&session, None, "").await.unwrap();
        let fields = ["namespace", "name", "activity", "version", "replicas"];
        let line = |it: Value, more: [&str; 2]| {
            json!([fields.map(|f| &it[f]), more.map(|f| &it[f])]).to_string()
        };
        let theirs = listed.iter().map(|it| line(json!(it), ["updatedReplicas", "readyReplicas"]));
        let mut ours: Vec<_> =
            rows(&rollouts).iter().map(|it| line(json!(it), ["updated", "ready"])).collect();
        ours.sort();
        theirs.eq(ours).then_some(())
    })
    .await;

    let (mut query, mut names) =
        (RolloutQuery { limit: Some(3), ..RolloutQuery::default() }, Vec::new());
    while names.is_empty() || query.page_token.is_some() {
        let page = rollouts.list(&caller(), &query).unwrap();
        assert_eq!((page.counts.all, page.counts.needs_you, &page.gaps), (8, 7, &Vec::new()));
        names.extend(page.items.into_iter().map(|it| it.key.name));
        query.page_token = page.next_page_token;
    }
    assert_eq!(names, ["f", "a", "b", "c", "d", "e", "g", "web"]);
    let query = RolloutQuery { namespace: vec!["other".into()], ..RolloutQuery::default() };
    let other = rollouts.list(&caller(), &query).unwrap();
    assert_eq!(
        (other.items.len(), other.counts.needs_you, other.counts.needs_you_hidden),
        (1, 0, 7)
    );
    let query = RolloutQuery { q: Some(" BROKEN".into()), ..RolloutQuery::default() };
    assert_eq!(rollouts.list(&caller(), &query).unwrap().counts.all, 1);

    join_all(apps.iter().zip(&seen).map(async |(app, detail)| {
        let back = offer(detail, RolloutAction::Rollback);
        assert_eq!(back.to_version.as_deref(), Some("v1"), "{}", app.name);
        app.press(&rollouts, &back).await.unwrap();
        app.until(&rollouts, Idle, "v1").await;
    }))
    .await;
}

#[tokio::test]
async fn a_silent_cluster_is_shown_as_it_was_and_says_so() {
    let cluster = TestCluster::start().await;
    let (web, rollouts) = (App::web(&cluster).install().await, watch(&cluster));
    web.deploy("v2").await;
    let approve = offer(&web.until(&rollouts, Approval, "v2").await, RolloutAction::Approve);

    cluster.set_reachable(false);
    let mut changes = rollouts.changes();
    while rows(&rollouts)[0].last_seen.is_none() {
        changes.changed().await.unwrap();
    }
    let gaps = rollouts.list(&caller(), &RolloutQuery::default()).unwrap().gaps;
    assert_eq!((gaps.len(), gaps[0].kind), (1, GapKind::Silent));
    let detail = rollouts.detail(&caller(), &web.key()).await.unwrap();
    assert!(detail.row.last_seen.is_some() && detail.offers.is_empty(), "{detail:?}");
    assert_eq!(web.refusal(&rollouts, &approve).await, ErrorCode::ClusterUnavailable);

    cluster.interfere(|_| None);
    eventually("the cluster", async || rows(&rollouts)[0].last_seen.is_none().then_some(())).await;
    web.press(&rollouts, &approve).await.unwrap();
}

#[tokio::test]
async fn a_rollout_that_waits_for_a_silent_operator_is_stuck() {
    let cluster = TestCluster::without_operator().await;
    let (db, rollouts) = (App::db(&cluster), watch(&cluster));
    let lease = json!({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "sluice"},
        "spec": {"holderIdentity": "gone", "leaseDurationSeconds": 15, "renewTime": "2020-01-01T00:00:00.000000Z"}});
    db.send("POST", "/apis/coordination.k8s.io/v1/namespaces/default/leases", lease).await;
    let set = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", 
        "spec": {"selector": {"matchLabels": {"app": "db"}}, "template": db.template("v1")}});
    let rollout = json!({"apiVersion": "bedrock.operator.slack.com/v1", "kind": "StatefulsetRollout",
        "metadata": {"name": "db"}, "spec": {"percent": 100, "rolloutIdentity": "v1", "statefulset": set}});
    db.send("POST", &db.rollouts(), rollout).await;

    let detail = db.until(&rollouts, Stuck, "v1").await;
    assert!(detail.row.needs_you && detail.warnings[0].contains("operator has been silent"));
    assert_eq!(detail.remedies[0].command, "kubectl get pods -n default --context=mine");
    assert!(rows(&rollouts)[0].needs_you);
}

#[tokio::test]
async fn pods_that_were_just_added_need_nobody_and_those_found_unready_do() {
    let cluster = TestCluster::start().await;
    let (web, rollouts) = (App::web(&cluster).install().await, watch(&cluster));
    web.until(&rollouts, Idle, "v1").await;
    let mut nodes = web.send("GET", "/api/v1/nodes", Value::Null).await;
    for node in nodes["items"].as_array_mut().unwrap() {
        let path = format!("/api/v1/nodes/{}", node["metadata"]["name"].as_str().unwrap());
        web.send("PATCH", &path, json!({"spec": {"unschedulable": true}})).await;
    }
    cluster.send("PATCH", "deployments/web", json!({"spec": {"replicas": 5}})).await;

    assert!(!web.until(&rollouts, Unready, "v1").await.row.needs_you);
    assert!(!rows(&rollouts)[0].needs_you);
    assert!(web.until(&watch(&cluster), Unready, "v1").await.row.needs_you);
}

#[tokio::test]
async fn lists_and_repeated_looks_ask_the_cluster_nothing() {
    let cluster = TestCluster::start().await;
    let (web, rollouts) = (App::web(&cluster).install().await, watch(&cluster));
    web.until(&rollouts, Idle, "v1").await;
    let reads = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&reads);
    cluster.interfere(move |it| {
        counter.fetch_add(it.uri().path().ends_with("/replicasets").into(), Ordering::Relaxed);
        None
    });
    for _ in 0..20 {
        web.until(&rollouts, Idle, "v1").await;
    }
    // The start of the watch on its Pods counts as a change.
    assert!(reads.load(Ordering::Relaxed) <= 2, "{reads:?}");

    // No status tells of this change.
    let mut changes = rollouts.changes();
    let pod = cluster.get("pods").await["items"][0]["metadata"]["name"].take();
    let labels = json!({"metadata": {"labels": {"seen": "yes"}}});
    cluster.send("PATCH", &format!("pods/{}", pod.as_str().unwrap()), labels).await;
    changes.changed().await.unwrap();
}

#[tokio::test]
async fn a_stuck_rollout_of_a_release_needs_somebody() {
    let rig = Rig::start(&["a"]).await;
    rig.install(request("cart", "v1", &["a"])).await;
    rig.launch(request("cart", "v2-broken", &["a"])).await;
    let rollouts = rig.releases.rollouts().await.unwrap();
    let cart = App { name: "cart-dev", ..App::db(rig.cluster("a")) };
    let row = cart.until(&rollouts, Stuck, "v2-broken").await.row;
    assert!(row.release.is_some() && row.needs_you && rows(&rollouts)[0].needs_you, "{row:?}");
    assert!(!rows(&rollouts.among_releases())[0].needs_you);
}

#[tokio::test]
async fn a_server_watches_the_namespaces_of_its_settings_and_leaves_releases_to_their_page() {
    let rig = Rig::with(&["a"], |settings| {
        settings.watch_namespaces = vec!["shop".into()];
        let watch_namespaces = vec!["data".into()];
        settings.clusters =
            vec![ClusterSettings { name: "a".into(), watch_namespaces, ..Default::default() }];
    })
    .await;
    let namespaces = ["default", "shop", "data", "private"];
    join_all(namespaces.map(|namespace| App { namespace, ..App::web(rig.cluster("a")) }.install()))
        .await;
    let launch = |version| edited(request("cart", version, &["a"]), "StatefulSet", "Deployment");
    rig.install(launch("v1")).await;
    let id = rig.launch(launch("v2")).await.id;
    let rollouts = rig.releases.rollouts().await.unwrap();
    let cart = App { name: "cart-dev", ..App::web(rig.cluster("a")) };
    let detail = cart.until(&rollouts, Approval, "v2").await;

    let list = rollouts.list(&caller(), &RolloutQuery::default()).unwrap();
    assert_eq!(list.namespaces, ["data", "default", "shop"]);
    let hidden = RolloutKey { namespace: "private".into(), name: "web".into(), ..cart.key() };
    assert_eq!(rollouts.detail(&caller(), &hidden).await.unwrap_err().code, ErrorCode::NotFound);
    let waiting = eventually("the release to wait", async || {
        Some(rig.releases.rollouts().await.unwrap()).filter(|it| rows(it)[0].needs_you)
    })
    .await;
    let counts = waiting.among_releases().list(&caller(), &Default::default()).unwrap().counts;
    assert_eq!((counts.approval, counts.needs_you), (1, 0), "its release is counted");
    assert_eq!(detail.row.release.and_then(|it| it.id), Some(id.clone()));
    assert!(detail.offers.is_empty() && detail.remedies.is_empty());
    let request = RolloutRequest { seen: "any".into(), ..RolloutRequest::default() };
    let refused =
        rig.releases.rollout_action(&call(), &cart.key(), RolloutAction::Pause, &request).await;
    assert_eq!(refused.unwrap_err().code(), ErrorCode::BelongsToRelease);

    // The dashboard has no claims, and goes by the objects.
    let dashboard = watch(rig.cluster("a"));
    let row = cart.until(&dashboard, Approval, "v2").await.row;
    assert_eq!(row.release.and_then(|it| it.url), Some(rig.releases.settings().release_url(&id)));
    assert!(row.needs_you);

    rig.verb(&id, release::model::ReleaseVerb::Cancel).await;
    eventually("the end", async || {
        rig.releases.retire(&call(), "cart", &Default::default()).await.ok()
    })
    .await;
    let retired =
        rig.releases.rollouts().await.unwrap().detail(&caller(), &cart.key()).await.unwrap();
    assert!(retired.row.release.is_none() && !retired.offers.is_empty(), "{retired:?}");
}
