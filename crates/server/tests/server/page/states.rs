//! The screens when something is wrong, and what keeps them live.

use std::time::Duration;

use release::model::{ReasonCode, ReleaseVerb};
use serde_json::{Value, json};
use server::http::{Server, ServerSettings};
use tokio::time::Instant;

use super::Site;
use super::browser::{Browser, ENTER, HOME, RIGHT};
use crate::harness::{edited, request};

/// Leaves a stuck release behind, and returns its id.
pub(super) async fn stuck(browser: &Browser, site: &Site) -> String {
    let version = |name| request("user-cache", name, &Site::CLUSTERS);
    site.rig.install(version("v1")).await;
    let id = site.rig.launch(version("v2-broken")).await.id;
    site.rig.until_all(&id, ReasonCode::ImageUnavailable).await;
    browser.open(site, &format!("/releases/{id}?cluster=eu-1")).await;
    browser.sees("Roll back to v1, or push the image").await;
    browser.until("$('.s-blocked #rollback.primary') && $('#promote[aria-disabled]')").await;
    browser.inspect("stuck").await;

    browser.click(".pod button").await;
    browser.until("$('.cells').ariaValueText.startsWith('user-cache-dev-3')").await;
    browser
        .devtools(
            "Browser.grantPermissions",
            json!({"permissions": ["clipboardReadWrite", "clipboardSanitizedWrite"]}),
        )
        .await;
    browser.keys(&[HOME, RIGHT, ENTER, ENTER].concat()).await;
    let command = "kubectl --context eu-1 -n default describe pod user-cache-dev-1";
    let copied =
        async || (browser.eval("navigator.clipboard.readText()").await == command).then_some(());
    crate::harness::eventually("the command in the clipboard", copied).await;

    // Only the layout is in question, so the grid is given the letters directly.
    for width in [360, 1440] {
        browser.screen(width, "light").await;
        let fits = "($('pod-grid').dataset.pods = 'n'.repeat(1000), $('pod-grid').draw(), \
            $('.cells').children.length == 1000 && $('#pods').offsetHeight < innerHeight)";
        assert_eq!(browser.eval(fits).await, true, "1,000 Pods at {width} px");
    }

    // A lost Pod comes back on the broken image.
    let start = Instant::now();
    site.rig.cluster("eu-1").send("DELETE", "pods/user-cache-dev-0", Value::Null).await;
    browser
        .until("$('.key').innerText.includes('old 2') && $('.cells').children.length == 4")
        .await;
    eprintln!("a deleted Pod was on the page after {:?}", start.elapsed());
    assert!(browser.has_focus("pod-grid [data-copy]").await, "an update keeps the focus");
    browser.sees("broken 2").await;
    id
}

pub(super) async fn overview_and_audit(browser: &Browser, site: &Site, id: &str) {
    site.rig.verb(id, ReleaseVerb::Pause).await;
    browser.open(site, "/?open=user-cache.dev").await;
    browser.until("document.title.startsWith('(1)') && $('#inside')").await;
    browser.inspect("overview").await;

    // Holding ends when the pointer rests, so it keeps moving here.
    let pointer = "setInterval(() => $('#inside').dispatchEvent(\
        new PointerEvent('pointermove', {bubbles: true, pointerType: 'mouse'})), 500)";
    browser.point_at("#inside").await;
    let moving = browser.eval(pointer).await;
    site.rig.install(request("billing", "v1", &["eu-1"])).await;
    browser.until("$('.pending').innerText == '1 new' && !$('#service-billing')").await;
    browser.eval(&format!("clearInterval({moving})")).await;
    browser.point_at(".logo").await;
    browser.until("$('#service-billing') && $('.pending').hidden").await;

    browser.keys("jjk").await;
    assert!(browser.has_focus(".needs a").await);
    browser.keys(&format!("/serach{ENTER}")).await;
    browser.sees("No service matches “serach”").await;
    browser.until("document.title.startsWith('(1)') && $('#hidden')").await;
    browser.sees("1 hidden by the filter").await;

    browser.open(site, "/audit?since=2020-01-01&by=local").await;
    browser.sees("promote 1% → 50%").await;
    browser.inspect("audit").await;
    browser.notices_faults().await;
}

