//! The chart's roles are enough, and with only those for releases each view says what it lacks.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};

use axum::extract::Request;
use http::{Method, StatusCode};
use objects::Kind;
use release::ErrorCode;
use release::model::{GapKind, PodQuery, RolloutQuery};
use serde_json::{Value, json};
use view::Activity::{Approval, Idle, Stuck};
use view::RolloutAction::{Approve, Pause, Rollback};

use super::{App, offer, watch};
use crate::harness::{Interference, Rig, TestCluster, caller, eventually, is_review};

pub(super) const FOR_RELEASES: &str =
    include_str!("../../../../../deploy/chart/sluice/templates/api/rbac.yaml");
pub(super) const FOR_ROLLOUTS: &str =
    include_str!("../../../../../deploy/chart/sluice/templates/api/rbac-rollouts.yaml");

/// The group, resource and verb of a request in a namespace.
fn asked(request: &Request) -> Option<[String; 3]> {
    let (api, rest) = request.uri().path().split_once("/namespaces/")?;
    let group = api.strip_prefix("/apis/").and_then(|it| it.split('/').next()).unwrap_or_default();
    let (resource, verb) = match rest.split('/').collect::<Vec<_>>()[1..] {
        [resource] if request.uri().query()?.contains("watch=true") => {
            (resource.to_owned(), "watch")
        }
        [resource] => (resource.to_owned(), "list"),
        [resource, _] => (resource.to_owned(), "get"),
        [resource, _, part] => (format!("{resource}/{part}"), "get"),
        _ => return None,
    };
    let verb = if request.method() == Method::PATCH { "patch" } else { verb };
    Some([group.to_owned(), resource, verb.to_owned()])
}

pub(super) fn rules(template: &str) -> Vec<Value> {
    let lines = template.lines().filter(|it| it.starts_with("- {apiGroups"));
    lines.map(|it| serde_saphyr::from_str(&it[2..]).unwrap()).collect()
}

/// Gives the user `reader` what the chart grants by default, and these rules.
pub(crate) async fn grant_reading(cluster: &TestCluster, more: &[Value]) {
    let by_default = FOR_ROLLOUTS.split_once("{{- if .Values.api.readLogs }}").unwrap().0;
    grant(cluster, [rules(by_default).as_slice(), more].concat()).await;
}

/// Sends the server's requests as the user `reader`, who has only these rules.
pub(super) async fn grant(cluster: &TestCluster, rules: Vec<Value>) {
    let (group, app) = ("rbac.authorization.k8s.io", App::web(cluster));
    let role = json!({"kind": "ClusterRole", "rules": rules});
    let binding = json!({"kind": "ClusterRoleBinding",
        "roleRef": {"apiGroup": group, "kind": "ClusterRole", "name": "reader"},
        "subjects": [{"apiGroup": group, "kind": "User", "name": "reader"}]});
    for (plural, mut object) in [("clusterroles", role), ("clusterrolebindings", binding)] {
        object["apiVersion"] = json!(format!("{group}/v1"));
        object["metadata"] = json!({"name": "reader"});
        app.send("POST", &format!("/apis/{group}/v1/{plural}"), object).await;
    }
    cluster.interfere(|_| Some(Interference::Impersonate("reader")));
}

/// Restarts the server with the rules of a template, and returns what they come to refuse.
async fn confine(rig: &mut Rig, template: &str) -> Arc<Mutex<Vec<[String; 3]>>> {
    let rules = rules(template);
    let refused = Arc::new(Mutex::new(Vec::new()));
    let record = Arc::clone(&refused);
    rig.cluster("a").interfere(move |request| {
        let asked = asked(request).filter(|it| it[1] != "leases")?;
        let allows = |rule: &Value| {
            let mut lists = ["apiGroups", "resources", "verbs"].into_iter().zip(&asked);
            lists.all(|(list, it)| rule[list].as_array().unwrap().contains(&it.as_str().into()))
        };
        (!rules.iter().any(allows)).then(|| {
            record.lock().unwrap().push(asked.clone());
            Interference::Refuse(StatusCode::FORBIDDEN)
        })
    });
    rig.restart().await;
    refused
}

#[tokio::test]
async fn the_role_for_rollouts_is_enough_in_a_further_namespace() {
    let mut rig = Rig::with(&["a"], |it| it.watch_namespaces = vec!["shop".into()]).await;
    let refused = confine(&mut rig, FOR_ROLLOUTS).await;
    let rollouts = rig.releases.rollouts().await.unwrap();
    let web = App { namespace: "shop", ..App::web(rig.cluster("a")) };
    let apps = [
        web,
        App { name: "agent", kind: Some(Kind::DaemonSet), ..web },
        App { name: "db", kind: None, ..web },
    ];
    futures::future::join_all(apps.map(async |app| {
        app.install().await.deploy("v2").await;
        let detail = app.until(&rollouts, Approval, "v2").await;
        let pod =
            format!("{}-{}", app.name, detail.pods.suffixes[detail.pods.pods.find('n').unwrap()]);
        let report = rollouts.pod(&caller(), &app.key(), &pod, &PodQuery::default()).await.unwrap();
        assert_eq!([detail.lacks.clone(), report.lacks].concat(), [""; 0]);
        app.press(&rollouts, &offer(&detail, Rollback)).await.unwrap();
        app.until(&rollouts, Idle, "v1").await;
    }))
    .await;
    // Only the watches for releases need that, in the cluster's own namespace.
    let for_releases = ["policy", "poddisruptionbudgets", "watch"];
    assert!(refused.lock().unwrap().iter().all(|it| *it == for_releases), "{refused:?}");
}

