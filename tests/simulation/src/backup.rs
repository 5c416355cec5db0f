//! A restore from a backup: everything comes back without its status, UID and owner references.

use std::time::Duration;

use simcluster::behaviour::View;
use simcluster::behaviour::kruise::CLONESETS;
use simcluster::json::{Value, json};
use simcluster::object::{CONTROLLER_REVISIONS, Collection, PODS, REPLICASETS};

use crate::pods::{NAME, NAMESPACE, RELEASES, ROLLOUTS, STATEFULSET_ROLLOUTS, is_live};
use crate::testbed::Testbed;

impl Testbed {
    /// Backs up the rollout and its workload, and destroys them while no operator runs.
    pub async fn lose_everything(&mut self, workloads: &Collection) -> Vec<(String, Value)> {
        let mut owners =
            [RELEASES, CONTROLLER_REVISIONS, ROLLOUTS, STATEFULSET_ROLLOUTS, workloads.clone()];
        // The order in which Velero restores them.
        owners.sort_by_key(|it| it.plural.to_string());
        // A CloneSet adopts no Pods.
        let pods = (*workloads != CLONESETS).then_some(PODS);
        let all = pods.into_iter().chain([REPLICASETS]).chain(owners);
        let backup: Vec<_> = all.flat_map(|collection| self.saved(&collection)).collect();

        self.recorder.note_disruption();
        self.kill_operators().await;
        // A canary Deployment has a finalizer too.
        let is_owner = |it: &Value| it["metadata"]["name"] == NAME || it["kind"] == "Deployment";
        for (path, object) in backup.iter().rev().filter(|(_, it)| is_owner(it)) {
            let name = object["metadata"]["name"].as_str().unwrap_or_default();
            let path = format!("{path}/{name}");
            self.send_as_user("DELETE", &path, json!({})).await;
            self.send_as_user("PATCH", &path, json!({"metadata": {"finalizers": null}})).await;
        }
        while self.harness.cluster.server().view().list(&PODS, Some(NAMESPACE)).count() > 0 {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        self.start_operator();
        backup
    }

    /// Creates the objects of a backup, each at its collection's path.
    pub async fn restore(&mut self, backup: Vec<(String, Value)>) {
        self.recorder.note_disruption();
        for (path, object) in backup {
            let metadata = object["metadata"].clone();
            if object["kind"] == "Deployment" && metadata["name"] != NAME {
                // The user's Deployment gets the first pick of the ReplicaSets.
                tokio::time::sleep(Duration::from_millis(500)).await;
            }
            self.send_as_user("POST", &path, object).await;
            // The creator owns every field until Velero puts the old owners back.
            if metadata["name"] == NAME || path.ends_with("/services") {
                let name = metadata["name"].as_str().unwrap_or_default();
                let owners = json!({"metadata": {"managedFields": metadata["managedFields"]}});
                self.send_as_user("PATCH", &format!("{path}/{name}"), owners).await;
            }
        }
    }

    /// The objects as a backup has them, each with its collection's path.
    pub(crate) fn saved(&self, collection: &Collection) -> Vec<(String, Value)> {
        let view = self.harness.cluster.server().view();
        let live = view.list(collection, Some(NAMESPACE)).filter(|it| is_live(it));
        let save = |object: &Value| {
            let mut object = object.clone();
            if let Some(fields) = object.as_object_mut() {
                fields.remove("status");
            }
            if let Some(metadata) = object["metadata"].as_object_mut() {
                let kept = ["name", "labels", "annotations", "finalizers", "managedFields"];
                metadata.retain(|key, _| kept.contains(&key.as_str()));
            }
            let version = object["apiVersion"].as_str().unwrap_or_default();
            let root = if version == "v1" { "api" } else { "apis" };
            (format!("/{root}/{version}/namespaces/{NAMESPACE}/{}", collection.plural), object)
        };
        live.map(|object| save(object)).collect()
    }
}