pub(super) async fn cut_stream(browser: &Browser, site: &mut Site, id: &str) {
    browser.open(site, &format!("/releases/{id}")).await;
    browser.until("$('.live.s-runs')").await;
    site.stop();
    browser.sees("Not live. This page is from").await;
    browser.eval("window.stayed = true").await;
    browser.click("#resume").await;
    browser.sees("Not sent: the server does not answer").await;
    assert_eq!(browser.eval("window.stayed && document.activeElement.id").await, "resume");
    browser.forgive_failed_requests().await;
    browser.inspect("not-sent").await;
    site.rig.verb(id, ReleaseVerb::Rollback).await;
    site.rig.until_all(id, ReasonCode::RolledBack).await;
    site.serve(Server::new(site.rig.releases.clone()));
    browser.until("$('.live.s-runs') && $('#offline p').hidden").await;
    browser.sees("Back on v1").await;
    assert!(browser.has_focus("#now").await, "the focus outlives its button");
    assert!(site.rig.events().await.iter().all(|it| it.kind != "release.resumed"));

    // Ages move on, and the grid's cursor is the person's own.
    let same_as_reload = "fetch(location.href).then((it) => it.text()).then((html) => {
        const reloaded = new DOMParser().parseFromString(html, 'text/html').querySelector('main');
        const mains = [$('main').cloneNode(true), reloaded];
        mains.forEach((main) => main.querySelectorAll('time, [data-keep]').forEach((it) => it.remove()));
        return mains[0].isEqualNode(mains[1]);
    })";
    browser.until(&format!("await {same_as_reload}")).await;
    browser.until("[...$('.cells').children].map((it) => it.className).join('') == $('pod-grid').dataset.pods").await;
    browser.forgive_failed_requests().await;
}

pub(super) async fn not_allowed_and_server_error(browser: &Browser, mut site: Site) {
    let id = site.rig.launch(request("billing", "v2", &["eu-1"])).await.id;
    site.rig.until_all(&id, ReasonCode::PhaseReached).await;
    browser.open(&site, &format!("/releases/{id}")).await;

    let (file, token) = (tempfile::NamedTempFile::new().unwrap(), "view".repeat(10));
    std::fs::write(&file, &token).unwrap();
    let access = json!({"contact": "#sluice-help",
        "tokens": [{"name": "viewer", "file": file.path(), "roles": [{"role": "view"}]}]});
    let settings =
        ServerSettings { access: serde_json::from_value(access).unwrap(), ..Default::default() };
    let nowhere = outbound::Client::over(axum::Router::new());
    site.serve(Server::with(site.rig.releases.clone(), settings, &nowhere).unwrap());
    // The open page finds out by itself that it needs a session.
    browser.sees("Sign in with a token").await;
    browser.forgive_failed_requests().await;
    browser.inspect("sign-in").await;
    browser.paste("[name=token]", &token).await;
    browser.keys(ENTER).await;
    browser.sees("Waits for promotion to 50%").await;
    browser
        .until("$('#rollback[aria-disabled]') && $('#why-not').innerText.includes('#sluice-help')")
        .await;
    browser.inspect("not-allowed").await;

    site.rig.kill().await;
    browser.open(&site, "/audit").await;
    browser.sees("The database is unavailable").await;
    browser.forgive_failed_requests().await;
    browser.inspect("server-error").await;
}

pub(super) async fn silent_cluster(browser: &Browser) {
    let site = Site::start(|settings| settings.timings.silent_after = Duration::from_secs(3)).await;
    let version = |name| edited(request("web", name, &Site::CLUSTERS), "StatefulSet", "Deployment");
    site.rig.install(version("v1")).await;
    let id = site.rig.launch(version("v2")).await.id;
    site.rig.until_all(&id, ReasonCode::PhaseReached).await;
    browser.open(&site, &format!("/releases/{id}?cluster=eu-1")).await;
    site.rig.cluster("eu-1").set_reachable(false);
    browser.sees("eu-1: no answer").await;
    browser.until("/1 of 4.*as of/s.test($('#cluster-eu-1').innerText)").await;
    browser.inspect("silent").await;
    browser.eval("$('[href$=\"cancel?clusters=eu-1\"]').click()").await;
    browser.sees("nothing is rolled back").await;
    browser.click("#confirm .primary").await;
    browser
        .until("$('#cluster-eu-1').innerText.includes('cancelled') && $('#promote.primary')")
        .await;
}
