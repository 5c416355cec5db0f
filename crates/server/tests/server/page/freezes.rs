//! A freeze, from its form to the resume after it.

use super::Site;
use super::browser::Browser;
use crate::harness::{call, request};

const REASON: &str = "Year <b>end</b> & audit";

pub(super) async fn freeze_hold_pass_and_lift(browser: &Browser) {
    let site = Site::start(|_| {}).await;
    site.rig.install(request("billing", "v1", &Site::CLUSTERS)).await;
    let v2 = request("billing", "v2", &Site::CLUSTERS);
    let build = release::model::VersionRequest {
        service: v2.service,
        version: v2.version,
        bedrock: v2.bedrock.unwrap(),
        images: v2.images,
        ..Default::default()
    };
    site.rig.releases.register_version(&call(), &build).await.unwrap();

    browser.screen(1440, "light").await;
    browser.open(&site, "/freezes").await;
    browser.sees("Nothing is frozen").await;
    for (name, text) in [("stage", "dev"), ("reason", REASON), ("end", "Friday")] {
        browser.paste(&format!("[name={name}]"), text).await;
    }
    browser.click("#freeze .primary").await;
    browser.sees("The end is neither a time with its zone nor a duration.").await;
    browser.until("document.activeElement.name == 'end'").await;
    browser.forgive_failed_requests().await;
    browser.inspect("freeze-refused").await;
    browser.paste("[name=end]", "3d").await;
    browser.click("#freeze .primary").await;
    browser.sees("in force").await;
    browser.sees(REASON).await;
    browser.inspect("freezes").await;

    browser.open(&site, "/launch").await;
    browser.sees("Launch and hold billing v2").await;
    browser.inspect("freeze-launch").await;
    for button in ["Pass the freeze and launch billing v2", "Launch and hold billing v2"] {
        browser.click("#pass input").await;
        browser.sees(button).await;
    }
    browser.click("#go").await;
    browser.sees("Frozen until").await;
    browser.sees(REASON).await;
    browser.inspect("freeze-release").await;
    let path =
        format!("/releases/{}", browser.eval("$('main').dataset.live").await.as_str().unwrap());

    browser.click("#resume").await;
    browser.sees("Why can’t it wait?").await;
    browser.inspect("freeze-pass").await;
    browser.paste("#confirm [name=note]", "Invoices are wrong").await;
    browser.click("#confirm .primary").await;
    browser.sees("Waits for you: promote to 50%?").await;
    browser.sees("passed the freeze").await;
    browser.click("#promote").await;
    browser.sees("Pass the freeze instead").await;
    browser.inspect("freeze-promote").await;
    browser.click("#confirm .primary").await;
    browser.sees("Frozen until").await;

    browser.open(&site, "/").await;
    browser.sees("dev is frozen until").await;
    browser.inspect("freeze-overview").await;
    browser.click("#freezes a").await;
    browser.sees("in force").await;
    browser.click(".periods button").await;
    browser.sees("Nothing starts by itself").await;
    browser.inspect("freeze-lift").await;
    browser.click("#confirm .primary").await;
    browser.sees("lifted").await;

    browser.open(&site, &path).await;
    browser.sees("The freeze is over").await;
    browser.until("!$('#freezes')").await;
    browser.inspect("freeze-over").await;
    browser.click("#resume.primary").await;
    browser.sees("billing: Resume?").await;
    browser.click("#confirm .primary").await;
    browser.sees("Waits for you: promote to 100%?").await;
    assert_eq!(site.rig.cluster("eu-1").pods_at("v2").await, 2);
}
