//! The whole way of the published `bedrock.yaml`.

use bedrock::SAMPLE;
use release::model::{ReleaseState, VersionRequest};
use serde_json::json;

use super::Site;
use super::browser::{Browser, ENTER, ESCAPE, TAB};
use crate::harness::call;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Input {
    Mouse,
    /// On a narrow, dark screen.
    Keyboard,
    NoScript,
}

impl Input {
    /// Follows a link or presses a button, once it is there.
    pub(super) async fn press(self, browser: &Browser, selector: &str) {
        browser.until(&format!("$({selector:?})")).await;
        if self == Self::Keyboard {
            browser.tab_to(selector).await;
            browser.keys(ENTER).await;
        } else {
            browser.click(selector).await;
        }
    }
}

/// Without the wait between evictions, and with enough Pods to tell the phases apart.
fn bedrock() -> String {
    SAMPLE.replace("seconds: 10", "seconds: 0").replace("replicas: 2", "replicas: 4")
}

pub(super) async fn first_launch(browser: &Browser, site: &Site) {
    browser.open(site, "/").await;
    browser.sees("No releases yet").await;
    browser.inspect("nothing-yet").await;
    browser.click("[href$=sample]").await;
    browser.paste("[name^=image]", "registry.example.com/bedrock-tester:v1").await;
    browser.paste("[name=version]", "v1").await;
    browser.paste("textarea", &bedrock().replace("phases:", "phase:")).await;
    browser.sees("Line 21, column 10: unknown key \"phase\". Write \"phases\".").await;
    assert!(browser.has_focus("textarea").await);
    browser.inspect("paste").await;
    browser.paste("textarea", &bedrock()).await;
    browser.sees("Launch bedrock-tester-sts v1 in 1 cluster of dev").await;
    browser.click("#go").await;
    browser.sees("Released v1").await;

    let version = VersionRequest {
        service: "bedrock-tester-sts".into(),
        version: Some("v2".into()),
        bedrock: bedrock(),
        images: [("bedrock-tester".into(), "registry.example.com/bedrock-tester:v2".into())].into(),
        git: None,
        title: Some("Evict in parallel".into()),
    };
    site.rig.releases.register_version(&call(), &version).await.unwrap();
}

pub(super) async fn launch_promote_pause_roll_back(browser: &Browser, site: &Site, input: Input) {
    let scripts_off = async |off: bool| {
        browser.devtools("Emulation.setScriptExecutionDisabled", json!({"value": off})).await;
    };
    let press = async |selector: &str| input.press(browser, selector).await;
    let inspect = async |name| {
        if input == Input::Mouse {
            browser.inspect(name).await;
        }
    };
    let (width, scheme) = if input == Input::Keyboard { (360, "dark") } else { (1440, "light") };
    browser.screen(width, scheme).await;
    scripts_off(input == Input::NoScript).await;

    browser.open(site, "/").await;
    press("nav [href='/launch']").await;
    browser.sees("Launch bedrock-tester-sts v2 in 1 cluster of dev").await;
    inspect("launch").await;
    press("#go").await;
    browser.until("$('#now')").await;
    let id = browser.eval("$('main').dataset.live").await.as_str().unwrap().to_owned();
    let reaches = async |state, phase, headline, new_pods| {
        site.rig
            .until(&id, |it| (it.state, it.phase) == (state, phase) && it.targets[0].seen)
            .await;
        if input == Input::NoScript {
            browser.open(site, &format!("/releases/{id}")).await;
            browser.sees("As of").await;
        }
        browser.sees(headline).await;
        browser.until("!$('.now').innerText.includes('has arrived in')").await;
        assert_eq!(site.rig.cluster("playground").pods_at("v2").await, new_pods, "{headline}");
    };

    reaches(ReleaseState::Waiting, 1, "Waits for you: promote to 50%?", 1).await;
    inspect("release").await;
    press("#promote").await;
    browser.sees("playground: 1 Pod").await;
    inspect("promote").await;
    if input == Input::Keyboard {
        assert!(browser.has_focus("[data-close]").await, "a second Enter must not promote");
        browser.keys(ESCAPE).await;
        browser.until("!$('#confirm') && document.activeElement.id == 'promote'").await;
        press("#promote").await;
    }
    press("#confirm .primary").await;
    reaches(ReleaseState::Waiting, 50, "Waits for you: promote to 100%?", 2).await;
    let keeps_focus = async |next: &str| {
        if input == Input::Keyboard {
            browser.until("document.activeElement.id == 'now'").await;
            browser.keys(TAB).await;
            assert!(browser.has_focus(next).await, "one Tab from the box to {next}");
        }
    };
    keeps_focus("#promote").await;
    press("#pause").await;
    reaches(ReleaseState::Paused, 50, "Paused at 50%", 2).await;
    keeps_focus("#resume").await;
    press("#rollback").await;
    browser.sees("v2 → v1").await;
    browser.until("document.activeElement.matches('#confirm .primary')").await;
    press("#confirm .primary").await;
    reaches(ReleaseState::Done, 50, "Back on v1", 0).await;
    browser.sees("local promoted to 50%.").await;
    browser.sees("4 of 4 back").await;
    inspect("finished").await;
    assert_eq!(browser.console().await, [""; 0]);
    scripts_off(false).await;
}
