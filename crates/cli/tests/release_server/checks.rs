//! The commands for a release whose check fails.

use axum::Router;
use http::StatusCode;
use tokio::net::TcpListener;

use super::stack::Stack;

const FILE: &str = "
images: {shop: {}}
services:
  shop:
    kind: StatefulSet
    service_name: shop
    containers: [{image: shop}]
    stages:
      dev:
        clusters: [playground]
        replicas: 2
        orchestration:
          phases: [50, 100]
          check: {duration_seconds: 10, warm_up_seconds: 0, checks: [{name: smoke, url: 'URL'}]}
";

/// The file, with a smoke test that always fails.
async fn failing_file() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let smoke = Router::new().fallback(async || StatusCode::SERVICE_UNAVAILABLE);
    tokio::spawn(axum::serve(listener, smoke).into_future());
    FILE.replace("URL", &url)
}

fn launch(version: &str) -> String {
    format!(
        "launch -f bedrock.yaml --stage dev --version {version} --image shop:{version} --yes --wait"
    )
}

#[tokio::test]
async fn an_automatic_release_says_why_it_has_stopped_or_come_back() {
    let automatic = "promote: Automatic\n          on_failure: RollBack\n          phases:";
    let file = failing_file().await.replace("phases:", automatic);
    let mut stack = Stack::new();
    stack.write("bedrock.yaml", &file.replace("url:", "steps: [100], url:"));
    let _running = stack.start("").await;
    stack.check(&launch("v1"), 0, "v1: succeeded").await;

    let stopped = "error: v2 has stopped at 50%. It is not promoted automatically.";
    let text = stack.check(&launch("v2"), 3, stopped).await;
    assert!(text.contains("At 50%, smoke cannot run") && text.contains("wait for you"), "{text}");
    stack.check(&launch("v2"), 3, stopped).await;
    stack.check("releases show shop/dev --wait --min-clusters 1", 3, stopped).await;
    let back = "error: v2 was rolled back: check smoke failed in playground. smoke reported";
    stack.check("releases promote shop/dev --from-phase 50 --wait", 1, back).await;
}

#[tokio::test]
async fn a_failed_check_ends_a_wait_and_is_skipped_phase_by_phase() {
    let mut stack = Stack::new();
    stack.write("bedrock.yaml", &failing_file().await);
    let _running = stack.start("").await;
    stack.check(&launch("v1"), 0, "v1: succeeded").await;

    stack.check(&launch("v2"), 1, "smoke at 50%: Failed. smoke reported a breach").await;
    stack.check("releases show shop/dev", 0, "--from-phase 50 --skip-checks --note REASON").await;
    stack.check("releases show shop/dev --wait", 1, "smoke at 50%: Failed").await;
    stack.check("releases show shop/dev --diff", 0, "shop:v2").await;
    stack.check("check shop-dev --check-allow 127.0.0.1", 1, "Failed (BeyondLimit)").await;

    let promote = |phase, flags| format!("releases promote shop/dev --from-phase {phase} {flags}");
    stack.check(&promote(50, ""), 1, "`sluice releases show` gives the cause").await;
    stack.check(&promote(50, "--skip-checks"), 2, "--note").await;
    let skip = "--skip-checks --note known --wait";
    stack.check(&promote(50, skip), 1, "smoke at 100%: Failed").await;
    stack.check(&promote(100, skip), 0, "v2: succeeded").await;
    stack.check("releases show shop/dev", 0, "with the note: local: known").await;
}
