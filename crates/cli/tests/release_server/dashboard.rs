//! `sluice dashboard` as a process.

use std::net::TcpListener;

use kube::config::Kubeconfig;
use serde_json::json;

use super::stack::{PATIENCE, Running, Stack};

/// Adds the context `gone`, whose server is the test's own and hangs up on everybody.
async fn add_dead_context(stack: &Stack) -> tokio::task::JoinHandle<()> {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut config = Kubeconfig::read_from(stack.path("sluice.kubeconfig")).unwrap();
    let (mut cluster, mut context) = (config.clusters[0].clone(), config.contexts[0].clone());
    let server = format!("https://{}", listener.local_addr().unwrap());
    cluster.cluster.as_mut().unwrap().server = Some(server);
    (cluster.name, context.name) = ("gone".into(), "gone".into());
    context.context.as_mut().unwrap().cluster = "gone".into();
    config.clusters.push(cluster);
    config.contexts.push(context);
    stack.write("sluice.kubeconfig", &json!(config).to_string());
    tokio::spawn(async move { while listener.accept().await.is_ok() {} })
}

#[tokio::test]
async fn the_dashboard_serves_the_contexts_that_answer_and_names_the_others() {
    let mut stack = Stack::new();
    stack.start_cluster().await;
    let dead = add_dead_context(&stack).await;
    stack.check("dashboard -p0 --context gone", 1, "cannot reach the cluster at").await;
    stack.check("dashboard -p0 --context typo", 1, "typo").await;
    stack.check("dashboard -p0 -n typo", 5, "namespace typo does not exist").await;
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port();
    stack.check(&format!("dashboard --port {port}"), 1, "give another with --port").await;

    let line = "dashboard -p0 -A --context sluice --context gone -o json";
    let mut dashboard = Running::start(stack.sluice(line));
    let ready: serde_json::Value = dashboard.line_with("url").await.parse().unwrap();
    let url = ready["url"].as_str().unwrap();
    assert!(url.starts_with("http://127.0.0.1:"), "{url}");
    let request = http::Request::get(format!("{url}/rollouts")).body("").unwrap();
    let response = outbound::Client::new().unwrap().send(request, PATIENCE).await.unwrap();
    let html = String::from_utf8_lossy(response.body());
    assert!(html.contains("No rollouts in what could be read") && html.contains("gone"), "{html}");
    assert_eq!(dashboard.terminate().await, Some(0));
    dead.abort();
}

#[tokio::test]
async fn without_the_crds_the_dashboard_says_how_to_install_them() {
    let stack = Stack::new();
    let mut cluster = Running::start(stack.sluice("cluster"));
    cluster.line_with("ready").await;
    stack.check("dashboard -p0", 5, "install it with `sluice crds | kubectl apply").await;
}
