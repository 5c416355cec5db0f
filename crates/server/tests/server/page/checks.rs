//! A release whose check fails in one cluster.

use super::Site;
use super::browser::{Browser, ENTER};
use crate::harness::{edited, request};

pub(super) async fn failure_and_skip(browser: &Browser) {
    let site = Site::start(|_| {}).await;
    let version = |name| request("shop", name, &Site::CLUSTERS);
    site.rig.install(version("v1")).await;
    // A Pod that was always worse than the others would be taken for a busier shard.
    let launch = site.rig.releases.now().timestamp().as_second();
    for (cluster, factor) in Site::CLUSTERS.into_iter().zip([1.0, 2.0]) {
        let prometheus = &site.rig.cluster(cluster).services.prometheus;
        prometheus.set("queue", |_| Some(40.0));
        prometheus.set("cpu", move |it| {
            let noise = [0.0, 0.03, 0.01][usize::try_from(it.at % 3).unwrap()];
            Some(noise + if it.pod.ends_with("-3") && it.at > launch { 0.5 * factor } else { 0.5 })
        });
    }
    let check = "phases: [1, 50, 100], check: {duration_seconds: 10, warm_up_seconds: 0, checks: [\
        {name: backlog, query: 'sum(queue{job=\"<b>\"})', max: 100}, {name: cpu, query: 'cpu{$pods}'}]}";
    let id = site.rig.launch(edited(version("v2"), "phases: [1, 50, 100]", check)).await.id;
    browser.open(&site, &format!("/releases/{id}")).await;
    browser.sees("Failed: check cpu failed").await;
    browser.sees("sum(queue{job=\"<b>\"})").await;
    browser
        .until("$('.checks').id == 'checks-eu-1' && $('.checks tbody th').innerText == 'cpu'")
        .await;
    browser.until("$('.checks path.updated').getTotalLength() > 0").await;
    browser.until("$('#rollback.primary') && $('#retry') && $('#skip-checks')").await;
    browser.inspect("checks").await;

    browser.click("#skip-checks").await;
    browser.sees("The checks in eu-1 are skipped. They say Failed.").await;
    browser.paste("#confirm [name=note][required]", "Expected: it warms a cache").await;
    browser.inspect("skip-checks").await;
    browser.keys(ENTER).await;
    browser.sees("skipped the checks at 1% in").await;
    site.rig.until(&id, |it| it.targets.iter().all(|it| it.phase == 50)).await;
}
