//! What the cluster's administrator does in mid-release: a restore from a backup, and an upgrade.

use std::time::Duration;

use simcluster::json::{Value, json};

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

    /// No Pod and no route may change until the user edits the Rollout as its message says.
    pub(super) async fn upgrade(&mut self, reason: &str, message: &str) {
        self.is_suspended = true;
        self.testbed.kill_operators().await;
        let (path, rollout) = (format!("{ROLLOUTS}/{NAME}"), self.testbed.rollout());
        let blocked =
            json!({"type": "Blocked", "status": "True", "reason": reason, "message": message});
        let conditions: Value =
            items(&rollout["status"]["conditions"]).cloned().chain([blocked]).collect();
        let status =
            json!({"status": {"conditions": conditions, "traffic": null, "trafficShare": null}});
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
