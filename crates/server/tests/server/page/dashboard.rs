//! The screens of rollouts without a browser, as `sluice dashboard` serves them.

use axum::Router;
use axum::body::{Body, to_bytes};
use cluster::Clock;
use futures::StreamExt;
use http::{Request, StatusCode};
use serde_json::{Value, json};
use server::http::Dashboard;
use server::{Rollouts, WatchedCluster};
use tower::ServiceExt;

use crate::harness::{Interference, TestCluster, eventually, is_write, settings};
use crate::rollouts::{App, grant_reading};

/// A context as EKS names it, which must survive as one segment of an address.
const CONTEXT: &str = "arn:aws:eks:eu-1:1:cluster/shop";
const WEB: &str = "/rollouts/arn%3Aaws%3Aeks%3Aeu-1%3A1%3Acluster%2Fshop/default/rollout/web";
const URL: &str = "http://127.0.0.1:8089";

pub(super) async fn dashboard(cluster: &TestCluster, name: &str, url: &str) -> Router {
    let watched = WatchedCluster {
        name: name.to_owned(),
        client: cluster.service_client(),
        namespace: None,
        commands: verbs::commands::Commands::default(),
    };
    let rollouts = Rollouts::watch(vec![watched], Clock::system(), settings().timings);
    rollouts.warm_up().await;
    Dashboard::new(rollouts, url).router()
}

/// Installs the published example under this name, as a chart would, and waits for its Pods.
pub(super) async fn install(cluster: &TestCluster, name: &str) {
    let example = include_str!("../../../../../examples/rollout-deployment.yaml");
    for object in resources::parse(&example.replace("web", name)).unwrap() {
        let plural = if object["kind"] == "Rollout" { "rollouts" } else { "deployments" };
        cluster.send("POST", plural, object).await;
    }
    settled(cluster, name).await;
}

pub(super) async fn settled(cluster: &TestCluster, name: &str) {
    eventually("a settled Rollout", async || {
        let rollout = cluster.get(&format!("rollouts/{name}")).await;
        let status = &cluster.get(&format!("deployments/{name}")).await["status"];
        let counts = ["replicas", "readyReplicas", "updatedReplicas"].map(|it| &status[it]);
        (rollout["status"]["phase"] == "Healthy" && counts == [10; 3]).then_some(())
    })
    .await;
}

pub(super) async fn upgrade(cluster: &TestCluster, name: &str, version: &str) {
    let container =
        json!({"name": name, "image": format!("registry.example.com/{name}:{version}")});
    let patch = json!({"spec": {"template": {"spec": {"containers": [container]}}}});
    cluster.send("PATCH", &format!("deployments/{name}"), patch).await;
}

fn request(method: &str, path: &str) -> http::request::Builder {
    Request::builder().method(method).uri(path).header("host", "127.0.0.1:8089")
}

async fn send(site: &Router, request: http::request::Builder, form: &str) -> (u16, String) {
    let request = request.body(Body::from(form.to_owned())).unwrap();
    let (head, body) = site.clone().oneshot(request).await.unwrap().into_parts();
    let policy = head.headers["content-security-policy"].to_str().unwrap();
    assert!(policy.contains("default-src 'none'") && policy.contains("frame-ancestors 'none'"));
    let body = to_bytes(body, usize::MAX).await.unwrap();
    (head.status.as_u16(), String::from_utf8(body.into()).unwrap())
}

async fn page_with(site: &Router, path: &str, text: &str) -> String {
    eventually(text, async || {
        Some(send(site, request("GET", path), "").await.1).filter(|html| html.contains(text))
    })
    .await
}

/// What a button of the page would send.
fn form_of(html: &str, action: &str) -> String {
    let form = html.split_once(&format!("id=\"{action}-form\"")).unwrap().1;
    format!("seen={}", form.split_once("value=\"").unwrap().1.split_once('"').unwrap().0)
}

/// A cluster in which `web` waits at its first step, and the page that says so.
async fn waiting() -> (TestCluster, Router, String) {
    let cluster = TestCluster::start().await;
    install(&cluster, "web").await;
    upgrade(&cluster, "web", "v2").await;
    let site = dashboard(&cluster, CONTEXT, URL).await;
    let html = page_with(&site, WEB, "Waits for approval at step 1 of 3").await;
    (cluster, site, html)
}

