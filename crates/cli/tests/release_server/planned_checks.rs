//! What `plan` and `lint` say of each step's checks.

use serde_json::{Value, json};

use super::stack::Stack;

const CHECKS: &str = "{name: cpu, preset: cpu}, {name: memory, preset: memory, max: 1000}";
const BATCHES: &str = "canary: {steps: [{replicas: 1}, {replicas: 100%}]}";

fn files(strategy: &str, checks: &str) -> Stack {
    let stack = Stack::new();
    let text = format!(
        "apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata: {{name: web, annotations: {{sluice.dev/check: web}}}}
spec:
  workloadRef: {{apiVersion: apps/v1, kind: Deployment, name: web}}
  strategy: {{{strategy}}}
---
apiVersion: sluice.dev/v1alpha1
kind: RolloutCheck
metadata: {{name: web}}
spec: {{checks: [{checks}]}}"
    );
    stack.write("web.yaml", &text);
    stack
}

#[tokio::test]
async fn a_plan_names_the_checks_that_cannot_run_as_usual() {
    let routed = |first: &str| {
        format!(
            "blueGreen: {{trafficRoutings: [{{service: web, ingress: {{name: web}}}}], \
             steps: [{{replicas: 50%, {first}}}, {{replicas: 100%, traffic: 100%}}]}}"
        )
    };
    let preview = routed("traffic: 0%");
    let matched = routed("matches: [{headers: [{name: user, value: beta}]}]");
    for (strategy, replicas, says) in [
        (
            BATCHES,
            6,
            "step 2 is checked for about 11m: cpu cannot run, because no stable Pod is left",
        ),
        (
            BATCHES,
            1,
            "step 1 is checked for about 13m: cpu can only be compared with the time before",
        ),
        (
            &preview,
            6,
            "cpu cannot run, because the updated Pods get no requests; memory may be skipped",
        ),
        (&preview, 6, "the time before the release, because the stable Pods get no requests"),
        (&preview, 6, "step 1 gets 0% of the traffic, so nothing that needs requests is judged"),
        (&matched, 6, "cpu cannot run, because the share of matched requests is unknown"),
    ] {
        files(strategy, CHECKS)
            .check(&format!("plan -f web.yaml --replicas {replicas}"), 0, says)
            .await;
    }
}

#[tokio::test]
async fn a_step_that_no_check_names_takes_no_time_and_is_a_warning() {
    let stack = files(BATCHES, "{name: restarts, preset: restarts, steps: [1, 50]}");
    let text = stack.check("plan -f web.yaml --replicas 6", 0, "step 2 is not checked").await;
    assert!(!text.contains("ends after its checks"), "{text}");
    let plan: Value =
        stack.check("plan -f web.yaml --replicas 6 -o json", 0, "").await.parse().unwrap();
    let steps = &plan["checks"]["steps"];
    assert_eq!(steps[0], json!({"step": 1, "seconds": 780, "exceptions": []}));
    assert_eq!(steps[1]["exceptions"][0]["treatment"], "Skipped");
    stack.check("lint -f web.yaml", 0, "has 50, which is no step of").await;
    stack.check("lint -f web.yaml", 0, "has none for step 2 of").await;
}
