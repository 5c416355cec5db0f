//! The commands as CI uses them.

use std::os::unix::fs::PermissionsExt;

use serde_json::Value;
use tokio::net::TcpListener;

use super::stack::{Running, Stack, finish};

fn block(kind: &str) -> &'static str {
    let manual = include_str!("../../../../docs/releases/pipeline.md");
    manual.split("```").find_map(|it| it.strip_prefix(kind)).unwrap()
}

/// A server with the manual's clusters, each with its operator. The last is `eu-1`.
async fn fleet() -> (Stack, Running, Vec<(Stack, Running)>) {
    let (mut stack, mut clusters) = (Stack::new(), Vec::new());
    std::fs::create_dir(stack.path("clusters")).unwrap();
    for name in ["playground", "us-1", "eu-1"] {
        let mut cluster = Stack::new();
        cluster.start_cluster().await;
        let kubeconfig = std::fs::read_to_string(cluster.path("sluice.kubeconfig")).unwrap();
        stack.write(&format!("clusters/{name}"), &kubeconfig);
        let operator = cluster.operator();
        clusters.push((cluster, operator));
    }
    let server = stack.api_with(3, "--kubeconfig-dir clusters").await;
    stack.write("bedrock.yaml", block("yaml\n"));
    (stack, server, clusters)
}

#[tokio::test]
#[ignore = "needs jq"]
async fn the_pipeline_of_the_manual_runs_twice_and_rolls_back_what_fails() {
    let (stack, _server, _clusters) = fleet().await;
    stack.write(
        "test.sh",
        "#!/bin/sh\necho \"$VERSION $1\" >>tested\n[ \"$VERSION $1\" != 'v3 prod' ]\n",
    );
    std::fs::set_permissions(stack.path("test.sh"), PermissionsExt::from_mode(0o755)).unwrap();
    // Somebody cancels v4 in place of its promotion.
    let cancel = r#"[ "$VERSION $2" != 'v4 promote' ] || set -- releases cancel "$3""#;
    let binary = env!("CARGO_BIN_EXE_sluice");
    stack.write("sluice", &format!("#!/bin/sh\n{cancel}\nexec '{binary}' \"$@\"\n"));
    std::fs::set_permissions(stack.path("sluice"), PermissionsExt::from_mode(0o755)).unwrap();
    let path = format!("{}:{}", stack.path("").display(), std::env::var("PATH").unwrap());
    for (version, code, says) in [
        ("v1", 0, "v1 is registered"),
        ("v2", 0, "v2 is registered"),
        ("v2", 0, "v2 already runs in dev\nv2 already runs in prod\n"),
        ("v3", 1, "v2 → v3: rolledBack"),
        ("v3", 1, "warning: v3 was rolled back in prod by local"),
        ("v4", 1, "(cancelled)"),
    ] {
        let mut shell = stack.program("sh");
        shell.args(["-c", block("sh\n")]).env("PATH", &path).env("VERSION", version);
        shell.env("IMAGE", format!("shop:{version}")).env("COMMIT", format!("c0ffee{version}"));
        let (ended, text) = finish(&mut shell).await;
        assert!(ended == code && text.contains(says), "{version}: code {ended}\n{text}");
    }
    assert_eq!(
        std::fs::read_to_string(stack.path("tested")).unwrap().replace('\n', ", "),
        "v1 dev, v1 prod, v2 dev, v2 prod, v2 prod, v2 dev, v2 prod, \
         v3 dev, v3 prod, v3 dev, v3 prod, v4 dev, v4 prod, "
    );
    let listed: Value = stack.check("releases --stage prod -o json", 0, "").await.parse().unwrap();
    let releases = listed["items"].as_array().unwrap().iter();
    let releases = Vec::from_iter(releases.map(|it| it["reason"]["label"].as_str().unwrap()));
    assert_eq!(releases, ["cancelled", "back on v2", "back on v2", "v2", "v1"]);
}

#[tokio::test]
async fn a_wait_succeeds_only_when_every_cluster_is_there() {
    let (stack, _server, mut clusters) = fleet().await;
    let register =
        |version| format!("register shop {version} -f bedrock.yaml --image shop:{version}");
    for version in ["v1", "v2", "v2"] {
        stack.check(&register(version), 0, &format!("shop {version} is registered")).await;
    }
    stack.check(&format!("{} --commit c0ffee", register("v2")), 1, "VersionTaken").await;
    stack.check("register shop v3", 2, "--file").await;
    stack.check("releases", 0, "No releases found").await;

    let launch = |version| format!("launch shop {version} --stage prod");
    stack.check(&format!("{} --yes --wait", launch("v1")), 0, "! v1 skips dev").await;
    stack.check(&format!("{} --wait", launch("v1")), 0, "shop v1 already runs in prod").await;

    // The cluster stays: once it counted as silent, that would be the reason instead.
    let (_eu, operator) = clusters.pop().unwrap();
    drop(operator);
    let wait = "--wait --blocked-after 1s";
    let lags = "not every cluster has reached 25%: eu-1";
    stack.check(&format!("{} --yes {wait}", launch("v2")), 3, &format!("error: {lags}")).await;
    let fewer = format!("{} {wait} --min-clusters 1", launch("v2"));
    let text = stack.check(&fewer, 0, &format!("warning: {lags}")).await;
    assert!(text.contains("This launch joins that release."), "{text}");
    stack.check(&format!("releases show shop/prod {wait}"), 3, lags).await;
    let unseen = "not every cluster has taken the pause: ";
    let text = stack.check(&format!("releases pause shop/prod {wait}"), 3, unseen).await;
    assert!(text.rsplit(unseen).next().unwrap().contains("no operator"), "{text}");
    let patient = "releases show shop/prod --wait --timeout 1s";
    stack.check(patient, 4, "is paused; to go on: sluice releases resume ").await;
    let rollback = format!("releases rollback shop/prod --cluster us-1 {wait}");
    stack.check(&rollback, 0, "us-1: back on v1").await;
}

#[tokio::test]
async fn a_command_says_that_it_waits_for_a_silent_server() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (stack, url) = (Stack::new(), format!("http://{}", listener.local_addr().unwrap()));
    let mut shell = stack.program("sh");
    shell.args([
        "-c",
        r#"exec "$0" releases --server "$1" 2>&1"#,
        env!("CARGO_BIN_EXE_sluice"),
        &url,
    ]);
    let line = Running::start(shell).line_with("").await;
    assert_eq!(line, format!("waiting for an answer from {url}"));
}
