//! What has become of a release that is over, and a release over many clusters.

use std::convert::Infallible;
use std::time::Duration;

use axum::body::Body;
use axum::response::IntoResponse;
use axum::{Json, Router};
use http::{Method, StatusCode, Uri};
use release::ReleaseSettings;
use release::links::LinkTemplate;
use release::model::{
    LaunchRequest, ListQuery, ReasonCode, ReleaseState, ReleaseVerb, ReleaseView,
};
use release::settings::ClusterSettings;
use serde_json::json;

use super::Site;
use super::browser::Browser;
use super::forms::check;
use crate::harness::{Rig, caller, edited, request};

fn settings(settings: &mut ReleaseSettings) {
    settings.timings.needs_you_after = Duration::from_secs(1);
    let link = |label: &str, path: &str| LinkTemplate {
        label: label.into(),
        url: format!("https://example.com/{path}"),
    };
    settings.links = vec![link("Dashboard", "d?of=${workload}"), link("Logs", "logs/${pod}")];
    let user_context = Some("eu one".into());
    settings.clusters =
        vec![ClusterSettings { name: "eu-1".into(), user_context, ..Default::default() }];
}

/// Releases a version whose Pods begin to crash once the release is over.
async fn crash_late(rig: &Rig, service: &str, kind: &str) -> ReleaseView {
    let version = |name| edited(request(service, name, &["eu-1"]), "StatefulSet", kind);
    rig.install(version("v1")).await;
    let id = rig.install(version("v2")).await.id;
    let cluster = rig.cluster("eu-1");
    let crash = json!({"metadata": {"annotations": {"simcluster.sluice.dev/crash-after": "1s"}}});
    for pod in cluster.get("pods").await["items"].as_array().unwrap() {
        let name = pod["metadata"]["name"].as_str().unwrap();
        if name.starts_with(service) && resources::version::pod_version(pod).version == "v2" {
            cluster.send("PATCH", &format!("pods/{name}"), crash.clone()).await;
        }
    }
    rig.until(&id, |it| it.present.as_ref().is_some_and(|it| it.reason.message.contains("crashes")))
        .await
}

async fn cancel_halfway(rig: &Rig, service: &str) -> String {
    rig.install(request(service, "v1", &["eu-1"])).await;
    let half = LaunchRequest { phases: vec![50, 100], ..request(service, "v2", &["eu-1"]) };
    let id = rig.launch(half).await.id;
    rig.until_all(&id, ReasonCode::PhaseReached).await;
    rig.verb(&id, ReleaseVerb::Cancel).await;
    rig.until(&id, |it| it.needs_you && it.asked.seen_by == 1).await.id
}

