//! A stage's Pod Security level, from the settings to the refusal.

use super::stack::Stack;

const FILE: &str = "\
services:
  web:
    kind: StatefulSet
    containers: [{image: 'web:1', security_context: {privileged: true}}]
    stages:
      dev: {clusters: [playground], replicas: 2, orchestration: {phases: [50, 100]}}
      tools:
        clusters: [playground]
        cluster_overrides: {playground: {pod_spec: {hostPID: true}}}
";

#[tokio::test]
async fn a_level_judges_every_launch_but_no_pause_or_rollback() {
    let mut stack = Stack::new();
    stack.write("bedrock.yaml", FILE);
    let (_operator, api) = stack.start("").await;
    stack.check("launch web v1 -f bedrock.yaml --stage dev --yes --wait", 0, "succeeded").await;
    let says = "error: web in playground exceeds the Pod Security level baseline, which limits \
        pod_spec in tools: hostPID of the Pod is true (line 9). (PodSecurityExceeded)\n  \
        Line 9: Remove it. Or have podSecurity: privileged set for tools in the server's settings.";
    stack.check("launch web v1 --stage tools --yes", 1, says).await;
    stack.write("bedrock.yaml", &FILE.replace("web:1", "web:2"));
    stack.check("launch web v2 -f bedrock.yaml --stage dev --yes --wait", 0, "").await;
    api.terminate().await;

    let server = "--cluster playground=sluice --settings settings.yaml";
    for (level, says) in [("Baseline", "baseline"), ("", "has no value")] {
        stack.write("settings.yaml", &format!("stages:\n- name: dev\n  podSecurity: {level}\n"));
        stack.check(&format!("server --bind-address 127.0.0.1:0 {server}"), 1, says).await;
    }
    let levels = "[{name: dev, podSecurity: baseline}, {name: tools, podSecurity: privileged}]";
    stack.write("settings.yaml", &format!("stages: {levels}"));
    let _api = stack.api(server).await;
    stack.check("launch web v1 --stage tools --dry-run", 0, "").await;
    let says = "level baseline of dev: securityContext.privileged of the container \"web\" is true \
                (line 4).";
    stack.check("launch web v1 --stage dev --supersede --yes", 1, says).await;
    stack.check("releases pause web/dev", 0, "").await;
    stack.check("releases rollback web/dev --wait", 0, "rolledBack").await;
}
