//! What only the cluster knows of a DaemonSet in the files: its Nodes, and those that it would lose.

use serde_json::Value;
use verbs::{Session, caveat};

use super::rollout;

/// Gives `written` the status of the live DaemonSet. Returns the warning if steps cannot hold the change.
pub(super) async fn compare(
    session: &Session,
    rollout: &Value,
    written: &mut Value,
) -> Option<String> {
    let live = rollout::in_cluster(session, rollout, None).await.ok()??;
    written["status"] = live["status"].clone();
    let accepted = caveat::accepts_lost_nodes([rollout, written], None);
    caveat::unheld_change(
        session,
        &live["spec"]["template"],
        &written["spec"]["template"],
        accepted,
    )
    .await
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_template_that_loses_nodes_is_warned_of() {
        let session = fakeapi::embedded::embedded().await;
        fakeapi::embedded::workload(&session, "DaemonSet").await;
        let mut rollout = fakeapi::web::rollout();
        rollout["spec"]["workloadRef"]["kind"] = "DaemonSet".into();
        let mut written = json!({});
        assert_eq!(compare(&session, &rollout, &mut written).await, None);
        assert_eq!(written["status"]["desiredNumberScheduled"], 3);
        written["spec"]["template"]["spec"]["nodeSelector"] = json!({"pool": "none"});
        let warning = compare(&session, &rollout, &mut written).await.unwrap();
        assert!(warning.contains("loses 3 of its 3 Nodes"), "{warning}");
    }
}
