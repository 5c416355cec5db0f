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

#[tokio::test]
async fn a_failed_check_ends_a_wait_and_is_skipped_phase_by_phase() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let smoke = Router::new().fallback(async || StatusCode::SERVICE_UNAVAILABLE);
    tokio::spawn(axum::serve(listener, smoke).into_future());
    let mut stack = Stack::new();
    stack.write("bedrock.yaml", &FILE.replace("URL", &url));
    let _running = stack.start("").await;
    let launch = |version| {
        format!(
            "launch -f bedrock.yaml --stage dev --version {version} --image shop:{version} --yes --wait"
        )
    };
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
