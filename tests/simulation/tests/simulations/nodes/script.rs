//! What a user does, and what happens to the cluster, in one simulation. Drawn from its seed.

use fastrand::Rng;

use super::shape::{DEADLINE, Shape};
use super::world::{NODES, Trouble};

/// Seeds take these in turn: the kind under a Rollout, and whether Sluice chooses the Pods.
const FORMS: [(Option<&str>, bool); 12] = [
    (None, true),
    (None, false),
    (Some("StatefulSet"), true),
    (Some("StatefulSet"), false),
    (Some("DaemonSet"), true),
    (Some("Deployment"), false),
    (Some("CloneSet"), false),
    (Some("AdvancedStatefulSet"), false),
    (Some("AdvancedDaemonSet"), false),
    (Some("AdvancedStatefulSet"), true),
    (Some("DaemonSet"), true),
    (None, true),
];

/// One thing that happens. The first three name a member by its index.
#[derive(Clone, Debug)]
pub(crate) enum Step {
    /// A new image for half of the Pods.
    Roll(usize, String),
    /// The approval for all Pods.
    Approve(usize),
    /// Back to the stable image.
    RollBack(usize),
    /// A trouble begins, and lasts that many seconds.
    Begin(Trouble, u64),
    /// Every Node is drained in turn.
    UpgradePool,
    /// The n-th Pod is deleted by somebody else.
    Lose(usize),
    /// The operator dies at once.
    Kill,
    Wait(u64),
    /// All troubles end, bad images are fixed, all is approved, and every rollout has to end.
    Finish,
}

pub(crate) struct Script {
    pub(crate) shapes: Vec<Shape>,
    pub(crate) steps: Vec<Step>,
}

impl Script {
    /// Two releases of one workload, with every trouble.
    pub(crate) fn fleet(seed: u64) -> Self {
        let rng = &mut Rng::with_seed(seed ^ 0x000f_1ee7);
        let shape = shape("web", seed as usize % FORMS.len(), rng);
        let mut steps = Vec::new();
        for number in 2..4 {
            if rng.u8(..3) == 0 {
                steps.extend([node_trouble(rng), Step::Wait(rng.u64(30..70))]);
            }
            steps.push(Step::Roll(0, image(number, rng)));
            troubles(rng, &mut steps);
            match rng.u8(..6) {
                0 | 1 => {
                    steps.push(Step::Approve(0));
                    troubles(rng, &mut steps);
                }
                2 => steps.push(Step::UpgradePool),
                // With local volumes, this strands the Pod that was updated first.
                3 | 4 => {
                    let node = shape.replicas - 1;
                    let trouble =
                        if rng.bool() { Trouble::Drain(node) } else { Trouble::Dead(node) };
                    steps.extend([Step::Begin(trouble, 600), Step::Wait(60)]);
                }
                _ => {}
            }
            if rng.bool() {
                steps.push(Step::RollBack(0));
                troubles(rng, &mut steps);
            }
            steps.extend([Step::Wait(DEADLINE + 60), Step::Finish]);
        }
        Self { shapes: vec![shape], steps }
    }

    /// Two releases of three StatefulSets that share a turn.
    pub(crate) fn group(seed: u64) -> Self {
        let rng = &mut Rng::with_seed(seed ^ 0x0006_2009);
        let shapes = ["db-a", "db-b", "db-c"].map(|name| {
            // Every fifth group is mixed.
            let form = if seed % 5 == 4 { rng.usize(..4) } else { seed as usize % 5 };
            let (by_zone, leader_last, pinned) = Default::default();
            let shape = shape(name, form, rng);
            Shape { replicas: 4, grouped: true, by_zone, leader_last, pinned, ..shape }
        });
        let mut steps = Vec::new();
        for number in 2..4 {
            let mut order = [0, 1, 2];
            if rng.u8(..3) == 0 {
                rng.shuffle(&mut order);
            }
            steps.extend(order.map(|member| Step::Roll(member, image(number, rng))));
            for member in order {
                for _ in 0..rng.u8(1..5) {
                    steps.push(Step::Wait(rng.u64(..8)));
                    steps.push(match rng.u8(..8) {
                        0 | 1 => Step::Lose(rng.usize(..60)),
                        2 => Step::Begin(Trouble::Probes(1 << rng.u8(..12)), rng.u64(3..50)),
                        3 => Step::Kill,
                        4 => Step::RollBack(rng.usize(..3)),
                        5 => Step::Approve(rng.usize(..3)),
                        6 => Step::Wait(DEADLINE + 30),
                        _ => Step::Wait(15),
                    });
                }
                let aborts = rng.u8(..4) == 0;
                steps.push(if aborts { Step::RollBack(member) } else { Step::Approve(member) });
            }
            steps.extend([Step::Wait(60), Step::Finish]);
        }
        Self { shapes: shapes.into(), steps }
    }
}

fn shape(name: &'static str, form: usize, rng: &mut Rng) -> Shape {
    let (kind, on_delete) = FORMS[form];
    let mut shape = Shape { name, kind, on_delete, ..Shape::default() };
    shape.replicas = if shape.has_daemons() { NODES } else { rng.u32(6..=NODES) };
    shape.budget = rng.bool().then(|| rng.u32(1..5).min(3));
    shape.ordered = shape.is_statefulset() && rng.u8(..8) == 0;
    let limited = match kind {
        Some("AdvancedStatefulSet") => !on_delete,
        _ => !shape.is_statefulset() || (!shape.ordered && rng.bool()),
    };
    shape.limit = limited.then(|| rng.u32(1..5).min(3));
    shape.by_zone = on_delete && rng.u8(..3) == 0;
    shape.leader_last = on_delete && rng.u8(..3) == 0;
    shape.pinned = rng.u8(..3) > 0;
    shape
}

fn image(number: u32, rng: &mut Rng) -> String {
    if rng.u8(..6) == 0 { format!("app:crash-{number}") } else { format!("app:v{number}") }
}

fn node_trouble(rng: &mut Rng) -> Step {
    let node = rng.u32(..NODES);
    let trouble = match rng.u8(..6) {
        0..3 => Trouble::Dead(node),
        3 => Trouble::DeadZone(node % 3),
        _ => Trouble::Drain(node),
    };
    Step::Begin(trouble, rng.u64(30..600))
}

fn troubles(rng: &mut Rng, steps: &mut Vec<Step>) {
    for _ in 0..rng.u8(1..3) {
        steps.push(Step::Wait(rng.u64(..6)));
        match rng.u8(..12) {
            0..4 => steps.push(node_trouble(rng)),
            4..7 => {
                let pods = if rng.bool() { u32::MAX } else { rng.u32(..) };
                let seconds = if rng.bool() { rng.u64(3..10) } else { rng.u64(20..50) };
                steps.push(Step::Begin(Trouble::Probes(pods), seconds));
            }
            7 => steps.push(Step::Begin(Trouble::Full, rng.u64(30..300))),
            8 => {
                let code = [Some(403), Some(429), Some(500), None][rng.usize(..4)];
                steps.push(Step::Begin(Trouble::Guard(code), rng.u64(20..220)));
            }
            9 => steps.push(Step::UpgradePool),
            10 => steps.push(Step::Lose(rng.usize(..60))),
            _ => steps.push(Step::Kill),
        }
        steps.push(Step::Wait(if rng.bool() { rng.u64(..6) } else { rng.u64(10..70) }));
    }
}
