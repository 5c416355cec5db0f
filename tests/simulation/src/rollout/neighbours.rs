//! Seeded scripts among a Rollout's neighbours: Helm, an autoscaler that goes to zero, and backups.

use super::kind::{HeldBy, Kind};
use super::script::{Script, Start, Step, start};

/// The script of a seed, with one of these kinds.
pub fn script(seed: u64, kinds: &'static [Kind]) -> Script {
    let mut rng = fastrand::Rng::with_seed(seed ^ 0x00ba_c0ff);
    let start = start(&mut rng, kinds);
    let start = Start {
        min_ready_gate: start.kind.held == HeldBy::Sizes && rng.bool(),
        applier: rng.u8(..3) > 0,
        rolls_back: rng.bool(),
        rollout_id: false,
        ..start
    };
    let mut steps = Vec::new();
    for number in 2..rng.u32(3..5) {
        // A good version half-way, a broken one on top of it, and a third on top of that or the way back.
        let last = if rng.bool() { Step::Roll(format!("app:v{number}0")) } else { Step::RollBack };
        let good = Step::Roll(format!("app:v{number}"));
        for change in [good, Step::Roll(format!("app:broken{number}")), last] {
            steps.extend([change, Step::Wait(rng.u32(5..60))]);
            for _ in 0..rng.u32(..3) {
                match rng.u8(..8) {
                    0 | 1 => steps.push(Step::Approve),
                    2 => steps.extend([
                        Step::Scale(0),
                        Step::Wait(rng.u32(5..120)),
                        Step::Scale(start.replicas),
                    ]),
                    3 | 4 => steps.push(Step::Restore),
                    5 => steps.push(Step::Meddle),
                    6 => steps.push(Step::Kill),
                    // Past the deadline.
                    _ => steps.push(Step::Wait(100)),
                }
                steps.push(Step::Wait(rng.u32(5..40)));
            }
        }
    }
    Script { last_replicas: start.replicas, start, steps, last_image: "app:v99".to_owned() }
}
