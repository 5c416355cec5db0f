//! What a user does, and what happens to the Pods, in one simulation. Drawn from its seed.

use simcluster::json::{Value, json};

use crate::order_ledger::{Promises, ROLE, ZONE};
use crate::rollout::kind::{Kind, NATIVE};
use crate::{rollout, statefulset_rollout};

/// One thing that happens.
#[derive(Clone, Debug)]
pub(super) enum Step {
    /// A new image; a StatefulsetRollout goes to this percentage.
    Roll(String, u8),
    /// Back to the image of the last finished release.
    RollBack,
    /// Every remaining step, until all Pods run the image.
    Finish,
    /// Nothing for that many milliseconds.
    Wait(u64),
    /// The n-th Pod is deleted by somebody else.
    Lose(usize),
    /// The n-th Pod is not ready for that many seconds.
    Sicken(usize, u64),
    /// The lead moves to the n-th ready Pod.
    Lead(usize),
    /// Right after the next eviction, the lead moves to a Pod that may be in the same group.
    LeadAmidGroup,
    /// Right after the next eviction, the n-th Pod is deleted.
    LoseAmidGroup(usize),
    /// The operator dies at once.
    Kill,
}

/// Everything that happens in one run.
#[derive(Clone, Debug)]
pub struct Script {
    /// The kind under a Rollout; `None` for a StatefulsetRollout.
    pub(super) kind: Option<&'static Kind>,
    pub(super) replicas: u32,
    /// How many Pods the budget lets go, if there is one.
    budget: Option<u32>,
    max_unavailable: Option<Value>,
    management: &'static str,
    pub(super) promises: Promises,
    annotated: bool,
    /// Whether requests fail too. Then the operator may learn of a change much later.
    pub(super) faulty: bool,
    pub(super) steps: Vec<Step>,
}

impl Script {
    /// The script of a seed.
    pub fn of(seed: u64) -> Self {
        let mut rng = fastrand::Rng::with_seed(seed ^ 0x0002_04e5);
        let kind = match seed % 5 {
            0 | 2 => None,
            1 | 3 => Some(&NATIVE[1]),
            _ => Some(&NATIVE[2]),
        };
        let daemons = kind.is_some_and(|it| it.nodes);
        let replicas = if daemons { super::run::NODES } else { rng.u32(5..13) };
        let budget = (daemons || rng.bool()).then(|| rng.u32(2..5));
        let limits = [(json!("2"), 2), (json!("4"), 4), (json!("50%"), replicas / 2)];
        let limit = rng.choice(limits).filter(|_| !daemons && rng.u8(..4) > 0);
        let ordered = !daemons && rng.u8(..8) == 0;
        let at_once = budget.into_iter().chain(limit.as_ref().map(|it| it.1)).min();
        let (by_zone, leader_last) = match rng.u8(..4) {
            0 => (true, false),
            1 => (false, true),
            _ => (true, true),
        };
        Self {
            kind,
            replicas,
            budget,
            max_unavailable: limit.map(|it| it.0),
            management: if ordered { "OrderedReady" } else { "Parallel" },
            promises: Promises {
                by_zone,
                leader_last,
                at_once: at_once.filter(|_| !ordered).unwrap_or(1),
            },
            annotated: true,
            faulty: rng.u8(..3) == 0,
            steps: steps(&mut rng),
        }
    }

    /// The same run with the same checks, but without the annotations that they rest on.
    #[must_use]
    pub fn without_annotations(self) -> Self {
        Self { annotated: false, ..self }
    }

    /// What is created at first, each object with its collection.
    pub(super) fn objects(&self, image: &str) -> Vec<(String, Value)> {
        let mut objects = Vec::new();
        let (collection, mut rollout) = match self.kind {
            None => (super::run::STATEFULSET_ROLLOUTS, self.statefulset_rollout(image)),
            Some(kind) => {
                let start = self.rollout_start(kind);
                objects.push((kind.path(), rollout::script::workload(&start, image)));
                (super::run::ROLLOUTS, rollout::script::rollout(&start))
            }
        };
        if self.annotated {
            rollout["metadata"]["annotations"] = self.annotations();
        }
        objects.push((collection.to_owned(), rollout));
        objects.extend(self.budget.map(|at_once| {
            // The only bound that Kubernetes computes for a DaemonSet too.
            let mut budget = statefulset_rollout::script::budget(&Value::Null);
            budget["spec"]["minAvailable"] = json!(self.replicas - at_once);
            ("/apis/policy/v1/namespaces/default/poddisruptionbudgets".to_owned(), budget)
        }));
        objects
    }

    fn annotations(&self) -> Value {
        let mut annotations = json!({});
        if let Some(limit) = &self.max_unavailable {
            annotations["sluice.dev/max-unavailable"] = limit.clone();
        }
        if self.promises.by_zone {
            annotations["sluice.dev/update-by"] = json!(ZONE);
        }
        if self.promises.leader_last {
            annotations["sluice.dev/update-last"] = json!(format!("{ROLE}=primary"));
        }
        annotations
    }

    fn statefulset_rollout(&self, image: &str) -> Value {
        let start = statefulset_rollout::script::Start {
            replicas: self.replicas,
            budget: None,
            management: self.management,
            leak: "Report",
            min_ready: 0,
            interval: 0,
            standby: false,
            applier: false,
            rolls_back: false,
        };
        let mut rollout = statefulset_rollout::script::rollout(&start, image);
        // Longer than any Pod is sick.
        rollout["spec"]["progressDeadlineSeconds"] = json!(600);
        rollout
    }

    fn rollout_start(&self, kind: &'static Kind) -> rollout::script::Start {
        rollout::script::Start {
            kind,
            replicas: self.replicas,
            management: self.management,
            strategy: json!({"type": "OnDelete"}),
            budget: None,
            min_ready: 0,
            steps: json!([{"replicas": "40%", "pause": {"duration": 8}}, {"replicas": "100%"}]),
            back_in_batches: false,
            rollout_id: false,
            standby: false,
            min_ready_gate: false,
            applier: false,
            rolls_back: false,
        }
    }
}

/// Some releases. Each ends by finishing, by a rollback, or by the next one.
fn steps(rng: &mut fastrand::Rng) -> Vec<Step> {
    let mut steps = Vec::new();
    for number in 2..rng.u32(4..6) {
        let broken = rng.u8(..5) == 0;
        let image = format!("app:{}{number}", if broken { "broken" } else { "v" });
        steps.push(Step::Roll(image, [40, 70, 100, 100][rng.usize(..4)]));
        mishaps(rng, &mut steps);
        match rng.u8(..6) {
            0 if !broken => continue,
            3.. if !broken => {}
            _ => {
                steps.push(Step::RollBack);
                mishaps(rng, &mut steps);
            }
        }
        steps.push(Step::Finish);
    }
    steps.push(Step::Finish);
    steps
}

fn mishaps(rng: &mut fastrand::Rng, steps: &mut Vec<Step>) {
    for _ in 0..rng.u32(1..5) {
        let pod = rng.usize(..60);
        steps.push(match rng.u8(..8) {
            0 => Step::Lose(pod),
            1 => Step::LoseAmidGroup(pod),
            2 => Step::Sicken(pod, rng.u64(5..100)),
            3 => Step::Lead(pod),
            4 | 5 => Step::LeadAmidGroup,
            6 => Step::Kill,
            _ => Step::Wait(rng.u64(..10_000)),
        });
        steps.push(Step::Wait(rng.u64(..6_000)));
    }
}
