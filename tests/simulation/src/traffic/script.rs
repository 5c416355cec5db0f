//! What a seed does: the style, provider and steps, and what happens to each release.

use simcluster::json::{Value, json};

use crate::batches;
use crate::batches::kind::{KRUISE, Kind, NATIVE};
use crate::order::ROLLOUTS;

pub(super) const SERVICES: &str = "/api/v1/namespaces/default/services";

/// One run.
#[derive(Clone, Debug)]
pub struct Script {
    /// Where new Pods come from.
    pub style: Style,
    /// What routes the requests.
    pub provider: Provider,
    /// `gracePeriodSeconds`. Below the proxy's lag, the promises must break.
    pub grace: u32,
    pub(super) kind: &'static Kind,
    pub(super) replicas: u32,
    pub(super) steps: Vec<Step>,
    pub(super) releases: Vec<Release>,
}

/// A release style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// Batches.
    Partition,
    /// A second Deployment.
    Canary,
    /// Surge Pods.
    BlueGreen,
}

/// A provider of routes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Provider {
    /// An HTTPRoute.
    Gateway,
    /// An Ingress of the class `nginx`.
    Ingress,
}

/// A step, which waits for an approval.
#[derive(Clone, Copy, Debug)]
pub(super) struct Step {
    pub(super) percent: u32,
    pub(super) traffic: Traffic,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Traffic {
    Unrouted,
    Share(u32),
    Header,
}

/// One new version.
#[derive(Clone, Debug)]
pub(super) struct Release {
    /// Each with the seconds after the one before.
    pub(super) mishaps: Vec<(u64, Mishap)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mishap {
    KillOperator,
    /// The user applies the Service and the route again.
    Apply,
    LoseNewPods,
    Scale(u32),
    JumpBack,
    RollBack,
    ThirdVersion,
    /// Disables the Rollout, and enables it once it has let go.
    Disable,
}

impl Script {
    /// The script of `seed`. Any six seeds in a row have each style with each provider.
    pub fn of(seed: u64) -> Self {
        let mut rng = fastrand::Rng::with_seed(seed);
        let style = [Style::Partition, Style::Canary, Style::BlueGreen][(seed % 3) as usize];
        let kinds: &[&Kind] = match style {
            Style::Partition => &[&NATIVE[0], &NATIVE[1], &KRUISE[0], &KRUISE[1]],
            Style::Canary => &[&NATIVE[0]],
            Style::BlueGreen => &[&NATIVE[0], &KRUISE[0]],
        };
        let kind = kinds[(seed / 6) as usize % kinds.len()];
        // A blue-green CloneSet starts all its new Pods at once.
        let whole = style == Style::BlueGreen && kind.is_kruise();
        let mut step = |percent, choices: &[Traffic]| Step {
            percent: if whole { 100 } else { percent },
            traffic: choices[rng.usize(..choices.len())],
        };
        let last = if style == Style::Partition { Traffic::Unrouted } else { Traffic::Share(100) };
        let steps = vec![
            step(20, &[Traffic::Share(5), Traffic::Share(20), Traffic::Header]),
            step(50, &[Traffic::Share(50), Traffic::Share(50), Traffic::Header, Traffic::Unrouted]),
            step(100, &[last, Traffic::Unrouted]),
        ];
        Self {
            style,
            provider: [Provider::Gateway, Provider::Ingress][(seed % 2) as usize],
            grace: 3,
            kind,
            replicas: [1, 2, 4, 5, 6][rng.usize(..5)],
            steps,
            releases: (0..2).map(|_| Release { mishaps: mishaps(&mut rng) }).collect(),
        }
    }

