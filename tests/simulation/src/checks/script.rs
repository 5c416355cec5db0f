//! What a seed does: which versions are released, how the user behaves, and what goes wrong when.

use fakeservices::Outage;
use simcluster::json::{Value, json};

use crate::rollout::kind::{Kind, NATIVE};
use crate::{rollout, statefulset_rollout};

/// From reaching a step to the earliest look that can pass it: the warm-up and nine intervals.
pub(super) const WATCHED_SECONDS: i64 = 5 + 9 * 5;
/// The size of each step. Workloads with a Pod on each Node have three.
pub(super) const PERCENTS: [u32; 3] = [20, 60, 100];

/// One run.
#[derive(Clone, Debug)]
pub struct Script {
    /// The workload of a Rollout; `None` for a StatefulsetRollout.
    pub kind: Option<&'static Kind>,
    /// Whether a Deployment has the MinReadySeconds strategy.
    pub min_ready: bool,
    /// Whether an Ingress gives each step but the last as large a share as it has Pods.
    pub routed: bool,
    /// `onFailure: RollBack`.
    pub rolls_back: bool,
    /// Whether the user approves, or raises `percent`, without waiting for the verdict.
    pub eager: bool,
    /// Whether the rollout names its checks. Without them, the promises must break.
    pub annotated: bool,
    /// Whether the annotation is removed from a failure that is held, until the next release.
    pub drops_annotation: bool,
    /// Whether the run ends with ten minutes in which nothing may be asked.
    pub rests: bool,
    /// One after the other.
    pub releases: Vec<Release>,
}

/// One new version.
#[derive(Clone, Debug)]
pub struct Release {
    /// How it behaves.
    pub version: Version,
    /// Each with the seconds since the release began, in rising order.
    pub mishaps: Vec<(u64, Mishap)>,
}

/// Every version gets ready.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Version {
    /// As good as the one before.
    Good,
    /// Needs three times the CPU, which the comparison notices.
    Slow,
    /// Needs three times the memory, which is beyond the limit.
    Fat,
    /// Needs three times the CPU, and restarts before it has three samples. Only with `rolls_back`.
    Restarting,
}

/// What goes wrong.
#[derive(Clone, Copy, Debug)]
pub enum Mishap {
    /// The operator is killed, and another starts.
    Kill,
    /// Prometheus fails in this way, or is back.
    Prometheus(Option<Outage>),
}

impl Script {
    /// The script of `seed`. Every other one has a StatefulsetRollout, and the rest take the kinds in turn.
    pub fn of(seed: u64) -> Self {
        let mut rng = fastrand::Rng::with_seed(seed);
        let kinds = Vec::from_iter(Kind::all().map(|it| (it, false)).chain([(&NATIVE[0], true)]));
        let kind = (seed % 2 == 1).then(|| kinds[(seed / 2) as usize % kinds.len()]);
        let bad = [Version::Slow, Version::Fat][rng.usize(..2)];
        let mut versions = [Version::Good, bad];
        rng.shuffle(&mut versions);
        // A fix that fixes nothing, while the history has the rejected version.
        let again = (seed % 3 == 2).then_some(bad);
        Self {
            kind: kind.map(|(kind, _)| kind),
            min_ready: kind.is_some_and(|(_, min_ready)| min_ready),
            routed: false,
            rolls_back: rng.bool(),
            eager: rng.bool(),
            annotated: true,
            drops_annotation: seed % 4 >= 2,
            rests: true,
            releases: versions
                .into_iter()
                .chain(again)
                .map(|version| Release { version, mishaps: mishaps(&mut rng) })
                .collect(),
        }
    }

