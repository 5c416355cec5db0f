//! Nine Nodes in three zones and their troubles. Adds what the embedded cluster lacks: probes that fail, local
//! volumes, `kubectl drain`, a webhook on evictions and the election of a leader.

use std::sync::Arc;

use futures::FutureExt;
use rehearsal::harness::WEBHOOK_URL;
use simcluster::behaviour::View;
use simcluster::behaviour::kubelet::status;
use simcluster::behaviour::node::LOST;
use simcluster::json::{Value, json};
use simcluster::object::pod;
use simcluster::object::{self, Key, Object, name};
use simulation::pods::{NAMESPACE, is_live, is_ready, ordinal};
use simulation::send;

use super::run::Run;

pub(crate) const NODES: u32 = 9;
pub(crate) const ZONE: &str = "topology.kubernetes.io/zone";
/// The scheduler of Pods that fit only the Node of their ordinal.
pub(crate) const LOCAL_VOLUMES: &str = "local-volumes";
/// The name of the webhook on evictions.
pub(crate) const GUARD: &str = "guard.example.com";
const READY_AFTER: &str = "simcluster.sluice.dev/ready-after";

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Trouble {
    Dead(u32),
    DeadZone(u32),
    /// The Node is cordoned, and its Pods are evicted.
    Drain(u32),
    /// No Node has room for another Pod.
    Full,
    /// The probes of some ready Pods fail: each has a bit.
    Probes(u32),
    /// A webhook refuses evictions with this code, or is unreachable.
    Guard(Option<u16>),
}

pub(crate) fn leads(pod: &Value) -> bool {
    object::label(pod, "role") == Some("primary")
}

/// The number of a Pod's Node. Its zone is that modulo 3.
pub(crate) fn node_of(pod: &Value) -> Option<u32> {
    pod["spec"]["nodeName"].as_str()?.strip_prefix("node-")?.parse().ok()
}

fn path(pod: &Value, subresource: &str) -> String {
    format!("/api/v1/namespaces/default/pods/{}{subresource}", name(pod))
}

impl Run {
    fn pods(&self) -> Vec<Object> {
        self.testbed.recorder.server.view().list(&object::PODS, Some(NAMESPACE)).cloned().collect()
    }

    fn node(&self, number: u32) -> Object {
        let key = Key::new(object::NODES, "", &format!("node-{number}"));
        self.testbed.recorder.server.view().get(&key).cloned().expect("Nodes stay")
    }

    async fn patch_node(&mut self, number: u32, patch: Value) {
        self.testbed.send_as_user("PATCH", &format!("/api/v1/nodes/node-{number}"), patch).await;
    }

