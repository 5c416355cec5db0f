//! The page without a browser, above all forms that come twice, late, or when the database is down.

use axum::body::{Body, to_bytes};
use http::Request;
use release::links::LinkTemplate;
use release::model::{LaunchRequest, ReasonCode};
use server::http::Server;
use tower::ServiceExt;

use crate::harness::{Interference, Rig, edited, eventually, request};
use crate::rollouts::App;

/// Posts the form, or gets the page without one, and checks the answer.
pub(super) async fn check(rig: &Rig, path: &str, form: &str, status: u16, text: &str) -> String {
    let request = if form.is_empty() { Request::get(path) } else { Request::post(path) };
    let request = request.header("host", "127.0.0.1").header("sec-fetch-site", "same-origin");
    let request = request.body(Body::from(form.to_owned())).unwrap();
    let response = Server::new(rig.releases.clone()).router().oneshot(request).await.unwrap();
    let found = response.status();
    let html = String::from_utf8(to_bytes(response.into_body(), usize::MAX).await.unwrap().into())
        .unwrap();
    assert!(found == status && html.contains(text), "{path} {form}: {found}\n{html}");
    html
}

async fn page_with(rig: &Rig, path: &str, text: &str) -> String {
    eventually(text, async || {
        Some(check(rig, path, "", 200, "").await).filter(|it| it.contains(text))
    })
    .await
}

