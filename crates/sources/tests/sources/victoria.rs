//! A real VictoriaMetrics, which holds two clusters whose Pods have the same names.

use std::net::TcpListener;
use std::process::{Child, Command};
use std::sync::Arc;
use std::time::Duration;

use engine::analysis::{Answer, Reason, Step, judge};
use http::Request;
use outbound::{Client, ExtraRoots};
use sources::{History, Prometheus, Provider, Sources};
use tempfile::TempDir;

use crate::{ask_about, ratio, step, time};

const START: i64 = 1_700_000_040;
const END: i64 = START + 900;
const PATIENCE: Duration = Duration::from_secs(60);

struct Server {
    process: Child,
    url: String,
    client: Client,
    _data: TempDir,
}

impl Server {
    fn start() -> Self {
        let address = TcpListener::bind("127.0.0.1:0").and_then(|it| it.local_addr());
        let (address, data) = (address.expect("a port"), tempfile::tempdir().expect("a directory"));
        let process = Command::new("victoria-metrics")
            .args(["-retentionPeriod=50y", "-search.disableCache", "-loggerLevel=FATAL"])
            .arg(format!("-httpListenAddr={address}"))
            .arg(format!("-storageDataPath={}", data.path().display()))
            .spawn()
            .expect("victoria-metrics on PATH");
        let client = Client::trusting(&ExtraRoots::default()).expect("a client");
        Self { process, url: format!("http://{address}"), client, _data: data }
    }

    /// Tries until the server listens.
    async fn post(&self, path: &str, body: &str) {
        let request = || Request::post(format!("{}{path}", self.url)).body(body.to_owned());
        let accepted = async {
            while self.client.send(request().expect("a URL"), PATIENCE).await.is_err() {
                tokio::time::sleep(PATIENCE / 1000).await;
            }
        };
        tokio::time::timeout(PATIENCE, accepted).await.expect("it starts");
    }

    fn sources(&self, cluster: &str) -> Sources {
        let prometheus = Prometheus::new(self.client.clone(), self.url.parse().expect("a URL"));
        let provider =
            Provider { client: Arc::new(prometheus), cluster_label: Some("site".to_owned()) };
        Sources { cluster: Some(cluster.to_owned()), ..Sources::of_prometheus(provider) }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// In `us`, the updated Pod has never had a success.
fn counters(step: &Step) -> String {
    let mut lines = String::new();
    for (site, pod) in step.pods.iter().flat_map(|pod| [("eu", pod), ("us", pod)]) {
        let code = if site == "us" && pod.updated { 500 } else { 200 };
        let labels = format!(r#"site="{site}",namespace="shop",pod="{}",code="{code}""#, pod.name);
        for at in (START..=END).step_by(60) {
            lines += &format!("calls{{{labels}}} {} {at}000\n", at - START);
        }
    }
    lines
}

#[tokio::test]
#[ignore = "needs victoria-metrics"]
async fn a_fleet_with_long_names_is_judged_in_its_own_cluster_and_a_typo_is_a_bad_query() {
    let mut step = Step { started_at: time(START), reached_at: Some(time(START)), ..step(200) };
    for pod in &mut step.pods {
        pod.name.insert_str(0, "storefront-checkout-5d8f7c9b6d-");
    }
    let server = Server::start();
    server.post("/api/v1/import/prometheus", &counters(&step)).await;
    server.post("/internal/force_flush", "").await;

    let calls = |code| format!("sum by (pod) (rate(calls{{$pods,code='{code}'}}[2m]))");
    let (errors, typo) = (ratio(&calls(500), &calls(200)), ratio("sum(calls{$pods}", &calls(200)));
    let ask = async |cluster, spec| {
        ask_about(&server.sources(cluster), spec, &step, END, &mut History::default()).await
    };
    for (cluster, expect) in [("eu", Reason::WithinLimit), ("us", Reason::WorseThanStable)] {
        let look = judge(&errors, &step, &[ask(cluster, &errors).await], time(END));
        assert_eq!(look.checks[0].reason, expect, "{look:?}");
    }
    let answer = ask("eu", &typo).await;
    assert!(matches!(&answer, Answer::BadQuery(why) if why.contains("token")), "{answer:?}");
}
