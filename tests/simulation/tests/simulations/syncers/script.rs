//! What a seed has in its repository, which tool applies it, and what goes wrong.

use scenarios::env::{RELEASED, ROLLOUTS};
use scenarios::gitops::{BROKEN, Manifests, Tool};
use scenarios::kinds;
use simcluster::json::json;
use simulation::rollout::kind::{HeldBy, KRUISE, Kind, NATIVE};
use simulation::{rollout, statefulset_rollout};

#[derive(Debug)]
pub(crate) struct Script {
    pub(crate) tool: Tool,
    /// As the rollback begins.
    pub(crate) early: Option<Mishap>,
    /// While the revision is held.
    pub(crate) later: Vec<Mishap>,
    pub(crate) start: Start,
}

#[derive(Debug)]
pub(crate) enum Start {
    StatefulsetRollout(statefulset_rollout::script::Start),
    Rollout(rollout::script::Start),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Mishap {
    /// The operator dies at once.
    Kill,
    /// One of the stable Pods is deleted.
    Lose(usize),
    /// A commit changes `replicas`.
    Scale(u32),
    /// Everything is lost, and restored from a backup.
    Restore,
}

impl Script {
    /// The seeds take turns at a StatefulsetRollout, a kind of Kubernetes and one of Kruise.
    pub(crate) fn of(seed: u64) -> Self {
        let mut rng = fastrand::Rng::with_seed(seed ^ 0x5e1f_4ea1);
        let start = if seed.is_multiple_of(3) {
            let start = statefulset_rollout::script::Script::of(seed).start;
            Start::StatefulsetRollout(statefulset_rollout::script::Start {
                rolls_back: true,
                ..start
            })
        } else {
            let kinds = if seed % 3 == 1 { &NATIVE } else { &KRUISE };
            let start = rollout::script::Script::of(seed, kinds).start;
            let pause = json!({"duration": 5});
            Start::Rollout(rollout::script::Start {
                steps: json!([{"replicas": 1, "pause": pause}, {"replicas": "100%", "pause": pause}]),
                min_ready_gate: start.kind.held == HeldBy::Sizes && rng.bool(),
                rolls_back: true,
                ..start
            })
        };
        let early = [None, Some(Mishap::Kill), Some(Mishap::Lose(rng.usize(..9)))][rng.usize(..3)];
        let mut later = Vec::new();
        for _ in 0..rng.u32(2..5) {
            match rng.u8(..5) {
                0 => later.extend([Mishap::Kill, Mishap::Lose(rng.usize(..9))]),
                1 => later.push(Mishap::Lose(rng.usize(..9))),
                2 => later.push(Mishap::Scale(rng.u32(2..8))),
                3 => later.extend([Mishap::Scale(0), Mishap::Scale(rng.u32(2..8))]),
                _ => later.push(Mishap::Restore),
            }
        }
        let tool = Tool::SYNCERS[(seed + seed / 6) as usize % Tool::SYNCERS.len()];
        Self { tool, early, later, start }
    }

    /// The kind of the workload.
    pub(crate) fn kind(&self) -> &'static Kind {
        match &self.start {
            Start::StatefulsetRollout(_) => Kind::named("StatefulSet").expect("it is a kind"),
            Start::Rollout(start) => start.kind,
        }
    }

    pub(crate) fn manifests(&self, image: &str, replicas: u32) -> Manifests {
        match &self.start {
            Start::StatefulsetRollout(start) => {
                let start = statefulset_rollout::script::Start { replicas, ..start.clone() };
                let mut rollout = statefulset_rollout::script::rollout(&start, image);
                rollout["spec"]["percent"] = json!(if image == BROKEN { 50 } else { 100 });
                vec![(ROLLOUTS, (&rollout).into())]
            }
            Start::Rollout(start) => {
                let start = rollout::script::Start { replicas, ..start.clone() };
                let kind = kinds::all().find(|it| it.path("default") == start.kind.path());
                let mut workload = rollout::script::workload(&start, image);
                let label = start.kind.manifest.to_lowercase();
                workload["metadata"]["labels"] = json!({"rollouts.kruise.io/workload-type": label});
                vec![
                    (kind.expect("the scenarios know every kind"), (&workload).into()),
                    (RELEASED, (&rollout::script::rollout(&start)).into()),
                ]
            }
        }
    }
}
