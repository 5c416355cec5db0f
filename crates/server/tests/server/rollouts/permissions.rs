//! The chart's roles are enough, and with only those for releases each view says what it lacks.

use std::sync::{Arc, Mutex};

use axum::extract::Request;
use cluster::Kind;
use http::{Method, StatusCode};
use release::ErrorCode;
use release::model::Activity::{Approval, Idle};
use release::model::RolloutAction::{Approve, Rollback};
use release::model::{GapKind, PodQuery, RolloutQuery};
use serde_json::Value;

use super::{App, offer};
use crate::harness::{Interference, Rig, caller, eventually};

const FOR_RELEASES: &str =
    include_str!("../../../../../deploy/chart/sluice/templates/api/rbac.yaml");
const FOR_ROLLOUTS: &str =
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

/// Restarts the server with the rules of a template, and returns what they come to refuse.
async fn confine(rig: &mut Rig, template: &str) -> Arc<Mutex<Vec<[String; 3]>>> {
    let lines = template.lines().filter(|it| it.starts_with("- {apiGroups"));
    let rules: Vec<Value> = lines.map(|it| serde_saphyr::from_str(&it[2..]).unwrap()).collect();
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