#[tokio::test]
async fn a_service_that_crashes_after_its_release_needs_a_person_until_it_is_rolled_back() {
    let rig = Rig::with(&["eu-1"], settings).await;
    let story = async |service, kind| {
        let release = crash_late(&rig, service, kind).await;
        let id = &release.id;
        assert_eq!((release.state, release.needs_you), (ReleaseState::Done, true));
        let text = server::http::summary(&release);
        for words in ["succeeded; now ", "roll back to v1", "--context 'eu one'", "app:v2"] {
            assert!(text.contains(words), "{words}\n{text}");
        }
        let urgent =
            ListQuery { needs_you: true, service: vec![service.into()], ..Default::default() };
        assert_eq!(rig.releases.releases(&caller(), &urgent).await.unwrap().items[0].id, *id);
        check(&rig, "/", "", 200, &format!("trouble-{service}.dev.eu-1")).await;
        let logs = format!("https://example.com/logs/{service}-dev-");
        let html = check(&rig, &format!("/releases/{id}"), "", 200, &logs).await;
        assert!(html.contains(r#"id="rollback" class="primary""#), "{html}");

        rig.verb(id, ReleaseVerb::Rollback).await;
        assert!(!rig.until_all(id, ReasonCode::RolledBack).await.needs_you);
    };
    tokio::join!(story("cart", "Deployment"), story("queue", "StatefulSet"));
    check(&rig, "/", "", 200, "Nothing needs you").await;
}

#[tokio::test]
async fn two_versions_left_by_a_cancel_outlast_a_restart_and_can_be_finished() {
    let mut rig = Rig::with(&["eu-1"], settings).await;
    let id = cancel_halfway(&rig, "db").await;
    rig.restart().await;
    rig.until(&id, |it| it.needs_you).await;
    check(&rig, "/", "", 200, "db-dev runs v1 and v2, cancelled at 50%.").await;
    let finish = "/launch?service=db&stage=dev&version=v2&phases=50%2C100&clusters=eu-1";
    check(&rig, &format!("/releases/{id}"), "", 200, &finish.replace('&', "&#38;")).await;
    let html = check(&rig, finish, "", 200, "Launch db v2 in 1 cluster of dev").await;
    assert_eq!(html.matches("<small>runs in dev").count(), 2, "{html}");

    rig.install(request("db", "v2", &["eu-1"])).await;
    check(&rig, "/", "", 200, "Nothing needs you").await;
    check(&rig, finish, "", 200, "<small>ran in dev").await;
}

#[tokio::test]
async fn a_release_keeps_its_diff_without_what_somebody_set_by_hand() {
    let rig = Rig::with(&["eu-1"], settings).await;
    rig.install(request("db", "v1", &["eu-1"])).await;
    let env = json!([{"name": "PASSWORD", "value": "hunter2"}]);
    let pod = json!({"containers": [{"name": "app", "image": "app:fix", "env": env}]});
    let edit = json!({"spec": {"statefulset": {"spec": {"template": {"spec": pod}}}}});
    rig.cluster("eu-1").send("PATCH", "statefulsetrollouts/db-dev", edit).await;
    crate::harness::eventually("the edit in the overview", async || {
        let overview = rig.releases.overview(&caller(), &ListQuery::default()).await.unwrap();
        let cell = &overview.services[0].cells[0];
        (cell.version.as_deref() == Some("fix") && cell.label.as_deref() == Some("edited by hand"))
            .then_some(())
    })
    .await;

    let release = rig.install(request("db", "v2", &["eu-1"])).await;
    assert_eq!(release.images, ["registry.example.com/app:v2"]);
    let path = format!("/releases/{}/changes", release.id);
    for path in [format!("/v1{path}"), path] {
        let body = check(&rig, &path, "", 200, "app:fix").await;
        assert!(body.contains("PASSWORD") && !body.contains("hunter2"), "{body}");
    }
}

pub(super) async fn down_and_cancelled(browser: &Browser) {
    let site = Site::start(settings).await;
    let prod = "stages:\n      prod: {clusters: [playground], replicas: 1}";
    let web = || edited(request("web", "v1", &["eu-1"]), "stages:", prod);
    browser.open(&site, "/").await;
    let (down, cancelled, ..) = tokio::join!(
        crash_late(&site.rig, "cart", "Deployment"),
        cancel_halfway(&site.rig, "search"),
        site.rig.install(web()),
        site.rig.install(LaunchRequest { stage: "prod".into(), ..web() }),
    );
    browser.until("document.title.startsWith('(2)') && $('.needs .s-failed')").await;
    browser.sees("v1 and v2").await;
    browser.inspect("overview-now").await;

    browser.screen(375, "light").await;
    let labels = "[...document.querySelectorAll('#service-web td')]\
        .map((it) => getComputedStyle(it, '::before').content).join()";
    assert_eq!(browser.eval(labels).await, r#""dev","prod""#);
    assert_eq!(browser.eval("getComputedStyle($('.matrix thead')).clipPath").await, "inset(50%)");

    browser.open(&site, &format!("/releases/{cancelled}")).await;
    browser.sees("Finish v2…").await;
    browser.inspect("cancelled").await;
    browser.open(&site, &format!("/releases/{}/changes", down.id)).await;
    browser.sees("registry.example.com/app:v1").await;
    browser.inspect("changes").await;
    browser.open(&site, "/?cluster=eu-1").await;
    browser.sees("4 of 4 ready").await;
    browser.inspect("cluster").await;
    browser.click(".needs a").await;
    browser.until("$('.s-failed #rollback.primary') && $('.cells .b')").await;
    browser.inspect("down").await;
    // An open page would go on asking the server that ends here.
    browser.client.goto("about:blank").await.unwrap();
}

/// An API server that has no objects, and refuses to store any.
fn forbidding_cluster() -> Router {
    Router::new().fallback(async |method: Method, uri: Uri| {
        if uri.query().is_some_and(|query| query.contains("watch=true")) {
            return Body::from_stream(futures::stream::pending::<Result<String, Infallible>>())
                .into_response();
        }
        let code = match method {
            Method::GET if uri.path().ends_with("edge-dev") => StatusCode::NOT_FOUND,
            Method::GET if uri.path().contains("/leases/") => StatusCode::NOT_FOUND,
            Method::GET => {
                return Json(json!({"metadata": {"resourceVersion": "1"}, "items": []}))
                    .into_response();
            }
            _ => StatusCode::FORBIDDEN,
        };
        let status = json!({
            "status": "Failure", "code": code.as_u16(), "message": "refused",
            "details": {"name": "edge-dev"},
        });
        (code, Json(status)).into_response()
    })
}

pub(super) async fn many_clusters(browser: &Browser) {
    let site = Site::start(|_| {}).await;
    let names = Vec::from_iter((0..200).map(|number| format!("c-{number:03}")));
    let server = forbidding_cluster();
    for name in &names {
        let settings = ClusterSettings { name: name.clone(), ..Default::default() };
        site.rig.releases.fleet().insert(settings, kube::Client::new(server.clone(), "default"));
    }
    let everywhere = request("edge", "v1", &Vec::from_iter(names.iter().map(String::as_str)));
    let first = "first_clusters: [c-017, c-101, c-199], phases:";
    let id = site.rig.launch(edited(everywhere, "phases:", first)).await.id;
    let release = site.rig.until(&id, |it| it.alike == Some(2)).await;
    let text = server::http::summary(&release);
    assert!(
        text.contains("c-199: write refused") && text.contains("197 of the clusters"),
        "{text}"
    );

    browser.open(&site, &format!("/releases/{id}")).await;
    browser.sees("3 of 200 clusters in trouble: c-017, c-101, c-199").await;
    for (width, element) in [(375, "#troubled"), (1440, "#cluster-c-199")] {
        browser.screen(width, "light").await;
        let is_on_screen = format!("$('{element}').getBoundingClientRect().bottom < innerHeight");
        assert_eq!(browser.eval(&is_on_screen).await, true, "{element} at {width} px");
    }
    browser.inspect("many-clusters").await;
    browser.open(&site, &format!("/releases/{id}?cluster=c-150")).await;
    browser.until("$('#cluster-c-150[aria-current]')").await;

    browser.open(&site, "/?q=c-150").await;
    browser.until("$('#service-edge .pips').innerText == '+194'").await;
    browser.inspect("many-overview").await;
    browser.eval("$('[name=cluster]').value = 'c-150', $('[name=q]').value = ''").await;
    browser.click("[role=search] button").await;
    browser.until("document.title.includes('Cluster c-150') && $('#service-edge .s-held')").await;
    browser.client.goto("about:blank").await.unwrap();
}
