//! A workload with its rollout and its budget, and their manifests.

use simcluster::json::{Value, json};
use simcluster::object::Key;
use simulation::pods::{NAMESPACE, ROLLOUTS, STATEFULSET_ROLLOUTS};
use simulation::rollout::kind::Kind;
use simulation::{rollout, statefulset_rollout};

use super::world::{LOCAL_VOLUMES, ZONE};

pub(crate) const FIRST_IMAGE: &str = "app:v1";
pub(crate) const GROUP: &str = "db";
/// Seconds: longer than probes fail, shorter than many a Node is away.
pub(crate) const DEADLINE: u64 = 150;
const BUDGETS: &str = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";

#[derive(Clone, Debug, Default)]
pub(crate) struct Shape {
    pub(crate) name: &'static str,
    /// The kind under a Rollout; `None` for a StatefulsetRollout.
    pub(crate) kind: Option<&'static str>,
    /// Whether Sluice chooses the Pods. Otherwise a StatefulsetRollout has `Prevent`.
    pub(crate) on_delete: bool,
    pub(crate) replicas: u32,
    /// How many Pods the budget lets go.
    pub(crate) budget: Option<u32>,
    /// The workload's `maxUnavailable`, or a StatefulSet's annotation.
    pub(crate) limit: Option<u32>,
    pub(crate) ordered: bool,
    pub(crate) by_zone: bool,
    pub(crate) leader_last: bool,
    /// Whether Pods stick to their Node: by a local volume, or as daemons that tolerate every taint.
    pub(crate) pinned: bool,
    pub(crate) grouped: bool,
}

impl Shape {
    pub(crate) fn kind(&self) -> Option<&'static Kind> {
        self.kind.and_then(Kind::named)
    }

    pub(crate) fn has_daemons(&self) -> bool {
        self.kind().is_some_and(|it| it.nodes)
    }

    pub(crate) fn is_statefulset(&self) -> bool {
        self.kind.is_none_or(|it| it == "StatefulSet")
    }

    /// The most Pods that may be down at once.
    pub(crate) fn pace(&self) -> u32 {
        self.budget.into_iter().chain(self.limit).min().filter(|_| !self.ordered).unwrap_or(1)
    }

    pub(crate) fn rollout_key(&self) -> Key {
        let collection = if self.kind.is_some() { ROLLOUTS } else { STATEFULSET_ROLLOUTS };
        Key::new(collection, NAMESPACE, self.name)
    }

    fn rollouts(&self) -> &'static str {
        match self.kind {
            Some(_) => "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts",
            None => "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts",
        }
    }

    pub(crate) fn rollout_path(&self) -> String {
        format!("{}/{}", self.rollouts(), self.name)
    }

    /// The path and the patch that ask for an image. Only a StatefulsetRollout has a percentage.
    pub(crate) fn change(&self, image: &str, percent: u8) -> (String, Value) {
        let mut patch = statefulset_rollout::script::image(image);
        if let Some(kind) = self.kind() {
            return (format!("{}/{}", kind.path(), self.name), patch["spec"]["statefulset"].take());
        }
        patch["spec"]["percent"] = json!(percent);
        (self.rollout_path(), patch)
    }

    /// What is created at first, each object with its collection.
    pub(crate) fn objects(&self) -> Vec<(String, Value)> {
        let start = self.start();
        let mut workload = self.workload(&start);
        let mut objects = Vec::new();
        let mut rollout = if let Some(kind) = self.kind() {
            objects.push((kind.path(), workload));
            let mut rollout = rollout::script::rollout(&start);
            rollout["spec"]["workloadRef"]["name"] = json!(self.name);
            rollout
        } else {
            workload["spec"].as_object_mut().expect("a spec").remove("updateStrategy");
            let leak = if self.on_delete { "Report" } else { "Prevent" };
            json!({
                "apiVersion": "bedrock.operator.slack.com/v1", "kind": "StatefulsetRollout",
                "spec": {"percent": 100, "versionLeak": leak, "statefulset": workload},
            })
        };
        rollout["metadata"] = json!({"name": self.name, "annotations": self.annotations()});
        rollout["spec"]["onFailure"] = json!("RollBack");
        rollout["spec"]["progressDeadlineSeconds"] = json!(DEADLINE);
        objects.push((self.rollouts().to_owned(), rollout));
        objects.extend(self.budget.map(|at_once| {
            let spec = json!({
                "minAvailable": self.replicas - at_once,
                "selector": {"matchLabels": {"app": self.name}},
                // Otherwise the budget would protect unready Pods, whatever Sluice does.
                "unhealthyPodEvictionPolicy": "AlwaysAllow",
            });
            (BUDGETS.to_owned(), json!({"metadata": {"name": self.name}, "spec": spec}))
        }));
        objects
    }

    fn workload(&self, start: &rollout::script::Start) -> Value {
        let mut workload = rollout::script::workload(start, FIRST_IMAGE);
        workload["metadata"]["name"] = json!(self.name);
        workload["spec"]["selector"]["matchLabels"]["app"] = json!(self.name);
        let template = &mut workload["spec"]["template"];
        template["metadata"]["labels"]["app"] = json!(self.name);
        if self.pinned && start.kind.nodes {
            template["spec"]["tolerations"] = json!([{"operator": "Exists"}]);
        } else if self.pinned && start.kind.ordinals {
            template["spec"]["schedulerName"] = json!(LOCAL_VOLUMES);
        }
        workload
    }

    fn annotations(&self) -> Value {
        let limit = self.limit.filter(|_| self.is_statefulset()).map(|it| it.to_string());
        let mut annotations = json!({});
        for (key, value) in [
            ("sluice.dev/max-unavailable", limit.as_deref()),
            ("sluice.dev/update-by", self.by_zone.then_some(ZONE)),
            ("sluice.dev/update-last", self.leader_last.then_some("role=primary")),
            ("sluice.dev/group", self.grouped.then_some(GROUP)),
        ] {
            if let Some(value) = value {
                annotations[key] = json!(value);
            }
        }
        annotations
    }

    fn start(&self) -> rollout::script::Start {
        let kind = Kind::named(self.kind.unwrap_or("StatefulSet")).expect("a known kind");
        let limit = self.limit.unwrap_or(1);
        let rolling = |update: Value| json!({"type": "RollingUpdate", "rollingUpdate": update});
        let strategy = match kind.name {
            "DaemonSet" => rolling(json!({"maxUnavailable": limit})),
            _ if self.on_delete => json!({"type": "OnDelete"}),
            "StatefulSet" => rolling(json!({"partition": 0})),
            "Deployment" => rolling(json!({"maxUnavailable": limit, "maxSurge": 1})),
            "CloneSet" => json!({"type": "ReCreate", "maxUnavailable": limit}),
            _ => rolling(json!({"maxUnavailable": limit})),
        };
        rollout::script::Start {
            kind,
            replicas: self.replicas,
            management: if self.ordered { "OrderedReady" } else { "Parallel" },
            strategy,
            budget: None,
            min_ready: 0,
            steps: json!([{"replicas": "50%", "pause": {}}, {"replicas": "100%"}]),
            back_in_batches: false,
            rollout_id: false,
            standby: false,
            min_ready_gate: false,
            applier: false,
            rolls_back: false,
        }
    }
}
