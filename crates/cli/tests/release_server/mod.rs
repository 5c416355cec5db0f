//! `sluice server`, `sluice launch` and `sluice releases` together.
#![allow(clippy::unwrap_used, reason = "helpers of tests may panic too")]

mod backup;
mod checks;
mod dashboard;
mod demo;
mod freezes;
mod kubeconfigs;
mod offline_plan;
mod pod_security;
mod pipeline;
mod planned_checks;
mod prometheus;
mod roles;
mod stack;
mod tls;

use kube::config::Kubeconfig;
use serde_json::json;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};

use stack::{Running, Stack, eventually, finish};

/// Puts a TCP relay in front of the kubeconfig's cluster. Aborting it cuts every connection.
async fn relay(kubeconfig: &mut Kubeconfig) -> JoinHandle<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let server = &mut kubeconfig.clusters[0].cluster.as_mut().unwrap().server;
    let target = server.replace(format!("https://{}", listener.local_addr().unwrap())).unwrap();
    tokio::spawn(async move {
        let mut connections = JoinSet::new();
        while let Ok((mut near, _)) = listener.accept().await {
            let mut far = TcpStream::connect(target.trim_start_matches("https://")).await.unwrap();
            connections
                .spawn(async move { tokio::io::copy_bidirectional(&mut near, &mut far).await });
        }
    })
}

