//! Three zones of two Nodes, so that the recorded step ends within the second zone.

use super::*;

pub(super) const LABEL: &str = "topology.kubernetes.io/zone";

fn zone(node: &str) -> usize {
    node.trim_start_matches("node-").parse::<usize>().unwrap() % 3
}

pub(super) async fn label_nodes(env: &Env) {
    for node in (0..REPLICAS).map(|index| format!("node-{index}")) {
        let patch = json!({"metadata": {"labels": {LABEL: format!("zone-{}", zone(&node))}}});
        let path = format!("/api/v1/nodes/{node}");
        env.send("PATCH", &path, "application/merge-patch+json", &patch).await.unwrap();
    }
}

/// Watches until no old Pod is left. Those that remain must always be of the last zones.
pub(super) async fn go_in_order(env: &Env) -> Outcome {
    let mut patience = env.patience(env.limit(600));
    loop {
        let pods = env.list(PODS, "").await?;
        let old = running(&pods, "app:v1");
        let mut left: Vec<usize> = pods
            .iter()
            .filter(|pod| old.contains(&pod["metadata"]["uid"].to_string()))
            .map(|pod| zone(pod["spec"]["nodeName"].as_str().unwrap()))
            .collect();
        left.sort_unstable();
        assert!([0, 0, 1, 1, 2, 2].ends_with(&left), "old Pods are left in the zones {left:?}");
        if left.is_empty() {
            return Ok(());
        }
        patience.rest(|| "every zone is updated".to_owned()).await?;
    }
}