#[tokio::test]
async fn another_site_can_neither_read_nor_press() {
    let (cluster, site, html) = waiting().await;
    let (pause, form) = (format!("{WEB}/pause"), form_of(&html, "pause"));
    for path in [WEB, "/rollouts", "/v1/events", "/nothing"] {
        let rebound = Request::get(path).header("host", "other.invalid:8089");
        let (_, text) = send(&site, rebound, "").await;
        assert!(text.contains("UnknownHost") && text.contains(URL), "{path}: {text}");
    }
    for (name, value) in [
        ("sec-fetch-site", "cross-site"),
        ("sec-fetch-site", "same-site"),
        ("origin", "http://127.0.0.1:3000"),
        ("origin", "null"),
    ] {
        let (status, text) = send(&site, request("POST", &pause).header(name, value), &form).await;
        assert!(status == 403 && text.contains("CrossSite"), "{value}: {text}");
    }
    // A link only asks.
    assert_eq!(send(&site, request("GET", &format!("{pause}?{form}")), "").await.0, 200);
    let is_paused =
        async || cluster.get("rollouts/web").await["spec"]["strategy"]["paused"] == true;
    assert!(!is_paused().await);
    assert_eq!(send(&site, request("POST", &pause).header("origin", URL), &form).await.0, 303);
    assert!(is_paused().await);

    for path in ["/launch", "/audit", "/v1/tokens", "/rollouts/a/default/pod/web"] {
        assert_eq!(send(&site, request("GET", path), "").await.0, 404, "{path}");
    }
}

#[tokio::test]
async fn the_page_has_the_style_and_the_traffic() {
    let cluster = TestCluster::start().await;
    let example =
        include_str!("../../../../../examples/traffic-canary.yaml").replace("search", "web");
    let mut objects = resources::parse(&example).unwrap();
    objects[3]["spec"]["strategy"] = json!({"blueGreen": {
        "trafficRoutings": [{"service": "web", "ingress": {"name": "web"}, "gracePeriodSeconds": 0}],
        "steps": [{"replicas": "20%", "traffic": "10%"}],
    }});
    let plurals = ["deployments", "services", "ingresses", "rollouts"];
    for (plural, object) in plurals.into_iter().zip(objects) {
        cluster.send("POST", plural, object).await;
    }
    settled(&cluster, "web").await;
    upgrade(&cluster, "web", "v2").await;
    let site = dashboard(&cluster, CONTEXT, URL).await;
    let html = page_with(&site, WEB, "Waits for approval at step 1 of 1").await;
    // The cluster has no IngressClass.
    for text in [
        "v2 is on 2 Pods beside the old ones. Traffic to the new Pods: 10% (unverified).",
        "<dd>blue-green</dd>",
        "<dd>to the new Pods: 10% (unverified)</dd>",
        "ingress/web (Ingress class nginx)</dd>",
        "UnknownIngressController",
        "2 Pods, traffic: 10%",
    ] {
        assert!(html.contains(text), "{text} in {html}");
    }
    page_with(&site, "/rollouts", "step 1/1, 10% traffic").await;
}

#[tokio::test]
async fn a_button_acts_once_and_only_with_the_persons_rights() {
    let (cluster, site, html) = waiting().await;
    let (approve, form) = (format!("{WEB}/approve"), form_of(&html, "approve"));
    cluster.interfere(|it| is_write(it).then_some(Interference::Refuse(StatusCode::FORBIDDEN)));
    let (status, text) = send(&site, request("POST", &approve), &form).await;
    assert!(status == 403 && text.contains("Your press changed nothing"), "{text}");
    cluster.interfere(|_| None);

    assert_eq!(send(&site, request("POST", &approve), &form).await.0, 303);
    page_with(&site, WEB, "Waits for approval at step 2 of 3").await;
    for (method, path) in [("POST", approve.clone()), ("GET", format!("{approve}?{form}"))] {
        let (status, text) = send(&site, request(method, &path), &form).await;
        assert!(status == 409 && text.contains("See the rollout as it is now"), "{text}");
    }
    assert_eq!(cluster.pods_at("v2").await, 5);
}

