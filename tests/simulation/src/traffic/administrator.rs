//! What the cluster's administrator does in mid-release: a restore from a backup, and an upgrade.

use std::time::Duration;

use simcluster::json::{Value, json};
use simcluster::object::REPLICASETS;

use super::promises::Promises;
use super::run::Run;
use super::store::{NETWORK, items, text};
use crate::order::ROLLOUTS;
use crate::pods::NAME;
use crate::runner::Runner;

/// Until a new operator has the Lease.
const TAKE_OVER: Duration = Duration::from_secs(20);

impl Run {
    /// The Services and routes come back with the changes of the release, but without their owner.
    pub(super) async fn restore(&mut self) {
        self.is_suspended = true;
        self.testbed.kill_operators().await;
        let network = Vec::from_iter(NETWORK.iter().flat_map(|it| self.testbed.saved(it)));
        let backup = self.testbed.lose_everything(&self.script.kind.collection).await;
        for (collection, object) in &network {
            let path = format!("{collection}/{}", text(&object["metadata"]["name"]));
            self.testbed.send_as_user("DELETE", &path, json!({})).await;
        }
        self.advance(TAKE_OVER).await;
        self.testbed.restore([network, backup].concat()).await;
        // The Pods start in any order.
        self.advance(Duration::from_secs(30)).await;
        self.tell_promises(Promises::provoke);
        self.is_suspended = false;
    }

    pub(super) async fn expose_canary(&mut self) {
        for (collection, set) in self.testbed.saved(&REPLICASETS) {
            let path = format!("{collection}/{}", text(&set["metadata"]["name"]));
            let mut labels = set["spec"]["template"]["metadata"]["labels"].clone();
            labels["rollouts.kruise.io/canary-deployment"] = Value::Null;
            self.testbed
                .send_as_user("PATCH", &path, json!({"metadata": {"labels": labels}}))
                .await;
        }
    }

    /// No Pod and no route may change until the user edits the Rollout as its message says.
    pub(super) async fn upgrade(&mut self, reason: &str, message: &str) {
        self.is_suspended = true;
        self.testbed.kill_operators().await;
        let (path, rollout) = (format!("{ROLLOUTS}/{NAME}"), self.testbed.rollout());
        let refusal = ["Blocked", "Stalled"]
            .map(|it| json!({"type": it, "status": "True", "reason": reason, "message": message}));
        let others = items(&rollout["status"]["conditions"])
            .filter(|it| !["Reconciling", "Stalled"].contains(&text(&it["type"])));
        let conditions: Value = others.cloned().chain(refusal).collect();
        // 0.10.0 records routing only for a spec that it can read.
        let status = if reason == "CannotRoute" {
            let message = format!("{}; {message}", text(&rollout["status"]["message"]));
            json!({"conditions": conditions, "message": message})
        } else {
            json!({"conditions": conditions, "message": message, "traffic": null, "trafficShare": null})
        };
        let status = json!({"status": status});
        self.testbed.send_as_user("PATCH", &format!("{path}/status"), status).await;
        let all = |run: &Self| {
            let pods = run.testbed.pods();
            (run.network(), Vec::from_iter(pods.iter().map(|it| it["metadata"]["uid"].clone())))
        };
        let before = all(self);
        self.testbed.start_operator();
        self.advance(3 * TAKE_OVER).await;
        let tells = text(&self.testbed.rollout()["status"]["message"]).contains("spec.changeID");
        if all(self) != before || !tells {
            self.testbed.fail(&format!("upgrade: {before:?} has become {:?}", all(self)));
        }
        self.patch(&path, json!({"spec": {"changeID": self.image}})).await;
        self.advance(Self::TICK).await;
        self.is_suspended = false;
    }
}
