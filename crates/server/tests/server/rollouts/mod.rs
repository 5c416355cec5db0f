//! Rollouts that no release has made: the list, the buttons, and their Pods' logs.

mod buttons;
mod checks;
mod list;
mod permissions;
mod pods;
mod without_operator;

use std::time::Duration;

use cluster::Clock;
use objects::Kind;
use release::model::{
    RolloutDetail, RolloutKey, RolloutKind, RolloutOffer, RolloutOutcome, RolloutQuery,
    RolloutRequest, RolloutRow,
};
use release::settings::ReleaseTimings;
use release::{ErrorCode, Refusal};
use serde_json::{Value, json};
use server::{Rollouts, WatchedCluster};
use simulation::send;
use support::tokio_clock;
use verbs::commands::Commands;
use view::{Activity, RolloutAction};

use crate::harness::{PATIENCE, POLL, TestCluster, caller, eventually};

pub(crate) use permissions::grant_reading;

/// A workload of four Pods under a rollout, as Helm would make them.
#[derive(Clone, Copy)]
pub(crate) struct App<'a> {
    pub cluster: &'a TestCluster,
    pub namespace: &'a str,
    pub name: &'a str,
    /// `None` for a StatefulsetRollout.
    pub kind: Option<Kind>,
}

impl<'a> App<'a> {
    pub(crate) fn web(cluster: &'a TestCluster) -> Self {
        Self { cluster, namespace: "default", name: "web", kind: Some(Kind::Deployment) }
    }

    pub(crate) fn db(cluster: &'a TestCluster) -> Self {
        Self { name: "db", kind: None, ..Self::web(cluster) }
    }

    fn key(self) -> RolloutKey {
        let kind = self.kind.map_or(RolloutKind::StatefulsetRollout, |_| RolloutKind::Rollout);
        let (namespace, name) = (self.namespace.to_owned(), self.name.to_owned());
        RolloutKey { cluster: "a".to_owned(), namespace, kind, name }
    }

    fn rollouts(self) -> String {
        let front =
            self.kind.map_or(objects::Front::StatefulsetRollout, |_| objects::Front::Rollout);
        verbs::resource::collection(front, Some(self.namespace))
    }

    /// The collection of the object that has the template.
    fn sources(self) -> String {
        let Some(kind) = self.kind else { return self.rollouts() };
        kind.facts()
            .source
            .collection(&format!("/apis/{}", kind.api_version()), Some(self.namespace))
    }

    async fn send(self, method: &str, path: &str, body: Value) -> Value {
        send(&self.cluster.client, method, path, &body).await.unwrap()
    }

    async fn rollout(self) -> Value {
        self.send("GET", &format!("{}/{}", self.rollouts(), self.name), Value::Null).await
    }

    async fn patch(self, patch: Value) {
        self.send("PATCH", &format!("{}/{}", self.rollouts(), self.name), patch).await;
    }

    fn template(self, version: &str) -> Value {
        let container = json!({"name": "app", "image": format!("{}:{version}", self.name)});
        json!({"metadata": {"labels": {"app": self.name}}, "spec": {"containers": [container]}})
    }