/// `SLUICE_LAUNCH_KUBECONFIG` moves this test to a control plane on loopback, whose operator must
/// run with `--bapi-allow=127.0.0.1`.
#[tokio::test]
async fn the_published_bedrock_yaml_is_launched_by_one_command_and_ended_by_the_callback() {
    let mut stack = Stack::new();
    let real = std::env::var_os("SLUICE_LAUNCH_KUBECONFIG");
    if real.is_none() {
        stack.start_cluster().await;
    }
    let path = real.clone().unwrap_or(stack.path("sluice.kubeconfig").into());
    let mut kubeconfig = Kubeconfig::read_from(path).unwrap();
    let cluster = kube::Client::try_from(kubeconfig.clone()).unwrap();
    let relay = relay(&mut kubeconfig).await;
    stack.write("relayed", &json!(kubeconfig).to_string());
    let context = kubeconfig.current_context.unwrap();
    let _api = stack.api(&format!("--kubeconfig relayed --cluster playground={context}")).await;
    let ask = async |method, group, plural| {
        let namespace = cluster.default_namespace();
        let path =
            format!("/apis/{group}/v1/namespaces/{namespace}/{plural}/bedrock-tester-sts-dev");
        let request = http::Request::builder().method(method).uri(path);
        cluster.request_text(request.body(Vec::new()).unwrap()).await
    };
    let rollout = |method| ask(method, "bedrock.operator.slack.com", "statefulsetrollouts");

    let launch = "launch -f bedrock.yaml --service bedrock-tester-sts --stage dev \
                  --image registry.example.com/bedrock-tester:1 --yes --wait";
    // Once the server has written, it loses the cluster. Only the callback can tell it of the end.
    let cut_off = async {
        eventually("the rollout exists", async || rollout("GET").await.is_ok()).await;
        stack.await_metric("sluice_api_pending_writes 0").await;
        relay.abort();
        real.is_none().then(|| stack.operator())
    };
    let (_, _operator) = tokio::join!(stack.check(launch, 0, ": succeeded\n"), cut_off);
    stack.await_metric(r#"/callback",method="POST",status="204"}"#).await;
    assert!(rollout("GET").await.unwrap().contains("RolloutDone"));

    rollout("DELETE").await.unwrap();
    ask("DELETE", "policy", "poddisruptionbudgets").await.unwrap();
    // It may have gone with the rollout.
    let _ = ask("DELETE", "apps", "statefulsets").await;
}

#[tokio::test]
#[ignore = "needs curl and jq"]
async fn the_curl_session_of_the_manual_runs_as_written() {
    let mut stack = Stack::new();
    let _running = stack.start("").await;
    let manual = include_str!("../../../../docs/releases/api.md");
    let blocks =
        |kind| String::from_iter(manual.split("```").filter_map(|it| it.strip_prefix(kind)));
    let mut shell = stack.program("sh");
    shell
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."))
        .args(["-euc", &blocks("sh\n")]);
    assert_eq!(finish(&mut shell).await, (0, blocks("text\n")));
}

#[tokio::test]
async fn after_a_stop_signal_the_server_answers_and_closes_its_connections() {
    let mut stack = Stack::new();
    stack.start_cluster().await;
    let api = stack.api("--cluster playground=sluice --shutdown-delay 1h").await;
    let closes = async || {
        let response = stack.response("url", "/v1/releases").await;
        assert_eq!(response.status(), 200);
        response.headers().get("connection").is_some_and(|value| value == "close")
    };
    assert!(!closes().await);
    api.signal();
    eventually("a response ends its connection", closes).await;
    assert!(closes().await, "on a new connection");
}

#[tokio::test]
async fn a_mistake_in_the_environment_is_named_before_anything_is_sent() {
    let stack = Stack::new();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    // In this spelling, loopback is not exempt from proxies.
    let server = format!("https://[::ffff:127.0.0.1]:{}", address.port());
    for command in ["releases", "launch web v1 --stage dev"] {
        let mut command = stack.sluice(&format!("{command} --server {server}"));
        let (code, text) =
            finish(command.env("https_proxy", format!("ftp://u:canary@{address}"))).await;
        let is_named = text.contains("https_proxy is not a proxy's URL");
        assert!(code == 1 && is_named && !text.contains("canary"), "{text}");
    }
    stack.check("list", 1, "(none is in sluice.kubeconfig; ").await;
}

/// The published file, without its ten seconds between evictions.
fn quick_bedrock() -> String {
    bedrock::SAMPLE.replace("interval_seconds: 10", "interval_seconds: 0")
}

fn launch(version: &str, flags: &str) -> String {
    format!(
        "launch -f bedrock.yaml --stage dev --version {version} --image tester:{version} {flags}"
    )
}

#[tokio::test]
async fn each_end_of_a_launch_has_its_exit_code_and_a_restart_keeps_the_releases() {
    let mut stack = Stack::new();
    for name in ["server", "api"] {
        stack
            .check(&format!("{name} --bind-address 127.0.0.1:0"), 2, "no cluster to release to")
            .await;
    }
    let (_operator, api) = stack.start("").await;
    assert_eq!(stack.get("probes", "/readyz").await, "ok\n");

    stack.write("bedrock.yaml", &quick_bedrock().replace("phases:", "phase:"));
    stack.check(&launch("v1", "--yes"), 1, "unknown key \"phase\"").await;
    stack.write("bedrock.yaml", &quick_bedrock());
    stack.check(&launch("v1", "--dry-run"), 0, "+ StatefulsetRollout bedrock-tester-sts-dev").await;
    stack.check(&launch("v1", ""), 2, "give --yes").await;
    stack.check("releases show bedrock-tester-sts/dev", 5, "has no release in dev").await;
    stack.check("releases cancel /dev", 2, "SERVICE/STAGE").await;
    stack.check("releases --cluster a cancel b/c", 2, "after the verb").await;

    let mut watch = Running::start(stack.sluice("releases --watch"));
    watch.line_with("No releases found").await;
    stack.check(&launch("v1", "--yes --wait --note first"), 0, "v1: succeeded").await;
    watch.line_with("\"first\"").await;

    stack.write("bedrock.yaml", &quick_bedrock().replace("50%", "0"));
    stack.check(&launch("v2", "--yes --wait --blocked-after 1s"), 3, "budget").await;
    stack.write("bedrock.yaml", &quick_bedrock().replace("replicas: 2", "replicas: 3"));
    stack.check(&launch("broken", "--yes"), 1, "add --supersede").await;
    stack.check(&launch("broken", "--yes --supersede --wait --timeout 1s"), 4, "goes on").await;
    // The operator's status can be ahead of the StatefulSet's new size.
    eventually("the server has seen the third Pod", async || {
        let shown = stack.check("releases show bedrock-tester-sts/dev -o json", 0, "").await;
        shown.parse::<serde_json::Value>().unwrap()["targets"][0]["replicas"] == 3
    })
    .await;
    for command in ["show bedrock-tester-sts/dev", "rollback bedrock-tester-sts/dev --dry-run"] {
        let says = "! bedrock-tester-sts-dev in playground is scaled: 3 → 2 Pods.";
        stack.check(&format!("releases {command}"), 0, says).await;
    }
    stack.check("releases show bedrock-tester-sts/dev", 0, " --overwrites none").await;
    let rollback = "releases rollback bedrock-tester-sts/dev --overwrites none --wait";
    stack.check(rollback, 0, "rolledBack").await;

    // The open stream must not hold up the shutdown.
    assert_eq!(api.terminate().await, Some(0));
    drop(watch);
    let _api = stack.api("--cluster playground=sluice").await;
    stack.check("releases --limit 2", 0, "There are more").await;
    stack.check("launch bedrock-tester-sts v1 --stage dev --dry-run -o json", 0, "\"hash\"").await;
}