#[tokio::test]
async fn a_stuck_release_is_marked_and_listed_before_one_that_waits() {
    let rig = Rig::with(&["lab"], |it| it.timings.needs_you_after = Default::default()).await;
    for (service, version, code) in
        [("a", "v2", ReasonCode::PhaseReached), ("b", "broken", ReasonCode::ImageUnavailable)]
    {
        rig.install(request(service, "v1", &["lab"])).await;
        let id = rig.launch(request(service, version, &["lab"])).await.id;
        rig.until(&id, |it| it.needs_you && it.reason.code == code).await;
    }
    let html = check(&rig, "/", "", 200, r#"data-stage="dev" class="s-blocked""#).await;
    assert!(html.find("s-blocked") < html.find("s-waits"));
}

#[tokio::test]
async fn the_launch_form_and_the_history_say_what_has_become_of_a_version() {
    let rig = Rig::start(&["lab"]).await;
    let prod = "stages:\n      prod: {clusters: [lab], replicas: 1}";
    let db = |version| edited(request("db", version, &["lab"]), "stages:", prod);
    rig.install(db("v1")).await;
    let id = rig.launch(db("broken")).await.id;
    let trouble = rig.until_all(&id, ReasonCode::ImageUnavailable).await.reason.label;
    let form = |stage, version| format!("/launch?service=db&stage={stage}&version={version}");
    let html = check(&rig, &form("prod", "broken"), "", 200, "broken skips dev: it has not").await;
    assert_eq!(html.matches("skips dev</small>").count(), 1, "{html}");
    check(&rig, &form("dev", "broken"), "", 200, "This launch joins that release.").await;

    check(&rig, &format!("/releases/{id}/rollback"), "note=%3Cb%3Etypo", 303, "").await;
    rig.until_all(&id, ReasonCode::RolledBack).await;
    let html = check(&rig, &form("prod", "broken"), "", 200, "broken was rolled back in dev").await;
    let listed = html.split("<small>rolled back in dev: ").nth(1).unwrap();
    let listed = listed.split("</small>").next().unwrap().replace("&#39;", "'");
    assert!(listed.starts_with(&trouble) && listed.contains("typo"), "{listed}");
    assert!(!html.contains("<b>typo"));
    check(&rig, "/?service=db", "", 200, &format!(r#""history-{id}" class="s-back""#)).await;

    let html = check(&rig, &form("dev", "v1"), "", 200, "db v1 already runs in dev").await;
    assert!(html.contains("Open the release") && !html.contains("Way back"));
}

#[tokio::test]
async fn a_press_acts_once_and_an_old_page_can_only_stop() {
    let mut rig = Rig::start(&["lab"]).await;
    rig.install(request("db", "v1", &["lab"])).await;
    let noted = LaunchRequest { note: Some("<b>bold".into()), ..request("db", "v2", &["lab"]) };
    let id = rig.launch(noted).await.id;
    rig.until_all(&id, ReasonCode::PhaseReached).await;
    let at = |rest: &str| format!("/releases/{id}{rest}");

    // Outside production nothing asks back.
    let html = check(&rig, &at(""), "", 200, ">Promote to 50%</button>").await;
    assert!(html.contains("bold") && !html.contains("<b>bold"));
    check(&rig, "/?service=db", "", 200, "Latest releases").await;
    check(&rig, &at("/promote?fromPhase=1&toPhase=100"), "", 200, "Why skip a phase?").await;
    check(&rig, &at("/promote"), "fromPhase=1&toPhase=100", 422, "Say why in a note").await;
    check(&rig, &at("/promote"), "fromPhase=one", 422, "is not a percentage").await;
    for _ in 0..2 {
        check(&rig, &at("/promote"), "fromPhase=1&idempotencyKey=a", 303, "").await;
    }
    assert_eq!(rig.until_all(&id, ReasonCode::PhaseReached).await.phase, 50);
    check(&rig, &at("/promote"), "fromPhase=1&idempotencyKey=b", 409, "as it is now").await;
    check(&rig, &at("/pause"), "idempotencyKey=b", 303, "").await;
    check(&rig, "/releases/unknown", "", 404, "Go to the overview").await;

    rig.kill().await;
    let html = check(&rig, &at("/resume"), "idempotencyKey=c", 503, "<b>not</b> saved").await;
    assert!(html.contains(r#"name="idempotencyKey" value="c""#));
}

#[tokio::test]
async fn a_verb_with_side_effects_asks_first_and_names_them() {
    let rig = Rig::start(&["lab"]).await;
    rig.install(request("db", "v1", &["lab"])).await;
    let id = rig.launch(request("db", "v2", &["lab"])).await.id;
    rig.until_all(&id, ReasonCode::PhaseReached).await;
    rig.cluster("lab").send("DELETE", "poddisruptionbudgets/db-dev", serde_json::Value::Null).await;
    rig.until(&id, |it| !it.targets[0].missing.is_empty()).await;

    let html = check(&rig, &format!("/releases/{id}"), "", 200, ">Promote to 50%…</button>").await;
    assert!(html.contains("PodDisruptionBudget db-dev is missing in lab."));
    let confirm = format!("/releases/{id}/promote?fromPhase=1");
    check(&rig, &confirm, "", 200, "is missing in lab. It is created again.").await;
}

#[tokio::test]
async fn a_rollback_overwrites_only_the_change_on_screen() {
    let rig = Rig::start(&["lab"]).await;
    rig.install(request("db", "v1", &["lab"])).await;
    let id = rig.launch(request("db", "v2", &["lab"])).await.id;
    rig.until_all(&id, ReasonCode::PhaseReached).await;
    let (field, rollback) = (r#"name="overwrites" value=""#, format!("/releases/{id}/rollback"));
    check(&rig, &format!("/releases/{id}"), "", 200, &format!("{field}none")).await;

    let template =
        serde_json::json!({"spec": {"containers": [{"name": "app", "image": "app:fix"}]}});
    let edit = serde_json::json!({"spec": {"statefulset": {"spec": {"template": template}}}});
    rig.cluster("lab").send("PATCH", "statefulsetrollouts/db-dev", edit).await;
    rig.until_all(&id, ReasonCode::ChangedSincePlan).await;
    check(&rig, &rollback, "overwrites=none", 409, "that you have not seen").await;

    let html = check(&rig, &format!("{rollback}?overwrites=none"), "", 200, "runs app:fix").await;
    let seen = html.split_once(field).unwrap().1.split_once('"').unwrap().0;
    check(&rig, &rollback, &format!("overwrites={seen}"), 303, "").await;
}

#[tokio::test]
async fn only_the_plan_on_screen_is_launched() {
    let rig = Rig::start(&["a", "b"]).await;
    rig.install(request("db", "v1", &["a", "b"])).await;
    let id = rig.launch(request("db", "v2", &["a", "b"])).await.id;
    rig.until_all(&id, ReasonCode::PhaseReached).await;
    let post = async |fields: &str, status, text| {
        let form =
            format!("service=db&shownService=db&stage=dev&shownStage=dev&version=v1&{fields}");
        check(&rig, "/launch", &form, status, text).await
    };

    post("validateOnly=true&clusters=a", 200, "or supersede it").await;
    let command = "sluice launch db v1 --supersede --stage dev --cluster a --server";
    let html = post("validateOnly=true&clusters=a&supersede=true", 200, command).await;
    let hash = html.split(r#"name="plan" value=""#).nth(1).unwrap().split('"').next().unwrap();
    let launch = |clusters| format!("supersede=true&idempotencyKey=k&plan={hash}&{clusters}");
    post(&launch(""), 422, "Choose at least one cluster").await;
    post(&launch("clusters=a&clusters=b"), 409, "Not launched").await;
    post(&launch("clusters=a"), 303, "").await;
    post(&launch("clusters=a"), 303, "").await;
    assert_eq!(rig.events().await.iter().filter(|it| it.kind == "release.launched").count(), 3);
}

#[tokio::test]
async fn a_link_with_a_mistake_plans_nothing() {
    let rig = Rig::start(&["a", "b"]).await;
    rig.install(request("web", "v1", &["a", "b"])).await;
    for (query, words) in [
        ("service=wbe&stage=dev&version=v1", "There is no service &#34;wbe&#34;"),
        ("service=&stage=dev", "There is no service &#34;&#34;"),
        ("service=web&stage=production", "to launch. Choose from dev."),
        ("service=web&stage=dev&version=", "version is empty"),
        ("service=web&stage=dev&cluster=c", "to launch. Choose from a, b."),
        ("paste=sample&service=wbe", "There is no service"),
    ] {
        let html = check(&rig, &format!("/launch?{query}"), "", 200, words).await;
        assert!(html.contains("There is no plan yet.") && !html.contains(r#"name="plan""#));
    }
    check(&rig, "/launch?service=web&clusters=b", "", 200, "--stage dev --cluster b --server")
        .await;
}

#[tokio::test]
async fn an_unknown_path_gets_a_page_unless_it_belongs_to_the_api() {
    let rig = Rig::start(&[]).await;
    for path in ["/nothing", "/releases", "/releases/1/pause/more", "/v1x"] {
        check(&rig, path, "", 404, "Go to the overview").await;
    }
    for path in ["/v1", "/v1/nothing", "//v1/releases"] {
        check(&rig, path, "", 404, r#""code":"NotFound""#).await;
    }
}

#[tokio::test]
async fn a_release_leads_to_the_log_of_its_broken_pod_and_its_rollout_leads_back() {
    let rig = Rig::start(&["lab"]).await;
    rig.install(request("db", "v1", &["lab"])).await;
    let release = format!("/releases/{}", rig.launch(request("db", "crash", &["lab"])).await.id);
    let pod = format!("{release}/targets/lab/pods/db-dev-3");
    let has = async |path: &str, text: &str| check(&rig, path, "", 200, "").await.contains(text);
    let link = format!("Events and log of <a href=\"{pod}\"");
    eventually("a link to the Pod", async || has(&release, &link).await.then_some(())).await;
    eventually("its log", async || has(&pod, "database.url&#34; is missing").await.then_some(()))
        .await;

    let rollout = "/rollouts/lab/default/statefulsetrollout/db-dev";
    let html = check(&rig, rollout, "", 200, &format!("href=\"{release}\"")).await;
    assert!(!html.contains("rollback-form"), "{html}");
}

#[tokio::test]
async fn a_rollout_and_its_broken_pod_have_the_links_of_the_settings() {
    let link = |label: &str, rest| LinkTemplate {
        label: label.into(),
        url: format!("https://example.com/{rest}"),
    };
    let links = vec![
        link("Graphs", "${cluster}/${namespace}/${workload}/${version}"),
        link("Logs", "${workload}/${pod}"),
        link("Owner", "${service}"),
    ];
    let rig = Rig::with(&["lab"], |it| it.links = links).await;
    App::db(rig.cluster("lab")).install().await.deploy("crash").await;
    let rollout = "/rollouts/lab/default/statefulsetrollout/db";
    let html = page_with(&rig, rollout, "Events and log of").await;
    let logs = r#"href="https://example.com/db/db-3" rel="noreferrer">Logs"#;
    assert!(html.contains(r#"href="https://example.com/lab/default/db/crash""#), "{html}");
    assert!(html.contains(logs) && !html.contains("Owner"), "{html}");
    let html = check(&rig, &format!("{rollout}/pods/db-3"), "", 200, logs).await;
    assert!(!html.contains("Graphs"), "{html}");
}

#[tokio::test]
async fn a_canary_on_probation_in_one_cluster_makes_rollback_the_offer_and_does_not_follow() {
    let rig = Rig::start(&["a", "b"]).await;
    rig.install(request("db", "v1", &["a", "b"])).await;
    rig.cluster("b").interfere(|it| {
        let kills = Interference::Mutate("example.com/liveness", "simcluster.sluice.dev/liveness");
        (it.method() != http::Method::GET).then_some(kills)
    });
    let probed = "pod_annotations: {example.com/liveness-fails-after: 5s}\n    containers:";
    let id = rig.launch(edited(request("db", "v2", &["a", "b"]), "containers:", probed)).await.id;
    let path = format!("/releases/{id}");
    rig.until(&id, |it| it.targets[0].reason.code == ReasonCode::PhaseReached).await;

    let html = page_with(&rig, &path, "It is ready, but on probation until").await;
    let headline = html.split_once(r#"<h2 id="now""#).unwrap().1.split_once("</h2>").unwrap().0;
    assert!(headline.contains("Pods crash"), "{headline}");
    assert!(html.contains(r#"id="rollback" class="primary""#), "{html}");
    assert!(html.contains(">Promote to 50%…<") && !html.contains("Waits for you"), "{html}");
    let promote = format!("{path}/promote");
    let html = check(&rig, &format!("{promote}?fromPhase=1"), "", 200, "Trouble</dt><dd>b: ").await;
    assert!(html.contains("Now</dt><dd>a:") && html.contains("Later</dt><dd>b"), "{html}");

    check(&rig, &promote, "fromPhase=1", 303, "").await;
    let release = rig.until(&id, |it| it.targets[0].updated_replicas == 2).await;
    assert_eq!(release.targets[1].reason.code, ReasonCode::PodsCrash);
    assert_eq!(rig.cluster("b").pods_at("v2").await, 1);
}