#[tokio::test]
async fn a_person_who_may_only_read_is_told_once_what_the_buttons_lack() {
    let (cluster, ..) = waiting().await;
    grant_reading(&cluster, &[]).await;
    let site = dashboard(&cluster, CONTEXT, URL).await;
    let html = page_with(&site, WEB, "Waits for approval at step 1 of 3").await;
    assert_eq!(html.matches(r#"aria-disabled="true""#).count(), 3, "{html}");
    assert_eq!(html.matches("<code>patch rollouts/status</code>").count(), 1, "{html}");
    let (status, text) = send(&site, request("GET", &format!("{WEB}/rollback")), "").await;
    assert!(status == 403 && text.contains("<code>patch deployments</code>"), "{text}");
}

#[tokio::test]
async fn pods_are_not_counted_if_their_workload_cannot_be_read() {
    let (cluster, ..) = waiting().await;
    let refusal = || Interference::Refuse(StatusCode::FORBIDDEN);
    cluster.interfere(move |it| it.uri().path().contains("/deployments").then(refusal));
    let site = dashboard(&cluster, CONTEXT, URL).await;
    for (path, text) in [("/rollouts", "waits for approval"), (WEB, "none seen")] {
        let html = page_with(&site, path, text).await;
        assert!(!html.contains(" of 0"), "{html}");
    }
}

#[tokio::test]
async fn the_approval_of_a_statefulsetrollout_asks_how_far() {
    let cluster = TestCluster::start().await;
    let example = include_str!("../../../../cli/src/demo/percent/bedrock-tester.yaml");
    let mut rollout = resources::parse(example).unwrap().remove(1);
    rollout["metadata"]["name"] = json!("db");
    rollout["spec"]["statefulset"]["spec"]["replicas"] = json!(4);
    cluster.send("POST", "statefulsetrollouts", rollout.clone()).await;
    let site = dashboard(&cluster, "lab", URL).await;
    let path = "/rollouts/lab/default/statefulsetrollout/db";
    page_with(&site, path, "Nothing is being released").await;

    let spec = &mut rollout["spec"];
    spec["statefulset"]["spec"]["template"]["spec"]["containers"][0]["image"] = json!("db:v2");
    spec["percent"] = json!(25);
    cluster.send("PATCH", "statefulsetrollouts/db", json!({"spec": spec})).await;
    let form = form_of(&page_with(&site, path, "Waits for approval at 25%").await, "approve");
    let approve = format!("{path}/approve");
    let question = page_with(&site, &format!("{approve}?{form}"), r#"value="50" checked"#).await;
    assert!(!question.contains(r#"value="25""#), "{question}");
    assert_eq!(send(&site, request("POST", &approve), &format!("{form}&percent=75")).await.0, 303);
    page_with(&site, path, "Waits for approval at 75%").await;
    assert_eq!(cluster.pods_at("v2").await, 3);
}

#[tokio::test]
async fn a_failed_check_has_its_chart_and_is_skipped_with_a_reason() {
    let cluster = TestCluster::start().await;
    cluster.services.prometheus.set("errors", |_| Some(9.0));
    let web = App::web(&cluster).install().await;
    web.add_check().await;
    web.deploy("v2").await;
    let site = dashboard(&cluster, CONTEXT, URL).await;
    let html = page_with(&site, WEB, "failed its checks").await;
    assert!(
        html.contains("step 1: Failed") && html.contains("<path class=\"limit\" d=\"M"),
        "{html}"
    );
    assert!(html.contains("<code>sum(errors)</code>"), "{html}");
    assert!(html.contains("id=\"retry\"") && !html.contains("id=\"approve\""), "{html}");

    let is_check = |it: &axum::extract::Request| it.uri().path().contains("/rolloutchecks/");
    cluster
        .interfere(move |it| is_check(it).then_some(Interference::Refuse(StatusCode::FORBIDDEN)));
    let other = dashboard(&cluster, CONTEXT, URL).await;
    let html = page_with(&other, WEB, "need the permission to get rolloutchecks").await;
    assert!(html.contains("step 1: Failed") && !html.contains("<code>sum(errors)"), "{html}");

    // The step's Pod may still be starting, which changes what a skip would approve.
    let skip = format!("{WEB}/skipChecks");
    eventually("the skip", async || {
        let question = page_with(&site, &skip, "<input name=\"note\" required>").await;
        let seen = question.split_once("name=\"seen\" value=\"")?.1.split_once('"')?.0;
        let (status, _) =
            send(&site, request("POST", &skip), &format!("seen={seen}&note=known")).await;
        (status == 303).then_some(())
    })
    .await;
    let rollout = cluster.get("rollouts/web").await;
    assert_eq!(rollout["metadata"]["annotations"][resources::step_check::NOTE_ANNOTATION], "known");
}

#[tokio::test]
async fn the_list_is_live_and_a_filter_says_what_it_hides() {
    let (cluster, site, _) = waiting().await;
    let html = page_with(&site, "/rollouts", "<title>(1) Rollouts").await;
    assert!(html.contains(&format!("href=\"{WEB}\"")) && !html.contains("/launch"), "{html}");
    for filter in ["q=%3Cb%3Ex", "namespace=%3Cb%3Ex", "cluster=%3Cb%3Ex", "activity=moving"] {
        let html = page_with(&site, &format!("/rollouts?{filter}"), "No rollout matches").await;
        assert!(html.contains("1 hidden by the filter") && !html.contains("<b>x"), "{html}");
    }

    let stream = request("GET", "/v1/events").body(Body::empty()).unwrap();
    let mut frames = site.clone().oneshot(stream).await.unwrap().into_body().into_data_stream();
    assert!(frames.next().await.unwrap().unwrap().starts_with(b"event: ping"));
    cluster.send("DELETE", "rollouts/web", Value::Null).await;
    assert!(frames.next().await.unwrap().unwrap().starts_with(b"event: progress"));
    page_with(&site, "/rollouts", "No rollouts here").await;
}

#[tokio::test]
async fn a_member_of_a_group_shows_whose_turn_it_is() {
    let cluster = TestCluster::start().await;
    for name in ["shop", "web"] {
        install(&cluster, name).await;
        let group = json!({"metadata": {"annotations": {"sluice.dev/group": "all"}}});
        cluster.send("PATCH", &format!("rollouts/{name}"), group).await;
    }
    upgrade(&cluster, "shop", "v2").await;
    let site = dashboard(&cluster, CONTEXT, URL).await;
    page_with(&site, WEB, "all: it is the turn of shop").await;
}