    /// The workload and its Rollout, each with its collection.
    pub(super) fn objects(&self, image: &str) -> [(String, Value); 2] {
        let start = batches::script::Start {
            kind: self.kind,
            replicas: self.replicas,
            management: "Parallel",
            strategy: match self.kind.name {
                "CloneSet" => json!({"type": "ReCreate", "maxSurge": 1, "maxUnavailable": 0}),
                "Deployment" => json!({"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}),
                _ => json!({"type": "RollingUpdate"}),
            },
            budget: None,
            min_ready: 0,
            steps: Value::Null,
            back_in_batches: false,
            rollout_id: false,
            standby: false,
            min_ready_gate: false,
            applier: false,
            rolls_back: false,
        };
        let mut routing = json!({"service": "web", "gracePeriodSeconds": self.grace});
        match self.provider {
            Provider::Gateway => routing["gateway"] = json!({"httpRouteName": "web"}),
            Provider::Ingress => routing["ingress"] = json!({"name": "web"}),
        }
        let steps = Vec::from_iter(self.steps.iter().map(|step| step.manifest()));
        let mut strategy = json!({"steps": steps, "trafficRoutings": [routing]});
        if self.style == Style::Canary {
            strategy["enableExtraWorkloadForCanary"] = json!(true);
        }
        let mut rollout = batches::script::rollout(&start);
        rollout["spec"]["strategy"] = json!({(self.field()): strategy});
        [(self.kind.path(), batches::script::workload(&start, image)), (ROLLOUTS.into(), rollout)]
    }

    /// The user's Service and route, each with its path.
    pub(super) fn network(&self) -> [(String, Value); 2] {
        let metadata = json!({"name": "web", "namespace": "default"});
        let service = json!({
            "apiVersion": "v1", "kind": "Service", "metadata": metadata,
            "spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "protocol": "TCP"}]},
        });
        let (collection, route) = match self.provider {
            Provider::Gateway => (
                "gateway.networking.k8s.io/v1/namespaces/default/httproutes",
                json!({
                    "apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": metadata,
                    "spec": {
                        "parentRefs": [{"name": "edge"}],
                        "rules": [{"backendRefs": [{"name": "web", "port": 80, "weight": 7}]}],
                    },
                }),
            ),
            Provider::Ingress => (
                "networking.k8s.io/v1/namespaces/default/ingresses",
                json!({
                    "apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": metadata,
                    "spec": {"rules": [{"http": {"paths": [{
                        "path": "/", "pathType": "Prefix",
                        "backend": {"service": {"name": "web", "port": {"number": 80}}},
                    }]}}]},
                }),
            ),
        };
        [(format!("{SERVICES}/web"), service), (format!("/apis/{collection}/web"), route)]
    }

    /// The field of `spec.strategy`. With `Status` appended, it is the field of the status.
    pub(super) fn field(&self) -> &'static str {
        if self.style == Style::BlueGreen { "blueGreen" } else { "canary" }
    }
}

impl Step {
    fn manifest(self) -> Value {
        let mut step = json!({"replicas": format!("{}%", self.percent), "pause": {}});
        match self.traffic {
            Traffic::Unrouted => {}
            Traffic::Share(share) => step["traffic"] = json!(format!("{share}%")),
            Traffic::Header => {
                step["matches"] = json!([{"headers": [{"name": "x-canary", "value": "yes"}]}]);
            }
        }
        step
    }
}

/// Those that take Pods away excuse an empty Service for a while, so they are rare.
fn mishaps(rng: &mut fastrand::Rng) -> Vec<(u64, Mishap)> {
    let mishap = |rng: &mut fastrand::Rng| match rng.u32(..16) {
        0..4 => Mishap::KillOperator,
        4..6 => Mishap::Apply,
        6 => Mishap::LoseNewPods,
        7 => Mishap::Scale(rng.u32(1..7)),
        8 => Mishap::JumpBack,
        9..12 => Mishap::RollBack,
        12..15 => Mishap::ThirdVersion,
        _ => Mishap::Disable,
    };
    (0..rng.u32(1..4)).map(|_| (rng.u64(2..45), mishap(rng))).collect()
}
