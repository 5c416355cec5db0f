//! One story in which the operator makes every kind of request.

use super::*;

/// Every workload kind, in one of its API versions.
const KINDS: [(&str, &str); 6] = [
    ("apps/v1", "Deployment"),
    ("apps/v1", "StatefulSet"),
    ("apps/v1", "DaemonSet"),
    ("apps.kruise.io/v1alpha1", "CloneSet"),
    ("apps.kruise.io/v1beta1", "StatefulSet"),
    ("apps.kruise.io/v1alpha1", "DaemonSet"),
];

impl Stage {
    /// Exercises every request that the operator makes.
    pub(super) async fn play(&self) {
        let first = self.begin();
        self.release().await;
        let canary = json!({"enableExtraWorkloadForCanary": true, "steps": [{"replicas": 1}]});
        for (name, strategy) in [
            ("blue-green", json!({"blueGreen": {"steps": [{"replicas": "100%"}]}})),
            ("canary", json!({"canary": canary})),
        ] {
            let steps = self.begin_in_style(name, strategy).await;
            self.until_it(&steps, |it| it["status"]["currentStepState"] == "StepPaused").await;
            self.delete_rollout(&steps).await;
        }
        self.send("POST", ROLLOUTS, &rollout()).await;
        self.send("POST", BUDGETS, &budget()).await;
        self.until("RolloutDone").await;

        // Pods are evicted, Node by Node where the roles are the cluster's.
        if self.install.only.is_none() {
            let by_node = json!({"sluice.dev/update-by": "kubernetes.io/hostname"});
            self.send("PATCH", ROLLOUT, &json!({"metadata": {"annotations": by_node}})).await;
        }
        self.image("app:v2").await;
        self.until("RolloutDone").await;

        // An Event is repeated.
        for paused in [true, false, true, false] {
            self.change(json!({"pauseRequested": paused})).await;
            tokio::time::sleep(Duration::from_secs(10)).await;
        }
        self.until("RolloutDone").await;

        // A field that cannot change is named.
        self.change(json!({"statefulset": {"spec": {"serviceName": "other"}}})).await;
        self.until("RolloutFailed").await;
        self.change(json!({"statefulset": {"spec": {"serviceName": "web"}}})).await;
        self.until("RolloutDone").await;

        // Pods are unready and the budget refuses their eviction, so they are deleted.
        for name in ["web-0", "web-1"] {
            let conditions = json!([{"type": "Ready", "status": "False", "reason": "ProbeFailed"}]);
            let path = format!("/api/v1/namespaces/shop/pods/{name}/status");
            self.send("PATCH", &path, &json!({"status": {"conditions": conditions}})).await;
        }
        tokio::time::sleep(Duration::from_secs(10)).await;
        self.image("app:v3").await;
        self.until("RolloutDone").await;
        // A failed rollout goes back.
        self.change(json!({"onFailure": "RollBack"})).await;
        self.image("app:broken").await;
        self.until_it(ROLLOUT, |it| it["status"]["conditions"][0]["reason"] == "RolledBack").await;
        first.ends().await;

        // The next replica finds the Lease, the webhook, and an authority that has to be replaced.
        if self.install.only.is_none() {
            self.send("PATCH", SECRET, &json!({"data": {"ca.key": "bm8ga2V5"}})).await;
        }
        let second = self.begin();
        self.image("app:v4").await;
        self.until("RolloutDone").await;
        let checked = json!({"metadata": {"annotations": {"sluice.dev/check": "web"}}});
        self.send("PATCH", ROLLOUT, &checked).await;
        tokio::time::sleep(Duration::from_secs(10)).await;
        self.drop_stale_finalizer().await;
        // The optional CRDs are deleted, and the operator waits for them.
        for name in MAY_BE_MISSING {
            self.send("DELETE", &format!("{DEFINITIONS}/{name}"), &json!({})).await;
        }
        tokio::time::sleep(Duration::from_secs(60)).await;
        second.ends().await;
    }

    /// Releases each workload kind in batches. No webhook runs here, so the test or the controller
    /// holds the change.
    async fn release(&self) {
        for (version, kind) in KINDS {
            let word = version.split('.').nth(1).unwrap_or("native");
            let name = format!("{}-{word}-in-batches", kind.to_lowercase());
            let path = format!("/apis/{version}/namespaces/shop/{}s", kind.to_lowercase());
            self.send("POST", &path, &workload(version, kind, &name)).await;
            self.send("POST", STEPS, &steps(version, kind, &name)).await;
            let rollout = format!("{STEPS}/{name}");
            self.until_it(&rollout, |it| it["status"]["phase"] == "Healthy").await;
            let mut image = json!({"spec": {"template": {"spec": {
                "containers": [{"name": "main", "image": "app:v2"}],
            }}}});
            if kind == "Deployment" {
                // Hold it as the webhook would, so that the operator creates the next ReplicaSet.
                let mark = json!({"rollouts.kruise.io/in-progressing": "{}"});
                image["metadata"] = json!({"annotations": mark});
                image["spec"]["paused"] = json!(true);
            }
            self.send("PATCH", &format!("{path}/{name}"), &image).await;
            if kind != "DaemonSet" {
                // Back from zero, the stable revision has to be restored.
                self.until_it(&rollout, |it| it["status"]["currentStepState"] == "StepPaused")
                    .await;
                for replicas in [0, 3] {
                    let scale = json!({"spec": {"replicas": replicas}});
                    self.send("PATCH", &format!("{path}/{name}"), &scale).await;
                    tokio::time::sleep(Duration::from_secs(20)).await;
                }
            }
            let succeeded = |it: &Value| {
                let conditions = it["status"]["conditions"].as_array().into_iter().flatten();
                let mut succeeded = conditions.filter(|one| one["type"] == "Succeeded");
                it["status"]["phase"] == "Healthy" && succeeded.any(|one| one["status"] == "True")
            };
            self.until_it(&rollout, succeeded).await;
            if kind == "Deployment" {
                let policy =
                    json!({"spec": {"onFailure": "RollBack", "progressDeadlineSeconds": 30}});
                // As a command that ends before it has given its fields back.
                self.send("PATCH", &format!("{rollout}?fieldManager=sluice-cli"), &policy).await;
                image["spec"]["template"]["spec"]["containers"][0]["image"] = json!("app:broken");
                self.send("PATCH", &format!("{path}/{name}"), &image).await;
                self.until_it(&rollout, |it| it["status"]["phase"] == "Healthy" && !succeeded(it))
                    .await;
            }
            self.delete_rollout(&rollout).await;
        }
    }
}