    /// What is created at first, each object with its collection.
    pub(super) fn objects(&self, image: &str) -> Vec<(String, Value)> {
        let check = json!({
            "apiVersion": "sluice.dev/v1alpha1", "kind": "RolloutCheck", "metadata": {"name": "web"},
            "spec": {"durationSeconds": 50, "warmUpSeconds": 5, "checks": [
                {"name": "cpu", "query": "cpu{$pods}"},
                {"name": "memory", "query": "memory{$pods}", "max": 2},
            ]},
        });
        let mut objects =
            vec![("/apis/sluice.dev/v1alpha1/namespaces/default/rolloutchecks".into(), check)];
        let mut rollout = match self.kind {
            None => statefulset_rollout::script::rollout(&self.statefulset_rollout_start(), image),
            Some(kind) => {
                let start = self.rollout_start(kind);
                objects.push((kind.path(), rollout::script::workload(&start, image)));
                rollout::script::rollout(&start)
            }
        };
        if self.routed {
            let canary = &mut rollout["spec"]["strategy"]["canary"];
            canary["trafficRoutings"] = json!([{"service": "web", "ingress": {"name": "web"}}]);
            for (step, percent) in PERCENTS[..2].iter().enumerate() {
                canary["steps"][step]["traffic"] = json!(format!("{percent}%"));
            }
            objects.extend(network());
        }
        if self.annotated {
            rollout["metadata"]["annotations"] = json!({"sluice.dev/check": "web"});
        }
        objects.push((self.rollouts().to_owned(), rollout));
        objects
    }

    /// The collection of the rollout.
    pub(super) fn rollouts(&self) -> &'static str {
        if self.kind.is_some() {
            crate::order::ROLLOUTS
        } else {
            crate::order::STATEFULSET_ROLLOUTS
        }
    }

    /// How many Pods there are.
    pub(super) fn replicas(&self) -> u32 {
        if self.kind.is_some_and(|kind| kind.nodes) { 3 } else { 5 }
    }

    fn statefulset_rollout_start(&self) -> statefulset_rollout::script::Start {
        statefulset_rollout::script::Start {
            replicas: self.replicas(),
            budget: None,
            management: "Parallel",
            leak: "Report",
            min_ready: 0,
            interval: 0,
            standby: false,
            applier: false,
            rolls_back: self.rolls_back,
        }
    }

    /// The first step is timed, and the second needs an approval.
    fn rollout_start(&self, kind: &'static Kind) -> rollout::script::Start {
        let [first, second, last] = PERCENTS.map(|percent| format!("{percent}%"));
        rollout::script::Start {
            kind,
            replicas: self.replicas(),
            management: "Parallel",
            strategy: match kind.name {
                "CloneSet" => json!({"type": "ReCreate"}),
                "Deployment" => json!({"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}),
                _ => json!({"type": "RollingUpdate"}),
            },
            budget: None,
            min_ready: 0,
            steps: json!([
                {"replicas": first, "pause": {"duration": 0}},
                {"replicas": second, "pause": {}},
                {"replicas": last},
            ]),
            back_in_batches: false,
            rollout_id: false,
            standby: false,
            min_ready_gate: self.min_ready,
            applier: false,
            rolls_back: self.rolls_back,
        }
    }
}

fn network() -> [(String, Value); 2] {
    let service = json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
        "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]},
    });
    let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
    let paths = json!([{"path": "/", "pathType": "Prefix", "backend": backend}]);
    let ingress = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "web"},
        "spec": {"rules": [{"host": "web.example.com", "http": {"paths": paths}}]},
    });
    [
        ("/api/v1/namespaces/default/services".into(), service),
        ("/apis/networking.k8s.io/v1/namespaces/default/ingresses".into(), ingress),
    ]
}

/// An outage can outlast the progress deadline.
fn mishaps(rng: &mut fastrand::Rng) -> Vec<(u64, Mishap)> {
    let (mut mishaps, mut at) = (Vec::new(), 0);
    for _ in 0..rng.u32(1..4) {
        at += rng.u64(..70);
        mishaps.push((
            at,
            Mishap::Prometheus(rng.choice([Outage::Away, Outage::Slow, Outage::Nonsense])),
        ));
        at += rng.u64(1..160);
        mishaps.push((at, Mishap::Prometheus(None)));
    }
    mishaps.extend((0..rng.u32(1..4)).map(|_| (rng.u64(..at + 60), Mishap::Kill)));
    mishaps.sort_by_key(|(at, _)| *at);
    mishaps
}
