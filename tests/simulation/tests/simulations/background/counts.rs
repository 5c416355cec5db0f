//! When the Pod counts reach the statuses.

use std::time::Duration;

use controller::ControllerSettings;
use serde_json::{Value, json};
use simulation::{Harness, in_virtual_time, wait_for};

use super::request;

const KRUISE: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default";
const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/default/deployments";

fn shop(replicas: u32, image: &str) -> Value {
    let labels = json!({"app": "shop"});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "shop"}, "spec": {
        "replicas": replicas,
        "selector": {"matchLabels": labels},
        "template": {
            "metadata": {"labels": labels},
            "spec": {"containers": [{"name": "main", "image": image}]},
        },
    }})
}

#[test]
fn the_counts_follow_a_scaling_as_soon_as_the_pods_have_settled() {
    in_virtual_time(async {
        let harness = Harness::with(1, |_| {}).await;
        let operator = harness.operator(harness.router(), "one", ControllerSettings::default());
        harness.admit_by(operator.admission.clone()).await;
        let rollout = json!({
            "apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout", "metadata": {"name": "shop"},
            "spec": {
                "workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "shop"},
                "strategy": {"blueGreen": {"steps": [{"replicas": "50%"}, {"replicas": "100%"}]}},
            },
        });
        request(&harness, "POST", DEPLOYMENTS, shop(8, "app:v1")).await;
        request(&harness, "POST", &format!("{KRUISE}/rollouts"), rollout).await;
        super::wait(60).await;
        let deployment = format!("{DEPLOYMENTS}/shop");
        let status =
            async |path: &str| request(&harness, "GET", path, Value::Null).await["status"].take();
        for replicas in [8, 16, 4] {
            request(&harness, "PATCH", &deployment, shop(replicas, "app:v2")).await;
            let half = replicas / 2;
            let has_settled = || async {
                let pods = status(&deployment).await;
                pods["updatedReplicas"] == half && pods["readyReplicas"] == replicas + half
            };
            wait_for(Duration::from_secs(120), has_settled).await.expect("the Pods settle");
            super::wait(1).await;
            for (plural, field) in
                [("batchreleases", "canaryStatus"), ("rollouts", "blueGreenStatus")]
            {
                let counts = &status(&format!("{KRUISE}/{plural}/shop")).await[field];
                for count in ["updatedReplicas", "updatedReadyReplicas"] {
                    assert_eq!(counts[count], half, "{plural}: {counts}");
                }
            }
        }
    });
}
