//! The way of somebody who deploys with Helm: see a stuck Rollout, read why, and roll back.

use serde_json::json;

use super::browser::{Browser, ENTER, ESCAPE};
use super::dashboard::{dashboard, install, settled, upgrade};
use super::journey::Input;
use super::{Site, in_chromium};
use crate::rollouts::{App, grant_reading};

const PHONE: u32 = 375;
const CLUSTER: &str = Site::CLUSTERS[1];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs chromium, chromedriver and $SLUICE_AXE"]
async fn a_helm_user_rolls_back_in_chromium() {
    in_chromium(async |browser| {
        let mut site = Site::start(|_| {}).await;
        for name in ["checkout", "search"] {
            install(site.rig.cluster(CLUSTER), name).await;
        }
        browser.open(&site, "/").await;
        browser.sees("2 rollouts in your clusters").await;
        upgrade(site.rig.cluster(CLUSTER), "checkout", "v2-crash").await;
        browser.until("document.title.startsWith('(1)') && $('.needs .s-blocked')").await;
        browser.inspect_down_to(PHONE, "overview-of-rollouts").await;
        roll_back(browser, &site, Input::NoScript).await;

        browser.client.goto("about:blank").await.unwrap();
        site.serve_until(dashboard(site.rig.cluster(CLUSTER), CLUSTER, &site.url).await, || {});
        for (input, version) in [(Input::Mouse, "v3-crash"), (Input::Keyboard, "v4-crash")] {
            browser.open(&site, "/").await;
            browser.sees("Nothing needs you").await;
            upgrade(site.rig.cluster(CLUSTER), "checkout", version).await;
            browser.until("document.title.startsWith('(1)') && $('.needs .s-blocked')").await;
            roll_back(browser, &site, input).await;
        }
        approve_and_filter(browser, &site).await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs chromium, chromedriver and $SLUICE_AXE"]
async fn a_rollouts_failed_check_is_retried_and_skipped_in_chromium() {
    in_chromium(async |browser| {
        let mut site = Site::start(|_| {}).await;
        let cluster = site.rig.cluster(CLUSTER);
        cluster
            .services
            .prometheus
            .set("errors", |it| Some([9.0, 8.0][usize::from(it.at % 2 == 0)]));
        let web = App::web(cluster).install().await;
        web.add_check().await;
        web.deploy("v2").await;
        let path = format!("/rollouts/{CLUSTER}/default/rollout/web");
        let has_failed = "$('#retry') && $('.checks caption').innerText.includes('Failed')";
        browser.open(&site, &path).await;
        browser.until(has_failed).await;
        browser.until("$('.checks code').innerText == 'sum(errors)'").await;
        browser.until("$('#rollback.primary') && $('#skipChecks') && !$('#approve')").await;
        browser.inspect_down_to(PHONE, "rollout-checks").await;

        // Each attempt has its own token.
        let token = "$('#retry-form input').value";
        let first = browser.eval(token).await;
        browser.click("#retry").await;
        browser.until(&format!("{has_failed} && {token} != {first}")).await;

        Input::Keyboard.press(browser, "#skipChecks").await;
        browser.sees("web: Skip the checks?").await;
        browser.paste("#confirm [name=note][required]", "Known errors").await;
        browser.inspect_down_to(PHONE, "rollout-skip-checks").await;
        browser.keys(ENTER).await;
        browser.until("!$('#confirm') && $('[aria-current=step]').innerText.includes('50%')").await;

        grant_reading(cluster, &[]).await;
        browser.client.goto("about:blank").await.unwrap();
        let for_reader = dashboard(cluster, CLUSTER, &site.url).await;
        site.serve_until(for_reader, || {});
        browser.open(&site, &path).await;
        browser.until("$('#retry[aria-disabled]') && $('#why-not code')").await;
        browser.inspect_down_to(PHONE, "rollout-read-only").await;
    })
    .await;
}

/// From the first page, on which `checkout` is stuck.
async fn roll_back(browser: &Browser, site: &Site, input: Input) {
    let scripts_off = async |off: bool| {
        browser.devtools("Emulation.setScriptExecutionDisabled", json!({"value": off})).await;
    };
    let press = async |selector: &str| input.press(browser, selector).await;
    let inspect = async |name| {
        if input == Input::Mouse {
            browser.inspect_down_to(PHONE, name).await;
        }
    };
    let (width, scheme) = if input == Input::Keyboard { (PHONE, "dark") } else { (1440, "light") };
    browser.screen(width, scheme).await;
    scripts_off(input == Input::NoScript).await;

    browser.open(site, "/").await;
    inspect("rollouts").await;
    press(".needs a").await;
    browser.sees("Stuck at step 1 of 3").await;
    browser.until("/CrashLoopBackOff|crash/.test($('.now').innerText) && !$('#approve')").await;
    browser.sees("broken 1").await;
    assert_eq!(browser.eval(r"$('main').innerText.match(/.*\dT\d\d:.*/)").await, json!(null));
    inspect("rollout").await;

    press("#broken a").await;
    browser.until("$('.output').innerText.trim() && $('.log .s-blocked')").await;
    inspect("pod").await;
    match input {
        Input::Keyboard => browser.keys(ESCAPE).await,
        _ => press("[data-back]").await,
    }

    press("#rollback.primary").await;
    browser.sees("checkout: Roll back to v1?").await;
    browser.until("document.activeElement.matches('#confirm .primary')").await;
    inspect("rollout-back").await;
    press("#confirm .primary").await;
    browser.until("!$('#confirm') && $('#now')").await;
    let cluster = site.rig.cluster(CLUSTER);
    settled(cluster, "checkout").await;
    assert_eq!(cluster.pods_at("v1").await, 20);
    if input == Input::NoScript {
        browser.client.refresh().await.unwrap();
    }
    browser.sees("Nothing is being released").await;
    assert_eq!(browser.console().await, [""; 0]);
    scripts_off(false).await;
}

async fn approve_and_filter(browser: &Browser, site: &Site) {
    browser.screen(1440, "light").await;
    browser.open(site, "/rollouts").await;
    browser.keys("/sea").await;
    upgrade(site.rig.cluster(CLUSTER), "search", "v2").await;
    browser.until("$('.needs .s-waits')").await;
    browser.keys(&format!("rch{ENTER}")).await;
    browser.until("location.search.includes('q=search') && !$('#rollouts')").await;

    browser.click(".needs a").await;
    Input::Mouse.press(browser, "#approve.primary").await;
    browser.sees("search: Approve step 1?").await;
    assert!(browser.has_focus("[data-close]").await, "a second Enter must not approve");
    browser.click("#confirm .primary").await;
    browser.sees("Waits for approval at step 2 of 3").await;
    browser.sees("new 5").await;
    browser.inspect_down_to(PHONE, "rollout-waits").await;
    browser.click("#pause").await;
    browser.sees("Paused at step 2 of 3").await;
    browser.click("#resume").await;
    browser.sees("Waits for approval at step 2 of 3").await;
}