    pub(crate) async fn set_up_cluster(&mut self) {
        for number in 0..NODES {
            let (name, status) = (format!("node-{number}"), self.node(0)["status"].clone());
            let node = json!({"metadata": {"name": name}, "status": status});
            self.testbed.send_as_user("POST", "/api/v1/nodes", node).await;
            let zone = format!("zone-{}", number % 3);
            self.patch_node(number, json!({"metadata": {"labels": {ZONE: zone}}})).await;
        }
        self.testbed.start_operator();
        self.testbed.harness.admit_by(self.testbed.admission().expect("it runs")).await;
        let guard = json!({"metadata": {"name": "guard"}, "webhooks": [{
            "name": GUARD, "admissionReviewVersions": ["v1"], "sideEffects": "None",
            "clientConfig": {"service": {"namespace": NAMESPACE, "name": "guard"}},
            "rules": [{
                "operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"],
                "resources": ["pods/eviction"],
            }],
        }]});
        let hooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
        self.testbed.send_as_user("POST", hooks, guard).await;
        self.serve_webhooks();
    }

    /// Lets the running operator and the guard answer, in process.
    pub(crate) fn serve_webhooks(&self) {
        let (admission, guard) =
            (self.testbed.admission().expect("it runs"), self.ledger().guard());
        self.testbed.harness.cluster.register_webhook_service(Arc::new(move |call| {
            let path = call.url.as_deref().and_then(|url| url.strip_prefix(WEBHOOK_URL));
            let answer = match (path, guard) {
                (Some(path), _) => admission.answer(path, &(&call.review).into()).map(Into::into),
                (None, Some(Trouble::Guard(code))) => code.map(|code| {
                    let status = json!({"code": code, "message": "not now"});
                    json!({"response": {"allowed": false, "status": status}})
                }),
                (None, _) => Some(json!({"response": {"allowed": true}})),
            };
            async move { answer.ok_or_else(|| "connection refused".to_owned()) }.boxed()
        }));
    }

    /// Brings the cluster in line with the ledger's troubles, after this one began or ended.
    pub(crate) async fn apply(&mut self, trouble: Trouble) {
        let lasts = self.ledger().has(trouble);
        match trouble {
            Trouble::Dead(_) | Trouble::DeadZone(_) => {
                for node in 0..NODES {
                    let lost = self.ledger().is_dead(node).to_string();
                    self.patch_node(node, json!({"metadata": {"annotations": {LOST: lost}}})).await;
                }
            }
            Trouble::Drain(node) => {
                self.patch_node(node, json!({"spec": {"unschedulable": lasts}})).await;
            }
            // A DaemonSet would give up tainted Nodes.
            Trouble::Full if self.shapes[0].has_daemons() => {}
            Trouble::Full => {
                for number in 0..NODES {
                    let node = self.node(number);
                    let taints = node["spec"]["taints"].as_array().into_iter().flatten();
                    let full = lasts.then(|| json!({"key": "full", "effect": "NoSchedule"}));
                    let taints: Value =
                        taints.filter(|it| it["key"] != "full").cloned().chain(full).collect();
                    self.patch_node(number, json!({"spec": {"taints": taints}})).await;
                }
            }
            Trouble::Probes(bits) => self.fail_probes(lasts.then_some(bits)).await,
            Trouble::Guard(_) => self.serve_webhooks(),
        }
    }

    /// With `None`, all probes pass again.
    async fn fail_probes(&mut self, bits: Option<u32>) {
        for (index, pod) in self.pods().iter().enumerate() {
            let delay = |span: Value| json!({"metadata": {"annotations": {READY_AFTER: span}}});
            let Some(bits) = bits else {
                self.testbed.send_as_user("PATCH", &path(pod, ""), delay(Value::Null)).await;
                continue;
            };
            if bits & (1 << index) == 0 || !is_ready(pod) || self.ledger().is_cut_off(pod) {
                continue;
            }
            self.testbed.send_as_user("PATCH", &path(pod, ""), delay(json!("24h"))).await;
            let mut failing = json!({"spec": pod["spec"], "status": pod["status"]});
            failing["status"]["containerStatuses"][0]["ready"] = json!(false);
            status::set_ready(&mut failing, false, self.testbed.harness.clock.now());
            self.testbed.send_as_user("PATCH", &path(pod, "/status"), failing).await;
        }
    }

    pub(crate) async fn lose(&mut self, number: usize) {
        let pods = self.pods();
        let Some(pod) = pods.get(number % pods.len().max(1)) else { return };
        self.remove(pod, "DELETE", "").await;
    }

    async fn remove(&self, pod: &Value, method: &str, subresource: &str) {
        let body = json!({"metadata": {"name": name(pod)}});
        let client = self.testbed.harness.client();
        self.ledger().removed_by_user = Some(name(pod).to_owned());
        // A drain that is refused asks again.
        let _ = send(&client, method, &path(pod, subresource), &body).await;
        self.ledger().removed_by_user = None;
    }

    /// What the scheduler, the drains and the database do in one second.
    pub(crate) async fn work(&mut self) {
        let pods = self.pods();
        let drains = self.ledger().now().is_multiple_of(5) && !self.shapes[0].has_daemons();
        for pod in pods.iter().filter(|pod| is_live(pod)) {
            match node_of(pod) {
                Some(node) if drains && self.ledger().has(Trouble::Drain(node)) => {
                    self.remove(pod, "POST", "/eviction").await;
                }
                None if pod["spec"]["schedulerName"] == LOCAL_VOLUMES => self.schedule(pod).await,
                _ => {}
            }
        }
        if self.shapes[0].leader_last
            && !pods.iter().any(|pod| leads(pod))
            && let Some(pod) = pods.iter().rfind(|pod| is_ready(pod))
        {
            let patch = json!({"metadata": {"labels": {"role": "primary"}}});
            self.testbed.send_as_user("PATCH", &path(pod, ""), patch).await;
        }
    }

    async fn schedule(&mut self, pod: &Value) {
        let node = self.node(ordinal(pod));
        let why = match node["spec"]["taints"][0]["key"].as_str() {
            _ if node["spec"]["unschedulable"] == true => "node(s) were unschedulable".to_owned(),
            Some("full") => "Insufficient cpu".to_owned(),
            Some(taint) => format!("node(s) had untolerated taint {{{taint}: }}"),
            None => {
                let to = json!({"metadata": {"name": name(pod)}, "target": {"name": name(&node)}});
                return self.testbed.send_as_user("POST", &path(pod, "/binding"), to).await;
            }
        };
        let why = format!(
            "0/9 nodes are available: 1 {why}, 8 node(s) had volume node affinity conflict."
        );
        let (mut patch, now) = (json!({"status": pod["status"]}), self.testbed.harness.clock.now());
        if pod::set_condition(&mut patch, "PodScheduled", "False", "Unschedulable", &why, now) {
            self.testbed.send_as_user("PATCH", &path(pod, "/status"), patch).await;
        }
    }
}
