//! Writes that come before the operator's, because its webhook answers while it does not lead yet.

use std::time::Duration;

use scenarios::gitops::{BROKEN, STABLE, Tool};
use serde_json::json;
use tokio::time::sleep;

use super::{Cluster, all_cases, common_cases, play, stays_back};

const MOMENT: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

async fn lose_leader(cluster: &mut Cluster) {
    cluster.kill_operator().await;
    cluster.start_next_operator().await;
    sleep(MOMENT).await;
}

#[test]
fn scaling_to_zero_and_back_starts_no_rejected_pod() {
    play(common_cases(), &[Tool::Kustomize], async |cluster, app| {
        cluster.abort(app).await?;
        lose_leader(cluster).await;
        app.scales_to(0).await?;
        app.scales_to(3).await
    });
}

#[test]
#[ignore = "slow"]
fn a_failed_revision_is_rejected_although_helm_rolls_back_first() {
    play(all_cases(), &[Tool::HelmRetrying], async |cluster, app| {
        let (env, resource) = (app.syncer.env.clone(), app.shape.resource);
        app.commit(BROKEN).await?;
        env.patch(resource, "web", &json!({"spec": {"onFailure": "Hold"}})).await?;
        sleep(MINUTE).await;
        lose_leader(cluster).await;
        env.patch(resource, "web", &json!({"spec": {"onFailure": "RollBack"}})).await?;
        sleep(MOMENT).await;
        app.commit(STABLE).await?;
        sleep(MINUTE).await;
        app.commit(BROKEN).await?;
        stays_back(app).await
    });
}