#[tokio::test]
async fn with_the_role_for_releases_alone_each_view_names_what_it_lacks() {
    let mut rig = Rig::start(&["a"]).await;
    confine(&mut rig, FOR_RELEASES).await;
    let (web, rollouts) = (App::web(rig.cluster("a")), rig.releases.rollouts().await.unwrap());
    let agent = App { name: "agent", kind: Some(Kind::DaemonSet), ..web };
    tokio::join!(web.install(), agent.install());
    web.deploy("v2").await;
    let detail = web.until(&rollouts, Approval, "v2").await;

    let list = eventually("the gap", async || {
        let list = rollouts.list(&caller(), &RolloutQuery::default()).unwrap();
        list.gaps.iter().any(|it| it.kind == GapKind::Forbidden).then_some(list)
    })
    .await;
    assert!(list.gaps[0].message.contains("list and watch daemonsets in the namespace default"));
    assert!(list.items.len() == 2 && list.items.iter().all(|it| it.last_seen.is_none()));
    let clusters = rig.releases.clusters(&caller(), &Default::default()).await.unwrap();
    assert!(clusters.items[0].answers);

    assert!(detail.lacks[0].contains("replicasets"), "{detail:?}");
    assert_eq!((detail.steps.len(), detail.row.replicas), (3, 4));
    assert_eq!(offer(&detail, Rollback).refused.unwrap().code, ErrorCode::ClusterRefused);
    let path = "/api/v1/namespaces/default/pods?labelSelector=app%3Dweb";
    let pod = web.send("GET", path, Value::Null).await["items"][0]["metadata"]["name"].take();
    let report = rollouts
        .pod(&caller(), &web.key(), pod.as_str().unwrap(), &PodQuery::default())
        .await
        .unwrap();
    assert!(
        report.lacks[0].contains("get pods/log") && report.lacks[1].contains("list events"),
        "{report:?}"
    );
    web.press(&rollouts, &offer(&detail, Approve)).await.unwrap();

    agent.send("DELETE", &format!("{}/agent", agent.rollouts()), Value::Null).await;
    eventually("the gap to go with the last Rollout of its kind", async || {
        rollouts.list(&caller(), &RolloutQuery::default()).unwrap().gaps.is_empty().then_some(())
    })
    .await;
}

#[tokio::test]
async fn with_the_charts_defaults_buttons_and_logs_name_their_value_before_a_press() {
    let rig = Rig::start(&["a"]).await;
    let web = App::web(rig.cluster("a")).install().await;
    grant_reading(web.cluster, &[]).await;
    web.deploy("v2-crash").await;
    let rollouts = rig.releases.rollouts().await.unwrap();
    let detail = eventually("a broken Pod", async || {
        Some(web.until(&rollouts, Stuck, "v2-crash").await).filter(|it| it.pods.counts.broken > 0)
    })
    .await;
    for offer in [offer(&detail, Pause), offer(&detail, Rollback)] {
        let refused = offer.refused.unwrap();
        assert_eq!((refused.code, &*offer.seen), (ErrorCode::ClusterRefused, ""));
        assert_eq!(
            refused.message,
            "The permission to `patch deployments` and `patch rollouts` in the namespace default of a \
             is missing. Grant that permission to the account that Sluice uses there. In its own \
             cluster, the chart's `api.changeRollouts` does."
        );
    }
    let [lack] = &detail.lacks[..] else { panic!("{detail:?}") };
    assert!(lack.contains("`get pods/log`") && lack.contains("`api.readLogs`"), "{lack}");
}

#[tokio::test]
async fn only_the_buttons_that_the_cluster_denies_are_off_and_none_if_it_does_not_say() {
    let cluster = TestCluster::start().await;
    let web = App::web(&cluster).install().await;
    let may_pause = json!({"apiGroups": ["rollouts.kruise.io"], "resources": ["rollouts"],
        "resourceNames": ["web"], "verbs": ["patch"]});
    grant_reading(&cluster, &[may_pause]).await;
    web.deploy("v2").await;
    let rollouts = watch(&cluster);
    let detail = web.until(&rollouts, Approval, "v2").await;
    let is_off = |detail| [Approve, Pause, Rollback].map(|it| offer(detail, it).refused.is_some());
    assert_eq!(is_off(&detail), [true, false, true]);
    let message = offer(&detail, Approve).refused.unwrap().message;
    assert!(message.contains("`patch rollouts/status`") && !message.contains("chart"), "{message}");

    let reviews = Arc::new(AtomicU32::new(0));
    let count = Arc::clone(&reviews);
    cluster.interfere(move |request| {
        count.fetch_add(is_review(request).into(), Ordering::Relaxed);
        Some(match is_review(request) {
            true => Interference::Refuse(StatusCode::FORBIDDEN),
            false => Interference::Impersonate("reader"),
        })
    });
    let unasked = watch(&cluster);
    let open = web.until(&unasked, Approval, "v2").await;
    assert_eq!(is_off(&open), [false; 3]);
    web.until(&unasked, Approval, "v2").await;
    assert_eq!(reviews.load(Ordering::Relaxed), 3, "each permission is asked for once");

    // A refusal that nobody foresaw has the cluster asked again at once.
    cluster.interfere(|_| Some(Interference::Impersonate("reader")));
    assert_eq!(web.refusal(&unasked, &offer(&open, Approve)).await, ErrorCode::ClusterRefused);
    let after = web.until(&unasked, Approval, "v2").await;
    assert_eq!(is_off(&after), [true, false, true]);
}