    /// Returns when v1 runs, and the next change would be held.
    pub(crate) async fn install(self) -> Self {
        let namespace =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.namespace}});
        let _ = send(&self.cluster.client, "POST", "/api/v1/namespaces", &namespace).await;
        let (kind, metadata) = (self.kind.unwrap_or(Kind::StatefulSet), json!({"name": self.name}));
        let mut workload = json!({"apiVersion": kind.api_version(), "kind": kind.name(), "metadata": metadata,
            "spec": {"selector": {"matchLabels": {"app": self.name}}, "template": self.template("v1")}});
        if !kind.is_on_nodes() {
            workload["spec"]["replicas"] = json!(4);
        }
        let rollout = if self.kind.is_some() {
            self.send("POST", &self.sources(), workload).await;
            let steps = json!([{"replicas": 1, "pause": {}}, {"replicas": "50%", "pause": {}}, {"replicas": "100%"}]);
            let reference =
                json!({"apiVersion": kind.api_version(), "kind": kind.name(), "name": self.name});
            json!({"apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout", "metadata": metadata,
                "spec": {"workloadRef": reference, "strategy": {"canary": {"steps": steps}}}})
        } else {
            json!({"apiVersion": "bedrock.operator.slack.com/v1", "kind": "StatefulsetRollout",
                "metadata": metadata, "spec": {"percent": 100, "rolloutIdentity": "v1", "statefulset": workload}})
        };
        self.send("POST", &self.rollouts(), rollout).await;
        eventually("the first version", async || {
            let history = &self.rollout().await["status"]["history"];
            history["finished"].as_array().filter(|it| !it.is_empty()).map(drop)
        })
        .await;
        self
    }

    /// A StatefulsetRollout goes to 25%.
    pub(crate) async fn deploy(self, version: &str) {
        let spec = json!({"template": self.template(version)});
        let spec = match self.kind {
            Some(_) => spec,
            None => {
                json!({"percent": 25, "rolloutIdentity": version, "statefulset": {"spec": spec}})
            }
        };
        self.send("PATCH", &format!("{}/{}", self.sources(), self.name), json!({"spec": spec}))
            .await;
    }

    /// Waits until both the list and the detail have this activity and version.
    async fn until(self, rollouts: &Rollouts, activity: Activity, version: &str) -> RolloutDetail {
        let is_there = |row: &RolloutRow| row.activity == activity && row.version == version;
        let attempt = async || {
            rows(rollouts).iter().find(|it| it.key == self.key() && is_there(it))?;
            let detail = rollouts.detail(&caller(), &self.key()).await.ok()?;
            // Until the operator sees a template, the status is that of the one before.
            let is_seen = activity != Activity::Approval
                || detail.row.release.is_some()
                || actions(&detail).contains(&"approve");
            (is_seen && is_there(&detail.row)).then_some(detail)
        };
        let found = tokio_clock::poll(PATIENCE, POLL, async || attempt().await.ok_or(())).await;
        let Ok(detail) = found else {
            let status = self.rollout().await["status"].take();
            panic!("{} is not {activity} at {version}: {:?}\n{status}", self.name, rows(rollouts));
        };
        detail
    }

    async fn press(
        self,
        rollouts: &Rollouts,
        offer: &RolloutOffer,
    ) -> Result<RolloutOutcome, Refusal> {
        let percent = offer.percents.last().copied();
        let request = RolloutRequest { seen: offer.seen.clone(), percent, note: None };
        rollouts.act(&caller(), &self.key(), offer.action, &request).await
    }

    async fn refusal(self, rollouts: &Rollouts, offer: &RolloutOffer) -> ErrorCode {
        self.press(rollouts, offer).await.unwrap_err().code
    }
}

/// Watches all namespaces of the cluster `a`, as the dashboard does.
fn watch(cluster: &TestCluster) -> Rollouts {
    let timings =
        ReleaseTimings { silent_after: Duration::from_secs(3), ..ReleaseTimings::default() };
    let commands = Commands { context: Some("mine".to_owned()), ..Commands::default() };
    let cluster = WatchedCluster {
        name: "a".into(),
        client: cluster.service_client(),
        namespace: None,
        commands,
    };
    Rollouts::watch(vec![cluster], Clock::system(), timings)
}

fn rows(rollouts: &Rollouts) -> Vec<RolloutRow> {
    rollouts.list(&caller(), &RolloutQuery::default()).unwrap().items
}

#[track_caller]
fn offer(detail: &RolloutDetail, action: RolloutAction) -> RolloutOffer {
    let found = detail.offers.iter().find(|it| it.action == action);
    found.unwrap_or_else(|| panic!("no {action} in {detail:?}")).clone()
}

fn actions(detail: &RolloutDetail) -> Vec<&str> {
    detail.offers.iter().map(|it| it.action.name()).collect()
}
